/** Tests account preservation with a fake server. test/process/long/backup/inPlaceRestore.test.ts uses a real mysqld. */
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { beforeEach, expect, test } from "vitest";
import { createTemporaryDirectory } from "../../../test/kit/temporaryDirectory";
import type { SqlRow } from "../connections/session";
import {
  buildReplaceGrantTablesSql,
  deletePreservedAccounts,
  savePreservedAccounts,
  loadPreservedAccountsSql,
  type AccountPreservationContext,
} from "./preservedAccounts";

const HASH = "$A$005$made-up-hash";
const COLUMNS = ["User", "Host", "authentication_string"].map((col) => ({ tab: "user", col }));
const agentUsers = ["porpoise", "porpoise_repl"];

let directory: string;
let context: AccountPreservationContext;
let queries: string[];
beforeEach(() => {
  directory = createTemporaryDirectory();
  queries = [];
  const query = async (statement: string): Promise<readonly SqlRow[]> => {
    queries.push(statement);
    if (statement.includes("information_schema.columns")) return COLUMNS;
    if (statement.includes("definer")) return [{ definer: "old@%" }, { definer: "api@%" }];
    return statement.includes("FROM mysql.user")
      ? [{ User: "api", Host: "%", authentication_string: HASH }]
      : [];
  };
  const secrets = { system: { username: "porpoise", password: "secret" } };
  context = { query, secrets, datadir: join(directory, "mysql") };
});

test("saves the current accounts in an encrypted file and applies them to the restored data", async () => {
  expect(await loadPreservedAccountsSql(context)).toEqual([]);
  await savePreservedAccounts(context);
  expect(readFileSync(join(directory, "restore/accounts")).includes("api")).toBe(false);
  const statements = await loadPreservedAccountsSql(context);
  expect(statements).toContain(
    `INSERT INTO mysql.user (\`User\`, \`Host\`, \`authentication_string\`) VALUES ('api', '%', '${HASH}')`,
  );
  const other = { system: { username: "porpoise", password: "newer", previousPassword: "secret" } };
  expect(await loadPreservedAccountsSql({ ...context, secrets: other })).toEqual(statements);
  await expect(
    loadPreservedAccountsSql({ ...context, secrets: { system: { ...other.system, previousPassword: "x" } } }),
  ).rejects.toThrow("encrypted with a different system password");
  await deletePreservedAccounts(context);
  expect(await loadPreservedAccountsSql(context)).toEqual([]);
});

test("removes accounts dropped since the backup, locks those that are definers, and spares the agents' accounts", () => {
  const kept = { user: [{ User: "api", Host: "%" }] };
  const alone = buildReplaceGrantTablesSql(kept, { agentUsers, definers: ["api@%"] });
  expect(alone.slice(0, 2)).toEqual([
    "START TRANSACTION",
    "DELETE FROM mysql.user WHERE User NOT LIKE 'mysql.%' AND User NOT IN ('porpoise', 'porpoise_repl')",
  ]);
  expect(alone.join()).not.toContain("account_locked");
  const text = buildReplaceGrantTablesSql(kept, { agentUsers, definers: ["api@%", "old@%"] }).join(";\n");
  expect(text).toContain("AND NOT CONCAT(User, '@', Host) IN ('old@%');");
  expect(text).toContain("UPDATE mysql.user SET account_locked = 'Y' WHERE User NOT LIKE");
  expect(text).toMatch(/COMMIT;\nFLUSH PRIVILEGES$/);
});

test("inserts a thousand preserved accounts with five statements", () => {
  const user = Array.from({ length: 1_000 }, (_, at) => ({ User: `u${at}`, Host: "%" }));
  expect(
    buildReplaceGrantTablesSql({ user }, { agentUsers, definers: [] }).filter((one) =>
      one.startsWith("INSERT"),
    ),
  ).toHaveLength(5);
});
