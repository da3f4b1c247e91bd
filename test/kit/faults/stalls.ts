/** Stalls and partitions of a cluster with the default timing, and the checks of their outcome. */
import { mkdirSync, readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { expect, onTestFinished } from "vitest";
import { healPartition, isolateAll, partitionFromPeers, type PartitionDirection } from "./network";
import { listDescendantPids } from "./processes";
import { TEST_OUTPUT_DIRECTORY } from "../command/result";
import { freezeInCgroup } from "./cgroupFreezer";
import { LoopbackCluster, type LoopbackClusterOptions, type LoopbackInstance } from "../process/cluster";
import { requestSwitchover } from "../process/switchover";
import { mergeMemberLogs } from "../process/timeline";
import { sleep, waitUntil } from "../waits";
import { getInstanceLink } from "./namespaces";
import { NO_DATA_LOSS, checkDataIntegrity, runFaultUnderWrites } from "../clients/loopbackWriters";
import { initialiseForWriters } from "../loopback/steps";

/** Longer than the lease and the election timeout, and shorter than the limit of a suspension. */
export const SHORT_STALL_MS = 1_500;
/** By this time after a short stall, the primary has either renewed its lease or been killed. */
const OBSERVATION_MS = 2_500;
const WRITER_PAUSE_MS = 10;

/** Starts a cluster that is closed at the end of the test. A failure saves its logs in out/stalls-failure. */
export async function startWritableCluster(options: LoopbackClusterOptions): Promise<LoopbackCluster> {
  const cluster = await LoopbackCluster.start({ usesCachedData: true, ...options });
  onTestFinished(async ({ task }) => {
    if (task.result?.state === "fail") saveMergedLog(cluster, task.name);
    await cluster.close();
  });
  await initialiseForWriters(cluster);
  await cluster.waitForVoters(cluster.instances.map(({ name }) => name));
  return cluster;
}

function saveMergedLog({ instances }: LoopbackCluster, title: string): void {
  const directory = join(TEST_OUTPUT_DIRECTORY, "stalls-failure");
  const file = join(directory, `${title.replace(/\W+/g, "-")}.txt`);
  const logs = instances.map(({ name, logFile }) => [name, readFileSync(logFile, "utf8")] as const);
  mkdirSync(directory, { recursive: true });
  writeFileSync(file, mergeMemberLogs(Object.fromEntries(logs)));
  console.log(`the merged log is in ${file}`);
}

export interface ClusterRoles {
  readonly primary: LoopbackInstance;
  readonly replicas: readonly LoopbackInstance[];
  readonly term: number;
  /** The PID of the primary's mysqld. */
  readonly mysqldPid: number;
}

/** Waits until all members are ready. */
export async function waitForRoles(cluster: LoopbackCluster): Promise<ClusterRoles> {
  const primary = await cluster.waitForPrimary({ limitMs: 120_000 });
  const replicas = cluster.instances.filter((each) => each !== primary);
  return { primary, replicas, term: (await primary.status()).term, mysqldPid: await primary.mysqldPid() };
}

export async function switchOverTo(cluster: LoopbackCluster, target: LoopbackInstance): Promise<void> {
  const { primary, term } = await waitForRoles(cluster);
  if (primary === target) return;
  await requestSwitchover(primary, target.name);
  expect((await cluster.waitForPrimary({ above: term })).name).toBe(target.name);
}

/** Waits until one of the replicas has become the primary. It never queries the previous primary. */
export async function waitForSuccessor({ replicas, term }: ClusterRoles): Promise<LoopbackInstance> {
  let successor: LoopbackInstance | undefined;
  await waitUntil("a replica to become the primary", async () => {
    for (const replica of replicas) {
      const status = await replica.status();
      if (status.role === "primary" && status.ready && status.term > term) successor = replica;
    }
    return successor !== undefined;
  });
  return successor as LoopbackInstance;
}

/** Freezes all processes of the instance, and returns a function that thaws them. */
export function freezePod({ name, supervisor }: LoopbackInstance): () => void {
  if (supervisor?.pid === undefined) throw new Error(`${name} is not running`);
  const thaw = freezeInCgroup([supervisor.pid, ...listDescendantPids(supervisor.pid)]);
  onTestFinished(thaw);
  return thaw;
}

export async function freezePodFor(instance: LoopbackInstance, ms: number): Promise<void> {
  const thaw = freezePod(instance);
  await sleep(ms);
  thaw();
}

export async function cutAllMembersFor(cluster: LoopbackCluster, ms: number): Promise<void> {
  await isolateAll(cluster.instances.map(getInstanceLink));
  await sleep(ms);
  await healNetwork(cluster);
}

export const partitionPrimary = (
  { primary, replicas }: ClusterRoles,
  direction?: PartitionDirection,
): Promise<void> => partitionFromPeers(getInstanceLink(primary), replicas.map(getInstanceLink), direction);

export async function healNetwork({ instances }: LoopbackCluster): Promise<void> {
  await Promise.all(instances.map(getInstanceLink).map(healPartition));
}

/** Runs the fault under write load, and expects that every member then has every acknowledged row (I1, I10). */
export async function expectNoDataLoss(
  cluster: LoopbackCluster,
  fault: (before: ClusterRoles) => Promise<void>,
): Promise<{ before: ClusterRoles; after: ClusterRoles; clientErrors: string[] }> {
  const before = await waitForRoles(cluster);
  const label = `rows-${Math.round(performance.now())}`;
  const { writers } = await runFaultUnderWrites(cluster, label, () => fault(before), {
    pauseMs: WRITER_PAUSE_MS,
  });
  const after = await waitForRoles(cluster);
  expect(await checkDataIntegrity(cluster, after.primary, writers)).toEqual(NO_DATA_LOSS);
  return { before, after, clientErrors: [...new Set(writers.flatMap(({ errors }) => errors))] };
}

/** Expects that the fault causes no kill, no election and no client error. */
export async function expectOnlyAPause(
  cluster: LoopbackCluster,
  fault: (before: ClusterRoles) => Promise<void>,
): Promise<void> {
  const { before, after, clientErrors } = await expectNoDataLoss(cluster, async (roles) => {
    await fault(roles);
    await sleep(OBSERVATION_MS);
  });
  const terms = await Promise.all(cluster.instances.map(async (each) => (await each.status()).term));
  expect({ mysqldPid: after.mysqldPid, terms, clientErrors }).toEqual({
    mysqldPid: before.mysqldPid,
    terms: cluster.instances.map(() => before.term),
    clientErrors: [],
  });
}

/** Connects now, and returns a function that reports whether the instance still answers on that connection. */
export async function connectReader(
  instance: LoopbackInstance,
): Promise<() => Promise<"answered" | "failed">> {
  const connection = await instance.connect();
  onTestFinished(() => connection.destroy());
  return () =>
    connection.query("SELECT COUNT(*) FROM app.ids").then(
      () => "answered",
      () => "failed",
    );
}
