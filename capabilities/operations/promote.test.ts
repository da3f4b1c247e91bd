/** Tests a planned promotion through full reconciliations of the promoted cluster. */
import { beforeEach, expect, test } from "vitest";
import { ANNOTATION } from "../../api/kinds/labels";
import type { MySQLCluster } from "../../api/kinds/mysqlcluster";
import type { SiteReplicationStatus } from "../../api/wire/site";
import { OperationTestHarness } from "../../test/kit/controller/operationHarness";
import {
  addRemoteCluster,
  EAST_CLUSTER_ID,
  buildRemoteClusterRef,
} from "../../test/kit/controller/remoteSites";

const FOLLOWS: SiteReplicationStatus = {
  phase: "follows",
  epoch: 0,
  writer: "a",
  isCurrent: true,
  lagMs: 12,
};

let harness: OperationTestHarness;

const east = (): MySQLCluster => harness.kube.find<MySQLCluster>("MySQLCluster east/shop")!;
const reportSiteStatus = (status: SiteReplicationStatus): void => {
  harness.agents.updateMember("shop-0", { site: status });
};

beforeEach(async () => {
  harness = new OperationTestHarness();
  await harness.createReadyCluster({ trustedNamespaces: ["east"] });
  addRemoteCluster(harness);
  harness.applySpec({ ...harness.cluster().spec, replicaOf: { cluster: "shop", namespace: "east" } });
  reportSiteStatus({ ...FOLLOWS, isCurrent: false, problem: "error 1062" });
  await harness.reconcile();
});

test("a promotion changes nothing until the cluster is replicating", async () => {
  harness.createOperation("act", { type: "promote" });
  await harness.reconcile();
  expect(harness.status("act").phase).toBe("Queued");
  expect(harness.getProgressMessage("act")).toMatch(
    /^Waiting for this cluster to replicate from east\/shop: /,
  );
  expect(east().spec.replicaOf).toBeUndefined();
});

test("a promotion changes nothing while the cluster accepts writes, even if a stale status says Following", async () => {
  reportSiteStatus(FOLLOWS);
  await harness.reconcile();
  expect(harness.cluster().status?.replicaOf?.state).toBe("Following");
  reportSiteStatus({ phase: "writes", epoch: 1 });
  harness.createOperation("act", { type: "promote" });
  await harness.reconcile();
  expect(harness.status("act").phase).toBe("Queued");
  expect(east().spec.replicaOf).toBeUndefined();
});

test("a replica cluster whose replicaOf is removed reports Waiting and is requeued promptly", async () => {
  reportSiteStatus(FOLLOWS);
  await harness.reconcile();
  const { replicaOf: _, ...spec } = harness.cluster().spec;
  harness.applySpec(spec);
  const { requeueAfterMs = Infinity } = (await harness.reconcile()) ?? {};
  expect(harness.cluster().status?.replicaOf?.state).toBe("Waiting");
  expect(requeueAfterMs).toBeLessThanOrEqual(2_000);
  reportSiteStatus({ phase: "writes", epoch: 1 });
  await harness.reconcile();
  expect(harness.cluster().status?.replicaOf ?? null).toBeNull();
});

test("a replica cluster remembers its source when it fails over during a promotion", async () => {
  reportSiteStatus(FOLLOWS);
  await harness.reconcile();
  const { replicaOf: _, ...spec } = harness.cluster().spec;
  harness.applySpec(spec);
  const leader = harness.agents.members.get("shop-0")!;
  harness.agents.members.delete("shop-0");
  await harness.reconcile();
  harness.agents.members.set("shop-0", leader);
  await harness.reconcile();
  expect(harness.cluster().status?.replicaOf).toMatchObject({ state: "Waiting", source: "east/shop" });
});

test("a promotion moves replicaOf, reports the source's progress and succeeds when the cluster accepts writes", async () => {
  reportSiteStatus(FOLLOWS);
  await harness.reconcile();
  harness.createOperation("act", { type: "promote" });
  await harness.reconcile();
  expect(east().spec.replicaOf).toEqual({ cluster: "shop", namespace: "retail" });
  expect(harness.cluster().spec.replicaOf ?? null).toBeNull();
  const message = "retail/shop lacks 40 transactions.";
  harness.kube.putStatus(east(), { replicaOf: { state: "Writing", message } });
  await harness.reconcile();
  expect(harness.getProgressMessage("act")).toBe(
    "Waiting for east/shop to switch over. retail/shop lacks 40 transactions.",
  );
  reportSiteStatus({ phase: "writes", epoch: 1, writer: "b" });
  await harness.reconcile();
  expect(harness.status("act")).toMatchObject({
    phase: "Succeeded",
    result: "Promoted retail/shop: it now accepts writes, and east/shop replicates from it.",
  });
});

