/** An election without an injected fault is acceptable only if the test machine starved an agent of CPU. */
import { expect } from "vitest";
import type { ClusterRef } from "../../kit/cluster/read";
import { STARVED_MS, readLongestCpuWaitMs } from "../../kit/cluster/cpuWaits";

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
