/**
 * Tests that a GitOps tool that prunes objects missing from Git deletes nothing that belongs to a cluster.
 */
import { beforeEach, expect, test } from "vitest";
import type { KubeObject } from "../../../../lib/kube/objects";
import { ClusterTestHarness } from "../../../../test/kit/controller/clusterHarness";

const OPTIONS = "argocd.argoproj.io/sync-options";
const COMPARED = "argocd.argoproj.io/compare-options";

let harness: ClusterTestHarness;
beforeEach(() => {
  harness = new ClusterTestHarness();
});

/** With label tracking, Argo CD prunes objects that have its label and no owner. */
function prunable(): readonly string[] {
  const isTaken = ({ metadata }: KubeObject): boolean =>
    (metadata.ownerReferences ?? []).length === 0 &&
    metadata.labels?.["app.kubernetes.io/instance"] !== undefined &&
    !(metadata.annotations?.[OPTIONS] ?? "").includes("Prune=false");
  return [...harness.kube.objects.values()]
    .filter((object) => object.kind !== "Pod" && isTaken(object))
    .map(({ kind, metadata }) => `${kind} ${metadata.name}`);
}

test.each(["retain", "delete"] as const)(
  "leaves nothing for Argo CD to prune with deletion.volumes: %s",
  async (volumes) => {
    await harness.createReadyCluster({
      deletion: { volumes },
      readReplicas: [{ name: "eu" }],
      networkPolicy: {},
    });
    expect(prunable()).toEqual([]);
  },
);

test("annotates objects from an earlier release without restarting pods or overwriting existing values", async () => {
  await harness.createReadyCluster();
  const kept = [...harness.kube.all("Secret"), ...harness.kube.all("PersistentVolumeClaim")];
  for (const object of kept) {
    const { [OPTIONS]: _, [COMPARED]: __, ...annotations } = object.metadata.annotations ?? {};
    harness.kube.put({ ...object, metadata: { ...object.metadata, annotations } });
  }
  const own = harness.kube.find("PersistentVolumeClaim retail/data-shop-1-0")!;
  const annotations = { ...own.metadata.annotations, [OPTIONS]: "Prune=false" };
  harness.kube.put({ ...own, metadata: { ...own.metadata, annotations } });
  expect(prunable().length).toBe(5);
  await harness.reconcile();
  expect(prunable()).toEqual([]);
  expect(harness.listDeleteCalls("Pod")).toEqual([]);
  const after = harness.kube.find("PersistentVolumeClaim retail/data-shop-1-0");
  expect(after?.metadata.annotations).toMatchObject({
    [OPTIONS]: "Prune=false",
    [COMPARED]: "IgnoreExtraneous",
  });
});
