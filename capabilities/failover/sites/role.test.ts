/** Tests site roles through full reconciliations of retail/shop, whose other site is east/shop. */
import { beforeEach, describe, expect, test } from "vitest";
import { readForcedDemotion } from "../../../api/kinds/deposed";
import { ANNOTATION } from "../../../api/kinds/labels";
import type { MySQLCluster, MySQLClusterSpec } from "../../../api/kinds/mysqlcluster";
import { parseDemotionLine, parseWriterEpochLine, type SiteReplicationStatus } from "../../../api/wire/site";
import type { KubeObject } from "../../../lib/kube/objects";
import { buildSampleCluster } from "../../../test/kit/controller/fakes";
import { ClusterTestHarness } from "../../../test/kit/controller/clusterHarness";
import {
  addRemoteCluster,
  EAST_CLUSTER_ID,
  buildRemoteClusterRef,
} from "../../../test/kit/controller/remoteSites";
import { toDefaultedCluster } from "../../core/cluster/cluster";
import { buildAgentIntent } from "../../core/cluster/intent";

const ALONE = { trustedNamespaces: ["east"] };
const REPLICA = { ...ALONE, replicaOf: { cluster: "shop", namespace: "east" } };
const FOLLOWS: SiteReplicationStatus = {
  phase: "follows",
  epoch: 2,
  writer: EAST_CLUSTER_ID,
  isCurrent: true,
};

let harness: ClusterTestHarness;
let id: string;

const myCnf = (): string =>
  harness.kube.find<KubeObject & { data: Record<string, string> }>("ConfigMap retail/shop-config")!.data[
    "my.cnf"
  ];
const replicaStatus = () => harness.cluster().status?.replicaOf;
const promoted = (): SiteReplicationStatus => ({
  phase: "writes",
  epoch: 1,
  writer: EAST_CLUSTER_ID,
  taken: { epoch: 1, former: id },
});

function eastReports(status: SiteReplicationStatus): void {
  harness.agents.onSiteCommand = () => ({
    status,
    gtids: `${EAST_CLUSTER_ID}:1-7`,
    missing: 0,
    clusterUuids: [EAST_CLUSTER_ID],
  });
}

async function runAs(site: SiteReplicationStatus, executed = `${EAST_CLUSTER_ID}:1-7`): Promise<void> {
  harness.agents.updateMember("shop-0", { site, executed });
  await harness.reconcileTimes(2);
}

/** The volumes and Secrets remain; the object has neither annotations nor a status. */
async function recreate(spec: MySQLClusterSpec): Promise<void> {
  await harness.createCluster(spec);
  expect(harness.cluster().status?.clusterId).toBe(id);
}

beforeEach(async () => {
  harness = new ClusterTestHarness();
  await harness.createReadyCluster(ALONE);
  id = harness.cluster().status?.clusterId ?? "";
  addRemoteCluster(harness);
});

describe("a cluster that is re-created on its volumes with replicaOf", () => {
  const UNCONFIRMED = { phase: "unconfirmed", epoch: 0 };
  beforeEach(() => recreate(REPLICA));

  test("stays read-only while the other site is unreachable, until replicaOf is removed", async () => {
    expect(parseWriterEpochLine(myCnf())).toBe(Infinity);
    await runAs(UNCONFIRMED);
    expect(harness.agents.requests).not.toContain("reopen shop-0");
    expect(replicaStatus()).toMatchObject({
      state: "Waiting",
      message: expect.stringContaining("remove spec.replicaOf"),
    });
    expect(harness.condition("Available")).toMatchObject({ status: "False", reason: "ReadOnly" });
    await harness.reconcileSpec(ALONE);
    expect(harness.agents.requests).toContain("reopen shop-0");
  });

  test("is deposed if the other site's data record a forced promotion", async () => {
    eastReports(promoted());
    await runAs(UNCONFIRMED);
    expect(readForcedDemotion(harness.cluster())).toEqual({
      epoch: 1,
      writer: EAST_CLUSTER_ID,
      writerName: "east/shop",
    });
    expect(harness.agents.requests).not.toContain("reopen shop-0");
  });

  test("opens if the other site still replicates from it", async () => {
    eastReports({ phase: "follows", epoch: 0, writer: id });
    await runAs(UNCONFIRMED);
    expect(harness.agents.requests).toContain("reopen shop-0");
    await runAs({ phase: "writes", epoch: 0 });
    expect(parseWriterEpochLine(myCnf())).toBe(0);
  });

  test("asks for a new copy if its volumes predate a planned switchover", async () => {
    eastReports({ phase: "writes", epoch: 1, writer: EAST_CLUSTER_ID });
    await runAs(UNCONFIRMED);
    expect(harness.agents.requests).not.toContain("reopen shop-0");
    expect(replicaStatus()).toMatchObject({
      state: "Stalled",
      message: expect.stringContaining("--from-source"),
    });
  });
});

