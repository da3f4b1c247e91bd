/**
 * Injects faults into any sandbox pod that runs mysqld. All lookups happen in advance, so that the injection
 * itself is fast.
 */
import { processStart } from "../../sandbox/processes";
import {
  cutPod,
  healPod,
  isProcess,
  nodeDown,
  nodeUp,
  podProcesses,
  uncordonNode,
  type ProcessKind,
} from "../../sandbox/faults";
import { kube } from "../cluster/read";
import { sleep } from "../waits";
import type { FaultName, InjectedFault } from "./names";

export interface FaultTarget {
  readonly namespace: string;
  readonly pod: string;
  readonly node: string;
  /** The processes that `pod-frozen` suspends. */
  readonly processes: readonly ProcessKind[];
}

export type PodFault = Extract<
  FaultName,
  "mysqld-sigkill" | "pod-frozen" | "pod-deleted" | "node-lost" | "cable-pulled"
>;

export type Inject = () => Promise<InjectedFault>;

/** Delays reverting a fault, so that the measured outage is representative of a permanent loss. */
const AWAY_MS = 1_000;

/** Performs the lookups and returns a function that injects the fault. */
export async function prepareFault(fault: PodFault, target: FaultTarget): Promise<Inject> {
  const pod = `${target.namespace}/${target.pod}`;
  switch (fault) {
    case "mysqld-sigkill":
      return signal(await pidsOf(pod, ["mysqld"]), "SIGKILL");
    case "pod-frozen":
      return freeze(await pidsOf(pod, target.processes));
    case "pod-deleted":
      return () => deletion(target);
    case "node-lost":
      return async () => {
        const at = Date.now();
        await nodeDown(target.node);
        return { at, undo: () => sleep(AWAY_MS).then(() => nodeUp(target.node)) };
      };
    case "cable-pulled":
      return async () => {
        const at = Date.now();
        await cutPod(pod, { direction: "both" });
        return { at, undo: () => sleep(AWAY_MS).then(() => healPod(pod)) };
      };
  }
}

async function pidsOf(pod: string, names: readonly ProcessKind[]): Promise<number[]> {
  const processes = await podProcesses(pod);
  return names.map((name) => {
    const found = processes.find((process) => isProcess(process, name));
    if (!found) throw new Error(`no process ${name} in pod ${pod}`);
    return found.pid;
  });
}

function signal(pids: readonly number[], name: NodeJS.Signals): Inject {
  return () => {
    const at = Date.now();
    for (const pid of pids) process.kill(pid, name);
    return Promise.resolve({ at });
  };
}

function freeze(pids: readonly number[]): Inject {
  const started = new Map(pids.map((pid) => [pid, processStart(pid)]));
  const thaw = async (): Promise<void> => {
    await sleep(AWAY_MS);
    // The supervisor may have killed the process in the meantime, and its PID may have been reused.
    for (const [pid, start] of started) if (processStart(pid) === start) process.kill(pid, "SIGCONT");
  };
  return async () => ({ ...(await signal(pids, "SIGSTOP")()), undo: thaw });
}

async function deletion({ namespace, pod }: FaultTarget): Promise<InjectedFault> {
  const at = Date.now();
  await kube().delete({ apiVersion: "v1", kind: "Pod", namespace, name: pod });
  return { at };
}

/** Cleans up after a failed run: network partitions, stopped or drained nodes, and frozen processes. */
export async function undoAll(targets: readonly Omit<FaultTarget, "processes">[]): Promise<void> {
  for (const { namespace, pod, node } of targets) {
    await nodeUp(node).catch(() => undefined);
    await uncordonNode(node).catch(() => undefined);
    await healPod(`${namespace}/${pod}`).catch(() => undefined);
    const processes = await podProcesses(`${namespace}/${pod}`).catch(() => []);
    for (const { pid } of processes) process.kill(pid, "SIGCONT");
  }
}
