/**
 * Injects faults into any sandbox pod that runs mysqld. All lookups happen in advance, so that the injection
 * itself is fast.
 */
import {
  partitionPod,
  healPodPartitions,
  matchesProcessName,
  disconnectNode,
  reconnectNode,
  listPodProcesses,
  uncordonNode,
  type MysqlPodProcess,
} from "../../../sandbox/faults";
import { getSandboxKubeClient } from "../cluster/read";
import { sleep } from "../waits";
import type { FaultName, InjectedFault } from "./names";
import { readProcessStartTime } from "../../../scripts/lib/fileLock";

export interface FaultTarget {
  readonly namespace: string;
  readonly pod: string;
  readonly node: string;
  /** The processes that `pod-frozen` suspends. */
  readonly processes: readonly MysqlPodProcess[];
}

export type PodFaultName = Extract<
  FaultName,
  "mysqld-sigkill" | "pod-frozen" | "pod-deleted" | "node-lost" | "cable-pulled"
>;

export type PreparedFaultInjector = () => Promise<InjectedFault>;

/** Delays reverting a fault, so that the measured outage is representative of a permanent loss. */
const REVERT_DELAY_MS = 1_000;

/** Performs the lookups and returns a function that injects the fault. */
export async function preparePodFault(
  fault: PodFaultName,
  target: FaultTarget,
): Promise<PreparedFaultInjector> {
  const pod = `${target.namespace}/${target.pod}`;
  switch (fault) {
    case "mysqld-sigkill":
      return prepareSignal(await findProcessIds(pod, ["mysqld"]), "SIGKILL");
    case "pod-frozen":
      return prepareFreeze(await findProcessIds(pod, target.processes));
    case "pod-deleted":
      return () => deleteTargetPod(target);
    case "node-lost":
      return async () => {
        const at = Date.now();
        await disconnectNode(target.node);
        return { at, undo: () => sleep(REVERT_DELAY_MS).then(() => reconnectNode(target.node)) };
      };
    case "cable-pulled":
      return async () => {
        const at = Date.now();
        await partitionPod(pod, { direction: "both" });
        return { at, undo: () => sleep(REVERT_DELAY_MS).then(() => healPodPartitions(pod)) };
      };
  }
}

async function findProcessIds(pod: string, names: readonly MysqlPodProcess[]): Promise<number[]> {
  const processes = await listPodProcesses(pod);
  return names.map((name) => {
    const found = processes.find((process) => matchesProcessName(process, name));
    if (!found) throw new Error(`no process ${name} in pod ${pod}`);
    return found.pid;
  });
}

function prepareSignal(pids: readonly number[], name: NodeJS.Signals): PreparedFaultInjector {
  return () => {
    const at = Date.now();
    for (const pid of pids) process.kill(pid, name);
    return Promise.resolve({ at });
  };
}

function prepareFreeze(pids: readonly number[]): PreparedFaultInjector {
  const started = new Map(pids.map((pid) => [pid, readProcessStartTime(pid)]));
  const thaw = async (): Promise<void> => {
    await sleep(REVERT_DELAY_MS);
    // The supervisor may have killed the process in the meantime, and its PID may have been reused.
    for (const [pid, start] of started) if (readProcessStartTime(pid) === start) process.kill(pid, "SIGCONT");
  };
  return async () => ({ ...(await prepareSignal(pids, "SIGSTOP")()), undo: thaw });
}

async function deleteTargetPod({ namespace, pod }: FaultTarget): Promise<InjectedFault> {
  const at = Date.now();
  await getSandboxKubeClient().delete({ apiVersion: "v1", kind: "Pod", namespace, name: pod });
  return { at };
}

/** Cleans up after a failed run: network partitions, stopped or drained nodes, and frozen processes. */
export async function revertAllPodFaults(targets: readonly Omit<FaultTarget, "processes">[]): Promise<void> {
  for (const { namespace, pod, node } of targets) {
    await reconnectNode(node).catch(() => undefined);
    await uncordonNode(node).catch(() => undefined);
    await healPodPartitions(`${namespace}/${pod}`).catch(() => undefined);
    const processes = await listPodProcesses(`${namespace}/${pod}`).catch(() => []);
    for (const { pid } of processes) process.kill(pid, "SIGCONT");
  }
}
