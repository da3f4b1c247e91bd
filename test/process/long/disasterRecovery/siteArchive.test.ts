/**
 * A standby cluster bootstraps from a dump and replicates from the archive whenever the source primary cannot
 * serve it. Uses the real Jobs, archiver, link and agents. The tests depend on each other's order.
 */
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { afterAll, beforeAll, expect, test } from "vitest";
import type { SiteReplicationStatus } from "../../../../api/wire/site";
import { LoopbackService } from "../../../kit/applications/service";
import { startClusterArchiver } from "../../../kit/backup/archiveJob";
import {
  prepareBackupJobConfig,
  prepareRestoreJobConfig,
  startBackupJobProcess,
  type BackupJobProcess,
} from "../../../kit/backup/backupJob";
import { LoopbackCluster, LOOPBACK_PORTS, type LoopbackInstance } from "../../../kit/process/cluster";
import { acceptsLogin } from "../../../kit/process/mountedLogins";
import { RELAXED_FAILOVER_TIMING } from "../../../kit/process/options";
import { startLinkBetweenClusters } from "../../../kit/process/siteLink";
import { waitUntil } from "../../../kit/waits";
import { resolveMysqlClientCommands } from "../../../kit/dumps/clients";
import { SITE_CLUSTER_IDS, SITE_WAIT_TIMEOUT_MS } from "../../../kit/process/twoSites";
import { initialiseForWriters, startRelaxedCluster } from "../../../kit/loopback/steps";

const LINK_PORT = 29_581;

let writer: LoopbackInstance;
let follower: LoopbackCluster;
let link: BackupJobProcess;
let isPrimaryReachable = true;
const cleanups: (() => unknown)[] = [];
let restartLink: () => void;
let waitUntilArchived: () => Promise<unknown>;

const leader = (): Promise<LoopbackInstance> => follower.waitForPrimary({ limitMs: SITE_WAIT_TIMEOUT_MS });
const SUM = "SELECT COUNT(*) n, SUM(CRC32(body)) sum FROM app.notes";

/** Waits until the standby has all of the source's rows and replicates from the given origin. */
async function waitForCatchUp(by: "archive" | "primary"): Promise<SiteReplicationStatus> {
  const expected = JSON.stringify(await writer.sql(SUM));
  let site: SiteReplicationStatus | undefined;
  const hasAll = async (): Promise<boolean> => {
    const actual = JSON.stringify(await (await leader()).sql(SUM));
    ({ site } = await (await leader()).status());
    if (actual === expected && site?.isCurrent && (site.archive !== undefined) === (by === "archive"))
      return true;
    throw new Error(JSON.stringify({ actual, expected, site }));
  };
  await waitUntil(`the standby to catch up from the ${by}`, hasAll, 60_000);
  return site as SiteReplicationStatus;
}

const insertNote = (bytes: number) =>
  writer.sql(`INSERT INTO app.notes (body) VALUES (REPEAT(RANDOM_BYTES(10), ${bytes / 10}))`);

beforeAll(async () => {
  const sourceCluster = await startRelaxedCluster({ members: 1, subnet: 71, clusterId: SITE_CLUSTER_IDS.a });
  cleanups.push(() => sourceCluster.close());
  writer = await initialiseForWriters(sourceCluster, SITE_WAIT_TIMEOUT_MS);
  await writer.sql("CREATE TABLE app.notes (id INT AUTO_INCREMENT PRIMARY KEY, body LONGBLOB)");
  await writer.sql("CREATE EVENT app.daily ON SCHEDULE EVERY 1 DAY STARTS NOW() + INTERVAL 1 DAY DO DO 0");
  await waitUntil(
    "the event to be recorded",
    async () => (await writer.sql("SELECT 1 FROM porpoise.event")).length > 0,
  );
  await writer.sql("CREATE USER dropped IDENTIFIED BY 'first', changed IDENTIFIED BY 'first'");
  const endpoint = { host: writer.host, port: LOOPBACK_PORTS.mysql };
  const localService = await LoopbackService.open(async () => endpoint);
  const remoteService = await LoopbackService.open(async () => (isPrimaryReachable ? endpoint : undefined));
  cleanups.push(() => [localService, remoteService].forEach((service) => service.close()));
  const { directory } = sourceCluster;
  const [key, data] = [join(directory, "key"), join(directory, "volume")];
  writeFileSync(key, "ab".repeat(32));
  const archive = startClusterArchiver(sourceCluster, localService, { key });
  cleanups.push(() => archive.kill());
  waitUntilArchived = () => archive.waitForTransactionsOf(writer);
  const store = { kind: "directory", path: join(directory, "store") } as const;
  const clients = await resolveMysqlClientCommands();
  const dump = prepareBackupJobConfig(sourceCluster, writer, { store, uid: "dump0000", clients });
  expect((await startBackupJobProcess(directory, "dump", dump).exit).result).not.toHaveProperty("error");
  const restore = prepareRestoreJobConfig(sourceCluster, {
    store,
    path: dump.path,
    data,
    clients,
    follows: true,
  });
  expect((await startBackupJobProcess(directory, "restore", restore).exit).result).not.toHaveProperty(
    "error",
  );
  const site = {
    clusterId: SITE_CLUSTER_IDS.a,
    host: "127.0.0.1",
    port: LINK_PORT,
    begins: true,
    hasArchive: true,
  };
  follower = await LoopbackCluster.start({
    members: 1,
    restoredVolume: data,
    subnet: 72,
    clusterId: SITE_CLUSTER_IDS.b,
    site,
    ...RELAXED_FAILOVER_TIMING,
  });
  cleanups.push(() => follower.close());
  restartLink = () => {
    link?.child.kill("SIGKILL");
    link = startLinkBetweenClusters({
      sourceCluster,
      primaryService: remoteService,
      replicaCluster: follower,
      port: LINK_PORT,
      archive: { store, key, clusterId: SITE_CLUSTER_IDS.a },
    });
  };
  cleanups.push(() => link?.child.kill("SIGKILL"));
}, 400_000);
afterAll(async () => {
  for (const end of cleanups.reverse()) await end();
});

