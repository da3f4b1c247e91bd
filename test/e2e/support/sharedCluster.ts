/**
 * The cluster that the end-to-end tests share, and their common steps: wait until it is healthy, start
 * writers, inject a fault and verify the data.
 */
import { expect, test } from "vitest";
import { kubectl } from "../../../sandbox/kube";
import { resourceNames } from "../../../api/kinds/names";
import { E2E_NAMESPACE } from "../../kit/cluster/e2eRun";
import {
  waitForHealthyCluster,
  readCluster,
  readClusterSnapshot,
  type ClusterRef,
} from "../../kit/cluster/read";
import { applyExampleCluster } from "../../kit/cluster/create";
import { getPrimaryAndTerm, type FaultImpact } from "../../kit/faults/incident";
import {
  isDataConsistent,
  checkDataConsistency,
  formatConsistencyReport,
} from "../../kit/clients/consistency";
import type { ClusterStateSnapshot } from "../../kit/cluster/snapshot";
import { waitFor } from "../../kit/waits";
import { WriteLoadGenerator, type WriteLoadOptions } from "../../kit/clients/writers";
import { saveFailureDiagnostics } from "./diagnostics";
import { recordWriteGap } from "./writeGapResults";
import { expectNoSpuriousElections } from "./spuriousElections";

export { E2E_NAMESPACE };
export const SHOP_CLUSTER: ClusterRef = { namespace: E2E_NAMESPACE, name: "shop" };

/**
 * Generous enough for two busy cores. The actual durations are recorded; this timeout only detects a hang.
 */
export const HEALTHY_TIMEOUT_MS = 180_000;
/** A failover that takes longer than this is broken, not slow. */
export const MAX_WRITE_OUTAGE_MS = 30_000;

/**
 * The load for planned changes. With shorter pauses, replicas on two cores spend most of a test catching up.
 */
export const LIGHT_WRITE_LOAD: WriteLoadOptions = { pauseMs: 50 };

export const getNamespacedPodName = (instance: string, ref: ClusterRef = SHOP_CLUSTER): string =>
  `${ref.namespace}/${resourceNames.pod(instance)}`;

/** Runs kubectl in the namespace of the shared cluster. */
export const kubectlInNamespace = (...args: readonly string[]): Promise<string> =>
  kubectl(["-n", E2E_NAMESPACE, ...args]);

/** Defines a test that saves the cluster's diagnostics if it fails. */
export function clusterTest(name: string, run: () => Promise<void>, ref: ClusterRef = SHOP_CLUSTER): void {
  test(name, async () => {
    try {
      await run();
    } catch (cause) {
      console.error(`diagnostics saved to ${await saveFailureDiagnostics(name, ref, cause)}`);
      throw cause;
    }
  });
}

/** Waits until the shared cluster is healthy, creating it if necessary. */
export async function ensureHealthyCluster(): Promise<ClusterStateSnapshot> {
  if (!(await readCluster(SHOP_CLUSTER))) return createSharedCluster("apply until healthy");
  return waitForHealthyCluster(SHOP_CLUSTER, { deadlineMs: HEALTHY_TIMEOUT_MS });
}

/** Applies the example manifest and records the time until the cluster is healthy under `row`. */
export async function createSharedCluster(row: string): Promise<ClusterStateSnapshot> {
  const appliedAt = Date.now();
  await applyExampleCluster(E2E_NAMESPACE);
  const view = await waitForHealthyCluster(SHOP_CLUSTER, { deadlineMs: HEALTHY_TIMEOUT_MS });
  recordWriteGap(row, Date.now() - appliedAt);
  return view;
}

/** Calls `runWithWriters` for the shared cluster, which must be healthy before and afterwards. */
export async function runUnderWriteLoad(
  options: WriteLoadOptions,
  run: (writers: WriteLoadGenerator) => Promise<void>,
): Promise<void> {
  await ensureHealthyCluster();
  await runWithWriters(
    { ref: SHOP_CLUSTER, instanceCount: 3, waitUntilSettled: ensureHealthyCluster },
    run,
    options,
  );
}

interface WriteTarget {
  readonly ref: ClusterRef;
  /** The number of instances that hold the data. */
  readonly instanceCount: number;
  /** Awaited after the last write, before the data is verified. */
  readonly waitUntilSettled?: () => Promise<unknown>;
}

/**
 * Calls `run` while clients write, then checks that all instances are identical and have every acknowledged
 * row.
 */
export async function runWithWriters(
  { ref, instanceCount, waitUntilSettled }: WriteTarget,
  run: (writers: WriteLoadGenerator) => Promise<void>,
  options: WriteLoadOptions = {},
): Promise<void> {
  const writers = await WriteLoadGenerator.start(ref, options);
  try {
    await run(writers);
  } finally {
    await writers.stop();
  }
  await waitUntilSettled?.();
  const written = [{ run: writers.run, entries: writers.entries() }];
  const consistency = await checkDataConsistency(ref, written, { instances: instanceCount });
  expect(isDataConsistent(consistency), formatConsistencyReport(consistency)).toBe(true);
  writers.deleteLog();
}

/** Checks a failover, and records its write gap. */
export async function expectFailover(row: string, incident: FaultImpact): Promise<void> {
  const { before, after, outage, unexplainedElections, healthyAfterMs } = incident;
  expect(after.term).toBeGreaterThan(before.term);
  expect(outage, "clients wrote before and after").toBeDefined();
  recordWriteGap(row, outage?.durationMs ?? NaN);
  expect(outage?.durationMs).toBeLessThan(MAX_WRITE_OUTAGE_MS);
  await expectNoSpuriousElections(unexplainedElections, SHOP_CLUSTER, Date.now() - healthyAfterMs - 1_000);
}

/** Waits until the cluster is healthy in a later term than `before`, or in any term with `allowSameTerm`. */
export async function waitForClusterRecovery(
  before: ClusterStateSnapshot,
  { allowSameTerm }: { allowSameTerm: boolean },
): Promise<ClusterStateSnapshot> {
  const { term } = getPrimaryAndTerm(before);
  const deadlineMs = HEALTHY_TIMEOUT_MS;
  return waitFor("the cluster to become healthy again", { deadlineMs, intervalMs: 500 }, async () => {
    const view = await waitForHealthyCluster(SHOP_CLUSTER, { deadlineMs });
    const now = getPrimaryAndTerm(view).term;
    return now > term || allowSameTerm ? { value: view } : `still term ${term}`;
  });
}

export const readSharedClusterView = (): Promise<ClusterStateSnapshot> => readClusterSnapshot(SHOP_CLUSTER);
