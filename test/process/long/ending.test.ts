/**
 * A member must rejoin without a clone on another node or after a reboot, whether its pod shut down slowly,
 * was killed, lost power or had all its processes signalled together.
 */
import { readFile, writeFile } from "node:fs/promises";
import { join } from "node:path";
import { createConnection } from "mysql2/promise";
import { afterAll, beforeAll, expect, test } from "vitest";
import { ACCOUNTS, Cluster, type Instance } from "../../../testkit/process/cluster";
import { PATIENT } from "../../../testkit/process/options";
import { sleep, waitUntil } from "../../../testkit/waits";
import { Volume } from "../volume";
import { CLEAN, prepareTable, underWriters, verdict, Writer } from "../writers";

/** The shutdown timeout of a pod with the default grace period. */
const AS_A_POD = "115000";
let cluster: Cluster;
let volume: Volume | undefined;
const env: Record<string, string> = { ...PATIENT.env, PORPOISE_SHUTDOWN_LIMIT_MS: AS_A_POD };

beforeAll(async () => {
  cluster = await Cluster.start({ net: 47, template: true, ...PATIENT, env });
  await settled();
  await cluster.putIntent({ initialised: true });
  await prepareTable(cluster);
});
afterAll(async () => {
  await Promise.all(cluster.instances.map((instance) => instance.end()));
  volume?.close();
  await cluster.close();
});

/** Uses a long timeout because members restart several times, possibly on a slow machine. */
const settled = (more: Parameters<Cluster["settled"]>[0] = {}): Promise<Instance> =>
  cluster.settled({ limitMs: 200_000, ...more });

async function replica(): Promise<Instance> {
  const primary = await settled();
  // A member relaxes durability once it is replicating.
  const found = cluster.instances.find((each) => each !== primary);
  if (!found) throw new Error("no replica");
  await waitUntil("relaxed durability", async () => (await hostOf(found)).relaxed === true);
  return found;
}

const stateFile = ({ directory }: Instance): string => join(directory, "data/agent/state.json");
const recordOf = async (instance: Instance) => JSON.parse(await readFile(stateFile(instance), "utf8"));
const hostOf = async (instance: Instance) => (await recordOf(instance)).host;

/** Starts the member as if on another node, by changing the recorded boot ID. */
async function startElsewhere(instance: Instance): Promise<void> {
  const record = await recordOf(instance);
  const host = { ...record.host, bootId: "of another machine" };
  await writeFile(stateFile(instance), JSON.stringify({ ...record, host }));
  await instance.start();
}

/** Counts the clones that the members have started. */
async function copies(): Promise<number> {
  const logs = await Promise.all(cluster.instances.map(({ logFile }) => readFile(logFile, "utf8")));
  return logs.reduce((sum, log) => sum + log.split('"verb":"clone"').length - 1, 0);
}

async function comesBackWithoutCopy(instance: Instance, writers: readonly Writer[]): Promise<void> {
  await startElsewhere(instance);
  const primary = await settled();
  expect(await copies()).toBe(0);
  expect(await verdict(cluster, primary, writers)).toEqual(CLEAN);
}

/**
 * Terminates the pod and freezes mysqld as it starts to shut down. Returns its PID and a promise for the
 * pod's exit.
 */
async function stopSlowly(instance: Instance): Promise<{ pid: number; ended: Promise<void> }> {
  const pid = await instance.mysqldPid();
  const told = async (): Promise<number> =>
    (await readFile(instance.logFile, "utf8")).split("Received SHUTDOWN").length;
  const before = await told();
  const ended = instance.terminate(150_000);
  await waitUntil("mysqld shuts down", async () => (await told()) > before);
  process.kill(pid, "SIGSTOP");
  return { pid, ended };
}

test("mysqld can use the pod's grace period to shut down", async () => {
  const instance = await replica();
  const { pid, ended } = await stopSlowly(instance);
  await sleep(43_000);
  process.kill(pid, "SIGCONT");
  await ended;
  expect(await readFile(instance.logFile, "utf8")).toMatch(new RegExp(`mysqld ${pid} exited: code 0`));
  expect(await hostOf(instance)).toMatchObject({ running: false });
  await comesBackWithoutCopy(instance, []);
});

test("a mysqld that exceeds the grace period is killed and rejoins without a clone", async () => {
  env["PORPOISE_SHUTDOWN_LIMIT_MS"] = "8000";
  const instance = await replica();
  await instance.terminate();
  await instance.start(); // Picks up the shorter timeout.
  await settled();
  env["PORPOISE_SHUTDOWN_LIMIT_MS"] = AS_A_POD;
  await waitUntil("relaxed durability", async () => (await hostOf(instance)).relaxed === true);
  const { pid, ended } = await stopSlowly(instance);
  await ended;
  expect(await readFile(instance.logFile, "utf8")).toMatch(new RegExp(`mysqld ${pid} exited: SIGKILL`));
  await comesBackWithoutCopy(instance, []);
});