test.each([
  ["deposes a cluster re-created from its old manifest", ALONE, { epoch: 1, writer: EAST_CLUSTER_ID }],
  ["is ignored without the re-created cluster's consent", { allowedNamespaces: ["east"] }, undefined],
])("the record of a forced promotion %s", async (_, spec, expected) => {
  await harness.kube.patch(buildRemoteClusterRef("east"), {
    metadata: { annotations: { [ANNOTATION.forcedPromotion]: `${id} 1` } },
  });
  await recreate(spec);
  expect(parseDemotionLine(myCnf())).toEqual(expected);
});

test("deposes a writer that is already open beside the promoted site", async () => {
  harness.applySpec(REPLICA);
  eastReports(promoted());
  await runAs({ phase: "writes", epoch: 0 });
  expect(parseDemotionLine(myCnf())).toEqual({ epoch: 1, writer: EAST_CLUSTER_ID });
});

test("a writer with a site in another Kubernetes cluster needs confirmation only after a stop", async () => {
  const endpoints = [{ host: "db.east.example" }];
  const replicaOf = { clusterId: EAST_CLUSTER_ID, endpoints, secretName: "east" };
  await harness.reconcileSpec({ replicaOf });
  expect(parseWriterEpochLine(myCnf())).toBe(0);
  await harness.reconcileSpec({ replicaOf, stopped: true });
  await harness.reconcileSpec({ replicaOf });
  expect(parseWriterEpochLine(myCnf())).toBe(Infinity);
});

test("a writer does not switch over to a cluster that it has not consented to", async () => {
  await harness.kube.patchStatus(buildRemoteClusterRef("east"), {
    replicaOf: { state: "Waiting", source: "retail/shop" },
  });
  eastReports({ phase: "follows", epoch: 0, writer: id });
  harness.applySpec({ replicaOf: REPLICA.replicaOf });
  await runAs({ phase: "writes", epoch: 0 });
  expect(harness.agents.requests).not.toContain("close shop-0");
  expect(replicaStatus()?.message).toContain("retail/shop to allow namespace east");
  await harness.reconcileSpec(REPLICA);
  expect(harness.agents.requests).toContain("give shop-0");
});

describe("a running replica cluster", () => {
  const link = () => ["Deployment", "Secret"].filter((kind) => harness.kube.find(`${kind} retail/shop-link`));

  beforeEach(async () => {
    harness.applySpec(REPLICA);
    eastReports({ phase: "writes", epoch: 2, writer: EAST_CLUSTER_ID });
    await runAs(FOLLOWS, `${EAST_CLUSTER_ID}:1-7,${id}:1-3`);
    expect(replicaStatus()?.state).toBe("Following");
  });

  test("records its epoch outside its volumes without replacing a pod, and never lowers it", async () => {
    await runAs({ ...FOLLOWS, epoch: 0 });
    expect(parseWriterEpochLine(myCnf())).toBe(3);
    expect(harness.listDeleteCalls("Pod")).toEqual([]);
  });

  test.each([
    ["withdraws its consent", { trustedNamespaces: [] }],
    ["changes to async", { topology: "async" }],
  ])("has no link while its source %s", async (_, spec) => {
    await harness.kube.patch(buildRemoteClusterRef("east"), { spec });
    await harness.reconcile();
    expect(link()).toEqual([]);
    expect(replicaStatus()?.state).toBe("Stalled");
    expect(harness.condition("Replicating")).toMatchObject({ status: "False", reason: "Broken" });
    addRemoteCluster(harness);
    await harness.reconcile();
    expect(link()).toEqual(["Deployment", "Secret"]);
  });

  test("does not report Following when its source is deleted", async () => {
    await harness.kube.delete(buildRemoteClusterRef("east"));
    await harness.reconcile();
    expect(replicaStatus()?.state).toBe("Waiting");
  });

  test("reports transactions that its source has lost", async () => {
    await runAs(FOLLOWS, `${EAST_CLUSTER_ID}:1-9`);
    expect(replicaStatus()).toMatchObject({
      state: "Stalled",
      message: expect.stringContaining(`${EAST_CLUSTER_ID}:8-9`),
    });
    expect(harness.condition("Replicating")).toMatchObject({ status: "False", reason: "Broken" });
  });
});

test("a group is not told to use several primaries while it is still a replica", () => {
  const writersOf = (status: MySQLCluster["status"]) => {
    const cluster = toDefaultedCluster({
      ...buildSampleCluster({ topology: "group", group: { multiPrimary: true } }),
      status,
    });
    return buildAgentIntent({ cluster, clusterId: id, formerClusterIds: [], initialised: true }, []).writers;
  };
  expect(writersOf({})).toBe("one");
  expect(writersOf({ replicaOf: { state: "Waiting" } })).toBeUndefined();
});
