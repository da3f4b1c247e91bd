/** Checks the scratch volume of a MySQLBackup or of a schedule's template. */
import { advise, type Problem } from "../../api/kinds/problem";
import { scratchClass, type StorageClass } from "../../api/plan/scratchClass";
import { readCluster, type AboutCluster, type ClusterFacts, type ClusterView } from "./cluster";
import type { Fact, Reader } from "./reader";

export interface BackupFacts extends ClusterFacts {
  /** The scratch StorageClass, if it would leave a disk with all the data behind after each backup. */
  readonly retains?: string;
}

/** Reads the cluster of a backup or schedule, and the reclaim policy of its scratch volumes. */
export async function readBackupFacts(
  { next }: { readonly next: AboutCluster },
  reader: Reader,
): Promise<BackupFacts> {
  const cluster = await readCluster(next, reader);
  return { cluster, ...(await readScratchFacts(cluster, reader)) };
}

/** Selects the class in the same way as the controller (jobs/scratch.ts). */
async function readScratchFacts(
  cluster: Fact<ClusterView>,
  reader: Reader,
): Promise<Pick<BackupFacts, "retains">> {
  if (!cluster) return {};
  const named = cluster.spec?.backup?.scratch?.storageClass;
  const data = cluster.spec?.storage?.storageClass;
  const classes = (await reader.list<StorageClass>("StorageClass")) ?? [];
  const asked = { ...(named !== undefined && { named }), ...(data !== undefined && { data }) };
  const { retains } = scratchClass(asked, classes);
  return retains === undefined ? {} : { retains };
}

export function adviseScratch({ facts: { retains } }: { readonly facts: BackupFacts }): Problem[] {
  if (retains === undefined) return [];
  const what = `StorageClass ${retains} has reclaim policy Retain, so every backup leaves its scratch volume behind`;
  return [advise([], `${what}. Set the cluster's spec.backup.scratch.storageClass.`)];
}
