/**
 * Reduces objects to the fields that are worth caching. User-controlled fields (annotations, labels and a
 * Secret's data) can have any size and are not needed.
 */
import { LABEL } from "../api/kinds/labels";
import type { KubeObject, Metadata } from "./objects";

const OURS = /^porpoise\.dev\//;

/** managedFields is half of an object's size and is never read. */
export function withoutManagers(object: KubeObject): KubeObject {
  const metadata: Metadata & { managedFields?: unknown } = { ...object.metadata };
  delete metadata.managedFields;
  return { ...object, metadata };
}

/** Keeps the object's name, UID, version and cluster label. */
export function nameOnly({ apiVersion, kind, metadata }: KubeObject): KubeObject {
  const cluster = metadata.labels?.[LABEL.cluster];
  const named = pick(metadata, "name", "namespace", "uid", "resourceVersion") as Metadata;
  const labels = cluster !== undefined && { labels: { [LABEL.cluster]: cluster } };
  return { apiVersion, kind, metadata: { ...named, ...labels } };
}

/** Drops the labels and annotations that are not Porpoise's. */
export function withOwnWords(object: KubeObject): KubeObject {
  const { metadata } = withoutManagers(object);
  const ours = (words: Readonly<Record<string, string>>): Record<string, string> =>
    Object.fromEntries(Object.entries(words).filter(([key]) => OURS.test(key)));
  const { labels, annotations } = metadata;
  const words = {
    ...(labels && { labels: ours(labels) }),
    ...(annotations && { annotations: ours(annotations) }),
  };
  return { ...object, metadata: { ...metadata, ...words } };
}

/** Keeps a MySQLCluster's identity and phase. */
export function phaseOnly(object: KubeObject): KubeObject {
  return { ...nameOnly(object), ...statusOf(object, "phase") };
}

/** Keeps a MySQLOperation's target cluster, progress and expiry. */
export function openOrNot(object: KubeObject): KubeObject {
  const { spec = {} } = object as Partial<Record<"spec", object>>;
  return {
    ...dated(object),
    spec: pick(spec, "cluster", "clusterNamespace", "type", "ttl", "cancel"),
    ...statusOf(object, "phase", "completionTime", "result"),
  } as KubeObject;
}

/** Keeps the identity and the fields that show a change or a deletion. */
function dated(object: KubeObject): KubeObject {
  const { apiVersion, kind, metadata } = nameOnly(object);
  const dates = pick(object.metadata, "generation", "creationTimestamp", "deletionTimestamp");
  return { apiVersion, kind, metadata: { ...metadata, ...dates } };
}

function statusOf(object: KubeObject, ...fields: readonly string[]): object {
  const { status } = object as Partial<Record<"status", object>>;
  return status === undefined ? {} : { status: pick(status, ...fields) };
}

function pick(object: object, ...fields: readonly string[]): object {
  return Object.fromEntries(Object.entries(object).filter(([field]) => fields.includes(field)));
}
