/**
 * Serves numerous kinds from a watch cache. Otherwise, applying 500 accounts would take 500 list requests of
 * up to 500 objects each. Two objects that are created concurrently may not see each other in the cache, so
 * the controller runs the rules again.
 */
import type { ApiObject } from "../../api/kinds/object";
import type { ReadableKind, Source } from "./reader";

export const WATCHED = [
  "MySQLUser",
  "MySQLDatabase",
  "MySQLBackup",
] as const satisfies readonly ReadableKind[];

/** Returns undefined if the cache cannot serve the list at present. */
export type KnownObjects = (
  kind: ReadableKind,
  namespace: string | undefined,
) => readonly unknown[] | undefined;

/** Serves lists from the cache, and falls back to the API server. */
export const knownFirst = (known: KnownObjects, source: Source): Source => ({
  ...source,
  list: async (kind, namespace, ...cluster) =>
    (cluster.length === 0 ? known(kind, namespace) : undefined) ?? source.list(kind, namespace, ...cluster),
});

const METADATA = ["name", "namespace", "resourceVersion", "creationTimestamp", "deletionTimestamp"];
const SPEC = ["cluster", "clusterNamespace", "name", "hosts", "databases"];
const STATUS = ["phase"];

/** Keeps only the fields that the rules read from sibling resources. */
export function asNeighbour({ apiVersion, kind, metadata, spec, status }: ApiObject): ApiObject {
  return {
    apiVersion,
    kind,
    metadata: pick(metadata, METADATA) as ApiObject["metadata"],
    spec: pick(spec, SPEC),
    ...(status && { status: pick(status, STATUS) }),
  };
}

const pick = (object: object, fields: readonly string[]): object =>
  Object.fromEntries(Object.entries(object).filter(([field]) => fields.includes(field)));
