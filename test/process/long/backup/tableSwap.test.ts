/**
 * Tests swapping individual tables on a real server. The server plays both parts: its tables are first staged,
 * as on the scratch server, and the live databases are then created again.
 */
import { mkdtemp } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterAll, beforeAll, expect, test } from "vitest";
import type { TableSelection } from "../../../../api/wire/restore";
import { assertRestorable } from "../../../../workloads/databaseRestore/checks";
import { createDatabaseRestoreRecord } from "../../../../workloads/databaseRestore/record";
import { buildTableScope, renameTablesForStaging } from "../../../../workloads/databaseRestore/selectTables";
import { quoteTableName } from "../../../../workloads/databaseRestore/storedObjects";
import { swapDatabases } from "../../../../workloads/databaseRestore/swap";
import { DATABASE_SWAP_STEPS, runStepWithLock } from "../../../../workloads/databaseRestore/swapSteps";
import {
  type SqlQueryFunction,
  JobMysqld,
  NON_DURABLE_MYSQLD_OPTIONS,
} from "../../../../workloads/job/mysqld";
import { buildTestMysqldConfig } from "../../../kit/backup/backupJob";
import { removeDirectoryTree } from "../../../kit/backup/historyServer";
import { waitUntil } from "../../../kit/waits";
import { quoteIdentifier } from "../../../../api/mysql/quote";

const ID = "aaaaaaaa";
const ORDERS = { database: "shop", name: "orders" };
const CUSTOMERS = { database: "shop", name: "customers" };
const UNUSUAL = { database: "café.`26", name: "it's a \\ `table`" };

const SCHEMA = [
  "CREATE DATABASE shop",
  "CREATE TABLE shop.customers (id INT PRIMARY KEY, region INT, UNIQUE (region, id))",
  "CREATE TABLE shop.audit (n INT AUTO_INCREMENT PRIMARY KEY, note TEXT)",
  `CREATE TABLE shop.orders (id INT PRIMARY KEY, customer INT, region INT, follows INT, total INT CHECK (total > 0),
     doubled INT AS (2 * total) STORED, FOREIGN KEY (customer) REFERENCES shop.customers (id) ON DELETE CASCADE,
     CONSTRAINT placed_in FOREIGN KEY (region, customer) REFERENCES shop.customers (region, id) ON DELETE CASCADE,
     CONSTRAINT sequel FOREIGN KEY (follows) REFERENCES shop.orders (id) ON DELETE SET NULL)`,
  "CREATE VIEW shop.totals AS SELECT SUM(total) total FROM shop.orders",
  "CREATE TRIGGER shop.welcomed AFTER INSERT ON shop.customers FOR EACH ROW INSERT INTO shop.audit (note) VALUES ('customer')",
  // The swap must not write its own literals in this mode after it has recreated the trigger.
  "SET sql_mode='NO_BACKSLASH_ESCAPES'",
  `CREATE TRIGGER shop.noted AFTER INSERT ON shop.orders FOR EACH ROW INSERT INTO shop.audit (note) VALUES ("a \\ order")`,
  "INSERT INTO shop.customers VALUES (1, 1), (2, 1)",
  "INSERT INTO shop.orders (id, customer, region, total) VALUES (1, 1, 1, 10), (2, 2, 1, 20)",
  "CREATE DATABASE `café.``26`",
  `CREATE TABLE ${quoteTableName(UNUSUAL)} (id INT PRIMARY KEY) PARTITION BY HASH (id) PARTITIONS 2`,
  `INSERT INTO ${quoteTableName(UNUSUAL)} VALUES (1), (2)`,
];

let directory = "";
let server: JobMysqld;

beforeAll(async () => {
  directory = await mkdtemp(join(tmpdir(), "porpoise-tables-"));
  const program = buildTestMysqldConfig(directory);
  await JobMysqld.initialise(program, join(directory, "data"), {});
  server = await JobMysqld.start(program, join(directory, "data"), NON_DURABLE_MYSQLD_OPTIONS);
}, 300_000);
afterAll(async () => {
  await server?.kill();
  await removeDirectoryTree(directory);
});

const run = (...statements: readonly string[]): Promise<void> =>
  server.inOneSession(async (query) => {
    for (const statement of statements) await query(statement);
  });

const readColumn = async (statement: string): Promise<string[]> =>
  (await server.query(statement)).map((row) => String(Object.values(row)[0]));

