/**
 * Serves numerous kinds from a watch cache. Otherwise, applying 500 accounts would take 500 list requests of
 * up to 500 objects each. Two objects that are created concurrently may not see each other in the cache, so
 * the controller runs the rules again.
 */
import type { PorpoiseResource } from "../../api/kinds/object";
import type { AdmissionReadableKind, AdmissionDataSource } from "./reader";

export const ADMISSION_CACHED_KINDS = [
  "MySQLUser",
  "MySQLDatabase",
  "MySQLBackup",
] as const satisfies readonly AdmissionReadableKind[];

/** Returns undefined if the cache cannot serve the list at present. */
export type CachedObjectLister = (
  kind: AdmissionReadableKind,
  namespace: string | undefined,
) => readonly unknown[] | undefined;

/** Serves lists from the cache, and falls back to the API server. */
export const withWatchCache = (
  listCached: CachedObjectLister,
  source: AdmissionDataSource,
): AdmissionDataSource => ({
  ...source,
  list: async (kind, namespace, ...cluster) =>
    (cluster.length === 0 ? listCached(kind, namespace) : undefined) ??
    source.list(kind, namespace, ...cluster),
});

const METADATA = ["name", "namespace", "resourceVersion", "creationTimestamp", "deletionTimestamp"];
const SPEC = ["cluster", "clusterNamespace", "name", "hosts", "databases"];
const STATUS = ["phase", "base"];

/** Keeps only the fields that the rules read from sibling resources. */
export function trimForAdmissionCache({
  apiVersion,
  kind,
  metadata,
  spec,
  status,
}: PorpoiseResource): PorpoiseResource {
  return {
    apiVersion,
    kind,
    metadata: pick(metadata, METADATA) as PorpoiseResource["metadata"],
    spec: pick(spec, SPEC),
    ...(status && { status: pick(status, STATUS) }),
  };
}

const pick = (object: object, fields: readonly string[]): object =>
  Object.fromEntries(Object.entries(object).filter(([field]) => fields.includes(field)));
