/** Upgrades retail/shop from 8.0 to 8.4 through whole reconciliations, while it has other sites. */
import { beforeEach, describe, expect, test } from "vitest";
import { ANNOTATION } from "../../api/kinds/labels";
import type { MySQLCluster, MySQLClusterSpec } from "../../api/kinds/mysqlcluster";
import type { MemberStatus } from "../../api/wire/memberStatus";
import { buildSampleCluster } from "../../test/kit/controller/fakes";
import { addRemoteCluster, EAST_CLUSTER_ID } from "../../test/kit/controller/remoteSites";
import { MAX_STEPS, UpgradeHarness } from "../../test/kit/controller/upgradeHarness";
import { findRetainedVolumeConflict } from "../core/cluster/volumes/retainedVolumeConflict";

const WEST_ID = "aaaaaaaa-0000-4000-8000-000000000002";
const OF_RETAIL = { cluster: "shop", namespace: "retail" };

class SiteUpgradeHarness extends UpgradeHarness {
  /** Added to the primary's status. */
  report: Partial<MemberStatus> = {};

  override startPods(): void {
    super.startPods();
    this.agents.updateMember(this.primary, this.report);
  }
}

let harness: SiteUpgradeHarness;
beforeEach(async () => {
  harness = new SiteUpgradeHarness();
  await harness.createReadyCluster({ version: "8.0", trustedNamespaces: ["west", "east"] });
  await harness.advance(2);
});

function putReplica(
  spec: MySQLClusterSpec = {},
  status: MySQLCluster["status"] = {},
  namespace = "west",
): void {
  const replica = buildSampleCluster(
    { version: "8.0", replicaOf: OF_RETAIL, ...spec },
    { namespace, uid: namespace },
  );
  harness.kube.put({ ...replica, status: { version: "8.0.33", ...status } });
}

/** Returns whether any instance has been upgraded. */
async function editVersion(): Promise<boolean> {
  harness.edit({ version: "8.4" });
  await harness.advance(8, () => harness.convertedInstances.size > 0);
  return harness.convertedInstances.size > 0;
}

/** Runs the command at the end of the condition's message. */
function followAdvice(): void {
  const [, value = ""] = /porpoise\.dev\/allow=(\S+)$/.exec(harness.condition("Stalled").message) ?? [];
  harness.cluster().metadata.annotations![ANNOTATION.allow] = value;
}

async function report(status: Partial<MemberStatus>): Promise<void> {
  harness.report = status;
  await harness.advance(2);
}

const announce = (series: string, clusterIds = [WEST_ID]) => ({
  replicaClusters: [{ name: "west/shop", clusterIds, series }],
});

describe("a replica cluster in this Kubernetes cluster", () => {
  test("holds the source's upgrade until its primary runs the new series", async () => {
    putReplica();
    expect(await editVersion()).toBe(false);
    expect(harness.condition("Stalled")).toMatchObject({
      reason: "OlderReplicaCluster",
      message: expect.stringContaining("Upgrade replica cluster west/shop (MySQL 8.0) to MySQL 8.4 first"),
    });
    putReplica({ version: "8.4" });
    expect(await editVersion()).toBe(false);
    expect(harness.condition("Stalled").status).toBe("False");
    expect(harness.condition("Reconciling").message).toContain("the upgrade of replica cluster west/shop");
    putReplica({ version: "8.4" }, { version: "8.4.2" });
    expect(await editVersion()).toBe(true);
  });

  test("holds the upgrade even if the upgrade check is skipped", async () => {
    putReplica();
    harness.edit({ version: "8.4" });
    harness.cluster().metadata.annotations![ANNOTATION.upgradeChecked] = "8.4";
    expect(await editVersion()).toBe(false);
  });

  test("holds neither other changes nor operations", async () => {
    putReplica();
    await editVersion();
    harness.edit({ pod: { env: [{ name: "TZ", value: "UTC" }] } });
    await harness.advance(MAX_STEPS, () => harness.listDeleteCalls("Pod").length === 3);
    expect([harness.listDeleteCalls("Pod").length, harness.convertedInstances.size]).toEqual([3, 0]);
    await harness.advance(2);
    harness.createOperation("act", { type: "restart" });
    await harness.advance(4);
    expect(harness.listDeleteCalls("Pod").length).toBeGreaterThan(3);
  });

  test("is left behind only if the waiver names it", async () => {
    harness.cluster().metadata.annotations![ANNOTATION.allow] = "shrink";
    putReplica();
    await editVersion();
    followAdvice();
    expect(harness.cluster().metadata.annotations?.[ANNOTATION.allow]).toBe("shrink,older-replica:west/shop");
    putReplica({}, {}, "east");
    expect(await editVersion()).toBe(false);
    harness.kube.objects.delete("MySQLCluster east/shop");
    expect(await editVersion()).toBe(true);
  });

  test("holds the upgrade if it reads only the archive", async () => {
    putReplica({ replicaOf: { clusterId: harness.cluster().status?.clusterId, store: "main" } });
    expect(await editVersion()).toBe(false);
  });

  test("does not reverse a rollout that has begun", async () => {
    await editVersion();
    putReplica();
    await harness.advance(MAX_STEPS, () => harness.convertedInstances.size === 3);
    expect(harness.convertedInstances.size).toBe(3);
  });

  test.each<[string, () => void]>([
    ["is in a namespace that the source does not admit", () => putReplica({}, {}, "stranger")],
    ["is the writer", () => putReplica({}, { replicaOf: { state: "Writing", source: "retail/shop" } })],
    ["replicates from another cluster", () => putReplica({ replicaOf: { cluster: "other" } })],
  ])("does not hold the upgrade if it %s", async (_, create) => {
    create();
    expect(await editVersion()).toBe(true);
  });

  test("fails an upgrade operation before any change, but not its check", async () => {
    putReplica();
    harness.upgrade();
    const advice = expect.stringContaining("Upgrade replica cluster west/shop");
    expect(await harness.finish()).toMatchObject({ phase: "Failed", result: advice });
    expect(harness.version).toBe("8.0");
    harness.createOperation("check", { type: "upgrade", upgrade: { version: "8.4", checkOnly: true } });
    await harness.advance(5);
    expect(harness.status("check")).toMatchObject({ phase: "Succeeded", result: advice });
  });
});