const listDatabases = (): Promise<string[]> =>
  readColumn(
    "SELECT schema_name FROM information_schema.schemata WHERE schema_name NOT IN ('mysql', 'sys', 'information_schema', 'performance_schema') ORDER BY 1",
  );

async function dropDatabases(isDropped: (name: string) => boolean): Promise<void> {
  const names = (await listDatabases()).filter(isDropped);
  await run("SET foreign_key_checks=0", ...names.map((name) => `DROP DATABASE ${quoteIdentifier(name)}`));
}

/** Returns the definition, rows and triggers of each table outside Porpoise's databases. */
async function readTables(): Promise<Record<string, unknown>> {
  const all: Record<string, unknown> = {};
  const triggers = await server.query(
    "SELECT trigger_schema db, event_object_table owner, trigger_name, action_statement, sql_mode FROM information_schema.triggers",
  );
  for (const { db, name } of await server.query(
    "SELECT table_schema db, table_name name FROM information_schema.tables WHERE table_type = 'BASE TABLE' AND table_schema NOT REGEXP '^(mysql|sys|performance_schema|porpoise)'",
  )) {
    const table = quoteTableName({ database: String(db), name: String(name) });
    all[`${String(db)}.${String(name)}`] = [
      await server.query(`SHOW CREATE TABLE ${table}`),
      await server.query(`SELECT * FROM ${table} ORDER BY 1`),
      triggers.filter((one) => one["db"] === db && one["owner"] === name),
    ];
  }
  return all;
}

/** Stages the tables, recreates the databases and applies the mistakes. Returns the tables before the mistakes. */
async function stage(
  selection: TableSelection,
  ...mistakes: readonly string[]
): Promise<Record<string, unknown>> {
  await dropDatabases(() => true);
  // A user may have protected the database after the mistake, but before the recovery target.
  await run("CREATE DATABASE porpoise", ...SCHEMA, "ALTER DATABASE shop READ ONLY = 1");
  const record = await server.inOneSession((query) => renameTablesForStaging(query, ID, selection));
  await dropDatabases((name) => !name.startsWith("porpoise"));
  await run(...SCHEMA);
  const good = await readTables();
  await run(...mistakes);
  await server.inOneSession((query) => createDatabaseRestoreRecord(query, ID, record));
  return good;
}

const runStep = (step: keyof typeof DATABASE_SWAP_STEPS): Promise<readonly string[]> =>
  server.inOneSession((query) => DATABASE_SWAP_STEPS[step](query, ID));

const check = (selection: TableSelection): Promise<void> =>
  server.inOneSession((query) => assertRestorable(query, buildTableScope(selection)));

test("replaces tables with their triggers and foreign keys, changes no other table, and reverts", async () => {
  const good = await stage(
    { tables: [ORDERS, UNUSUAL] },
    "DELETE FROM shop.orders WHERE id = 1",
    "DROP TRIGGER shop.noted",
    "INSERT INTO shop.customers VALUES (3, 1)",
    `TRUNCATE ${quoteTableName(UNUSUAL)}`,
  );
  const bad = await readTables();
  const listIndexIds = (): Promise<string[]> =>
    readColumn(
      "SELECT i.index_id FROM information_schema.innodb_indexes i JOIN information_schema.innodb_tables t USING (table_id) WHERE t.name = 'shop/orders' ORDER BY 1",
    );
  const indexIds = await listIndexIds();
  expect(await runStep("take")).toEqual([]);
  expect(await readTables()).toEqual({
    ...good,
    "shop.customers": bad["shop.customers"],
    "shop.audit": bad["shop.audit"],
  });
  expect(await readColumn("SELECT total FROM shop.totals")).toEqual(["30"]);
  expect(await runStep("revert")).toEqual([]);
  expect(await readTables()).toEqual(bad);
  expect(await listIndexIds(), "no index was rebuilt under the lock").toEqual(indexIds);
  expect(await listDatabases()).toEqual([UNUSUAL.database, "porpoise", "shop"]);
});

test("a cascade reaches the restored table, but not the table that is set aside", async () => {
  await stage({ tables: [ORDERS] });
  await runStep("take");
  await run("DELETE FROM shop.customers WHERE id = 1");
  expect(await readColumn("SELECT id FROM shop.orders")).toEqual(["2"]);
  expect(await readColumn(`SELECT id FROM porpoise_former_${ID}_shop.orders ORDER BY 1`)).toEqual(["1", "2"]);
});

