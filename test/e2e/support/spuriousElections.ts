/** An election without an injected fault is acceptable only if the test machine starved an agent of CPU. */
import { expect } from "vitest";
import { readInstancePods, type ClusterRef } from "../../kit/cluster/read";
import { kubectl } from "../../../sandbox/kube";

/** An agent that waits this long for a core twice loses its lease (docs/benchmarks.md). */
const STARVED_MS = 250;

/** Fails if there were elections but no agent was starved of CPU after `since` (epoch ms). */
export async function expectNoSpuriousElections(
  elections: number,
  ref: ClusterRef,
  since: number,
): Promise<void> {
  if (elections === 0) return;
  const reason = `unexplained elections: ${elections}; longest time that an agent waited for CPU, in ms`;
  expect(await readLongestCpuWaitMs(ref, since), reason).toBeGreaterThan(STARVED_MS);
}

/** Reads the scheduling delays that the agents log (agent/runtime/stalls.ts). */
async function readLongestCpuWaitMs(ref: ClusterRef, since: number): Promise<number> {
  const from = `--since-time=${new Date(since).toISOString()}`;
  const logs = (await readInstancePods(ref)).map(({ name }) =>
    kubectl(["-n", ref.namespace, "logs", name, "-c", "mysql", from]),
  );
  const text = (await Promise.all(logs)).join("\n");
  return Math.max(0, ...[...text.matchAll(/"queuedMs":(\d+)/g)].map(([, ms]) => Number(ms)));
}
