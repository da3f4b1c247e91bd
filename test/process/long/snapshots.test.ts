/**
 * Backs up a replica by volume snapshot and restores it, both as taken and to a later point in time. Copying
 * a frozen mysqld's files simulates the snapshot. Substituting later binary logs simulates logs that were
 * flushed ahead of InnoDB.
 */
import { execFileSync } from "node:child_process";
import { readdirSync, rmSync } from "node:fs";
import { join } from "node:path";
import { afterAll, beforeAll, expect, test } from "vitest";
import { backupPath, type JobResult, type RestoreConfig } from "../../../api/wire/backups";
import type { SnapshotConfig } from "../../../api/wire/snapshots";
import { containsGtid, parseGtidSet } from "../../../api/mysql/gtid";
import { Service } from "../../../testkit/applications/service";
import { Archive } from "../../../testkit/process/archiveJob";
import { backupConfig, restoreConfig, startJob, type Job } from "../../../testkit/process/backupJob";
import { ACCOUNTS, Cluster, PORTS, type Instance } from "../../../testkit/process/cluster";
import { PATIENT } from "../../../testkit/process/options";
import { waitUntil } from "../../../testkit/waits";
import { prepareTable, Writer } from "../writers";

const NET = 93;
const NEW_ID = "7d3c1a52-0000-4000-8000-000000000193";
const ROWS = 150;
/** These statements get a GTID but change nothing in InnoDB. */
const INEFFECTIVE = ["DROP USER IF EXISTS nobody", "DROP TABLE IF EXISTS app.nothing", "FLUSH PRIVILEGES"];

let cluster: Cluster;
let source: Instance;
let service: Service;
let archive: Archive;

beforeAll(async () => {
  cluster = await Cluster.start({ net: NET, template: true, members: 3, ...PATIENT });
  const primary = await cluster.settled({ limitMs: 300_000 });
  await cluster.putIntent({ initialised: true });
  await prepareTable(cluster);
  source = cluster.instances.find((each) => each !== primary) ?? primary;
  service = await Service.open(async () => {
    const endpoint = await cluster.endpoint();
    return endpoint && { host: endpoint.ip, port: PORTS.mysql };
  });
  archive = Archive.start({
    directory: join(cluster.directory, "archive"),
    home: cluster.directory,
    port: service.port,
    clusterId: cluster.intent.clusterId,
    password: ACCOUNTS.system.password,
    tls: join(cluster.directory, "agent-tls"),
  });
});
afterAll(async () => {
  await archive?.kill();
  service?.close();
  await cluster.close();
});

async function succeeds(job: Job): Promise<Extract<JobResult, { path: string }>> {
  const { code, result } = await job.ended;
  expect({ code, result }).toMatchObject({ code: 0, result: { path: expect.any(String) } });
  return result as Extract<JobResult, { path: string }>;
}

interface Logged {
  readonly gtid: string;
  /** True for a writer's row, false for a transaction of the agent. */
  readonly isRow: boolean;
}

/** Lists the transactions in the source's binary logs, in order. */
async function logged(): Promise<readonly Logged[]> {
  const all: { gtid: string; isRow: boolean }[] = [];
  for (const { Log_name: file } of await source.sql("SHOW BINARY LOGS"))
    for (const { Info } of await source.sql(`SHOW BINLOG EVENTS IN '${String(file)}'`)) {
      const gtid = /GTID_NEXT= '([^']+)'/.exec(String(Info))?.[1];
      const last = all.at(-1);
      if (gtid !== undefined) all.push({ gtid, isRow: false });
      else if (last && String(Info).includes("(app.ids)")) last.isRow = true;
    }
  return all;
}

const volumeOf = ({ directory }: Instance): string => join(directory, "data");
const copy = (from: string, to: string): void => void execFileSync("cp", ["-a", from, to]);

/** Copies the volume while mysqld is frozen and returns the copy's path. */
async function take(name: string): Promise<string> {
  const taken = join(cluster.directory, name);
  const pid = await source.mysqldPid();
  process.kill(pid, "SIGSTOP");
  try {
    copy(volumeOf(source), taken);
  } finally {
    process.kill(pid, "SIGCONT");
  }
  return taken;
}