test("brings back a dropped table that another table still refers to, and a revert keeps that key", async () => {
  const good = await stage({ tables: [CUSTOMERS] }, "SET foreign_key_checks=0", "DROP TABLE shop.customers");
  const bad = await readTables();
  await check({ tables: [CUSTOMERS] });
  expect([await runStep("take"), await readTables()]).toEqual([[], good]);
  expect([await runStep("revert"), await readTables()]).toEqual([[], bad]);
});

test("a copy has no triggers or foreign keys, and a revert drops only the copy", async () => {
  const good = await stage({ tables: [ORDERS, CUSTOMERS], into: "copy" });
  expect(await runStep("take")).toEqual([]);
  await run("INSERT INTO copy.orders (id, customer, total) VALUES (3, 99, 5)", "DELETE FROM copy.customers");
  expect(await readTables()).toMatchObject(good);
  expect(await readColumn("SELECT doubled FROM copy.orders ORDER BY id")).toEqual(["20", "40", "10"]);
  await run("CREATE PROCEDURE copy.compare() DO 1");
  await runStep("revert");
  expect(await readTables()).toEqual(good);
  await run("CALL copy.compare()");
});

test("a copy does not overwrite a table that appeared during the load", async () => {
  const selection = { tables: [ORDERS], into: "copy" };
  await stage(selection, "CREATE DATABASE copy", "CREATE TABLE copy.orders (id INT PRIMARY KEY)");
  const before = await readTables();
  await expect(check(selection)).rejects.toThrow(/^table copy.orders already exists/);
  await expect(runStep("take")).rejects.toThrow(/^table copy.orders already exists/);
  await runStep("giveUp");
  expect(await readTables()).toEqual(before);
});

test("a referenced table is replaced only together with the tables that refer to it", async () => {
  await stage({ tables: [CUSTOMERS] });
  const message =
    /^cannot replace table shop.customers, because foreign key orders_ibfk_1 of table shop.orders/;
  await expect(check({ tables: [CUSTOMERS] })).rejects.toThrow(message);
  await expect(runStep("take")).rejects.toThrow(message);
  await expect(check({ tables: [{ database: "shop", name: "totals" }] })).rejects.toThrow(/is now a view/);
  const good = await stage({ tables: [CUSTOMERS, ORDERS] }, "DELETE FROM shop.customers");
  expect([await runStep("take"), await readTables()]).toEqual([[], good]);
});

test("a revert keeps the restored table if the pre-restore table has been deleted", async () => {
  const good = await stage({ tables: [ORDERS] }, "DELETE FROM shop.orders");
  await runStep("take");
  await run(`DROP DATABASE porpoise_former_${ID}_shop`);
  await expect(runStep("revert")).rejects.toThrow(/shop.orders was removed outside this restore/);
  expect(await readTables()).toEqual(good);
});

test("reports a trigger whose name another table now uses", async () => {
  await stage(
    { tables: [ORDERS] },
    "DROP TABLE shop.orders",
    "CREATE TRIGGER shop.noted BEFORE DELETE ON shop.audit FOR EACH ROW DO 1",
  );
  expect(await runStep("take")).toEqual([expect.stringMatching(/^trigger shop.noted: .*already exists/)]);
});

/** Fails like a lost connection from the modifying statement number `at` on. */
function disconnectAt(query: SqlQueryFunction, at: number): SqlQueryFunction {
  let changes = 0;
  return (statement) => {
    if (!/^(SELECT|SHOW|SET|USE|UNLOCK)/.test(statement)) changes += 1;
    return changes >= at ? Promise.reject(new Error("disconnected")) : query(statement);
  };
}

test("a retry completes a swap of tables that was interrupted at any statement", async () => {
  const good = await stage(
    { tables: [ORDERS] },
    "DELETE FROM shop.orders WHERE id = 1",
    "ALTER TABLE shop.orders DROP FOREIGN KEY sequel",
  );
  const bad = await readTables();
  let interruptions = 1;
  for (let at = 1; interruptions > 0; at += 1) {
    interruptions = 0;
    for (const newLiveSet of ["restored", "former"] as const) {
      await server
        .inOneSession((query) => swapDatabases(disconnectAt(query, at), { id: ID, newLiveSet }))
        .catch((error: Error) => {
          expect(error.message).toBe("disconnected");
          interruptions += 1;
        });
      expect(await server.inOneSession((query) => swapDatabases(query, { id: ID, newLiveSet }))).toEqual([]);
      expect([at, await readTables()]).toEqual([at, newLiveSet === "restored" ? good : bad]);
    }
  }
}, 600_000);

