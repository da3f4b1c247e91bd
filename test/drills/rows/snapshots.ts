/** Restores snapshot backups after their volume has grown, retention has run and their cluster has been deleted. */
import { expect } from "vitest";
import { LABEL } from "../../../api/kinds/labels";
import { CSI_STORAGE_CLASSES, startCsiDriver } from "../../../sandbox/csi";
import { queryPrimary } from "../../e2e/support/backups";
import { deleteCluster } from "../../kit/cluster/create";
import {
  archiveAllCommits,
  buildResource,
  listBackups,
  provideStore,
  takeBackup,
  WITH_ARCHIVE,
  runWaitingKubectl,
} from "../backups";
import type { DrillContext } from "../context";
import type { Drill } from "../drill";

const storage = { size: "2Gi", storageClass: CSI_STORAGE_CLASSES.growing };
const GROWN_SIZE = "3Gi";

const takeSnapshot = (drill: DrillContext, name: string) =>
  takeBackup(drill, name, { method: "snapshot" }, { [LABEL.schedule]: "yearly" });

async function growVolumes(drill: DrillContext): Promise<void> {
  await drill.patchSpec({ storage: { size: GROWN_SIZE } });
  const claims = Array.from({ length: drill.instances }, (_, ordinal) => `pvc/data-shop-${ordinal}-0`);
  await runWaitingKubectl(
    drill.namespace,
    "wait",
    ...claims,
    `--for=jsonpath={.status.capacity.storage}=${GROWN_SIZE}`,
  );
}

async function restoreSnapshots(drill: DrillContext): Promise<void> {
  await drill.apply(
    buildResource("MySQLBackupSchedule", { name: "yearly" }, { schedule: "0 0 1 1 *", keep: { last: 1 } }),
  );
  const base = await takeSnapshot(drill, "base");
  await takeSnapshot(drill, "expired");
  await growVolumes(drill);
  const time = await archiveAllCommits(drill, () =>
    queryPrimary(drill.cluster, "CREATE TABLE mistake (id INT PRIMARY KEY)"),
  );
  const grown = await takeSnapshot(drill, "grown");

  // The oldest snapshot is kept because the archive needs it.
  await drill.waitUntil("retention", async () => (await listBackups(drill.namespace)).length === 2);
  const snapshots = await drill.kubectl("get", "volumesnapshots", "-o", "jsonpath={.items[*].metadata.name}");
  expect(snapshots.trim().split(" ")).toEqual([base.snapshot, grown.snapshot]);
  await deleteCluster(drill.cluster);

  const asTaken = { ...drill.cluster, name: "as-taken" };
  const recovered = { ...drill.cluster, name: "recovered" };
  drill.survivingClusters = [asTaken, recovered];
  // The first volume is requested smaller than its snapshot, and the second one larger.
  await drill.applyCluster({ storage, bootstrap: { restore: { backup: "grown" } } }, asTaken);
  const bootstrap = { restore: { backup: "base", to: { time } } };
  await drill.applyCluster({ storage: { ...storage, size: GROWN_SIZE }, bootstrap }, recovered);
  for (const ref of drill.survivingClusters) await drill.waitUntilHealthy(ref);
  expect(await queryPrimary(asTaken, "SHOW TABLES LIKE 'mistake'")).toHaveLength(1);
  expect(await queryPrimary(recovered, "SHOW TABLES LIKE 'mistake'")).toHaveLength(0);
  for (const ref of drill.survivingClusters) await drill.waitUntilMonitored(ref);
}

/** Concurrent drills must not start the driver twice. */
let csiDriver: Promise<void> | undefined;

export const SNAPSHOT_DRILLS: readonly Drill[] = [
  {
    name: "snapshot-restores",
    instances: [1, 3],
    hasOwnFileSystems: true,
    prepare: (drill) => Promise.all([(csiDriver ??= startCsiDriver()), provideStore(drill)]),
    spec: () => ({ ...WITH_ARCHIVE, storage, deletion: { volumes: "delete" } }),
    stages: [{ act: restoreSnapshots, expectedAlerts: [] }],
  },
];
