/** Tests when an automatic replacement starts, and what the status says when it does not. */
import { expect, test } from "vitest";
import { ANNOTATION } from "../../../api/kinds/labels";
import { formatFenceAnnotation } from "../../../api/kinds/fences";
import type { MemberStatus } from "../../../api/wire/memberStatus";
import { toObjectRef } from "../../../lib/kube/objects";
import { KubeError } from "../../../lib/kube/port";
import {
  buildReplacementSpec,
  NodeLossSimulation,
  REPLACE_AFTER_MS,
} from "../../../test/models/cluster/simulated/nodeLoss";
import { toDefaultedCluster } from "../../core/cluster/cluster";
import { buildClusterMembers } from "../../core/cluster/members/members";
import { findMemberBlocker } from "./eligibility";

const THREE = buildReplacementSpec();
const HOUR_MS = 3_600_000;
const corruption = { since: "2026-11-21T12:00:00Z", tables: ["app.orders"] };

const describePeer = (fields: object): Partial<MemberStatus> => ({
  peers: [{ memberId: "shop-2.1", name: "shop-2", role: "voter", receiving: false, ...fields }],
});

function forbid({ server }: NodeLossSimulation, method: "get" | "list", kind: string): void {
  const original = server[method].bind(server) as (query: object) => Promise<never>;
  server[method] = async (query: { readonly kind: string }) => {
    if (query.kind === kind) throw new KubeError(403, `${method} ${kind}`, "forbidden");
    return original(query);
  };
}

type Preparation = (cluster: NodeLossSimulation) => unknown;

test.each<[string, Preparation, reason: string, message: string]>([
  [
    "failover.auto is false",
    (cluster) => cluster.patchSpec({ failover: { auto: false } }),
    "Disabled",
    "spec.failover.auto is false. To replace it anyway, run: kubectl porpoise rebuild shop-2",
  ],
  [
    "the member is fenced",
    ({ server }) => {
      const fence = formatFenceAnnotation({ "shop-2": { by: "admin", since: server.timestamp } });
      const annotations = { [ANNOTATION.fenced]: fence };
      server.update(server.findByName("MySQLCluster", "shop")!, { metadata: { annotations } });
    },
    "Fenced",
    "kubectl porpoise unfence shop-2",
  ],
  [
    "the member had diverged before it was lost",
    (cluster) => {
      cluster.agents.overrideStatus("shop-2", { errant: "u:7", ready: false });
      return cluster.reconcile();
    },
    "Diverged",
    "kubectl porpoise rebuild shop-2 -n retail --accept-loss",
  ],
  [
    "the other replica is corrupt",
    ({ agents }) => agents.overrideStatus("shop-1", { corruption }),
    "NoHealthyMajority",
    "A healthy copy of the data is on 1 of 3 voters, but 2 are required. Repair shop-1 first.",
  ],
  [
    "the other replica lags",
    ({ agents }) => agents.overrideStatus("shop-1", { lagMs: HOUR_MS }),
    "NoHealthyMajority",
    "Repair shop-1 first.",
  ],
  [
    "the primary is corrupt",
    ({ agents }) => agents.overrideStatus("shop-0", { corruption }),
    "NoHealthyMajority",
    "The primary shop-0 is corrupt and must not be cloned.",
  ],
  ["there is no primary", (cluster) => cluster.loseNodeOf("shop-1"), "NoHealthyMajority", "has no primary"],
  [
    "writes wait for its zone",
    ({ agents }) => agents.overrideStatus("shop-0", { secondZone: { is: "waits", members: ["shop-2"] } }),
    "ZoneRequired",
    "Writes are waiting for another zone",
  ],
  [
    "another node can attach its volume",
    ({ server }) =>
      server.update(server.findByName("PersistentVolume", "volume-data-shop-2-0")!, {
        spec: { nodeAffinity: null },
      }),
    "NetworkVolume",
    "Run: kubectl taint node node-c node.kubernetes.io/out-of-service=nodeshutdown:NoExecute",
  ],
  ["nodes cannot be listed", (cluster) => forbid(cluster, "list", "Node"), "Forbidden", "list nodes"],
  [
    "volumes cannot be read",
    (cluster) => forbid(cluster, "get", "PersistentVolume"),
    "Forbidden",
    "get persistentvolumes",
  ],
  [
    "the other nodes are cordoned",
    ({ server }) =>
      ["node-a", "node-b"].map((name) =>
        server.update(server.findByName("Node", name)!, { spec: { unschedulable: true } }),
      ),
    "Unschedulable",
    "no uncordoned node is Ready). Provide such a node",
  ],
  [
    "its StorageClass is gone",
    ({ server }) => {
      const annotations = { "volume.kubernetes.io/storage-provisioner": "disks.example.com" };
      for (const claim of server.all("PersistentVolumeClaim"))
        server.update(claim, { metadata: { annotations } });
      server.remove(server.all("StorageClass")[0]);
    },
    "Unschedulable",
    "does not exist. Correct the name, or create the class.",
  ],
])("withholds the replacement and says why if %s", async (_, prepare, reason, message) => {
  const cluster = await NodeLossSimulation.start(THREE);
  await prepare(cluster);
  await cluster.loseNodeOf("shop-2");
  await cluster.wait(REPLACE_AFTER_MS);
  expect(cluster.operations).toEqual([]);
  expect(cluster.findReplacement("shop-2")).toMatchObject({
    reason,
    message: expect.stringContaining(message),
  });
  expect(cluster.status.pending).toContainEqual(expect.stringContaining(message));
  expect(cluster.listEvents("ReplacementWithheld").filter((text) => text.startsWith("shop-2"))).toEqual([
    expect.stringContaining(message),
  ]);
});

