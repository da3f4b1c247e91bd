/** Tests clusters with pods from before the previous release, through full reconciliations. */
import { beforeEach, expect, test } from "vitest";
import { isPodTooOld } from "../../../api/wire/olderPods";
import type { StatefulSet } from "../../../lib/kube/objects";
import { ClusterTestHarness, SAMPLE_VOTER_NAMES } from "../../../test/kit/controller/clusterHarness";
import { makePodsOlder } from "../../../test/kit/controller/olderPods";

let harness: ClusterTestHarness;

beforeEach(async () => {
  harness = new ClusterTestHarness();
  await harness.createReadyCluster();
  makePodsOlder(harness);
});

const describeSets = (): string[] =>
  harness.kube
    .all<StatefulSet>("StatefulSet")
    .map(({ spec }) => `${isPodTooOld(spec?.template ?? {}) ? "old" : "new"} ${spec?.replicas}`);

function removePod(name: string): void {
  harness.kube.objects.delete(`Pod retail/${name}-0`);
  harness.agents.members.delete(name);
}

/** The stop proceeds after a timeout, because the simulated primary never closes. */
async function beginStop(): Promise<void> {
  await harness.reconcileSpec({ stopped: true });
  harness.nowMs += 60_000;
  await harness.reconcileTimes(2);
}

test("reports the pods and the way out, and keeps the cluster ready", async () => {
  await harness.reconcile();
  expect(harness.condition("Stalled")).toMatchObject({
    status: "True",
    reason: "PodsTooOld",
    message: expect.stringMatching(/shop-0, shop-1, shop-2\..*stop and start.*"stopped":true/),
  });
  expect(harness.condition("Ready").status).toBe("True");
  expect(harness.cluster().status?.phase).toBe("Ready");
});

test("changes no template, pod or agent, and adds no instance", async () => {
  harness.dependencies = { ...harness.dependencies, bundle: { code: Buffer.from("agent"), sha256: "new" } };
  for (const name of SAMPLE_VOTER_NAMES)
    harness.agents.updateMember(name, { safetyLevel: 4, bundle: { sha256: "old" } });
  await harness.reconcileTimes(2);
  expect(harness.condition("AgentsPatched").message).toContain("the pods from before Porpoise 0.7.0");
  harness.applySpec({ instances: 5, resources: { requests: { memory: "2Gi" } }, update: { agent: "now" } });
  await harness.reconcileTimes(3);
  expect(describeSets()).toEqual(["old 1", "old 1", "old 1"]);
  expect([harness.listDeleteCalls("Pod"), harness.agents.requests]).toEqual([[], []]);
});

test("still renews the certificates", async () => {
  const certificates = () =>
    harness.kube.all("Secret").filter(({ metadata }) => metadata.name === "shop-tls");
  const before = structuredClone(certificates());
  harness.nowMs += 360 * 86_400_000;
  await harness.reconcile();
  expect(certificates()).not.toEqual(before);
});

test("still applies a change of deletion.volumes", async () => {
  await harness.reconcileSpec({ deletion: { volumes: "delete" } });
  for (const { spec } of harness.kube.all<StatefulSet>("StatefulSet"))
    expect(spec?.persistentVolumeClaimRetentionPolicy?.whenDeleted).toBe("Delete");
});

test("a stop and a start replace all pods together", async () => {
  await beginStop();
  for (let round = 0; round < 3; round += 1) {
    for (const { metadata, spec } of harness.kube.all<StatefulSet>("StatefulSet"))
      if (spec?.replicas === 0) removePod(metadata.name);
    await harness.reconcile();
  }
  expect(harness.cluster().status?.phase).toBe("Stopped");
  await harness.reconcileSpec({ stopped: false });
  expect(describeSets()).toEqual(["new 1", "new 1", "new 1"]);
  expect(harness.condition("Stalled").status).toBe("False");
});

test("a stop that is undone halfway brings the old pods back", async () => {
  await beginStop();
  expect(describeSets()).toContain("old 0");
  removePod("shop-2");
  await harness.reconcileSpec({ stopped: false });
  expect(describeSets()).toEqual(["old 1", "old 1", "old 1"]);
});

test("an orphaned pod gets a StatefulSet, through which it can be stopped", async () => {
  harness.kube.objects.delete("StatefulSet retail/shop-2");
  await harness.reconcile();
  expect(describeSets()).toEqual(["old 1", "old 1", "new 1"]);
});
