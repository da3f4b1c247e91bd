/** Finds out whether the test machine starved an agent of CPU. */
import { readInstancePods, type ClusterRef } from "./read";
import { kubectl } from "../../../sandbox/kube";

/** An agent that waits this long for a core twice loses its lease. */
export const STARVED_MS = 250;

/** Reads the scheduling delays that the agents log (agent/runtime/stalls.ts). */
export async function readLongestCpuWaitMs(ref: ClusterRef, since: number): Promise<number> {
  const from = `--since-time=${new Date(since).toISOString()}`;
  const logs = (await readInstancePods(ref)).map(({ name }) =>
    kubectl(["-n", ref.namespace, "logs", name, "-c", "mysql", from]),
  );
  const text = (await Promise.all(logs)).join("\n");
  return Math.max(0, ...[...text.matchAll(/"queuedMs":(\d+)/g)].map(([, ms]) => Number(ms)));
}
