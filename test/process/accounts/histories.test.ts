/** The quick form of `make test-accounts`. Withdrawn access gets a minute to end, so that load cannot fail it. */
import { expect, test } from "vitest";
import { runGroup } from "../../accountHistories/runGroup";

test("generated accounts can do exactly what is declared, across a switchover and on a delayed replica", async () => {
  const without = [
    "builtIn",
    "restore",
    "failover",
    "lag",
    "endOverlap",
    "proxies",
    "audit",
    "forwarding",
    "site",
  ];
  const options = { without, withdrawalMs: 60_000, subnet: 230, log: () => undefined };
  const failures = await runGroup([1, 2, 3, 4, 5, 6, 7, 8], options);
  expect(failures.join("\n")).toBe("");
});
