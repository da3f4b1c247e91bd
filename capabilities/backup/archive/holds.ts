/** Answers the archiver's request to prune with the backups whose segments must stay (ADR 0077). */
import { isDeepStrictEqual } from "node:util";
import { formatQualifiedName } from "../../../api/kinds/access";
import { getPathFolder } from "../../../api/kinds/backupFolder";
import { LABEL } from "../../../api/kinds/labels";
import { MYSQLBACKUP_KIND, type MySQLBackup } from "../../../api/kinds/mysqlbackup";
import { MYSQLBACKUPSCHEDULE_KIND, type MySQLBackupSchedule } from "../../../api/kinds/mysqlbackupschedule";
import { MYSQLCLUSTER_KIND, type MySQLCluster } from "../../../api/kinds/mysqlcluster";
import { MYSQLRESTORE_KIND, type MySQLRestore } from "../../../api/kinds/mysqlrestore";
import { API_VERSION } from "../../../api/kinds/names";
import { joinStorePath } from "../../../api/kinds/storeLocation";
import { isDurable, selectLastBackups } from "../../../api/plan/recoverable";
import { describeBackupResource, listCompleteBackups } from "../../../api/plan/recoverableBackups";
import {
  ARCHIVE_HOLDS_ANNOTATION,
  parseArchiveHolds,
  type ArchiveHolds,
} from "../../../api/wire/archiveHolds";
import { getErrorMessage } from "../../../utils/errorMessage";
import type { ControllerLogger } from "../../../lib/kube/log";
import { toObjectRef, type KubeObject, type Pod } from "../../../lib/kube/objects";
import type { KubeClient } from "../../../lib/kube/port";
import { withoutThirdPartyMetadata } from "../../../lib/kube/trim";
import { getRecordedBackupStore, type BackupReference } from "../jobs/restoreSource";
import { parseArchiverState } from "./state";
import { holdsBackRetention, listStoreReaders } from "../jobs/retentionHolds";
import { allowsNamespace } from "../../../api/kinds/allowedNamespaces";

interface HoldContext {
  readonly kube: Pick<KubeClient, "get" | "list" | "patch">;
  readonly cluster: MySQLCluster;
  readonly now: Date;
  readonly log?: ControllerLogger;
}

export interface ArchiveLocation {
  readonly folder: string;
  /** The name of an entry in `spec.backup.stores`. */
  readonly store: string | undefined;
}

/** The answer is kept up to date until the archiver has acted on it, which can take one upload interval. */
export async function answerPruneRequest(
  context: HoldContext,
  pod: Pod,
  location: ArchiveLocation,
): Promise<void> {
  const request = parseArchiverState(pod)?.pruneRequest;
  if (request === undefined) return;
  // Pruning can wait, and the archiver's state must still reach the status.
  const paths = await listHeldPaths(context, location).catch((error: unknown) => {
    const details = { cluster: formatQualifiedName(context.cluster), error: getErrorMessage(error) };
    context.log?.warn(details, "cannot list the restores, so the binary log archive is not pruned");
  });
  if (!paths) return;
  const before = parseArchiveHolds(pod.metadata.annotations);
  if (before?.request === request && isDeepStrictEqual(before.paths, paths)) return;
  const holds: ArchiveHolds = { request, at: context.now.toISOString(), paths };
  const annotations = { [ARCHIVE_HOLDS_ANNOTATION]: JSON.stringify(holds) };
  await context.kube.patch(toObjectRef(pod), { metadata: { annotations } });
}

/** @throws if anything cannot be read, so that the request stays unanswered */
export async function listHeldPaths(context: HoldContext, location: ArchiveLocation): Promise<string[]> {
  const { kube, cluster, now } = context;
  const list = async <T extends KubeObject>(kind: string, labels?: Record<string, string>): Promise<T[]> => {
    const query = { apiVersion: API_VERSION, kind, labels, trim: withoutThirdPartyMetadata };
    // A list of all watched namespaces skips those that deny access, which must not go unnoticed for this one.
    const own = await kube.list<T>({ ...query, namespace: cluster.metadata.namespace });
    const all = await kube.list<T>(query);
    return [...own, ...all.filter(({ metadata }) => metadata.namespace !== cluster.metadata.namespace)];
  };
  const readers = listStoreReaders(
    await list<MySQLRestore>(MYSQLRESTORE_KIND),
    await list<MySQLCluster>(MYSQLCLUSTER_KIND),
  );
  const backups = await list<MySQLBackup>(MYSQLBACKUP_KIND, { [LABEL.cluster]: cluster.metadata.name });
  const paths = selectLastDurablePaths(backups, { cluster, now, ...location });
  const store = cluster.spec.backup?.stores?.find(({ name }) => name === location.store);
  const isInFolder = (path: string): boolean => getPathFolder(path) === location.folder;
  for (const reader of readers.filter(({ source }) => (source.to ?? source.skipGtids) !== undefined)) {
    const { namespace, source } = reader;
    if (source.backup === undefined && !isInFolder(joinStorePath(source.path))) continue;
    if (await holdsBackRetention(context, reader, { owner: cluster, store }))
      paths.push(await findReplayBase(kube, namespace, source));
  }
  for (const { metadata, status } of await list<MySQLBackupSchedule>(MYSQLBACKUPSCHEDULE_KIND)) {
    const backup = status?.restoreTest?.current?.backup;
    if (backup !== undefined && allowsNamespace(cluster, metadata.namespace))
      paths.push(await findReplayBase(kube, metadata.namespace, { backup }));
  }
  return [...new Set(paths.filter(isInFolder))].sort();
}

/** Returns the path of the backup or folder, or an empty string if no replay can start from it. */
async function findReplayBase(
  kube: HoldContext["kube"],
  namespace: string,
  { backup: name, path }: BackupReference,
): Promise<string> {
  const ref = { apiVersion: API_VERSION, kind: MYSQLBACKUP_KIND, namespace };
  const backup = name === undefined ? undefined : await kube.get<MySQLBackup>({ ...ref, name });
  return backup?.spec.method === "dump" ? "" : joinStorePath(backup?.status?.path ?? path);
}

/**
 * The archiver finds this backup itself, unless its manifest is lost or a guest's backup from a release up to
 * 0.4.0 looks like a trusted one.
 */
function selectLastDurablePaths(
  backups: readonly MySQLBackup[],
  { cluster, now, folder, store }: Omit<HoldContext, "kube"> & ArchiveLocation,
): string[] {
  const durable = listCompleteBackups(backups, cluster)
    .filter((backup) => backup.spec.method !== "dump" && getRecordedBackupStore(backup).name === store)
    // The last backup of a former timeline stays, but it does not hold back the pruning of later ones.
    .map((backup) => ({ ...describeBackupResource(backup, cluster), timelineStart: undefined }))
    .filter((backup) => isDurable(backup) && getPathFolder(backup.path) === folder);
  return [...selectLastBackups(durable, now)].map(({ path }) => path);
}