describe("a replica cluster in another Kubernetes cluster", () => {
  const listKnown = () => harness.cluster().status?.remoteReplicaClusters;
  const OF_WEST = { clusterId: WEST_ID, endpoints: [{ host: "db.west.example.com" }], secretName: "west" };

  test("holds the upgrade while it is disconnected, until it returns with the new series", async () => {
    await report(announce("8.0"));
    await report({ replicaClusters: undefined });
    expect(await editVersion()).toBe(false);
    await report(announce("8.4"));
    expect(await editVersion()).toBe(true);
  });

  test("is forgotten after an upgrade that left it behind", async () => {
    await report(announce("8.0"));
    await report({ replicaClusters: undefined });
    await editVersion();
    followAdvice();
    await harness.advance(MAX_STEPS, () => listKnown() === undefined);
    expect([listKnown(), harness.cluster().status?.version]).toEqual([undefined, "8.4.2"]);
  });

  test("keeps one entry when a new clone changes its cluster ID", async () => {
    await report(announce("8.0"));
    await report(announce("8.4", [WEST_ID, EAST_CLUSTER_ID]));
    expect(listKnown()).toEqual([{ clusterId: EAST_CLUSTER_ID, name: "west/shop", series: "8.4" }]);
  });

  test("is known from the writer's replicaOf before it has connected", async () => {
    harness.edit({ replicaOf: OF_WEST });
    await report({ site: { phase: "writes", epoch: 1 } });
    expect(await editVersion()).toBe(false);
    expect(harness.condition("Stalled").message).toContain("(never connected)");
  });

  test("no longer holds the upgrade once a switchover has made it the source", async () => {
    harness.edit({ replicaOf: OF_WEST });
    await report({ ...announce("8.0"), site: { phase: "writes", epoch: 0 } });
    expect(await editVersion()).toBe(false);
    await report({
      replicaClusters: undefined,
      site: { phase: "follows", epoch: 1, writer: WEST_ID, isCurrent: true },
    });
    expect(await editVersion()).toBe(true);
  });
});

describe("a replica cluster whose source was upgraded first", () => {
  const STALLED = {
    phase: "follows",
    epoch: 0,
    writer: EAST_CLUSTER_ID,
    problem: "error 1064",
    hasApplierError: true,
  };

  test.each<[string, MySQLClusterSpec["replicaOf"], string | undefined]>([
    ["this Kubernetes cluster", { cluster: "shop", namespace: "east" }, undefined],
    ["another one", { clusterId: EAST_CLUSTER_ID, store: "main" }, "8.4.2"],
  ])("is told to upgrade, and can, with the source in %s", async (_, replicaOf, sourceVersion) => {
    if (replicaOf?.cluster) addRemoteCluster(harness);
    harness.edit({ replicaOf });
    await report({ site: { ...STALLED, sourceVersion } });
    const { message } = harness.condition("Replicating");
    expect(message).toContain('Run "kubectl porpoise upgrade shop 8.4 -n retail" first.');
    expect(message).not.toContain("--from-source");
    harness.upgrade();
    expect(await harness.finish()).toMatchObject({ phase: "Succeeded" });
  });
});

describe("a cluster that is re-created on its volumes", () => {
  const findConflict = (version: string | undefined, annotations = {}) =>
    findRetainedVolumeConflict(harness.kube, buildSampleCluster(version ? { version } : {}, { annotations }));

  test("keeps the series of the data, also while an upgrade was waiting", async () => {
    putReplica();
    await editVersion();
    for (const version of ["8.4", undefined])
      expect(await findConflict(version)).toMatch(
        /^spec\.version: .* hold data of MySQL 8\.0.* with version "8\.0"/,
      );
    expect(await findConflict("8.0")).toBeUndefined();
    expect(await findConflict("8.4", { [ANNOTATION.upgradeChecked]: "8.4" })).toBeUndefined();
  });

  test("keeps the new series once the rollout has begun", async () => {
    await editVersion();
    expect(await findConflict("8.4")).toBeUndefined();
    expect(await findConflict("8.0")).toContain("hold data of MySQL 8.4");
    expect(await findConflict("8.0")).not.toContain(ANNOTATION.upgradeChecked);
  });
});