test.each<[string, Preparation]>([
  ["failover.replaceAfter is not set", (cluster) => cluster.patchSpec({ failover: { replaceAfter: null } })],
  ["the cluster is paused", (cluster) => cluster.patchSpec({ paused: true })],
  ["the cluster is stopped", (cluster) => cluster.patchSpec({ stopped: true })],
])("does nothing if %s", async (_, prepare) => {
  const cluster = await NodeLossSimulation.start(THREE);
  const claim = cluster.findIntactClaimUid("shop-2");
  await cluster.loseNodeOf("shop-2");
  await prepare(cluster);
  await cluster.wait(HOUR_MS);
  expect(cluster.operations).toEqual([]);
  expect(cluster.findIntactClaimUid("shop-2")).toBe(claim);
});

test("waits for the whole delay", async () => {
  const cluster = await NodeLossSimulation.start(THREE);
  await cluster.loseNodeOf("shop-2");
  await cluster.wait(REPLACE_AFTER_MS - 10_000);
  expect(cluster.findReplacement("shop-2")?.reason).toBe("Waiting");
  expect(cluster.operations).toEqual([]);
  await cluster.reconcile(10_000);
  expect(cluster.operations).toHaveLength(1);
});

test("spares a member on a lost node while the primary still hears from it", async () => {
  const cluster = await NodeLossSimulation.start(THREE);
  cluster.agents.overrideStatus("shop-0", describePeer({ answeredMsAgo: 100 }));
  await cluster.loseNodeOf("shop-2");
  await cluster.wait(HOUR_MS);
  expect(cluster.operations).toEqual([]);
});

test("spares a silent member while its node is ready, and counts from the loss of the node", async () => {
  const cluster = await NodeLossSimulation.start(THREE);
  const { server } = cluster;
  const isOnLostNode = server.isOnLostNode.bind(server);
  const { uid } = cluster.findPod("shop-2")!.metadata;
  server.isOnLostNode = (pod) => pod.metadata.uid === uid || isOnLostNode(pod);
  await cluster.wait(1_000);
  await cluster.wait(HOUR_MS);
  expect(cluster.findReplacement("shop-2")?.reason).toBe("NodeReady");
  await cluster.loseNodeOf("shop-2");
  await cluster.wait(REPLACE_AFTER_MS / 2);
  expect(cluster.operations).toEqual([]);
  await cluster.reconcile(REPLACE_AFTER_MS / 2);
  expect(cluster.operations).toHaveLength(1);
});

test("replaces an asynchronous replica that has followed the current primary", async () => {
  const cluster = await NodeLossSimulation.start(THREE);
  cluster.agents.overrideStatus("shop-0", { lossy: true, ...describePeer({ receiving: true }) });
  await cluster.loseNodeOf("shop-2");
  await cluster.reconcile(REPLACE_AFTER_MS);
  expect(cluster.operations).toHaveLength(1);
});

