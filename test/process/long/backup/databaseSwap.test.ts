/**
 * Tests swapping databases with all their objects. The swap must complete wherever its connection is killed,
 * and must wait for sessions that use the tables.
 */
import type { Connection } from "mysql2/promise";
import { afterAll, beforeAll, beforeEach, expect, test } from "vitest";
import { buildStagingDatabaseName, type StagingDatabaseRole } from "../../../../api/wire/stagingDatabases";
import { dropSetAsideDatabases, swapDatabases } from "../../../../workloads/databaseRestore/swap";
import {
  createDatabaseRestoreRecord,
  type DatabaseRestoreRecord,
} from "../../../../workloads/databaseRestore/record";
import { renameDatabasesForStaging } from "../../../../workloads/databaseRestore/renameForStaging";
import type { SqlQueryFunction, SqlResultRow } from "../../../../workloads/job/mysqld";
import { readDatabaseContents, type DatabaseContents } from "../../../kit/dumps/contents";
import { buildMysqlServerCommands, DumpSourceServer } from "../../../kit/dumps/servers";
import { createShopFixture } from "../../../kit/dumps/shop";

const ID = "aaaaaaaa";
const NAMES = ["shop", "stock"];

let server: DumpSourceServer;
let record: DatabaseRestoreRecord;
/** The contents of the restored databases and of the databases that they replace. */
let restored: readonly DatabaseContents[] = [];
let former: readonly DatabaseContents[] = [];

const createExecutor =
  (connection: Connection): SqlQueryFunction =>
  async (statement) => {
    const [rows] = await connection.query(statement);
    return Array.isArray(rows) ? (rows as SqlResultRow[]) : [];
  };

/** Uses a separate session, as each Job does. */
async function inSession<T>(
  work: (execute: SqlQueryFunction, connection: Connection) => Promise<T>,
): Promise<T> {
  const connection = await server.connect();
  return work(createExecutor(connection), connection).finally(() => connection.destroy());
}

const run = (...statements: readonly string[]): Promise<void> =>
  inSession(async (execute) => {
    for (const statement of statements) await execute(statement);
  });

const readContents = (): Promise<DatabaseContents[]> =>
  Promise.all(
    NAMES.map((name) =>
      inSession(async (execute, connection) => {
        await execute(`USE ${name}`);
        return readDatabaseContents(connection);
      }),
    ),
  );

/** Creates databases with nested views, triggers, events and a cross-database foreign key. */
async function createDatabases(): Promise<void> {
  const adapt = (sql: string): string =>
    sql
      .replace("CREATE USER", "CREATE USER IF NOT EXISTS")
      .replace(/ENGINE=(MyISAM|MEMORY)/, "ENGINE=InnoDB");
  await inSession((_, connection) => createShopFixture(connection, adapt));
  await run(
    "CREATE DATABASE stock DEFAULT CHARACTER SET latin1",
    "CREATE TABLE stock.reserved (customer INT UNSIGNED PRIMARY KEY, CONSTRAINT whose FOREIGN KEY (customer) REFERENCES shop.customers (id))",
    "INSERT INTO stock.reserved VALUES (1)",
    "CREATE VIEW stock.people AS SELECT name FROM shop.spenders",
  );
}

const MISTAKES = [
  "DELETE FROM shop.sales",
  "DROP TRIGGER shop.numbered",
  // The same name is a table in one version and a view in the other.
  "DROP VIEW shop.`a view of it`",
  "CREATE TABLE shop.`a view of it` (id INT PRIMARY KEY)",
  "DROP TABLE shop.codes",
  "CREATE VIEW shop.codes AS SELECT 1 AS one",
  "DROP FUNCTION shop.twice",
  "CREATE FUNCTION shop.twice(n INT) RETURNS INT DETERMINISTIC RETURN 3 * n",
  "GRANT EXECUTE ON FUNCTION shop.twice TO joe",
  "CREATE TABLE shop.later (id INT PRIMARY KEY)",
  "CREATE TRIGGER shop.odd BEFORE INSERT ON shop.later FOR EACH ROW SET NEW.id = NEW.id + 1",
];

beforeAll(async () => {
  server = await DumpSourceServer.start(buildMysqlServerCommands("/usr/sbin/mysqld"));
  await run("CREATE DATABASE porpoise", "CREATE USER joe");
  await createDatabases();
  restored = await readContents();
  record = await inSession((execute) => renameDatabasesForStaging(execute, ID, NAMES));
  await run("DROP DATABASE stock", "DROP DATABASE shop");
  await createDatabases();
  await run(...MISTAKES);
  former = await readContents();
  await inSession((execute) => createDatabaseRestoreRecord(execute, ID, record));
}, 300_000);
afterAll(() => server.close());
beforeEach(async () => {
  expect(await readContents()).toEqual(former);
});

const swapIn = (stagedSet: StagingDatabaseRole): Promise<readonly string[]> =>
  inSession((execute) => swapDatabases(execute, { id: ID, newLiveSet: stagedSet }));

test("swaps in complete databases, keeps routine privileges and can swap back", async () => {
  expect(await swapIn("restored")).toEqual([]);
  expect(await readContents()).toEqual(restored);
  expect(await swapIn("restored")).toEqual([]);
  const grants = await inSession((execute) => execute("SHOW GRANTS FOR joe"));
  expect(JSON.stringify(grants)).toContain("GRANT EXECUTE ON FUNCTION `shop`.`twice`");
  const [stagedSet] = await inSession((execute) =>
    execute(`SELECT COUNT(*) count FROM ${buildStagingDatabaseName(ID, "former", "shop")}.later`),
  );
  expect(stagedSet).toEqual({ count: 0 });
  expect(await swapIn("former")).toEqual([]);
});

