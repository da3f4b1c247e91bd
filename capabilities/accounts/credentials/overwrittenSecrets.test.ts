import { expect, test } from "vitest";
import type { Secret } from "../../../lib/kube/objects";
import { ClusterTestHarness, SAMPLE_VOTER_NAMES } from "../../../test/kit/controller/clusterHarness";

test.each(["shop-system", "shop-root", "shop-app"])(
  "Secret %s without its keys is named at once, and is not reported as a lost quorum when pods restart",
  async (name) => {
    const w = new ClusterTestHarness();
    await w.createReadyCluster();
    const original = w.kube.find<Secret>(`Secret retail/${name}`)!;
    w.kube.put({ ...original, data: {} } as Secret);
    await w.run();
    const cause = { reason: "SecretIncomplete", message: expect.stringContaining(name) };
    expect.soft(w.condition("Stalled")).toMatchObject(cause);
    expect(w.condition("Available").status).toBe("True");

    for (const member of SAMPLE_VOTER_NAMES) w.kube.objects.delete(`Pod retail/${member}-0`);
    w.agents.members.clear();
    await w.run();
    expect(w.condition("Available")).toMatchObject({ ...cause, status: "False" });
    expect(w.cluster().status?.phase).toBe("Failed");

    w.kube.put(original);
    w.syncStatefulSets();
    w.simulateHealthyMembers(SAMPLE_VOTER_NAMES);
    await w.run();
    expect(w.condition("Ready").status).toBe("True");
  },
);

test("restores the addresses in an app Secret that was overwritten with only the login", async () => {
  const w = new ClusterTestHarness();
  await w.createReadyCluster();
  const original = w.kube.find<Secret>("Secret retail/shop-app")!;
  const { username, password, database } = original.data ?? {};
  w.kube.put({ ...original, data: { username, password, database } } as Secret);
  await w.run();
  expect(w.kube.find<Secret>("Secret retail/shop-app")?.data).toEqual(original.data);
});
