import { expect, test } from "vitest";
import type { MySQLClusterSpec } from "../../api/kinds/mysqlcluster";
import { formatValidationProblem } from "../../api/kinds/problem";
import { validateInitialDatabase } from "./initialDatabase";
import { buildShopCluster } from "../../test/samples/webhookCluster";

type Init = NonNullable<NonNullable<MySQLClusterSpec["bootstrap"]>["init"]>;

test.each<[string, Init, readonly string[]]>([
  ["accepts a custom database and owner", { database: "orders", owner: "web", charset: "utf8mb4" }, []],
  [
    "rejects a system database",
    { database: "mysql" },
    ["database: is reserved for MySQL or Porpoise; got mysql"],
  ],
  ["rejects root as the owner", { owner: "root" }, ["owner: is reserved for MySQL or Porpoise; got root"]],
  [
    "accepts a collation that matches the character set",
    { charset: "utf8mb4", collation: "utf8mb4_bin" },
    [],
  ],
  ["accepts binary as both character set and collation", { charset: "binary", collation: "binary" }, []],
  [
    "rejects a collation of another character set",
    { charset: "latin1", collation: "utf8mb4_bin" },
    ["collation: does not match character set latin1"],
  ],
])("%s", (_, init, expected) => {
  const next = buildShopCluster({ bootstrap: { init } });
  const messages = validateInitialDatabase({ next, facts: {} }).map(formatValidationProblem);
  expect(messages).toHaveLength(expected.length);
  expected.forEach((text, at) => expect(messages[at]).toContain(`spec.bootstrap.init.${text}`));
  expect(validateInitialDatabase({ next, previous: next, facts: {} })).toEqual([]);
});
