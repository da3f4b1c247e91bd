/**
 * Runs supervisors, agents, mysqld and Jobs in a stand-in for the unmodified official MySQL image
 * (scripts/images/officialMysql.ts), with a read-only file system and the pods' user.
 */
import { mkdirSync } from "node:fs";
import { dirname, join } from "node:path";
import { afterAll, beforeAll, expect, test } from "vitest";
import type { RestoreJobConfig } from "../../../../api/wire/backups";
import { startClusterArchiver, ArchiverProcess } from "../../../kit/backup/archiveJob";
import {
  getDirectoryStore,
  prepareBackupJobConfig,
  startBackupJobProcess,
  type BackupJobExit,
} from "../../../kit/backup/backupJob";
import { LoopbackCluster } from "../../../kit/process/cluster";
import { buildImageChrootCommand, chownToPodUser } from "../../../kit/process/imageRoot";
import { POD_NODE_BINARY } from "../../../kit/process/instance";
import { RELAXED_FAILOVER_TIMING } from "../../../kit/process/options";
import { NO_DATA_LOSS, runFaultUnderWrites, checkDataIntegrity } from "../../../kit/clients/loopbackWriters";
import { unpackImageRoot } from "../../../../scripts/images/cache";
import { initialiseForWriters } from "../../../kit/loopback/steps";
import { CHECKOUT_ROOT } from "../../../../scripts/lib/directories";

let image = "";
let cluster: LoopbackCluster;
let archive: ArchiverProcess | undefined;
const store = () => getDirectoryStore(cluster);

beforeAll(async () => {
  image = await unpackImageRoot("official");
  cluster = await LoopbackCluster.start({ subnet: 57, image, ...RELAXED_FAILOVER_TIMING });
  await initialiseForWriters(cluster, 300_000);
});
afterAll(async () => {
  await archive?.kill();
  await cluster.close();
});

/** Runs a Job with only its directories mounted, so that it uses the image's `mysqld`. */
function run(command: string, config: object): Promise<BackupJobExit> {
  mkdirSync(join(cluster.directory, "tmp"), { recursive: true });
  chownToPodUser(cluster.directory);
  const commandPrefix = buildImageChrootCommand(image, [
    cluster.directory,
    dirname(POD_NODE_BINARY),
    join(CHECKOUT_ROOT, "dist/agent"),
  ]);
  return startBackupJobProcess(
    cluster.directory,
    command,
    { ...config, mysqld: undefined },
    { commandPrefix },
  ).exit;
}

test("fails over and clones an empty member on the official image", async () => {
  const primary = await cluster.waitForPrimary();
  const { term } = await primary.status();
  const killed = async (): Promise<void> => void process.kill(await primary.mysqldPid(), "SIGKILL");
  const { writers } = await runFaultUnderWrites(cluster, "killed", killed);
  const next = await cluster.waitForPrimary({ above: term, limitMs: 300_000 });
  expect(next.name).not.toBe(primary.name);
  expect(await checkDataIntegrity(cluster, next, writers)).toEqual(NO_DATA_LOSS);

  await primary.wipe();
  await cluster.putIntent({}, [primary]); // The controller sends the intent to every agent that it sees.
  await cluster.waitForVoters(
    cluster.instances.map(({ name }) => name),
    300_000,
  );
  expect(
    await checkDataIntegrity(cluster, await cluster.waitForPrimary({ limitMs: 300_000 }), writers),
  ).toEqual(NO_DATA_LOSS);
}, 900_000);

test("backs up, archives and restores to a point in time on the official image", async () => {
  const primary = await cluster.waitForPrimary({ limitMs: 300_000 });
  const config = prepareBackupJobConfig(cluster, primary, { store: store(), uid: "11111111" });
  expect(await run("backup", config)).toMatchObject({ code: 0, result: { path: expect.any(String) } });
  archive = startClusterArchiver(cluster, primary);
  const connection = await primary.connect();
  await connection.query("INSERT INTO app.ids VALUES ('before')");
  const [row] = await primary.sql("SELECT DATE_FORMAT(UTC_TIMESTAMP(6), '%Y-%m-%dT%H:%i:%s.%fZ') at");
  await connection.query("INSERT INTO app.ids VALUES ('after')");
  connection.destroy();
  await archive.waitForTransactionsOf(primary);

  const data = join(cluster.directory, "volume");
  mkdirSync(data);
  const path = cluster.intent.clusterId;
  const jobRequest: RestoreJobConfig = { store: store(), path, data, to: { time: String(row?.["at"]) } };
  expect(await run("restore", jobRequest)).toMatchObject({
    code: 0,
    result: { restoredTo: expect.any(String) },
  });
  const clusterId = "7d3c1a52-0000-4000-8000-000000000057";
  const restored = await LoopbackCluster.start({
    subnet: 58,
    members: 1,
    image,
    restoredVolume: data,
    clusterId,
    ...RELAXED_FAILOVER_TIMING,
  });
  try {
    const firstPrimary = await restored.waitForPrimary({ limitMs: 300_000 });
    const rows = await firstPrimary.sql("SELECT id FROM app.ids WHERE id IN ('before', 'after')");
    expect(rows).toEqual([{ id: "before" }]);
  } finally {
    await restored.close();
  }
}, 900_000);
