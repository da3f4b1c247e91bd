/** An in-place restore must not give an instance the data of a later series than it runs. */
import { beforeEach, expect, test } from "vitest";
import { ANNOTATION } from "../../../api/kinds/labels";
import { SAMPLE_BACKUP_STORES } from "../../../test/kit/controller/backupHarness";
import { addRemoteCluster } from "../../../test/kit/controller/remoteSites";
import { RestoreTestHarness } from "../../../test/kit/controller/restoreHarness";

let harness: RestoreTestHarness;
beforeEach(async () => {
  harness = new RestoreTestHarness();
  await harness.createReadyCluster({
    version: "8.4",
    update: { strategy: "onDelete" },
    backup: SAMPLE_BACKUP_STORES,
  });
  harness.agents.updateAllMembers({ mysqlVersion: "8.4.2" });
  await harness.reconcile();
});

test("a new clone of a source that runs a later series fails before it copies anything", async () => {
  addRemoteCluster(harness);
  harness.applySpec({ ...harness.cluster().spec, replicaOf: { cluster: "shop", namespace: "east" } });
  harness.createRestore("back", { followed: true, store: undefined, path: undefined });
  await harness.reconcileTimes(3);
  expect(harness.describeRestore("back")).toMatch(/^Failed: .*Upgrade this cluster to 9\.7 first/);
  expect([harness.jobs(), harness.listAgentRequests]).toEqual([[], []]);
});

test("a new clone of the source is told which differences the restore accepts", async () => {
  harness = new RestoreTestHarness();
  await harness.createReadyCluster({ backup: SAMPLE_BACKUP_STORES });
  addRemoteCluster(harness);
  harness.applySpec({ ...harness.cluster().spec, replicaOf: { cluster: "shop", namespace: "east" } });
  const acceptDifferences = ["plainFiles"] as const;
  harness.createRestore("back", { followed: true, store: undefined, path: undefined, acceptDifferences });
  await harness.reconcileTimes(3);
  const config = harness.jobs()[0]?.spec?.template.metadata?.annotations?.[ANNOTATION.job];
  expect(JSON.parse(config ?? "{}")).toMatchObject({ follows: true, acceptDifferences });
});

test("the data is prepared with the instance's image while its upgrade is pending", async () => {
  harness.applySpec({ ...harness.cluster().spec, version: "9.7" });
  harness.cluster().metadata.annotations![ANNOTATION.upgradeChecked] = "9.7";
  await harness.reconcile();
  harness.syncStatefulSets();
  harness.createRestore("back");
  await harness.reconcileTimes(3);
  expect(harness.jobs()[0]?.spec?.template.spec?.containers[0]?.image).toMatch(/:8\.4$/);
});
