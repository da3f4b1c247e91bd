import { beforeEach, expect, test } from "vitest";
import { accessDenial, switchoverDenial, type Approval } from "../../api/kinds/access";
import { ANNOTATION } from "../../api/kinds/labels";
import type { MySQLCluster } from "../../api/kinds/mysqlcluster";
import { signApprovals } from "../../api/wire/signedApprovals";
import { sample } from "../../testkit/controller/fakes";
import { PlayedCluster } from "../../testkit/controller/playedCluster";
import { recordApprovals, withApprovals } from "./approvals";

const approvalKey = () => "the installation's key";
const EAST = { cluster: "shop", namespace: "east" };
const REPLICATE: Approval = { action: "replicate", cluster: "east/shop", approvedBy: "ada" };
const CLONE: Approval = { ...REPLICATE, action: "clone" };
const FOLLOWING = { replicaOf: { state: "Following", source: "east/shop" } };

let kube: PlayedCluster["kube"];

const east = (spec = {}) => sample({ allowedNamespaces: ["retail"], ...spec }, { namespace: "east" });
const signed = (approval: Approval, holder = sample(), key = approvalKey) => ({
  annotations: { [ANNOTATION.approval]: signApprovals(holder, [approval], key) },
});

function record(cluster: MySQLCluster, status = cluster.status): Promise<MySQLCluster> {
  const { namespace, name } = cluster.metadata;
  kube.put({ ...cluster, status } as MySQLCluster);
  return recordApprovals(
    { kube, approvalKey },
    kube.find<MySQLCluster>(`MySQLCluster ${namespace}/${name}`)!,
  );
}

beforeEach(() => {
  ({ kube } = new PlayedCluster());
  kube.put(east());
});

test("an approval to replicate permits a switchover for as long as both owners list each other", async () => {
  const replica = await record(sample({ replicaOf: EAST, allowedNamespaces: ["east"] }, signed(REPLICATE)));
  expect(switchoverDenial(replica, east())).toBeUndefined();
  expect(switchoverDenial(replica, east({ allowedNamespaces: [] }))?.reason).toBe("NotAdmitted");
  expect(switchoverDenial({ ...replica, spec: {} }, east())?.reason).toBe("NotAdmitted");
});

test.each([
  ["was signed with another key", signed(REPLICATE, sample(), () => "another key")],
  ["was signed for another object", signed(REPLICATE, sample({}, { name: "other" }))],
  ["names another source", signed({ ...REPLICATE, cluster: "east/other" })],
  ["is for a clone", signed(CLONE)],
  [
    "is on an object that is being deleted",
    { ...signed(REPLICATE), deletionTimestamp: "2026-01-01T00:00:00Z" },
  ],
])("replication is denied if the approval %s", async (_, metadata) => {
  const replica = await record(sample({ replicaOf: EAST }, metadata));
  expect(accessDenial(replica, "replicate", east())?.reason).toBe("NotTrusted");
});

test("an approval to clone works in one direction and ends when the copy is complete", async () => {
  const spec = { bootstrap: { clone: EAST }, allowedNamespaces: ["east"] };
  const copy = await record(sample(spec, signed(CLONE)));
  expect(accessDenial(copy, "clone", east())).toBeUndefined();
  expect(accessDenial(east(), "clone", copy)?.reason).toBe("NotTrusted");
  const done = await record(sample(spec, { annotations: { [ANNOTATION.initialised]: "true" } }), copy.status);
  expect(done.status?.access?.approvals).toEqual([]);
});

test.each([
  ["replica cluster", "replicate", { replicaOf: EAST }, FOLLOWING],
  ["replica cluster in the middle of a switchover", "replicate", {}, FOLLOWING],
  ["unfinished clone", "clone", { bootstrap: { clone: EAST } }, { observedGeneration: 1 }],
] as const)("an earlier release's %s keeps its access", async (_, action, spec, status) => {
  const existing = await record(await record(sample(spec, { generation: 1 }), status));
  expect(accessDenial(existing, action, east())).toBeUndefined();
});

test("a replica that was not admitted at the upgrade gains nothing when its namespace is allowed later", async () => {
  kube.put(east({ allowedNamespaces: [] }));
  const waiting = await record(sample({ replicaOf: EAST }), FOLLOWING);
  kube.put(east());
  expect(accessDenial(await record(waiting), "replicate", east())?.reason).toBe("NotTrusted");
});

test("a status of this release is never taken for that of an earlier one", async () => {
  const replica = await record(sample({ replicaOf: EAST }), withApprovals(sample(), FOLLOWING));
  expect(replica.status?.access?.approvals).toEqual([]);
});

test("an approval survives a switchover and ends when neither cluster follows the other", async () => {
  const former = east({ replicaOf: { cluster: "shop", namespace: "retail" } });
  kube.put(former);
  const promoted = await record(sample(), { access: { approvals: [REPLICATE] } });
  expect((await record(former)).status?.access?.approvals).toEqual([
    { ...REPLICATE, cluster: "retail/shop" },
  ]);
  kube.put(east());
  expect((await record(promoted)).status?.access?.approvals).toEqual([]);
});