test("a replica loses no data in a power cut once its shutdown has started", async () => {
  const instance = await replica();
  await instance.terminate();
  volume = new Volume(instance);
  await instance.start();
  await settled();
  await waitUntil("relaxed durability", async () => (await hostOf(instance)).relaxed === true);
  const { writers } = await underWriters(cluster, "power", async () => {
    await sleep(1_000);
    await stopSlowly(instance);
    volume?.cutPower();
    await instance.end();
  });
  await volume.remount();
  expect(await hostOf(instance)).toMatchObject({ relaxed: false });
  await comesBackWithoutCopy(instance, writers);
});

/**
 * Simulates a node shutdown without a drain, in which the service manager signals every process, including
 * the log readers.
 */
async function signalAll({ supervisor }: Instance): Promise<void> {
  const pid = supervisor?.pid ?? 0;
  const children = await readFile(`/proc/${pid}/task/${pid}/children`, "utf8");
  const all = [pid, ...children.trim().split(" ").map(Number)];
  expect(all, "supervisor, agent and mysqld").toHaveLength(3);
  supervisor?.stdout?.destroy();
  supervisor?.stderr?.destroy();
  for (const each of all) process.kill(each, "SIGTERM");
  await waitUntil("the pod to exit", () => supervisor?.exitCode !== null || supervisor.signalCode !== null);
}

test("SIGTERM to all of a replica's processes shuts mysqld down cleanly and needs no clone", async () => {
  const instance = await replica();
  const { writers } = await underWriters(cluster, "all", () => signalAll(instance));
  expect(instance.supervisor?.exitCode).toBe(0);
  expect(await hostOf(instance)).toMatchObject({ running: false });
  await comesBackWithoutCopy(instance, writers);
});

test("SIGTERM to all of the primary's processes fails over without data loss or a clone", async () => {
  const primary = await settled();
  const { term } = await primary.status();
  const { outage, writers } = await underWriters(cluster, "primary", () => signalAll(primary));
  console.log(`SIGTERM to all of the primary's processes: longest pause ${outage} ms`);
  const next = await settled({ above: term, ready: 2 });
  expect(next.name).not.toBe(primary.name);
  await comesBackWithoutCopy(primary, writers);
});

test("SIGTERM to the agent alone restarts it while mysqld keeps running", async () => {
  const instance = await replica();
  const [agent, mysqld] = [await instance.agentPid(), await instance.mysqldPid()];
  process.kill(agent, "SIGTERM");
  await waitUntil("a new agent", async () => (await instance.agentPid()) !== agent);
  await settled();
  expect(await instance.mysqldPid()).toBe(mysqld);
});

test("a terminating primary starts flushing dirty pages only after the switchover", async () => {
  const primary = await settled();
  const { username: user, password } = ACCOUNTS.system;
  const socketPath = join(primary.directory, "run/mysqld.sock");
  const connection = await createConnection({ socketPath, user, password });
  connection.on("error", () => undefined);
  const seen = new Set<string>();
  const watch = async (): Promise<never> => {
    for (;;) {
      const [rows] = await connection.query(
        "SELECT CONCAT(@@global.read_only, ' ', @@global.innodb_max_dirty_pages_pct) now",
      );
      seen.add((rows as [{ now: string }])[0].now);
    }
  };
  const watched = watch().catch(() => undefined);
  await primary.terminate();
  await watched;
  expect([...seen][0]).toBe("0 90.000000");
  expect([...seen].at(-1)).toBe("1 0.000000");
  expect([...seen], "flushing must not start while clients can write").not.toContain("0 0.000000");
  await primary.start();
  await settled();
});

test("a stopping cluster flushes dirty pages early and restores the settings if the stop is cancelled", async () => {
  const look =
    "SELECT CONCAT(@@global.innodb_max_dirty_pages_pct, ' ', @@global.innodb_max_dirty_pages_pct_lwm) pages";
  const everywhere = async (wanted: string): Promise<boolean> => {
    const seen = await Promise.all(cluster.instances.map(async (each) => (await each.sql(look))[0]));
    return seen.every((row) => row?.["pages"] === wanted);
  };
  await settled();
  expect(await everywhere("90.000000 10.000000")).toBe(true);
  await cluster.putIntent({ stopped: true });
  await waitUntil("all members to flush dirty pages", () => everywhere("0.000000 0.000000"));
  await cluster.putIntent({ stopped: false });
  await settled();
  await waitUntil("all members to restore their settings", () => everywhere("90.000000 10.000000"));
});
