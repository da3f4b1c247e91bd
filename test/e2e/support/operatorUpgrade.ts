/** Checks that an operator upgrade leaves a cluster undisturbed and that the new controller works. */
import { expect } from "vitest";
import { LABEL } from "../../../api/kinds/labels";
import { readCluster, type ClusterRef } from "../../kit/cluster/read";
import { waitFor } from "../../kit/waits";
import { kubectlJson } from "../../../sandbox/kube";
import { patchClusterSpec } from "./members";
import { HEALTHY_TIMEOUT_MS } from "./sharedCluster";
import { expectNoSpuriousElections } from "./spuriousElections";

interface Pods {
  readonly items: readonly {
    readonly metadata: { readonly name: string; readonly uid: string };
    readonly status: { readonly containerStatuses?: readonly { readonly restartCount: number }[] };
  }[];
}

/** A cluster's pods, container restart counts and Raft term at the time `takenAtMs` (epoch ms). */
export interface ClusterPodSnapshot {
  readonly takenAtMs: number;
  readonly pods: readonly object[];
  readonly term: number;
}

export async function snapshotClusterPods(ref: ClusterRef): Promise<ClusterPodSnapshot> {
  const takenAtMs = Date.now();
  const selector = `${LABEL.cluster}=${ref.name}`;
  const { items } = await kubectlJson<Pods>(["-n", ref.namespace, "get", "pods", "-l", selector]);
  const pods = items.map(({ metadata, status }) => ({
    pod: metadata.name,
    uid: metadata.uid,
    restarts: (status.containerStatuses ?? []).map(({ restartCount }) => restartCount),
  }));
  expect(pods).toHaveLength(3);
  return { takenAtMs, pods, term: (await readCluster(ref))?.status?.term ?? NaN };
}

export async function expectNoRestartOrFailover(ref: ClusterRef, before: ClusterPodSnapshot): Promise<void> {
  const now = await snapshotClusterPods(ref);
  expect(now.pods).toEqual(before.pods);
  await expectNoSpuriousElections(now.term - before.term, ref, before.takenAtMs);
}

/** Changes the spec, and waits until the controller has seen it. */
export async function expectControllerReconciles(ref: ClusterRef): Promise<void> {
  await patchClusterSpec(ref, { config: { long_query_time: Math.ceil(Math.random() * 1_000) } });
  await waitFor(
    "the controller to see the spec",
    { deadlineMs: HEALTHY_TIMEOUT_MS, intervalMs: 250 },
    async () => {
      const { status, metadata } = (await readCluster(ref)) ?? {};
      const isSeen = status?.observedGeneration === metadata?.generation;
      return isSeen ? { value: undefined } : `generation ${status?.observedGeneration}`;
    },
  );
}