const AUDIT = { database: "shop", name: "audit" };

async function issueAuditId(): Promise<number> {
  await run("INSERT INTO shop.audit () VALUES ()");
  return Number((await readColumn("SELECT MAX(n) FROM shop.audit"))[0]);
}

test("issues no ID twice after a swap or a revert, even one issued just before the lock", async () => {
  await stage({ tables: [AUDIT] }, "INSERT INTO shop.audit (n) VALUES (199)", "DELETE FROM shop.audit");
  const refused = await server.inOneSession((query) =>
    swapDatabases(
      async (statement) => {
        if (statement.startsWith("LOCK TABLES")) expect(await issueAuditId()).toBe(200);
        return query(statement);
      },
      { id: ID, newLiveSet: "restored" },
    ),
  );
  expect(refused).toEqual([]);
  expect(await issueAuditId()).toBe(201);
  expect(await runStep("revert")).toEqual([]);
  expect(await issueAuditId()).toBe(202);
});

test("reports a counter that does not fit the restored column, and keeps the table writable", async () => {
  await stage(
    { tables: [AUDIT] },
    "ALTER TABLE shop.audit MODIFY n BIGINT AUTO_INCREMENT, AUTO_INCREMENT=9007199254740993",
  );
  expect(await runStep("take")).toEqual([
    expect.stringMatching(/^AUTO_INCREMENT=9007199254740993 of table shop\.audit,/),
  ]);
  expect(await issueAuditId()).toBe(5);
});

const runJob = (step: keyof typeof DATABASE_SWAP_STEPS) =>
  server.inOneSession((query) => runStepWithLock(query, ID, step));

/** Runs a step whose Job is killed at the first statement that matches. */
const runUntilStatement = (step: keyof typeof DATABASE_SWAP_STEPS, pattern: RegExp): Promise<void> =>
  expect(
    server.inOneSession((query) =>
      DATABASE_SWAP_STEPS[step](
        (sql) => (pattern.test(sql) ? Promise.reject(new Error("killed")) : query(sql)),
        ID,
      ),
    ),
  ).rejects.toThrow("killed");

test.each(["take", "revert"] as const)(
  "a cancellation ends a %s Job that waits for a lock, and rejects a late one",
  async (step) => {
    await stage({ tables: [ORDERS] });
    if (step === "revert") await runJob("take");
    await server.inOneSession(async (client) => {
      await client("BEGIN");
      await client("UPDATE shop.orders SET total = 50");
      const ended = runJob(step).then(
        () => "swapped",
        () => "failed",
      );
      await waitUntil("the swap to wait", async () =>
        (await readColumn("SELECT info FROM information_schema.processlist")).some((sql) =>
          sql.startsWith("LOCK TABLES"),
        ),
      );
      expect(await runJob("giveUp")).toEqual({ refused: [], ...(step === "revert" && { live: true }) });
      await client("COMMIT");
      expect(await ended).toBe("failed");
    });
    await expect(runJob(step)).rejects.toThrow(/cancelled|no longer exist/);
    expect(await readColumn("SELECT total FROM shop.totals")).toEqual(["100"]);
  },
);

test("an interrupted cancellation already rejects a late Job", async () => {
  await stage({ tables: [ORDERS] });
  await runUntilStatement("giveUp", /^DROP/);
  await expect(runJob("take")).rejects.toThrow("the restore has been cancelled");
});

test("a cancellation after the tables have moved completes the swap and keeps the former tables", async () => {
  const good = await stage({ tables: [ORDERS] }, "DELETE FROM shop.orders WHERE id = 1");
  await runUntilStatement("take", /^CREATE .*TRIGGER/);
  expect(await runJob("giveUp")).toEqual({ refused: [], live: true });
  expect(await readTables()).toEqual(good);
  expect(await readColumn(`SELECT id FROM porpoise_former_${ID}_shop.orders`)).toEqual(["2"]);
});
