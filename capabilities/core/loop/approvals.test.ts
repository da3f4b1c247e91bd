import { beforeEach, expect, test } from "vitest";
import { findAccessDenial, findSwitchoverDenial, type AccessApproval } from "../../../api/kinds/access";
import { ANNOTATION } from "../../../api/kinds/labels";
import type { MySQLCluster } from "../../../api/kinds/mysqlcluster";
import { signApprovals } from "../../../api/wire/signedApprovals";
import { buildSampleCluster } from "../../../test/kit/controller/fakes";
import { ClusterTestHarness } from "../../../test/kit/controller/clusterHarness";
import { recordAccessApprovals, withAccessApprovals } from "./approvals";

const approvalKey = () => "the installation's key";
const EAST = { cluster: "shop", namespace: "east" };
const REPLICATE: AccessApproval = { action: "replicate", cluster: "east/shop", approvedBy: "ada" };
const CLONE: AccessApproval = { ...REPLICATE, action: "clone" };
const FOLLOWING = { replicaOf: { state: "Following", source: "east/shop" } };

let kube: ClusterTestHarness["kube"];

const east = (spec = {}) =>
  buildSampleCluster({ allowedNamespaces: ["retail"], ...spec }, { namespace: "east" });
const signed = (approval: AccessApproval, holder = buildSampleCluster(), key = approvalKey) => ({
  annotations: { [ANNOTATION.approval]: signApprovals(holder, [approval], key) },
});

function record(cluster: MySQLCluster, status = cluster.status): Promise<MySQLCluster> {
  const { namespace, name } = cluster.metadata;
  kube.putStatus(cluster, status);
  return recordAccessApprovals(
    { kube, approvalKey },
    kube.find<MySQLCluster>(`MySQLCluster ${namespace}/${name}`)!,
  );
}

beforeEach(() => {
  ({ kube } = new ClusterTestHarness());
  kube.put(east());
});

test("an approval to replicate permits a switchover for as long as both owners list each other", async () => {
  const replica = await record(
    buildSampleCluster({ replicaOf: EAST, allowedNamespaces: ["east"] }, signed(REPLICATE)),
  );
  expect(findSwitchoverDenial(replica, east())).toBeUndefined();
  expect(findSwitchoverDenial(replica, east({ allowedNamespaces: [] }))?.reason).toBe("NotAdmitted");
  expect(findSwitchoverDenial({ ...replica, spec: {} }, east())?.reason).toBe("NotAdmitted");
});

test.each([
  ["was signed with another key", signed(REPLICATE, buildSampleCluster(), () => "another key")],
  ["was signed for another object", signed(REPLICATE, buildSampleCluster({}, { name: "other" }))],
  ["names another source", signed({ ...REPLICATE, cluster: "east/other" })],
  ["is for a clone", signed(CLONE)],
  [
    "is on an object that is being deleted",
    { ...signed(REPLICATE), deletionTimestamp: "2026-01-01T00:00:00Z" },
  ],
])("replication is denied if the approval %s", async (_, metadata) => {
  const replica = await record(buildSampleCluster({ replicaOf: EAST }, metadata));
  expect(findAccessDenial(replica, "replicate", east())?.reason).toBe("NotTrusted");
});

test("an approval to clone works in one direction and ends when the copy is complete", async () => {
  const spec = { bootstrap: { clone: EAST }, allowedNamespaces: ["east"] };
  const copy = await record(buildSampleCluster(spec, signed(CLONE)));
  expect(findAccessDenial(copy, "clone", east())).toBeUndefined();
  expect(findAccessDenial(east(), "clone", copy)?.reason).toBe("NotTrusted");
  const done = await record(
    buildSampleCluster(spec, { annotations: { [ANNOTATION.initialised]: "true" } }),
    copy.status,
  );
  expect(done.status?.access?.approvals).toEqual([]);
});

test.each([
  ["replica cluster", "replicate", { replicaOf: EAST }, FOLLOWING],
  ["replica cluster in the middle of a switchover", "replicate", {}, FOLLOWING],
  ["unfinished clone", "clone", { bootstrap: { clone: EAST } }, { observedGeneration: 1 }],
] as const)("an earlier release's %s keeps its access", async (_, action, spec, status) => {
  const existing = await record(await record(buildSampleCluster(spec, { generation: 1 }), status));
  expect(findAccessDenial(existing, action, east())).toBeUndefined();
});

test("a replica that was not admitted at the upgrade gains nothing when its namespace is allowed later", async () => {
  kube.put(east({ allowedNamespaces: [] }));
  const waiting = await record(buildSampleCluster({ replicaOf: EAST }), FOLLOWING);
  kube.put(east());
  expect(findAccessDenial(await record(waiting), "replicate", east())?.reason).toBe("NotTrusted");
});

test("a status of this release is never taken for that of an earlier one", async () => {
  const replica = await record(
    buildSampleCluster({ replicaOf: EAST }),
    withAccessApprovals(buildSampleCluster(), FOLLOWING),
  );
  expect(replica.status?.access?.approvals).toEqual([]);
});

test("an approval survives a switchover and ends when neither cluster follows the other", async () => {
  const former = east({ replicaOf: { cluster: "shop", namespace: "retail" } });
  kube.put(former);
  const promoted = await record(buildSampleCluster(), { access: { approvals: [REPLICATE] } });
  expect((await record(former)).status?.access?.approvals).toEqual([
    { ...REPLICATE, cluster: "retail/shop" },
  ]);
  kube.put(east());
  expect((await record(promoted)).status?.access?.approvals).toEqual([]);
});
