/**
 * A standby cluster bootstraps from a dump and replicates from the archive whenever the source primary cannot
 * serve it. Uses the real Jobs, archiver, link and agents. The tests depend on each other's order.
 */
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { afterAll, beforeAll, expect, test } from "vitest";
import type { SiteStatus } from "../../../api/wire/site";
import { Service } from "../../../testkit/applications/service";
import { Archive } from "../../../testkit/process/archiveJob";
import { backupConfig, restoreConfig, startJob, type Job } from "../../../testkit/process/backupJob";
import { ACCOUNTS, Cluster, PORTS, type Instance } from "../../../testkit/process/cluster";
import { PATIENT } from "../../../testkit/process/options";
import { startLink } from "../../../testkit/process/siteLink";
import { waitUntil } from "../../../testkit/waits";
import { clientPrograms } from "../../dumps/clients";
import { IDS, LIMIT_MS } from "../twoSites";
import { prepareTable } from "../writers";

const LINK_PORT = 29_581;

let writer: Instance;
let follower: Cluster;
let link: Job;
let isReached = true;
const ends: (() => unknown)[] = [];
let startAnew: () => void;

const leader = (): Promise<Instance> => follower.settled({ limitMs: LIMIT_MS });
const SUM = "SELECT COUNT(*) n, SUM(CRC32(body)) sum FROM app.notes";

/** Waits until the standby has all of the source's rows and replicates from the given origin. */
async function follows(by: "archive" | "primary"): Promise<SiteStatus> {
  const wanted = JSON.stringify(await writer.sql(SUM));
  let site: SiteStatus | undefined;
  const hasAll = async (): Promise<boolean> => {
    const has = JSON.stringify(await (await leader()).sql(SUM));
    ({ site } = await (await leader()).status());
    if (has === wanted && site?.isCurrent && (site.archive !== undefined) === (by === "archive")) return true;
    throw new Error(JSON.stringify({ has, wanted, site }));
  };
  await waitUntil(`the standby to catch up from the ${by}`, hasAll, 60_000);
  return site as SiteStatus;
}

const note = (bytes: number) =>
  writer.sql(`INSERT INTO app.notes (body) VALUES (REPEAT(RANDOM_BYTES(10), ${bytes / 10}))`);

beforeAll(async () => {
  const from = await Cluster.start({ members: 1, template: true, net: 71, clusterId: IDS.a, ...PATIENT });
  ends.push(() => from.close());
  writer = await from.settled({ limitMs: LIMIT_MS });
  await from.putIntent({ initialised: true });
  await prepareTable(from);
  await writer.sql("CREATE TABLE app.notes (id INT AUTO_INCREMENT PRIMARY KEY, body LONGBLOB)");
  await writer.sql("CREATE EVENT app.daily ON SCHEDULE EVERY 1 DAY STARTS NOW() + INTERVAL 1 DAY DO DO 0");
  await waitUntil(
    "the event to be recorded",
    async () => (await writer.sql("SELECT 1 FROM porpoise.event")).length > 0,
  );
  const endpoint = { host: writer.host, port: PORTS.mysql };
  const near = await Service.open(async () => endpoint);
  const far = await Service.open(async () => (isReached ? endpoint : undefined));
  ends.push(() => [near, far].forEach((service) => service.close()));
  const { directory } = from;
  const [key, data] = [join(directory, "key"), join(directory, "volume")];
  writeFileSync(key, "ab".repeat(32));
  const archive = Archive.start({
    directory: join(directory, "archive"),
    home: directory,
    port: near.port,
    key,
    clusterId: IDS.a,
    password: ACCOUNTS.system.password,
    tls: join(directory, "agent-tls"),
  });
  ends.push(() => archive.kill());
  const store = { kind: "directory", path: join(directory, "store") } as const;
  const clients = await clientPrograms();
  const dump = backupConfig(from, writer, { store, uid: "dump0000", clients });
  expect((await startJob(directory, "dump", dump).ended).result).not.toHaveProperty("error");
  const restore = restoreConfig(from, { store, path: dump.path, data, clients, follows: true });
  expect((await startJob(directory, "restore", restore).ended).result).not.toHaveProperty("error");
  const site = { clusterId: IDS.a, host: "127.0.0.1", port: LINK_PORT, begins: true, hasArchive: true };
  follower = await Cluster.start({ members: 1, restored: data, net: 72, clusterId: IDS.b, site, ...PATIENT });
  ends.push(() => follower.close());
  startAnew = () => {
    link?.child.kill("SIGKILL");
    link = startLink({
      from,
      primary: far,
      to: follower,
      port: LINK_PORT,
      archive: { store, key, clusterId: IDS.a },
    });
  };
  ends.push(() => link?.child.kill("SIGKILL"));
}, 400_000);
afterAll(async () => {
  for (const end of ends.reverse()) await end();
});

test("a standby reads purged transactions from the archive and the rest from the primary", async () => {
  await note(100);
  await writer.sql("DROP EVENT app.daily");
  await writer.sql("FLUSH BINARY LOGS");
  const newest = (await writer.sql("SHOW BINARY LOGS")).at(-1)?.["Log_name"];
  const isPurged = async (): Promise<boolean> => {
    await writer.sql(`PURGE BINARY LOGS TO '${String(newest)}'`);
    return (await writer.sql("SHOW BINARY LOGS")).length === 1;
  };
  await waitUntil("the logs are gone", isPurged);
  startAnew();
  await note(100);
  await follows("primary");
}, 200_000);

test("a standby that cannot reach the primary replicates from the archive and reports its progress", async () => {
  isReached = false;
  startAnew();
  const since = Date.now();
  await note(40_000_000);
  await writer.sql("FLUSH BINARY LOGS");
  await note(100);
  await follows("archive");
  const isTold = async () => Date.parse((await follows("archive")).archive?.until ?? "") > since;
  await waitUntil("archived transactions from after the outage began", isTold);
  // Stay idle for longer than the receiver's heartbeat timeout.
  await waitUntil(
    "a quiet time",
    async () => ((await follows("archive")).silentMs ?? 0) > 4_000 || Date.now() > since + 20_000,
  );
  expect((await follows("archive")).problem).toBeUndefined();
}, 200_000);

test("a standby returns to the primary as soon as it is reachable", async () => {
  isReached = true;
  await note(100);
  await follows("primary");
  await note(100);
  expect((await follows("primary")).lagMs).toBeLessThan(60_000);
}, 200_000);