/** Replaces a snapshot's binary logs with the current ones. */
function bringLogsAhead(taken: string): void {
  const logs = (volume: string): string[] =>
    readdirSync(join(volume, "mysql")).filter((file) => file.startsWith("binlog."));
  for (const file of logs(taken)) rmSync(join(taken, "mysql", file));
  for (const file of logs(volumeOf(source)))
    copy(join(volumeOf(source), "mysql", file), join(taken, "mysql", file));
}

async function rowsOn(volume: string, net: number): Promise<number> {
  const restored = await Cluster.start({
    net,
    template: true,
    members: 1,
    restored: volume,
    clusterId: NEW_ID,
    ...PATIENT,
  });
  try {
    const primary = await restored.settled({ ready: 1, limitMs: 300_000 });
    const [rows] = await primary.sql("SELECT COUNT(*) found FROM app.ids");
    return Number(rows?.["found"]);
  } finally {
    await restored.close();
  }
}

test("a snapshot restores exactly its own transactions when its binary logs are ahead, and supports PITR", async () => {
  const primary = await cluster.settled({ limitMs: 300_000 });
  await archive.says("that archiving has started", ({ problem }) => problem === undefined);
  const writers = [1, 2, 3, 4].map((each) => new Writer(cluster, `w${each}`));
  const written = (): number => writers.reduce((sum, { acks }) => sum + acks.length, 0);
  for (const rows of [ROWS / 3, (2 * ROWS) / 3, ROWS]) {
    await waitUntil("some rows", () => written() > rows);
    for (const statement of INEFFECTIVE) await primary.sql(statement);
  }
  const taken = await take("taken");
  const reached = written();
  await waitUntil("more rows", () => written() > reached + ROWS);
  await Promise.all(writers.map((writer) => writer.stop()));
  bringLogsAhead(taken);
  const [volume, later] = ["volume", "later"].map((name) => join(cluster.directory, name)) as [
    string,
    string,
  ];
  for (const each of [volume, later]) copy(taken, each);

  const store = { kind: "directory", path: join(cluster.directory, "store") } as const;
  const config: SnapshotConfig = {
    ...backupConfig(cluster, source, { store, uid: "33333333", scratch: taken }),
    path: backupPath(cluster.intent.clusterId, new Date(), "33333333", "snapshot"),
    snapshot: "monday",
    takenOf: source.name,
  };
  const { gtids = "" } = await succeeds(startJob(cluster.directory, "snapshot", config));
  const held = parseGtidSet(gtids);
  const all = await logged();
  const isHeld = all.map(({ gtid }) => containsGtid(held, parseGtidSet(gtid)));
  const end = isHeld.lastIndexOf(true) + 1;
  expect(isHeld.indexOf(false)).toBe(end);
  const rowsIn = (part: readonly Logged[]): number => part.filter(({ isRow }) => isRow).length;
  expect(rowsIn(all) - rowsIn(all.slice(0, end))).toBeGreaterThan(ROWS / 2);

  const { path } = config;
  const restore = (data: string, more: Partial<RestoreConfig> = {}): Job =>
    startJob(
      cluster.directory,
      "restore",
      restoreConfig(cluster, { store, path, data, snapshot: data, ...more }),
    );
  await succeeds(restore(volume));
  expect(readdirSync(volume).sort()).toEqual(["mysql", "restored.json"]);
  expect(await rowsOn(volume, NET + 1)).toBe(rowsIn(all.slice(0, end)));

  const last = parseGtidSet(all.map(({ gtid }) => gtid).join(","));
  const isArchived = (): boolean => containsGtid(parseGtidSet(archive.reached?.gtids ?? ""), last);
  await waitUntil("all is archived", isArchived, 120_000);
  await succeeds(restore(later, { to: { latest: true } }));
  expect(await rowsOn(later, NET + 1)).toBe(written());
}, 1_200_000);
