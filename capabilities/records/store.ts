/** Reads and writes records of any kind, and emits their events. */
import { admits, type Admitting } from "../../api/kinds/allowedNamespaces";
import type { EventReason } from "../../api/kinds/events";
import { FINALIZER } from "../../api/kinds/labels";
import { API_VERSION } from "../../api/kinds/names";
import { recordEvents } from "../../kube/events";
import type { Log } from "../../kube/log";
import { ownerOf, refOf, type KubeObject, type Metadata } from "../../kube/objects";
import { mergePatch } from "../../kube/patch";
import type { Context } from "../run/context";
import type { RecordObject } from "./kind";
import { clusterKeyOf, isOpen, type Admits, type OpenRecords, type RecordName } from "./openRecords";
import type { Kube } from "../../kube/port";

/** Access to one cluster's records of one kind. */
export interface RecordStore<R extends RecordObject> {
  readonly kube: Kube;
  readonly log?: Log;
  readonly open: OpenRecords<R>;
  readonly now: Date;
  /** The cluster's "namespace/name". */
  readonly cluster: string;
  /** The namespaces that the cluster currently allows. Records from others are neither read nor counted. */
  readonly isAdmitted: Admits;
}

/** A cluster that does not exist allows only its own namespace. */
export function admittedBy(key: string, cluster?: Admitting): Admits {
  const [namespace = ""] = key.split("/");
  return (asking) => admits(cluster ?? { metadata: { namespace } }, asking);
}

/** Returns undefined if the cluster has no open records of this kind. Makes no API request. */
export function openStore<R extends RecordObject>(
  { kube, log }: Pick<RecordStore<R>, "kube" | "log">,
  open: OpenRecords<R>,
  { key, cluster, now }: { readonly key: string; readonly cluster?: Admitting; readonly now: Date },
): RecordStore<R> | undefined {
  const isAdmitted = admittedBy(key, cluster);
  if (open.of(key, isAdmitted).length === 0) return undefined;
  return { kube, open, now, cluster: key, isAdmitted, ...(log && { log }) };
}

export function openStoreIn<R extends RecordObject>(
  context: Context,
  open: OpenRecords<R>,
): RecordStore<R> | undefined {
  const { cluster, now, namespace, name } = context;
  return openStore(context, open, { key: `${namespace}/${name}`, cluster, now });
}

/**
 * Reads the cluster's open records from the API server, oldest first. A Running phase does not bypass the
 * namespace check, because anyone who can write a status could claim it.
 */
export async function readOpen<R extends RecordObject>({
  kube,
  open,
  cluster,
  isAdmitted,
}: Omit<RecordStore<R>, "now">): Promise<readonly R[]> {
  const read = async (name: RecordName): Promise<R[]> => {
    const stored = await kube.get<R & KubeObject>({ apiVersion: API_VERSION, kind: open.kind.kind, ...name });
    if (stored && isOpen(open.kind, stored) && clusterKeyOf(stored) === cluster) return [stored];
    open.forget(cluster, name);
    return [];
  };
  const all = await Promise.all(open.of(cluster, isAdmitted).map(read));
  return all.flat().sort(byAge);
}

/** Records are executed in this order. */
export function byAge(a: RecordObject, b: RecordObject): number {
  const at = ({ metadata }: RecordObject): number => Date.parse(metadata.creationTimestamp ?? "") || 0;
  return at(a) - at(b) || (a.metadata.name < b.metadata.name ? -1 : 1);
}

/**
 * Writes a changed status and returns the stored record. Throws a KubeError with status 409 if the record has
 * changed since it was read. An old controller can briefly run on a recovered node, and both would otherwise
 * start the same action.
 */
export async function writeRecord<R extends RecordObject>(
  { kube, open }: Pick<RecordStore<R>, "kube" | "open">,
  record: R,
  status: NonNullable<R["status"]>,
): Promise<R> {
  const patch = mergePatch(record.status, status);
  if (!patch) return { ...record, status };
  const stored = await kube.patchStatus(refOf(record), patch, record.metadata.resourceVersion);
  const written = { ...asStored(record, stored), status };
  open.note(written); // Keeps a running record within the per-reconcile limit.
  return written;
}

const asStored = <R extends RecordObject>(record: R, { metadata: { resourceVersion } }: KubeObject): R => ({
  ...record,
  metadata: { ...record.metadata, ...(resourceVersion !== undefined && { resourceVersion }) },
});

export async function recordEvent(
  { kube, log, now }: Pick<RecordStore<RecordObject>, "kube" | "log" | "now">,
  record: RecordObject,
  reason: EventReason,
  message: string,
): Promise<void> {
  await recordEvents({ kube, ...(log && { log }) }, record, [{ reason, message }], now);
}

/**
 * Makes the record be deleted with its cluster, whose name a new cluster could reuse. Returns the stored
 * record.
 */
export async function ownRecord<R extends RecordObject>(
  { kube }: Pick<RecordStore<R>, "kube">,
  record: R,
  owner: Metadata,
): Promise<R> {
  const { ownerReferences = [], namespace } = record.metadata as Metadata;
  if (owner.namespace !== namespace || ownerReferences.some(({ uid }) => uid === owner.uid)) return record;
  const reference = { ...ownerOf({ metadata: owner }), controller: false, blockOwnerDeletion: false };
  const change = { metadata: { ownerReferences: [...ownerReferences, reference] } };
  return asStored(record, await kube.patch(refOf(record), change));
}

/** Does nothing unless the record is being deleted. */
export async function releaseRecord(kube: Pick<Kube, "patch">, record: KubeObject): Promise<void> {
  const { finalizers = [], deletionTimestamp, resourceVersion } = record.metadata;
  if (deletionTimestamp === undefined || !finalizers.includes(FINALIZER)) return;
  const rest = finalizers.filter((finalizer) => finalizer !== FINALIZER);
  await kube.patch(refOf(record), { metadata: { resourceVersion, finalizers: rest } });
}
