/** Checks that the cluster an object refers to exists and allows the object's namespace. */
import { ALL } from "../../api/kinds/access";
import { admits, admittedBy, notAdmitted } from "../../api/kinds/allowedNamespaces";
import { clusterNamespaceOf, type ApiObject, type ClusterRef } from "../../api/kinds/object";
import { advise, type Path, type Problem } from "../../api/kinds/problem";
import type { Change, KindRules } from "./admission";
import type { Fact, ReadableKind, Reader } from "./reader";

/** The fields of a MySQLCluster that the rules read. */
export interface ClusterView {
  readonly metadata: { readonly name: string; readonly namespace: string };
  readonly spec?: {
    readonly stopped?: boolean;
    readonly topology?: string;
    readonly encryption?: object;
    readonly allowedNamespaces?: readonly string[];
    readonly trustedNamespaces?: readonly string[];
    readonly storage?: { readonly storageClass?: string };
    readonly backup?: {
      readonly stores?: readonly { readonly name: string }[];
      readonly scratch?: { readonly storageClass?: string };
    };
  };
  readonly status?: {
    readonly replicaOf?: { readonly state?: string; readonly source?: string };
    readonly backup?: {
      readonly restorableFrom?: string;
      readonly restorableTo?: string;
      readonly archiveLag?: string;
    };
  };
}

export interface ClusterFacts {
  readonly cluster?: Fact<ClusterView>;
}

export type AboutCluster = ApiObject<string, ClusterRef>;

export async function readCluster(object: AboutCluster, reader: Reader): Promise<Fact<ClusterView>> {
  return reader.get<ClusterView>("MySQLCluster", clusterNamespaceOf(object), object.spec.cluster);
}

/** Returns "shop" for a cluster in the same namespace, and "platform/shop" otherwise. */
export function clusterName(object: AboutCluster): string {
  const namespace = clusterNamespaceOf(object);
  const { cluster } = object.spec;
  return namespace === object.metadata.namespace ? cluster : `${namespace}/${cluster}`;
}

/**
 * A cluster in another namespace must allow the object's namespace. A missing or unreadable cluster rejects
 * nothing yet.
 */
export function validateAdmitted<T extends AboutCluster>({
  next,
  facts,
}: Change<T, ClusterFacts>): Problem[] {
  return facts.cluster ? [notAdmitted(next, facts.cluster) ?? []].flat() : [];
}

/**
 * Wraps a definition so that an object from a disallowed namespace gets only the access error. Nothing else
 * is read and no other rule runs, so the response reveals nothing about the cluster.
 */
export function admittedOnly<T extends AboutCluster, F extends ClusterFacts>(
  kind: KindRules<T, F>,
): KindRules<T, F> {
  return {
    ...kind,
    rules: [
      (change) => {
        const refused = validateAdmitted(change);
        return refused.length > 0 ? refused : kind.rules.flatMap((rule) => rule(change));
      },
    ],
    readFacts: async (change, reader) => {
      const { next } = change;
      if (clusterNamespaceOf(next) === next.metadata.namespace) return kind.readFacts(change, reader);
      const cluster = await readCluster(next, reader);
      const isAdmitted = cluster && admits(cluster, next.metadata.namespace);
      return isAdmitted ? kind.readFacts(change, reader) : ({ cluster } as F);
    },
  };
}

/** Objects may be created in any order, so a missing cluster is not an error, but its name may be a typo. */
export function adviseCluster<T extends AboutCluster>({ next, facts }: Change<T, ClusterFacts>): Problem[] {
  return facts.cluster === null ? [waitsFor(["spec", "cluster"], `cluster ${clusterName(next)}`)] : [];
}

export function waitsFor(path: Path, what: string): Problem {
  return advise(path, `${what} does not exist. Porpoise will wait until it is created.`);
}

/**
 * Warns if the named store is not in the cluster's spec.backup.stores or, without a name, if the list is
 * empty.
 */
export function adviseStore(
  object: AboutCluster,
  store: { readonly path: Path; readonly name: string | undefined },
  cluster: Fact<ClusterView>,
): Problem[] {
  if (!cluster) return [];
  const stores = cluster.spec?.backup?.stores ?? [];
  const named = store.name === undefined ? stores[0] : stores.find(({ name }) => name === store.name);
  if (named !== undefined) return [];
  const what = store.name === undefined ? "the default backup store" : `store ${store.name}`;
  return [waitsFor(store.path, `${what} of cluster ${clusterName(object)}`)];
}

export interface Siblings<T> {
  readonly found: readonly T[];
  /** Whether all namespaces could be read. */
  readonly isComplete: boolean;
}

/** Lists the other objects of the same kind that refer to the same cluster. */
export async function readSiblings<T extends AboutCluster>(
  object: T,
  cluster: Fact<ClusterView>,
  reader: Reader,
): Promise<Siblings<T>> {
  const kind = object.kind as ReadableKind;
  const home = { name: object.spec.cluster, namespace: clusterNamespaceOf(object) };
  const namespaces = [object.metadata.namespace, ...(cluster ? admittedBy(cluster) : [])];
  const { found, isComplete } = await readAbout<T>(kind, home, { namespaces, reader });
  const others = found.filter(({ metadata }) => !isSame(metadata, object.metadata));
  return { found: others, isComplete: isComplete && Boolean(cluster) };
}

/** Lists the objects that refer to a cluster, in its own namespace and in `namespaces` ("*" for all). */
export async function readAbout<T extends AboutCluster>(
  kind: ReadableKind,
  cluster: ObjectName,
  { namespaces, reader }: { readonly namespaces: readonly string[]; readonly reader: Reader },
): Promise<Siblings<T>> {
  const where = namespaces.includes(ALL) ? [undefined] : [...new Set([cluster.namespace, ...namespaces])];
  const lists = await Promise.all(where.map((namespace) => reader.list<T>(kind, namespace)));
  const found = lists
    .flatMap((list) => list ?? [])
    .filter((one) => one.spec.cluster === cluster.name && clusterNamespaceOf(one) === cluster.namespace);
  return { found, isComplete: !lists.includes(undefined) };
}

type ObjectName = Pick<ApiObject["metadata"], "name" | "namespace">;
const isSame = (a: ObjectName, b: ObjectName): boolean => a.name === b.name && a.namespace === b.namespace;