const LOGINS = [
  ["dropped", "first"],
  ["changed", "first"],
  ["changed", "second"],
] as const;

async function listAdmitted({ instances: [member] }: LoopbackCluster): Promise<string[]> {
  const accepted = await Promise.all(LOGINS.map(([user, password]) => acceptsLogin(member, user, password)));
  return LOGINS.filter((_, at) => accepted[at]).map((login) => login.join(":"));
}

test("a new standby admits no login of its dump until it has reached the end of the archive", async () => {
  await writer.sql("DROP USER dropped");
  await writer.sql("ALTER USER changed IDENTIFIED BY 'second'");
  await waitUntilArchived();
  const primary = await leader();
  expect(await listAdmitted(follower)).toEqual([]);
  await primary.kill();
  await primary.start();
  await leader();
  isPrimaryReachable = false;
  restartLink();
  let admitted: string[] = [];
  await waitUntil("a login", async () => (admitted = await listAdmitted(follower)).length > 0, 60_000);
  expect(admitted).toEqual(["changed:second"]);

  // The standby keeps serving without its source, also after a restart.
  link.child.kill("SIGKILL");
  await link.exit;
  await primary.kill();
  await primary.start();
  await leader();
  expect(await listAdmitted(follower)).toEqual(["changed:second"]);
  isPrimaryReachable = true;
}, 300_000);

test("a standby reads purged transactions from the archive and the rest from the primary", async () => {
  await insertNote(100);
  await writer.sql("DROP EVENT app.daily");
  await writer.sql("FLUSH BINARY LOGS");
  const newest = (await writer.sql("SHOW BINARY LOGS")).at(-1)?.["Log_name"];
  const isPurged = async (): Promise<boolean> => {
    await writer.sql(`PURGE BINARY LOGS TO '${String(newest)}'`);
    return (await writer.sql("SHOW BINARY LOGS")).length === 1;
  };
  await waitUntil("the logs are gone", isPurged);
  restartLink();
  await insertNote(100);
  await waitForCatchUp("primary");
}, 200_000);

test("a standby that cannot reach the primary replicates from the archive and reports its progress", async () => {
  isPrimaryReachable = false;
  restartLink();
  const since = Date.now();
  await insertNote(40_000_000);
  await writer.sql("FLUSH BINARY LOGS");
  await insertNote(100);
  await waitForCatchUp("archive");
  const hasAdvanced = async () => Date.parse((await waitForCatchUp("archive")).archive?.until ?? "") > since;
  await waitUntil("archived transactions from after the outage began", hasAdvanced);
  // Stay idle for longer than the receiver's heartbeat timeout.
  await waitUntil(
    "a quiet time",
    async () => ((await waitForCatchUp("archive")).silentMs ?? 0) > 4_000 || Date.now() > since + 20_000,
  );
  expect((await waitForCatchUp("archive")).problem).toBeUndefined();
}, 200_000);

test("a standby returns to the primary as soon as it is reachable", async () => {
  isPrimaryReachable = true;
  await insertNote(100);
  await waitForCatchUp("primary");
  await insertNote(100);
  expect((await waitForCatchUp("primary")).lagMs).toBeLessThan(60_000);
}, 200_000);
