/** A recovered site's rollback either restores generated values exactly, or names the table and changes nothing. */
import { mkdtemp, rm } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterAll, beforeAll, expect, test } from "vitest";
import { locateTransactions } from "../../../../agent/binlog/locate";
import { MysqlSession } from "../../../../agent/mysqld/connections/session";
import { buildDeadlineSql } from "../../../../agent/replicaCluster/remoteCluster";
import { buildInsertSiteRowSql, CREATE_SITE_TABLE_SQL } from "../../../../agent/replicaCluster/sql";
import { rollBackRowChanges } from "../../../../agent/replicaCluster/undo/apply";
import { buildRollbackPlan } from "../../../../agent/replicaCluster/undo/rollbackPlan";
import { subtractGtidSet } from "../../../../api/mysql/gtid";
import { buildTimeZoneStatements } from "../../../../api/mysql/timeZones";
import { buildTestMysqldConfig } from "../../../kit/backup/backupJob";
import { BinlogHistoryServer } from "../../../kit/backup/historyServer";

let directory: string;
let server: BinlogHistoryServer;
let session: MysqlSession;

beforeAll(async () => {
  directory = await mkdtemp(join(tmpdir(), "rollback-"));
  const options = { default_time_zone: "+09:00", sql_mode: "NO_UNSIGNED_SUBTRACTION" };
  server = await new BinlogHistoryServer(
    buildTestMysqldConfig(directory),
    join(directory, "data"),
    options,
  ).start();
  await server.sql(
    "CREATE DATABASE porpoise",
    CREATE_SITE_TABLE_SQL,
    "CREATE DATABASE app",
    "USE app",
    "SET sql_mode=DEFAULT",
  );
  session = new MysqlSession({
    socketPath: String((await server.sql("SELECT @@socket path"))[0]?.["path"]),
    account: async () => ({ username: "root", password: "" }),
    onOpened: () => undefined,
    kill: () => undefined,
  });
}, 200_000);

afterAll(async () => {
  await server.kill();
  await rm(directory, { recursive: true });
});

async function deleteAndRollBack(definition: string): Promise<void> {
  await server.sql(
    "DROP TABLE IF EXISTS t",
    `CREATE TABLE t (id INT UNSIGNED PRIMARY KEY, ts TIMESTAMP, ${definition})`,
    "INSERT INTO t (id, ts) VALUES (1, '2026-03-01 05:00')",
  );
  const before = await server.executedGtids();
  await server.sql("DELETE FROM t");
  const gtids = subtractGtidSet(await server.executedGtids(), before);
  const { ranges } = await locateTransactions(join(server.datadir, "binlog.index"), gtids, undefined);
  const { changes } = await buildRollbackPlan(ranges, { accounts: [], cascadingForeignKeys: [] });
  const initialStatement = buildInsertSiteRowSql({ epoch: 1, writer: "west", former: "east" });
  await rollBackRowChanges(session, changes, { initialStatement, keys: undefined });
}

test.each(["day DATE AS (DATE(ts)) STORED", "day DATE AS (DATE(ts)), KEY (day)", "KEY day ((DATE(ts)))"])(
  "the rollback names a table with %s and leaves it unchanged",
  async (definition) => {
    await expect(deleteAndRollBack(definition)).rejects.toThrow(
      "`day` of table `app`.`t` depends on session settings",
    );
    expect(await server.sql("SELECT * FROM t")).toEqual([]);
  },
);

test("the rollback computes other generated values under the server's sql_mode", async () => {
  await deleteAndRollBack("hour INT AS (HOUR(ts)), debt INT AS (id - 5) STORED, KEY (debt)");
  expect(await server.sql("SELECT hour, debt FROM t")).toEqual([{ hour: 5, debt: -4 }]);
});

test("an agent's session logs the server's time zone, and returns to UTC even after an error", async () => {
  const zone = "SELECT @@time_zone zone";
  expect((await session.batch(["CREATE USER one", zone]))[1]).toEqual([{ zone: "+09:00" }]);
  await expect(session.query("CREATE USER one")).rejects.toMatchObject({ errno: 1396 });
  expect(await session.query(zone)).toEqual([{ zone: "+00:00" }]);
});

test("the deadline of a promotion request is exact in the hour that repeats", async () => {
  const results = await session.batch([
    ...buildTimeZoneStatements(),
    "SET time_zone='America/New_York', timestamp=1793514600",
    "CREATE TEMPORARY TABLE porpoise.deadline (until TIMESTAMP(3))",
    `INSERT INTO porpoise.deadline VALUES (${buildDeadlineSql(60_000)})`,
    "SELECT UNIX_TIMESTAMP(until) - UNIX_TIMESTAMP() seconds FROM porpoise.deadline",
  ]);
  expect(Number(results.at(-1)?.[0]?.["seconds"])).toBe(60);
});
