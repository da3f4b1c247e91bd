/** Tests the order in which a rebuild deletes the pod and the volume of a group member. */
import { beforeEach, expect, test } from "vitest";
import { OperationTestHarness } from "../../test/kit/controller/operationHarness";

const DELETE_POD = "delete Pod retail/shop-2-0";
const CLAIM = "PersistentVolumeClaim retail/data-shop-2-0";
const DELETE_CLAIM = `delete ${CLAIM}`;

let harness: OperationTestHarness;

beforeEach(async () => {
  harness = new OperationTestHarness();
  await harness.createReadyCluster({ topology: "group" });
  harness.kube.update(harness.kube.find(CLAIM)!, { metadata: { uid: "old" } });
  harness.kube.calls.length = 0;
  harness.createOperation("act", { type: "rebuild", rebuild: { instances: ["shop-2"] } });
});

/** Reconciles once and returns the deletions. */
async function reconcile(): Promise<string[]> {
  harness.kube.calls.length = 0;
  await harness.reconcile();
  return harness.kube.calls.filter((call) => call.startsWith("delete "));
}

function recreatePod(): void {
  harness.nowMs += 1_000;
  harness.syncStatefulSets();
  const creationTimestamp = new Date(harness.nowMs).toISOString();
  harness.kube.update(harness.kube.find("Pod retail/shop-2-0")!, { metadata: { creationTimestamp } });
}

/** Removes shop-2 from the primary's view of the group. */
function leaveGroup(answeredMsAgo = 50): void {
  const { configuration, peers = [] } = harness.agents.members.get("shop-0")!;
  harness.agents.updateMember("shop-0", {
    configuration: { ...configuration!, voters: ["shop-0.1", "shop-1.1"] },
    quorum: { voters: 2, needed: 2, alive: 2 },
    peers: [
      ...peers.filter(({ name }) => name !== "shop-2"),
      { memberId: "shop-2.1", name: "shop-2", role: "voter", receiving: false, answeredMsAgo },
    ],
  });
  harness.agents.updateMember("shop-2", { ready: false });
}

test("keeps the volume until the member has left the group and the others have forgotten it", async () => {
  expect(await reconcile()).toEqual([DELETE_POD]);
  expect(harness.getProgressMessage("act")).toBe(
    "Waiting for shop-2 to stop and leave the group before its volume is deleted.",
  );
  expect(await reconcile()).toEqual([]);
  leaveGroup();
  harness.agents.members.delete("shop-2");
  expect(await reconcile()).toEqual([]);
  leaveGroup(4_000);
  expect(await reconcile()).toEqual([DELETE_CLAIM]);
  expect(harness.status("act").before).toMatchObject({ "shop-2.member": "shop-2.1" });
});

test("stops a member outside the group first, because the others expect it to join", async () => {
  leaveGroup();
  expect(await reconcile()).toEqual([DELETE_POD]);
  recreatePod();
  harness.agents.updateMember("shop-2", { mysqld: "starting" });
  expect(await reconcile()).toEqual([DELETE_CLAIM, DELETE_POD]);
});

test("deletes a new pod whose agent does not respond only if the primary keeps hearing from it", async () => {
  await reconcile();
  leaveGroup();
  harness.agents.members.delete("shop-2");
  recreatePod();
  expect(await reconcile()).toEqual([]);
  harness.nowMs += 30_000;
  expect(await reconcile()).toEqual([DELETE_POD]);
});

test("a repair does not start to wait for other instances once its pod has been deleted", async () => {
  leaveGroup();
  harness.agents.updateMember("shop-1", { ready: false });
  harness.agents.updateMember("shop-2", { applierError: "Duplicate entry" });
  expect(await reconcile()).toEqual([DELETE_POD]);
  recreatePod();
  harness.agents.updateMember("shop-2", { mysqld: "starting", applierError: undefined });
  expect(await reconcile()).toEqual([DELETE_CLAIM, DELETE_POD]);
});

test("keeps the volume if the primary fails while the member is leaving", async () => {
  await reconcile();
  recreatePod();
  harness.agents.members.delete("shop-0");
  harness.agents.updateMember("shop-1", { ready: false, leader: undefined });
  harness.agents.updateMember("shop-2", { ready: false, leader: undefined, mysqld: "starting" });
  expect(await reconcile()).toEqual([]);
  expect(harness.getProgressMessage("act")).toBe("Waiting for a primary.");
});

test("a rebuild that is cancelled while the member is leaving keeps the volume", async () => {
  await reconcile();
  harness.cancel("act");
  expect(await reconcile()).toEqual([]);
  expect(harness.status("act").phase).toBe("Cancelled");
});

test("deletes the volume anyway if the member rejoins three times before it is seen outside", async () => {
  for (let count = 0; count < 3; count++) {
    expect(await reconcile()).toEqual([DELETE_POD]);
    recreatePod();
  }
  expect(await reconcile()).toEqual([DELETE_CLAIM, DELETE_POD]);
});

test("deletes a pod that was scheduled just before its claim was deleted", async () => {
  const claim = harness.kube.find(CLAIM)!;
  await reconcile();
  leaveGroup(4_000);
  harness.agents.members.delete("shop-2");
  expect(await reconcile()).toEqual([DELETE_CLAIM]);
  harness.kube.put({ ...claim, metadata: { ...claim.metadata, deletionTimestamp: "2026-11-21T12:00:00Z" } });
  recreatePod();
  harness.kube.update(harness.kube.find("Pod retail/shop-2-0")!, { spec: { nodeName: "node-2" } });
  expect(await reconcile()).toContain(DELETE_POD);
});
