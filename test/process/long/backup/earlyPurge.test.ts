/** A member on a small file system purges binary logs before they fill it, unless someone needs them. */
import { statfsSync } from "node:fs";
import { cp, rename, writeFile } from "node:fs/promises";
import { join } from "node:path";
import { afterEach, expect, onTestFinished, test } from "vitest";
import { createConnection, type Connection } from "mysql2/promise";
import { BINLOG_EVENT } from "../../../../api/mysql/binlog";
import { parseGtidSet } from "../../../../api/mysql/gtid";
import { buildBinlogPurgeIntent } from "../../../../capabilities/core/cluster/binlogPurge";
import { toDefaultedCluster } from "../../../../capabilities/core/cluster/cluster";
import { getConnectionSocket } from "../../../../lib/mysqlProtocol/mysql2Client";
import { encodeBinlogDumpGtidCommand } from "../../../../workloads/binlog/encode";
import { BinlogStream } from "../../../../workloads/binlog/source";
import { TmpfsVolume } from "../../../faults/backup/volume";
import { buildSampleCluster } from "../../../kit/controller/fakes";
import { switchOverTo } from "../../../kit/faults/stalls";
import { initialiseCluster, startRelaxedCluster } from "../../../kit/loopback/steps";
import {
  BINLOG_PASSWORD,
  BinlogClient,
  buildBinlogAccountStatements,
} from "../../../kit/clients/binlogClient";
import { LOOPBACK_PORTS, type LoopbackCluster, type LoopbackInstance } from "../../../kit/process/cluster";
import { waitUntil } from "../../../kit/waits";

const VOLUME_MIB = 300;
const DEFAULT_INTENT = buildBinlogPurgeIntent(toDefaultedCluster(buildSampleCluster()), [], new Date());

let cluster: LoopbackCluster;
let primary: LoopbackInstance;
let volume: TmpfsVolume;
afterEach(async () => {
  await primary.kill();
  await volume.close();
  await cluster.close();
});

async function startOnSmallVolume(): Promise<void> {
  cluster = await startRelaxedCluster({ subnet: 50, members: 1, config: { max_binlog_size: "8M" } });
  primary = await initialiseCluster(cluster);
  await primary.terminate();
  const data = join(primary.directory, "data");
  await rename(data, `${data}.old`);
  volume = await TmpfsVolume.mount(data, VOLUME_MIB);
  await cp(`${data}.old`, data, { recursive: true });
  await primary.start();
  await cluster.putIntent(DEFAULT_INTENT);
  await cluster.waitForPrimary();
  await primary.sql("CREATE DATABASE shop");
  await primary.sql("CREATE TABLE shop.wide (id INT PRIMARY KEY, n INT, pad LONGBLOB)");
  await primary.sql("INSERT INTO shop.wide VALUES (1, 0, REPEAT('x', 1 << 20))");
}

function measureUsedPercent(): number {
  const { bavail, blocks } = statfsSync(volume.path);
  return 100 * (1 - bavail / blocks);
}

/** Logs 2 MiB, without making the data grow. */
const updateRow = () => primary.sql("UPDATE shop.wide SET n = n + 1");

async function fillTo(percent: number): Promise<void> {
  for (let left = VOLUME_MIB; left > 0 && measureUsedPercent() < percent; left--) await updateRow();
}

const listLogs = async (): Promise<string[]> =>
  (await primary.sql("SHOW BINARY LOGS")).map((log) => String(log["Log_name"]));
const waitForPurge = () => waitUntil("the purge", () => measureUsedPercent() <= 85, 30_000);

test("by default, the oldest logs are purged from 85%, so that writes continue on a fixed volume", async () => {
  await startOnSmallVolume();
  const pid = await primary.mysqldPid();
  await fillTo(83);
  const before = await listLogs();
  expect(before[0]).toBe("binlog.000001");
  for (let update = 1; update <= VOLUME_MIB / 2; update++) {
    await updateRow();
    if (update % 15 > 0) continue;
    await waitForPurge();
    expect(measureUsedPercent()).toBeGreaterThan(80);
  }
  expect((await listLogs()).filter((name) => before.includes(name))).toEqual([]);
  expect(await primary.mysqldPid()).toBe(pid);
}, 240_000);

test("a volume that logs have filled before the operator's upgrade accepts writes again", async () => {
  await startOnSmallVolume();
  await cluster.putIntent({ earlyPurge: undefined });
  await fillTo(98);
  const { bavail, bsize } = statfsSync(volume.path);
  await writeFile(join(volume.path, "other"), Buffer.alloc(bavail * bsize - 256 * 1024));
  await cluster.putIntent(DEFAULT_INTENT);
  await waitForPurge();
  await cluster.waitForPrimary();
  await expect(updateRow()).resolves.toEqual([]);
}, 240_000);

/** Requests the binary log after `known`, and does not read it. */
async function requestBinlog(connection: Connection, known = ""): Promise<BinlogStream> {
  const queryRow = async (sql: string) => ((await connection.query(sql))[0] as never[])[0] ?? {};
  const command = encodeBinlogDumpGtidCommand(parseGtidSet(known), 4_000);
  return BinlogStream.fromConnection({ queryRow, socket: getConnectionSocket(connection) }, command);
}

