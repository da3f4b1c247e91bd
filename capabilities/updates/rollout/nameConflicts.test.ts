/**
 * A pod is not restarted while an unmanaged object has a name that the pod needs. Pods that do not need the
 * object are unaffected.
 */
import { beforeEach, expect, test } from "vitest";
import { SAMPLE_VOTER_NAMES, ClusterTestHarness } from "../../../test/kit/controller/clusterHarness";

let w: ClusterTestHarness;

beforeEach(() => {
  w = new ClusterTestHarness();
});

const restarted = () => w.listDeleteCalls("Pod").map((call) => call.replace("delete Pod retail/", ""));
const waitsFor = () => w.cluster().status?.rollout?.waitingFor;

const resources = { requests: { memory: "2Gi" } };

/** Replaces a Service with an unmanaged one and changes the spec. By default, every pod gets more memory. */
async function changeSpecWithConflict(
  service: string,
  { before = {}, change = { resources } }: { before?: object; change?: object } = {},
): Promise<void> {
  const readReplicas = [{ name: "eu" }];
  await w.createReadyCluster({ readReplicas, ...before });
  const metadata = { name: service, namespace: "retail", uid: "foreign", labels: { app: "web" } };
  w.kube.put({ apiVersion: "v1", kind: "Service", metadata });
  w.nowMs += 30_000;
  w.applySpec({ readReplicas, ...change });
  w.simulateHealthyMembers(SAMPLE_VOTER_NAMES);
  await w.run();
  w.syncStatefulSets();
}

test("a conflict on a pool's Service blocks the restart of the pool but not of the voters", async () => {
  await changeSpecWithConflict("shop-eu");
  for (const pod of ["shop-2-0", "shop-1-0"]) {
    await w.run();
    expect(restarted().at(-1)).toBe(pod);
    w.syncStatefulSets();
  }
  await w.run();
  expect(w.agents.asked).toEqual(["transfer shop-0"]);
  w.simulateHealthyMembers(["shop-1", "shop-0", "shop-2"]);
  await w.run();
  w.syncStatefulSets();
  await w.run();
  expect(restarted()).toEqual(["shop-2-0", "shop-1-0", "shop-0-0"]);
  expect(waitsFor()).toBe(
    "the name conflict with Service retail/shop-eu to be resolved, because it blocks shop-eu-0",
  );
});

test("a pool that has no pod because of a Service conflict does not block the voters", async () => {
  await changeSpecWithConflict("shop-eu");
  w.kube.objects.delete("Pod retail/shop-eu-0-0");
  w.agents.members.delete("shop-eu-0");
  await w.run();
  expect(restarted()).toEqual(["shop-2-0"]);
});

test("a conflict on the primary Service blocks all restarts and is reported", async () => {
  await changeSpecWithConflict("shop-primary");
  await w.run();
  expect(restarted()).toEqual([]);
  expect(waitsFor()).toBe(
    "the name conflict with Service retail/shop-primary to be resolved, because it blocks shop-0",
  );
});

test("a pool is restarted once the conflicting Service is deleted", async () => {
  await changeSpecWithConflict("shop-eu");
  w.kube.objects.delete("Service retail/shop-eu");
  await w.run();
  w.syncStatefulSets();
  await w.run();
  expect(restarted()).toEqual(["shop-eu-0-0"]);
});

test("a blocked pool does not prevent agent updates", async () => {
  const update = { agent: "now" } as const;
  await changeSpecWithConflict("shop-eu", {
    before: { update },
    change: { update, readReplicas: [{ name: "eu", resources }] },
  });
  for (const [name, member] of w.agents.members)
    w.agents.members.set(name, { ...member, bundle: { sha256: "old" } });
  w.ports = { ...w.ports, bundle: { code: Buffer.from("agent"), sha256: "new" } };
  await w.run();
  expect(restarted()).toEqual([]);
  expect(w.agents.asked).toHaveLength(1);
  expect(w.agents.asked[0]).toMatch(/^renew shop-/);
});
