/** Tests which differences between MySQL and a spec are reported as manual changes. */
import { expect, test, vi } from "vitest";
import type { DesiredDatabase } from "../../../api/wire/users";
import type { MysqldServer } from "../../mysqld/server";
import { DeclaredAccountsReconciler } from "./reconciler";

const SHOP = { owner: "retail/shop", name: "shop", present: true, adopt: false, readOnly: false };
const ER_UNKNOWN_COLLATION = 1273;

/** The server has the database `shop`, and rejects every collation. */
function createReconciler() {
  const stored = { isReadOnly: false };
  const run = (sql: string): object[] => {
    if (sql.includes("COLLATE 'typo'"))
      throw Object.assign(new Error("Unknown collation"), { errno: ER_UNKNOWN_COLLATION });
    if (sql.startsWith("ALTER DATABASE")) stored.isReadOnly = sql.endsWith("READ ONLY = 1");
    if (sql.includes("schemata_extensions"))
      return [{ name: "shop", options: stored.isReadOnly ? "READ ONLY=1" : "" }];
    if (sql.includes("FROM porpoise.declared_database")) return [{ name: "shop", owner: SHOP.owner }];
    return sql.startsWith("SELECT user FROM mysql.user") ? [{ user: "porpoise" }] : [];
  };
  const session = {
    query: async (sql: string) => run(sql),
    batch: async (statements: readonly string[]) => statements.map(run),
    row: async () => ({ Value: 0 }),
  };
  const system = { username: "porpoise", password: "p" };
  const server = {
    options: { secrets: async () => ({ system }), log: () => undefined },
    limits: { driftCheckMs: 3_600_000 },
    requiredAcks: 0,
    withdrawals: {},
    session: () => session,
  } as unknown as MysqldServer;
  const reconciler = new DeclaredAccountsReconciler(server, () => 1);
  const declare = async (database: DesiredDatabase) => {
    reconciler.setDesiredState({ clusterId: "c", revision: "1", users: [], databases: [database] });
    await vi.waitFor(() => expect(reconciler.current()).toMatchObject({ isComplete: true }), 5_000);
    return reconciler.current().databases[0];
  };
  return { stored, declare };
}

test("does not report a manual change when a partly applied spec is reverted", async () => {
  const { stored, declare } = createReconciler();
  await declare(SHOP);
  expect(await declare({ ...SHOP, readOnly: true, collation: "typo" })).toMatchObject({ state: "refused" });
  expect(stored.isReadOnly).toBe(true);
  expect(await declare(SHOP)).toEqual({ owner: SHOP.owner, state: "applied" });
  expect(stored.isReadOnly).toBe(false);
});

test("reports a manual change while the spec is unchanged", async () => {
  const { stored, declare } = createReconciler();
  await declare(SHOP);
  stored.isReadOnly = true;
  expect(await declare(SHOP)).toMatchObject({ corrected: { what: "database shop made writable" } });
});