test("logs are kept for the archive, a delayed replica, a member that is down, a replica cluster and a reader", async () => {
  await startOnSmallVolume();
  const delayed = await cluster.add({ role: "learner", delayMs: 3_600_000 });
  await cluster.waitForPrimary({ limitMs: 120_000 });
  await fillTo(60);
  const reader = await requestBinlog(await primary.connectAsAgent());
  const earlyPurge = { usedPercent: 85, archived: "", replicaClusters: { "replica cluster west/shop": "" } };
  await cluster.putIntent({ earlyPurge });
  await fillTo(90);
  const largeLogs = (await primary.sql("SHOW BINARY LOGS"))
    .filter((log) => Number(log["File_size"]) > 2 ** 20)
    .map((log) => String(log["Log_name"]));
  const expectKeptFor = async (consumer: string): Promise<void> => {
    await waitUntil(consumer, async () => (await primary.status()).binlogsKeptFor === consumer, 30_000);
    expect(await listLogs()).toEqual(expect.arrayContaining(largeLogs));
  };
  await expectKeptFor("the archive");
  const { executed = "" } = await primary.status();
  const archived = { ...earlyPurge, archived: executed };
  await cluster.putIntent({ earlyPurge: { ...archived, replicaClusters: {} } });
  await expectKeptFor(delayed.name);
  await cluster.putIntent({ earlyPurge });
  await expectKeptFor("the archive");
  await cluster.drop(delayed);
  await cluster.putIntent({ earlyPurge: archived });
  await expectKeptFor(delayed.name);
  await cluster.removeFromIntent([delayed.name]);
  await expectKeptFor("replica cluster west/shop");
  const replicaClusters = { "replica cluster west/shop": executed };
  await cluster.putIntent({ earlyPurge: { ...archived, replicaClusters } });
  await expectKeptFor("a connected reader");
  reader.close();
  await waitForPurge();
  await waitUntil("the status", async () => (await primary.status()).binlogsKeptFor === undefined);
}, 280_000);

test("a replica keeps the logs of the primary's lagging CDC client, which resumes there after a switchover", async () => {
  await startOnSmallVolume();
  for (const statement of buildBinlogAccountStatements("cdc")) await primary.sql(statement);
  const [small, large] = [primary, await cluster.add({ role: "voter" })];
  await cluster.waitForVoters([small.name, large.name], 120_000);
  await switchOverTo(cluster, large);
  const [{ position } = {}] = await large.sql("SELECT @@gtid_executed position");
  const connectClient = async ({ host }: LoopbackInstance): Promise<BinlogStream> => {
    const login = { user: "cdc", password: BINLOG_PASSWORD, ssl: { rejectUnauthorized: false } };
    const connection = await createConnection({ host, port: LOOPBACK_PORTS.mysql, ...login });
    return requestBinlog(
      connection.on("error", () => undefined),
      String(position),
    );
  };
  const isPurged = async (): Promise<boolean> => {
    const [row] = await small.sql(`SELECT GTID_SUBSET(@@gtid_purged, '${String(position)}') intact`);
    return Number(row?.["intact"]) === 0;
  };
  const waitForDecision = () =>
    waitUntil(
      "the purge to stop or to pass the client",
      async () => {
        const { binlogsKeptFor = "" } = await small.status();
        return binlogsKeptFor.includes("CDC") || isPurged();
      },
      60_000,
    );

  await cluster.putIntent({ earlyPurge: undefined });
  const stalled = await connectClient(large);
  for (let left = VOLUME_MIB; left > 0 && measureUsedPercent() < 90; left--) {
    await large.sql("UPDATE shop.wide SET n = n + 1");
    const { executed = "" } = await large.status();
    await small.sql(`DO WAIT_FOR_EXECUTED_GTID_SET('${executed}', 30)`);
  }
  await waitUntil(
    "the primary to notice the client",
    async () => (await large.status()).externalReaders !== undefined,
  );
  await cluster.putIntent({ earlyPurge: { usedPercent: 80, replicaClusters: {} } });
  await waitForDecision();
  await switchOverTo(cluster, small);
  stalled.close();
  await waitForDecision();

  const resumed = await connectClient(small);
  await waitUntil("the client's first transaction", async () =>
    (await resumed.read(1_000)).some(({ type }) => type === BINLOG_EVENT.gtid),
  );
  resumed.close();
  expect(await isPurged()).toBe(false);

  // With this threshold, the volume counts as almost full.
  const blocking = await connectClient(small);
  await waitUntil(
    "the new primary to notice the client",
    async () => (await small.status()).externalReaders !== undefined,
  );
  await cluster.putIntent({ earlyPurge: { usedPercent: 10, replicaClusters: {} } });
  await waitUntil("the purge to pass the stalled client", isPurged, 60_000);
  blocking.close();
}, 280_000);

test("a CDC client that keeps up does not stop the purge", async () => {
  await startOnSmallVolume();
  for (const statement of buildBinlogAccountStatements("cdc")) await primary.sql(statement);
  const client = new BinlogClient({
    host: primary.host,
    port: LOOPBACK_PORTS.mysql,
    user: "cdc",
    semiSync: false,
  });
  onTestFinished(() => client.close());
  await waitUntil(
    "the primary to notice the client",
    async () => (await primary.status()).externalReaders !== undefined,
  );
  await fillTo(92);
  await waitForPurge();
  expect([client.hasStopped, client.streams.length]).toEqual([false, 1]);
}, 240_000);
