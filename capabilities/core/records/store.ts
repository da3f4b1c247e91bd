/** Reads and writes records of any kind, and emits their events. */
import { allowsNamespace, type NamespaceRestrictedObject } from "../../../api/kinds/allowedNamespaces";
import type { EventReason } from "../../../api/kinds/events";
import { CLEANUP_FINALIZER } from "../../../api/kinds/labels";
import { API_VERSION } from "../../../api/kinds/names";
import { recordKubeEvents } from "../../../lib/kube/events";
import type { ControllerLogger } from "../../../lib/kube/log";
import {
  buildClusterOwnerReference,
  toObjectRef,
  type KubeObject,
  type KubernetesMetadata,
} from "../../../lib/kube/objects";
import { computeMergePatch } from "../../../lib/kube/patch";
import type { ReconcileContext } from "../reconciler/context";
import type { ClusterRecordResource } from "./kind";
import {
  getRecordClusterKey,
  isRecordOpen,
  type NamespacePredicate,
  type OpenRecordIndex,
  type NamespacedRecordName,
} from "./openRecords";
import type { KubeClient } from "../../../lib/kube/port";
import type { MySQLCluster } from "../../../api/kinds/mysqlcluster";
import { decideReturnedRecordStatus, ensureRecordAnnotation } from "./recreated";
import { recallRequest } from "./requestHistory";

export interface ClusterRecordStore<R extends ClusterRecordResource> {
  readonly kube: KubeClient;
  readonly log?: ControllerLogger;
  readonly openRecords: OpenRecordIndex<R>;
  readonly now: Date;
  /** The cluster's "namespace/name". */
  readonly cluster: string;
  /** Present only while the cluster is being reconciled, which is the only time that a record can start. */
  readonly targetCluster?: MySQLCluster;
  /** The namespaces that the cluster currently allows. Records from others are neither read nor counted. */
  readonly allowsNamespace: NamespacePredicate;
}

/** A cluster that does not exist allows only its own namespace. */
export function createAllowedNamespaceCheck(
  key: string,
  cluster?: NamespaceRestrictedObject,
): NamespacePredicate {
  const [namespace = ""] = key.split("/");
  return (requester) => allowsNamespace(cluster ?? { metadata: { namespace } }, requester);
}

/** Returns undefined if the cluster has no open records of this kind. Makes no API request. */
export function getRecordStore<R extends ClusterRecordResource>(
  { kube, log }: Pick<ClusterRecordStore<R>, "kube" | "log">,
  openRecords: OpenRecordIndex<R>,
  {
    key,
    cluster,
    now,
  }: { readonly key: string; readonly cluster?: NamespaceRestrictedObject; readonly now: Date },
): ClusterRecordStore<R> | undefined {
  const allowsNamespace = createAllowedNamespaceCheck(key, cluster);
  if (openRecords.listForCluster(key, allowsNamespace).length === 0) return undefined;
  return { kube, openRecords, now, cluster: key, allowsNamespace, log };
}

export function getRecordStoreFromContext<R extends ClusterRecordResource>(
  context: ReconcileContext,
  openRecords: OpenRecordIndex<R>,
): ClusterRecordStore<R> | undefined {
  const { cluster, now, namespace, name } = context;
  const store = getRecordStore(context, openRecords, { key: `${namespace}/${name}`, cluster, now });
  return store && { ...store, targetCluster: cluster };
}

/**
 * Reads the cluster's open records from the API server, oldest first. A Running phase does not bypass the
 * namespace check, because anyone who can write a status could claim it. A record that was re-created from a
 * copy is finished here, so that no reconciler ever sees it.
 */
