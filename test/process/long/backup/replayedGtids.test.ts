/** A server without a binary log must still remember every replayed transaction after it restarts. */
import { cp } from "node:fs/promises";
import { join } from "node:path";
import { expect, onTestFinished, test } from "vitest";
import { EMPTY_GTID_SET, parseGtidSet } from "../../../../api/mysql/gtid";
import { JobMysqld, NON_DURABLE_MYSQLD_OPTIONS } from "../../../../workloads/job/mysqld";
import { BinlogApplier } from "../../../../workloads/restore/replay/applier";
import { buildTestMysqldConfig } from "../../../kit/backup/backupJob";
import { createTemporaryDirectory } from "../../../kit/temporaryDirectory";

const NO_CHANGE = [
  "DROP TABLE IF EXISTS shop.absent",
  "DROP DATABASE IF EXISTS absent",
  "DROP VIEW IF EXISTS shop.absent",
  "DROP PROCEDURE IF EXISTS shop.absent",
  "CREATE DATABASE IF NOT EXISTS shop",
  "CREATE TABLE IF NOT EXISTS shop.orders (id SERIAL)",
];
const INSERT = "INSERT INTO shop.orders VALUES ()";
const prepare = (id: string) => [`XA START '${id}'`, INSERT, `XA END '${id}'`, `XA PREPARE '${id}'`];
const HISTORY = [
  "CREATE DATABASE shop",
  "CREATE TABLE shop.orders (id SERIAL)",
  ...NO_CHANGE.flatMap((statement, at) =>
    [
      [INSERT],
      [`CREATE DATABASE d${at}`],
      [`ALTER DATABASE d${at} COLLATE utf8mb4_bin`],
      prepare(`x${at}`),
      [`XA COMMIT 'x${at}'`],
      [],
    ].flatMap((before) => [...before, statement]),
  ),
];

test("statements that changed nothing are still recorded as executed after a replay", async () => {
  const directory = createTemporaryDirectory();
  const mysqld = buildTestMysqldConfig(directory);
  const [source, datadir, relayLogFolder] = ["source", "copy", "relay"].map((name) => join(directory, name));
  async function runAndReadGtids(data: string, statements: readonly string[], options = {}) {
    const server = await JobMysqld.start(mysqld, data, { ...NON_DURABLE_MYSQLD_OPTIONS, ...options });
    onTestFinished(() => server.kill());
    for (const statement of statements) await server.query(statement);
    const [row] = await server.query("SELECT @@gtid_executed gtids");
    await server.stop();
    return String(row["gtids"]);
  }
  await JobMysqld.initialise(mysqld, source, NON_DURABLE_MYSQLD_OPTIONS);
  await cp(source, datadir, { recursive: true });
  const gtids = await runAndReadGtids(source, HISTORY, { log_bin: "binlog" });

  const applier = await BinlogApplier.start(mysqld, {
    datadir,
    relayLogFolder,
    options: {},
    skipGtids: EMPTY_GTID_SET,
  });
  onTestFinished(() => applier.kill());
  await cp(join(source, "binlog.000001"), join(relayLogFolder, "segment"));
  await applier.apply(["segment"], parseGtidSet(gtids), () => undefined);
  await applier.stop();
  expect(await runAndReadGtids(datadir, [])).toBe(gtids);
});
