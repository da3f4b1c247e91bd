/**
 * A member rebuilt from a backup (MySQLOperation rebuild, from: backup) joins as a new member and replicates
 * only later transactions. It falls back to a clone if the binary logs no longer reach the backup.
 */
import { rm, writeFile } from "node:fs/promises";
import { join } from "node:path";
import { afterAll, beforeAll, expect, test } from "vitest";
import {
  getDirectoryStore,
  prepareBackupJobConfig,
  prepareRestoreJobConfig,
  startBackupJobProcess,
} from "../../../kit/backup/backupJob";
import { LoopbackCluster, type LoopbackInstance } from "../../../kit/process/cluster";
import { waitUntil } from "../../../kit/waits";
import { NO_DATA_LOSS, checkDataIntegrity, UniqueIdWriter } from "../../../kit/clients/loopbackWriters";
import { initialiseForWriters, startRelaxedCluster } from "../../../kit/loopback/steps";

const ACCOUNTS =
  "SELECT user, host, plugin, HEX(authentication_string) password, account_locked FROM mysql.user ORDER BY 1, 2";

let cluster: LoopbackCluster;
let member: LoopbackInstance;
let path: string;
const writers: UniqueIdWriter[] = [];

beforeAll(async () => {
  cluster = await startRelaxedCluster({ subnet: 66 });
  const primary = await initialiseForWriters(cluster, 300_000);
  member = cluster.instances.find((each) => each !== primary) ?? primary;
}, 600_000);
afterAll(() => cluster.close());

const store = () => getDirectoryStore(cluster);
const clones = async () => (await cluster.events()).filter((event) => event.startsWith("Cloned"));

/** Writes before, during and after the action. */
async function runUnderWriteLoad(action: () => Promise<void>): Promise<void> {
  const writer = new UniqueIdWriter(cluster, `w${writers.length}`, 50);
  const more = async (): Promise<void> => {
    const before = writer.acks.length;
    await waitUntil("rows", () => writer.acks.length > before + 20, 120_000);
  };
  await more();
  await action();
  await more();
  await writer.stop();
  writers.push(writer);
}

/** Waits until the member's new identity has replaced the old one as a voter and all members are ready. */
async function waitForReplacementVoter(): Promise<LoopbackInstance> {
  await waitUntil(
    `the vote of the new ${member.name}`,
    async () => {
      const { memberId } = await member.status();
      const { configuration } = await cluster.instances[0].status();
      const own = configuration?.voters.filter((id) => id.startsWith(`${member.name}.`));
      return own?.length === 1 && own[0] === memberId;
    },
    300_000,
  );
  return cluster.waitForPrimary({ limitMs: 300_000 });
}

/** Stops the pod, restores the backup onto a new volume and starts the pod again. */
async function rebuildFromBackup(): Promise<void> {
  await member.kill();
  const data = join(member.directory, "data");
  await rm(data, { recursive: true });
  const config = prepareRestoreJobConfig(cluster, { store: store(), path, data, joins: true });
  expect(await startBackupJobProcess(cluster.directory, "restore", config).exit).toMatchObject({ code: 0 });
  await member.start();
  await cluster.sendIntent(member);
}

test("a member rebuilt from a backup catches up without a clone, with a new identity and current accounts", async () => {
  const before = await member.status();
  const config = prepareBackupJobConfig(cluster, member, { store: store(), uid: "11111111" });
  await runUnderWriteLoad(async () => {
    expect(await startBackupJobProcess(cluster.directory, "backup", config).exit).toMatchObject({ code: 0 });
  });
  ({ path } = config);
  // Change a password after the backup.
  await writeFile(join(cluster.directory, "secrets/root/password"), "another-root");
  await runUnderWriteLoad(rebuildFromBackup);
  const primary = await waitForReplacementVoter();
  expect(await checkDataIntegrity(cluster, primary, writers)).toEqual(NO_DATA_LOSS);
  expect(await clones()).toEqual([]);
  const now = await member.status();
  expect(now.memberId).not.toBe(before.memberId);
  expect(now.serverUuid).not.toBe(before.serverUuid);
  expect(await member.sql(ACCOUNTS)).toEqual(await primary.sql(ACCOUNTS));
}, 900_000);

test("a member rebuilt from a backup is cloned if the required binary logs are purged", async () => {
  const primary = await cluster.waitForPrimary();
  for (const instance of cluster.instances) {
    await instance.sql("FLUSH BINARY LOGS");
    const logs = await instance.sql("SHOW BINARY LOGS");
    await instance.sql(`PURGE BINARY LOGS TO '${String(logs.at(-1)?.["Log_name"])}'`);
  }
  await waitUntil("the primary to report purged GTIDs", async () => {
    const { purged = "" } = await primary.status();
    return purged !== "";
  });
  await rebuildFromBackup();
  expect(await checkDataIntegrity(cluster, await waitForReplacementVoter(), writers)).toEqual(NO_DATA_LOSS);
  expect(await clones()).toEqual([expect.stringContaining(member.name)]);
}, 900_000);