export async function readOpenRecords<R extends ClusterRecordResource>(
  store: ClusterRecordStore<R>,
): Promise<readonly R[]> {
  const { kube, openRecords, cluster, allowsNamespace } = store;
  const read = async (name: NamespacedRecordName): Promise<R[]> => {
    const stored = await kube.get<R & KubeObject>({
      apiVersion: API_VERSION,
      kind: openRecords.kind.kind,
      ...name,
    });
    if (stored && isRecordOpen(openRecords.kind, stored) && getRecordClusterKey(stored) === cluster) {
      if (stored.metadata.deletionTimestamp !== undefined) return [stored];
      const record = await recallRequest<R>(kube, stored);
      const status = decideReturnedRecordStatus<R>(openRecords.kind, record, store);
      if (!status) return [record];
      await writeRecordStatus<R>(store, record, status);
    }
    openRecords.forget(cluster, name);
    return [];
  };
  const all = await Promise.all(openRecords.listForCluster(cluster, allowsNamespace).map(read));
  return all.flat().sort(compareByCreationTime);
}

/** Records are executed in this order. */
export function compareByCreationTime(a: ClusterRecordResource, b: ClusterRecordResource): number {
  const at = ({ metadata }: ClusterRecordResource): number =>
    Date.parse(metadata.creationTimestamp ?? "") || 0;
  return at(a) - at(b) || (a.metadata.name < b.metadata.name ? -1 : 1);
}

/**
 * Writes a changed status and returns the stored record. Throws a KubeError with status 409 if the record has
 * changed since it was read. An old controller can briefly run on a recovered node, and both would otherwise
 * start the same action.
 */
export async function writeRecordStatus<R extends ClusterRecordResource>(
  { kube, openRecords }: Pick<ClusterRecordStore<R>, "kube" | "openRecords">,
  record: R,
  status: NonNullable<R["status"]>,
): Promise<R> {
  const patch = computeMergePatch(record.status, status);
  if (!patch) return { ...record, status };
  const stored = await kube.patchStatus(toObjectRef(record), patch, record.metadata.resourceVersion);
  const written = { ...withResourceVersion(record, stored), status };
  openRecords.update(written); // Keeps a running record within the per-reconcile limit.
  // The status is stored, so the caller must continue. The next status write or the resync retries a failure.
  return ensureRecordAnnotation<R>(kube, openRecords.kind, written).catch(() => written);
}

const withResourceVersion = <R extends ClusterRecordResource>(
  record: R,
  { metadata: { resourceVersion } }: KubeObject,
): R => ({
  ...record,
  metadata: { ...record.metadata, ...(resourceVersion !== undefined && { resourceVersion }) },
});

export async function emitRecordEvent(
  { kube, log, now }: Pick<ClusterRecordStore<ClusterRecordResource>, "kube" | "log" | "now">,
  record: ClusterRecordResource,
  reason: EventReason,
  message: string,
): Promise<void> {
  await recordKubeEvents({ kube, log }, record, [{ reason, message }], now);
}

/**
 * Makes the record be deleted with its cluster, whose name a new cluster could reuse. Returns the stored
 * record.
 */
export async function setRecordOwner<R extends ClusterRecordResource>(
  { kube }: Pick<ClusterRecordStore<R>, "kube">,
  record: R,
  owner: KubernetesMetadata,
): Promise<R> {
  const { ownerReferences = [], namespace } = record.metadata as KubernetesMetadata;
  if (owner.namespace !== namespace || ownerReferences.some(({ uid }) => uid === owner.uid)) return record;
  const reference = {
    ...buildClusterOwnerReference({ metadata: owner }),
    controller: false,
    blockOwnerDeletion: false,
  };
  const change = { metadata: { ownerReferences: [...ownerReferences, reference] } };
  return withResourceVersion(record, await kube.patch(toObjectRef(record), change));
}

/** Does nothing unless the record is being deleted. */
export async function removeRecordFinalizer(
  kube: Pick<KubeClient, "patch">,
  record: KubeObject,
): Promise<void> {
  const { finalizers = [], deletionTimestamp, resourceVersion } = record.metadata;
  if (deletionTimestamp === undefined || !finalizers.includes(CLEANUP_FINALIZER)) return;
  const rest = finalizers.filter((finalizer) => finalizer !== CLEANUP_FINALIZER);
  await kube.patch(toObjectRef(record), { metadata: { resourceVersion, finalizers: rest } });
}