test.each([
  ["has not consented", []],
  ["has consented but is not in spec.replicaOf", ["retail"]],
])("does not patch a cluster that only an annotation names and that %s", async (_, trustedNamespaces) => {
  addRemoteCluster(harness, "bank");
  await harness.kube.patch(buildRemoteClusterRef("bank"), { spec: { trustedNamespaces } });
  await harness.kube.patch(buildRemoteClusterRef("retail"), {
    metadata: { annotations: { [ANNOTATION.deposed]: `bank/shop ${EAST_CLUSTER_ID} 0` } },
    spec: { trustedNamespaces: ["east", "bank"] },
  });
  reportSiteStatus(FOLLOWS);
  await harness.reconcile();
  harness.createOperation("act", { type: "promote" });
  await harness.reconcile();
  expect(harness.kube.find<MySQLCluster>("MySQLCluster bank/shop")?.spec.replicaOf).toBeUndefined();
  expect(harness.status("act").phase).toBe("Queued");
});

test.each([
  ["this cluster does not allow the source", "retail", { trustedNamespaces: [] }, /to allow namespace east/],
  ["the source follows a third cluster", "east", { replicaOf: { cluster: "north" } }, /third cluster/],
])("changes nothing while %s", async (_, namespace, spec, reason) => {
  await harness.kube.patch(buildRemoteClusterRef(namespace), { spec });
  const before = east();
  reportSiteStatus(FOLLOWS);
  await harness.reconcile();
  harness.createOperation("act", { type: "promote" });
  await harness.reconcile();
  expect(east()).toEqual(before);
  expect(harness.getProgressMessage("act")).toMatch(reason);
});

test.each([
  ["both specs", ["retail"], undefined],
  ["only its own spec once the source has withdrawn its consent", [], "retail"],
])("a cancelled promotion restores %s", async (_, trustedNamespaces, followedByEast) => {
  reportSiteStatus(FOLLOWS);
  await harness.reconcile();
  harness.createOperation("act", { type: "promote" });
  await harness.reconcile();
  await harness.kube.patch(buildRemoteClusterRef("east"), { spec: { trustedNamespaces } });
  harness.cancel("act");
  await harness.reconcile();
  expect(harness.cluster().spec.replicaOf).toEqual({ cluster: "shop", namespace: "east" });
  expect(east().spec.replicaOf?.namespace).toBe(followedByEast);
});

test.each(["east", "retail"])(
  "moves replicaOf on retry after the patch in %s has failed",
  async (namespace) => {
    reportSiteStatus(FOLLOWS);
    await harness.reconcile();
    const patch = harness.kube.patch.bind(harness.kube);
    harness.kube.patch = (ref, change) =>
      ref.namespace === namespace && "spec" in change
        ? Promise.reject(new Error("injected"))
        : patch(ref, change);
    harness.createOperation("act", { type: "promote" });
    await expect(harness.reconcile()).rejects.toThrow("injected");
    harness.kube.patch = patch;
    await harness.reconcile();
    expect(east().spec.replicaOf).toEqual({ cluster: "shop", namespace: "retail" });
    expect(harness.cluster().spec.replicaOf ?? null).toBeNull();
  },
);

test("a promotion that is cancelled after the source has handed over completes", async () => {
  reportSiteStatus(FOLLOWS);
  await harness.reconcile();
  harness.createOperation("act", { type: "promote" });
  await harness.reconcile();
  harness.kube.putStatus(east(), { replicaOf: { state: "Following" } });
  harness.cancel("act");
  await harness.reconcile();
  expect(harness.cluster().spec.replicaOf ?? null).toBeNull();
  reportSiteStatus({ phase: "writes", epoch: 1, writer: "b" });
  await harness.reconcile();
  expect(harness.status("act").phase).toBe("Succeeded");
});