test("the swap waits for open transactions without blocking other sessions for long", async () => {
  await inSession(async (execute) => {
    await execute("START TRANSACTION");
    await execute("SELECT * FROM shop.later");
    const swap = swapIn("restored");
    const startedAt = performance.now();
    await new Promise((resolve) => setTimeout(resolve, 1_000));
    await run("SELECT * FROM shop.visits", "INSERT INTO shop.visits (id) VALUES (90)");
    expect(performance.now() - startedAt).toBeLessThan(20_000);
    await run("DELETE FROM shop.visits WHERE id = 90");
    await execute("COMMIT");
    expect(await swap).toEqual([]);
  });
  expect(await readContents()).toEqual(restored);
  await swapIn("former");
}, 120_000);

test("the swap gives up its lock request while a write transaction stays open", async () => {
  const timedOut: string[] = [];
  await inSession(async (writer) => {
    await writer("START TRANSACTION");
    await writer("INSERT INTO shop.later VALUES (1)");
    await inSession((execute) => {
      const rollBackOnTimeout: SqlQueryFunction = (statement) =>
        execute(statement).catch(async (error: { readonly errno?: number }) => {
          if (error.errno === 1205) timedOut.push(statement);
          await writer("ROLLBACK");
          throw error;
        });
      return swapDatabases(rollBackOnTimeout, { id: ID, newLiveSet: "restored" });
    });
  });
  expect(timedOut).toEqual([expect.stringMatching(/^LOCK TABLES/)]);
  await swapIn("former");
}, 120_000);

test("the swap is rejected when another database has gained a foreign key into it", async () => {
  await run(
    "CREATE DATABASE other",
    "CREATE TABLE other.likes (customer INT UNSIGNED, CONSTRAINT who FOREIGN KEY (customer) REFERENCES shop.customers (id))",
  );
  await expect(swapIn("restored")).rejects.toThrow(
    /who from other.likes to shop.customers. Include those databases in the restore/,
  );
  await run("DROP DATABASE other");
});

test("a RENAME lock timeout loses no triggers", async () => {
  let isFirst = true;
  await inSession(async (execute) => {
    const timeOutOnce: SqlQueryFunction = async (statement) => {
      if (!statement.startsWith("RENAME") || !isFirst) return execute(statement);
      isFirst = false;
      throw Object.assign(new Error("Lock wait timeout exceeded"), { errno: 1205, sqlState: "HY000" });
    };
    expect(await swapDatabases(timeOutOnce, { id: ID, newLiveSet: "restored" })).toEqual([]);
  });
  expect([isFirst, await readContents()]).toEqual([false, restored]);
  await swapIn("former");
  expect(await readContents()).toEqual(former);
});

/** Destroys the connection just before or after the modifying statement number `statementNumber`. */
const disconnectAtChange =
  (
    execute: SqlQueryFunction,
    connection: Connection,
    { statementNumber, timing }: { readonly statementNumber: number; readonly timing: string },
  ): SqlQueryFunction =>
  async (statement) => {
    const isChange = !/^(SELECT|SHOW|SET|USE|UNLOCK)/.test(statement);
    if (isChange) changes += 1;
    const isLast = isChange && changes === statementNumber;
    if (isLast && timing === "before") connection.destroy();
    const rows = await execute(statement);
    if (isLast) connection.destroy();
    return rows;
  };
let changes = 0;

test("a retry completes a swap that was killed at any statement", async () => {
  for (
    let statementNumber = 1, changeCount = statementNumber;
    statementNumber <= changeCount;
    statementNumber += 1
  )
    for (const timing of ["before", "after"])
      for (const stagedSet of ["restored", "former"] as const) {
        changes = 0;
        await inSession((execute, connection) =>
          swapDatabases(disconnectAtChange(execute, connection, { statementNumber, timing }), {
            id: ID,
            newLiveSet: stagedSet,
          }),
        ).catch(() => undefined);
        changeCount = Math.max(changeCount, changes + 1);
        expect(await swapIn(stagedSet)).toEqual([]);
        expect([statementNumber, timing, await readContents()]).toEqual([
          statementNumber,
          timing,
          stagedSet === "restored" ? restored : former,
        ]);
      }
}, 1_200_000);

test("discards the staging databases only if the swap record exists", async () => {
  await swapIn("restored");
  await run(`RENAME TABLE porpoise.restore_${ID}_served TO porpoise.hidden`);
  await expect(inSession((execute) => dropSetAsideDatabases(execute, ID))).rejects.toThrow(
    /^table porpoise.restore_aaaaaaaa_served, .* has been deleted.* porpoise_former_aaaaaaaa_shop, /,
  );
  await run(`RENAME TABLE porpoise.hidden TO porpoise.restore_${ID}_served`);
  await swapIn("former");
  await inSession((execute) => dropSetAsideDatabases(execute, ID));
  const left = await inSession((execute) => execute("SHOW DATABASES LIKE 'porpoise%'"));
  expect(left.map((row) => Object.values(row)[0])).toEqual(["porpoise"]);
});
