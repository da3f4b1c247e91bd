import { expect, test } from "vitest";
import type { Secret } from "../../../lib/kube/objects";
import { ClusterTestHarness, SAMPLE_VOTER_NAMES } from "../../../test/kit/controller/clusterHarness";

test.each(["shop-system", "shop-root", "shop-app"])(
  "Secret %s without its keys is named at once, and is not reported as a lost quorum when pods restart",
  async (name) => {
    const harness = new ClusterTestHarness();
    await harness.createReadyCluster();
    const original = harness.kube.find<Secret>(`Secret retail/${name}`)!;
    harness.kube.put({ ...original, data: {} });
    await harness.reconcile();
    const cause = { reason: "SecretIncomplete", message: expect.stringContaining(name) };
    expect.soft(harness.condition("Stalled")).toMatchObject(cause);
    expect(harness.condition("Available").status).toBe("True");

    for (const member of SAMPLE_VOTER_NAMES) harness.kube.objects.delete(`Pod retail/${member}-0`);
    harness.agents.members.clear();
    await harness.reconcile();
    expect(harness.condition("Available")).toMatchObject({ ...cause, status: "False" });
    expect(harness.cluster().status?.phase).toBe("Failed");

    harness.kube.put(original);
    harness.syncStatefulSets();
    harness.simulateHealthyMembers();
    await harness.reconcile();
    expect(harness.condition("Ready").status).toBe("True");
  },
);

test("restores the addresses in an app Secret that was overwritten with only the login", async () => {
  const harness = new ClusterTestHarness();
  await harness.createReadyCluster();
  const original = harness.kube.find<Secret>("Secret retail/shop-app")!;
  const { username, password, database } = original.data ?? {};
  harness.kube.put({ ...original, data: { username, password, database } });
  await harness.reconcile();
  expect(harness.kube.find<Secret>("Secret retail/shop-app")?.data).toEqual(original.data);
});
