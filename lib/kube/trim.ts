/**
 * Reduces objects to the fields that are worth caching. User-controlled fields (annotations, labels and a
 * Secret's data) can have any size and are not needed.
 */
import { ANNOTATION, LABEL } from "../../api/kinds/labels";
import type { KubeObject, KubernetesMetadata } from "./objects";

const PORPOISE_KEY = /^porpoise\.dev\//;
/** Longer than any value that the controller writes on an operation. */
const MAX_RECORD_ANNOTATION_LENGTH = 2_500;

/** managedFields is half of an object's size and is never read. */
export function withoutManagedFields(object: KubeObject): KubeObject {
  const metadata: KubernetesMetadata & { managedFields?: unknown } = { ...object.metadata };
  delete metadata.managedFields;
  return { ...object, metadata };
}

/** Keeps the object's name, UID, version and cluster label. */
export function trimToObjectIdentity({ apiVersion, kind, metadata }: KubeObject): KubeObject {
  const cluster = metadata.labels?.[LABEL.cluster];
  const named = pick(metadata, "name", "namespace", "uid", "resourceVersion") as KubernetesMetadata;
  const labels = cluster !== undefined && { labels: { [LABEL.cluster]: cluster } };
  return { apiVersion, kind, metadata: { ...named, ...labels } };
}

/** Drops the labels and annotations that are not Porpoise's. */
export function withoutThirdPartyMetadata(object: KubeObject): KubeObject {
  const { metadata } = withoutManagedFields(object);
  const keepPorpoiseKeys = (entries: Readonly<Record<string, string>>): Record<string, string> =>
    Object.fromEntries(Object.entries(entries).filter(([key]) => PORPOISE_KEY.test(key)));
  const { labels, annotations } = metadata;
  const filtered = {
    ...(labels && { labels: keepPorpoiseKeys(labels) }),
    ...(annotations && { annotations: keepPorpoiseKeys(annotations) }),
  };
  return { ...object, metadata: { ...metadata, ...filtered } };
}

/** Keeps a MySQLCluster's identity, generations and phase. */
export function trimToClusterPhase(object: KubeObject): KubeObject {
  const identity = trimToObjectIdentity(object);
  const metadata = { ...identity.metadata, ...pick(object.metadata, "generation") };
  return { ...identity, metadata, ...pickStatus(object, "phase", "observedGeneration") };
}

/** Keeps a MySQLOperation's target cluster, progress and expiry. */
export function trimToOperationSummary(object: KubeObject): KubeObject {
  const { spec = {} } = object as Partial<Record<"spec", object>>;
  return {
    ...trimToLifecycle(object),
    spec: pick(spec, "cluster", "clusterNamespace", "type", "ttl", "cancel"),
    ...pickStatus(object, "phase", "completionTime", "result"),
  } as KubeObject;
}

/** Keeps the identity, the record annotation and the fields that show a change or a deletion. */
function trimToLifecycle(object: KubeObject): KubeObject {
  const { apiVersion, kind, metadata } = trimToObjectIdentity(object);
  const dates = pick(object.metadata, "generation", "creationTimestamp", "deletionTimestamp");
  const record = object.metadata.annotations?.[ANNOTATION.record];
  const annotations = record !== undefined && {
    annotations: { [ANNOTATION.record]: record.slice(0, MAX_RECORD_ANNOTATION_LENGTH) },
  };
  return { apiVersion, kind, metadata: { ...metadata, ...dates, ...annotations } };
}

function pickStatus(object: KubeObject, ...fields: readonly string[]): object {
  const { status } = object as Partial<Record<"status", object>>;
  return status === undefined ? {} : { status: pick(status, ...fields) };
}

function pick(object: object, ...fields: readonly string[]): object {
  return Object.fromEntries(Object.entries(object).filter(([field]) => fields.includes(field)));
}
