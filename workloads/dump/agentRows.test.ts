import { expect, test } from "vitest";
import { CREATE_DATABASE_OWNER_TABLE_SQL, CREATE_WITHDRAWAL_TABLE_SQL } from "../../api/mysql/initialData";
import { buildAgentRowStatements, readAgentRows } from "./agentRows";

const serve = (tables: Readonly<Record<string, readonly Record<string, unknown>[]>>) => async (sql: string) =>
  Object.entries(tables).find(([name]) => sql.includes(name))?.[1] ?? [];

test("a replica cluster gets the database owners and withdrawals that the dump's source had", async () => {
  const rows = await readAgentRows(
    serve({
      declared_database: [{ name: "shop", owner: "retail/shop" }],
      withdrawal: [{ user: "o'hara", host: "%", serial: 1_799_000_000_000, pending: 0 }],
    }),
  );
  expect(buildAgentRowStatements("dump", rows)).toEqual([
    CREATE_DATABASE_OWNER_TABLE_SQL,
    "INSERT INTO porpoise.declared_database (name, owner) VALUES ('shop', 'retail/shop')",
    CREATE_WITHDRAWAL_TABLE_SQL,
    "INSERT INTO porpoise.withdrawal (user, host, serial, pending) VALUES ('o\\'hara', '%', '1799000000000', '0')",
  ]);
});

test("a replica cluster gets the tables even if the dump has no rows for them", async () =>
  expect(buildAgentRowStatements("dump", await readAgentRows(serve({})))).toEqual([
    CREATE_DATABASE_OWNER_TABLE_SQL,
    CREATE_WITHDRAWAL_TABLE_SQL,
  ]));

test("a dump of an earlier release cannot start a replica cluster", () =>
  expect(() => buildAgentRowStatements("dump", undefined)).toThrow("Take a new dump"));