test("spares a lost asynchronous primary, also after a switch to raft, until the loss is accepted", async () => {
  const cluster = await NodeLossSimulation.start(buildReplacementSpec({ topology: "async" }));
  cluster.restartsController = true;
  await cluster.loseNodeOf("shop-0");
  await cluster.wait(REPLACE_AFTER_MS);
  await cluster.patchSpec({ topology: "raft" });
  await cluster.wait(HOUR_MS);
  expect(cluster.operations).toEqual([]);
  expect(cluster.findReplacement("shop-0")).toMatchObject({
    reason: "UnreplicatedCommits",
    message: expect.stringMatching(/asynchronous failover.*rebuild shop-0 -n retail --accept-loss$/),
  });
  const rebuild = { instances: ["shop-0"], acceptLoss: true };
  const spec = { cluster: "shop", type: "rebuild", rebuild };
  const request = { verb: "create", kind: "MySQLOperation", name: "manual", spec } as const;
  expect((await cluster.environment.submit(request)).denial).toBeUndefined();
  await cluster.wait(1_000);
  await cluster.wait(REPLACE_AFTER_MS);
  expect(JSON.stringify(cluster.operations[0]?.status)).toMatch(/kubectl delete pod shop-0-0 .*--force/);
  await cluster.server.delete(toObjectRef(cluster.findPod("shop-0")!), undefined, { graceSeconds: 0 });
  await cluster.settle();
  expect(cluster.operations.map(({ status }) => status?.phase)).toEqual(["Succeeded"]);
});

test("spares a member that a quorum recovery left behind, although a majority is healthy", async () => {
  const cluster = await NodeLossSimulation.start(THREE);
  await cluster.loseNodeOf("shop-2");
  const ids = {
    clusterId: "7d3c1a52-0000-4000-8000-000000000001",
    formerClusterIds: [cluster.status.clusterId!],
  };
  for (const name of ["shop-0", "shop-1"]) cluster.agents.overrideStatus(name, ids);
  await cluster.wait(1_000);
  await cluster.wait(HOUR_MS);
  expect(cluster.operations).toEqual([]);
  expect(cluster.findReplacement("shop-2")?.message).toContain("before the recovery from quorum loss");
});

test("spares the holder of pre-restore data", async () => {
  const { server, agents } = await NodeLossSimulation.start(THREE);
  const cluster = toDefaultedCluster(server.findByName("MySQLCluster", "shop")!);
  const member = { ...agents.members.get("shop-2")!, corruption };
  const instance = { name: "shop-2", isInSpec: true, kind: "voter", group: "", member } as const;
  const members = buildClusterMembers(cluster, [instance]);
  const observed = { inPlaceRestore: { name: "undo", isSwapping: false, preRestoreDataOn: "shop-2" } };
  expect(findMemberBlocker({ cluster, members, observed, now: new Date() }, instance)).toEqual({
    reason: "PreRestoreData",
    message:
      "Waiting for MySQLRestore undo to finish (to abandon it, delete it), because it uses the volume of shop-2.",
  });
});

test("replaces two lost members of five one at a time, an hour apart, across controller restarts", async () => {
  const cluster = await NodeLossSimulation.start(buildReplacementSpec({ instances: 5 }));
  cluster.restartsController = true;
  await cluster.loseNodeOf("shop-1"); // shop-4 shares its node.
  await cluster.reconcile(REPLACE_AFTER_MS);
  expect(cluster.findReplacement("shop-4")?.message).toMatch(/^Waiting for MySQLOperation shop-replace-/);
  await cluster.reconcileUntil(() => cluster.operations[0]?.status?.phase === "Succeeded");
  await cluster.wait(HOUR_MS - 10_000);
  expect(cluster.findReplacement("shop-4")?.reason).toBe("RateLimited");
  expect(cluster.operations).toHaveLength(1);
  await cluster.reconcile(10_000);
  await cluster.settle();
  expect(cluster.operations.map(({ status }) => status?.phase)).toEqual(["Succeeded", "Succeeded"]);
});

test("a manual rebuild of an unresponsive member that had diverged requires acceptLoss", async () => {
  const cluster = await NodeLossSimulation.start(THREE);
  cluster.agents.overrideStatus("shop-2", { errant: "u:7", ready: false });
  await cluster.reconcile();
  await cluster.loseNodeOf("shop-2");
  const spec = { cluster: "shop", type: "rebuild", rebuild: { instances: ["shop-2"] } };
  const request = { verb: "create", kind: "MySQLOperation", name: "manual", spec } as const;
  expect((await cluster.environment.submit(request)).denial).toContain("has errant transactions");
});
