/**
 * Which namespaces a cluster lists, and since when. Admission records the times in an annotation, so that removing a
 * namespace ends its approvals even if it is listed again before the controller looks (docs/adr/0080). The times are
 * only compared for equality, so a wrong clock does no harm. Pure.
 */
import { ANNOTATION } from "./labels";

/** In a list of namespaces, this entry matches every namespace. */
export const NAMESPACE_WILDCARD = "*";

export interface NamespaceLists {
  readonly metadata: { readonly annotations?: Readonly<Record<string, string>> };
  readonly spec?: {
    readonly allowedNamespaces?: readonly string[];
    readonly trustedNamespaces?: readonly string[];
  };
}

/**
 * Returns the other namespaces that may refer to the cluster, which can include NAMESPACE_WILDCARD. The mutating
 * webhook calls this before the schema has been checked.
 */
export const listAllowedNamespaces = ({ spec }: Pick<NamespaceLists, "spec">): readonly string[] =>
  [spec?.allowedNamespaces, spec?.trustedNamespaces].flat().filter((entry) => typeof entry === "string");

export const listsNamespace = (cluster: NamespaceLists, namespace: string): boolean =>
  listAllowedNamespaces(cluster).some((entry) => entry === namespace || entry === NAMESPACE_WILDCARD);

/** Returns the entries of the previous lists that the new ones no longer cover. */
export const listRemovedNamespaces = (next: NamespaceLists, previous: NamespaceLists): string[] =>
  [...new Set(listAllowedNamespaces(previous))].filter((entry) => !listsNamespace(next, entry));

/** The format is "namespace=time,...". An empty time means that the namespace has always been listed. */
function readListingTimes({ metadata }: NamespaceLists): ReadonlyMap<string, string> {
  const entries = String(metadata.annotations?.[ANNOTATION.listedSince] ?? "").split(",");
  return new Map(
    entries.flatMap((entry) => {
      const [, namespace, time = ""] = /^([^=]+)=(.{0,64})$/.exec(entry) ?? [];
      return namespace === undefined ? [] : [[namespace, time] as const];
    }),
  );
}

/** Returns undefined if the object has listed the namespace since it was created, or since an earlier release. */
export function getListedSince(cluster: NamespaceLists, namespace: string): string | undefined {
  const times = readListingTimes(cluster);
  return (times.get(namespace) ?? times.get(NAMESPACE_WILDCARD)) || undefined;
}

/** Returns the annotation's value after an update, or undefined if none is needed. */
export function formatListingTimes(
  next: NamespaceLists,
  previous: NamespaceLists,
  now: Date,
): string | undefined {
  const getTime = (namespace: string): string =>
    listsNamespace(previous, namespace) ? (getListedSince(previous, namespace) ?? "") : now.toISOString();
  const fallback = listsNamespace(next, NAMESPACE_WILDCARD) ? getTime(NAMESPACE_WILDCARD) : "";
  // A namespace that gives way to the wildcard stays listed, and keeps its time.
  const named = new Set([
    ...listAllowedNamespaces(next),
    ...listAllowedNamespaces(previous),
    ...readListingTimes(previous).keys(),
  ]);
  const entries = [...named]
    .filter((namespace) => listsNamespace(next, namespace))
    .filter((namespace) => getTime(namespace) !== (namespace === NAMESPACE_WILDCARD ? "" : fallback))
    .sort()
    .map((namespace) => `${namespace}=${getTime(namespace)}`);
  return entries.join(",") || undefined;
}
