/** Checks the scratch volume of a MySQLBackup or of a schedule's template. */
import { createAdvice, type ValidationProblem } from "../../api/kinds/problem";
import { selectScratchStorageClass, type StorageClass } from "../../api/plan/scratchClass";
import {
  readReferencedCluster,
  type ResourceWithClusterRef,
  type ReferencedClusterFacts,
  type ReferencedCluster,
} from "./cluster";
import type { LookupResult, AdmissionReader } from "./reader";

export interface BackupAdmissionFacts extends ReferencedClusterFacts {
  /** The scratch StorageClass, if it would leave a disk with all the data behind after each backup. */
  readonly retainingClass?: string;
}

/** Reads the cluster of a backup or schedule, and the reclaim policy of its scratch volumes. */
export async function readBackupFacts(
  { next }: { readonly next: ResourceWithClusterRef },
  reader: AdmissionReader,
): Promise<BackupAdmissionFacts> {
  const cluster = await readReferencedCluster(next, reader);
  return { cluster, ...(await readScratchFacts(cluster, reader)) };
}

/** Selects the class in the same way as the controller (jobs/scratch.ts). */
async function readScratchFacts(
  cluster: LookupResult<ReferencedCluster>,
  reader: AdmissionReader,
): Promise<Pick<BackupAdmissionFacts, "retainingClass">> {
  if (!cluster) return {};
  const requestedClass = cluster.spec?.backup?.scratch?.storageClass;
  const dataClass = cluster.spec?.storage?.storageClass;
  const classes = (await reader.list<StorageClass>("StorageClass")) ?? [];
  const preferences = {
    ...(requestedClass !== undefined && { requestedClass }),
    ...(dataClass !== undefined && { dataClass }),
  };
  const { retainingClass } = selectScratchStorageClass(preferences, classes);
  return retainingClass === undefined ? {} : { retainingClass };
}

export function warnRetainedScratchVolumes({
  facts: { retainingClass },
}: {
  readonly facts: BackupAdmissionFacts;
}): ValidationProblem[] {
  if (retainingClass === undefined) return [];
  const problem = `StorageClass ${retainingClass} has reclaim policy Retain, so every backup leaves its scratch volume behind`;
  return [createAdvice([], `${problem}. Set the cluster's spec.backup.scratch.storageClass.`)];
}
