/** Resolves the backup to restore, from a MySQLBackup or from a path in one of the cluster's stores. */
import {
  coversAllDatabases,
  isBaseMissing,
  MYSQLBACKUP_KIND,
  type MySQLBackup,
} from "../../../api/kinds/mysqlbackup";
import { API_VERSION } from "../../../api/kinds/names";
import { withCurrentProxy, type ClusterStoreEntry } from "../../../api/kinds/storeLocation";
import type { DefaultedCluster } from "../../core/cluster/cluster";
import type { KubeObject } from "../../../lib/kube/objects";
import type { KubeClient } from "../../../lib/kube/port";
import { resolveBackupStore, type ResolvedBackupStore } from "./stores";
import { findReadyVolumeSnapshot, type ReadyVolumeSnapshot } from "./snapshots";
import { isRecreatedBackup, readRecordAnnotation } from "../../../api/wire/recordAnnotation";

/** Returns the named entry of spec.backup.stores, or the first entry if no name is given. */
export function findClusterBackupStore(
  { spec }: DefaultedCluster,
  name: string | undefined,
): ClusterStoreEntry | { readonly waitsFor: string } {
  const stores = spec.backup?.stores ?? [];
  const found = name === undefined ? stores[0] : stores.find((store) => store.name === name);
  if (found) return found;
  return {
    waitsFor: `${name === undefined ? "a store" : `store ${name}`} to be added to spec.backup.stores`,
  };
}

/** Returns the store as the cluster defined it when the backup started. */
export const getRecordedBackupStore = ({ status }: MySQLBackup): ClusterStoreEntry =>
  (status?.store ?? { name: "" }) as unknown as ClusterStoreEntry;

export interface BackupReference {
  readonly backup?: string;
  /** `store` and `path` identify a backup whose MySQLBackup no longer exists. */
  readonly store?: string;
  readonly path?: string;
}

export interface ResolvedRestoreSource {
  readonly resolvedStore: ResolvedBackupStore;
  readonly path: string;
  /** The VolumeSnapshot that holds the data. Absent if the data is in the store. */
  readonly snapshot?: ReadyVolumeSnapshot;
  /** The backup is a dump of selected databases. */
  readonly isPartial?: true;
}

export type RestoreSourceLookup =
  | ResolvedRestoreSource
  | { readonly waitsFor: string; readonly reason?: "BackupInProgress" | "BackupMissing" }
  | { readonly failure: string };

interface LookupScope {
  readonly cluster: DefaultedCluster;
  /** The namespace of the MySQLBackup. The Job runs in the cluster's namespace. */
  readonly backupNamespace: string;
}

export async function resolveRestoreSource(
  kube: Pick<KubeClient, "get">,
  { backup, store, path = "" }: BackupReference,
  { cluster, backupNamespace }: LookupScope,
): Promise<RestoreSourceLookup> {
  const { namespace } = cluster.metadata;
  if (backup !== undefined)
    return resolveFromBackupObject(kube, { namespace: backupNamespace, name: backup }, cluster);
  const named = findClusterBackupStore(cluster, store);
  const resolvedStore = "waitsFor" in named ? named : await resolveBackupStore(kube, named, namespace);
  return "waitsFor" in resolvedStore ? resolvedStore : { resolvedStore, path };
}

async function resolveFromBackupObject(
  kube: Pick<KubeClient, "get">,
  named: { readonly namespace: string; readonly name: string },
  cluster: DefaultedCluster,
): Promise<RestoreSourceLookup> {
  const jobNamespace = cluster.metadata.namespace;
  const { name } = named;
  const ref = { apiVersion: API_VERSION, kind: MYSQLBACKUP_KIND, ...named };
  const backup = await kube.get<MySQLBackup & KubeObject>(ref);
  if (!backup) return { waitsFor: `MySQLBackup ${name}, which does not exist`, reason: "BackupMissing" };
  const { clusterNamespace = named.namespace } = backup.spec;
  // The backup's store refers to Secrets in its own cluster's namespace.
  if (clusterNamespace !== jobNamespace)
    return {
      failure: `MySQLBackup ${name} belongs to a cluster in namespace ${clusterNamespace}. Specify its store and path instead.`,
    };
  const phase = backup.status?.phase;
  if (phase === "Failed") return { failure: `${describeFailedBackup(backup)} Choose another backup.` };
  if (phase !== "Succeeded")
    return { waitsFor: `MySQLBackup ${name} to succeed`, reason: "BackupInProgress" };
  const { store, path: own, snapshot: taken } = locateBackupData(backup, cluster);
  if (own === undefined)
    return {
      failure: `MySQLBackup ${name} does not record where its data is. Specify its store and path instead.`,
    };
  const resolvedStore = "waitsFor" in store ? store : await resolveBackupStore(kube, store, jobNamespace);
  if ("waitsFor" in resolvedStore) return resolvedStore;
  if (taken === undefined)
    return { resolvedStore, path: own, ...(!coversAllDatabases(backup) && { isPartial: true }) };
  const snapshot = await findReadyVolumeSnapshot(kube, jobNamespace, taken);
  return "waitsFor" in snapshot ? snapshot : { resolvedStore, path: own, snapshot };
}

function describeFailedBackup(backup: MySQLBackup): string {
  const { name } = backup.metadata;
  return isBaseMissing(backup)
    ? `MySQLBackup ${name} cannot be restored, because full backup ${backup.status?.base?.name ?? name} is missing from the store.`
    : `MySQLBackup ${name} failed and cannot be restored.`;
}

/** An annotation cannot be trusted to define a store, so a re-created backup only names one of the cluster's. */
function locateBackupData(backup: MySQLBackup, cluster: DefaultedCluster) {
  const data = isRecreatedBackup(backup) ? readRecordAnnotation(backup)?.outcome?.data : undefined;
  const { path, snapshot } = data ?? backup.status ?? {};
  const store = data
    ? findClusterBackupStore(cluster, data.store)
    : withCurrentProxy(getRecordedBackupStore(backup), cluster.spec.backup?.stores);
  return { store, path, snapshot };
}
