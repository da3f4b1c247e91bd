/** docs/troubleshooting.md must list exactly the condition reasons that the code can report. */
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { expect, test } from "vitest";
import { CONDITION_REASONS } from "../../../api/kinds/conditions";

const ROOT = join(__dirname, "../../..");
const page = readFileSync(join(ROOT, "docs/troubleshooting.md"), "utf8");
/** Parses table rows that start with `Type`: `Reason`, `Reason`. */
const documented = [...page.matchAll(/^\| `(\w+)`: (.*?) +\|/gm)].flatMap(([, type = "", reasons = ""]) =>
  [...reasons.matchAll(/`(\w+)`/g)].map(([, reason = ""]) => `${type} ${reason}`),
);

test("the troubleshooting page explains exactly the condition reasons in use", () => {
  const possible = Object.entries(CONDITION_REASONS).flatMap(([type, reasons]) =>
    reasons.map((reason) => `${type} ${reason}`),
  );
  expect([...documented].sort()).toEqual([...possible].sort());
});
