/**
 * What every kind asks of the cluster it is about: whether it exists, and whether it admits the object's
 * namespace.
 */
import { ALL } from "../../api/kinds/access";
import { admits, admittedBy, notAdmitted } from "../../api/kinds/allowedNamespaces";
import { clusterNamespaceOf, type ApiObject, type ClusterRef } from "../../api/kinds/object";
import { advise, type Path, type Problem } from "../../api/kinds/problem";
import type { Change, KindRules } from "./admission";
import type { Fact, ReadableKind, Reader } from "./reader";

/** What the rules read of a MySQLCluster. */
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

/** The cluster the object is about. */
export async function readCluster(object: AboutCluster, reader: Reader): Promise<Fact<ClusterView>> {
  return reader.get<ClusterView>("MySQLCluster", clusterNamespaceOf(object), object.spec.cluster);
}

/** "shop" for a cluster of the same namespace, else "platform/shop". */
export function clusterName(object: AboutCluster): string {
  const namespace = clusterNamespaceOf(object);
  const { cluster } = object.spec;
  return namespace === object.metadata.namespace ? cluster : `${namespace}/${cluster}`;
}

/**
 * Another namespace's cluster must admit the object's. One that is not there, or not known, refuses nothing
 * yet.
 */
export function validateAdmitted<T extends AboutCluster>({
  next,
  facts,
}: Change<T, ClusterFacts>): Problem[] {
  return facts.cluster ? [notAdmitted(next, facts.cluster) ?? []].flat() : [];
}

/**
 * The kind, with one answer for objects of a namespace that the cluster does not admit: that it does not.
 * Nothing more is read for them, and no other rule tells what there is.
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

/** Objects may come in any order: what is not there is waited for, but a name may be wrong. */
export function adviseCluster<T extends AboutCluster>({ next, facts }: Change<T, ClusterFacts>): Problem[] {
  return facts.cluster === null ? [waitsFor(["spec", "cluster"], `cluster ${clusterName(next)}`)] : [];
}

/** Advice about something that is named but not there. */
export function waitsFor(path: Path, what: string): Problem {
  return advise(path, `${what} does not exist; this waits for it.`);
}

/**
 * A store of the cluster's spec.backup.stores that is named but not there; without a name, that there is
 * none.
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
  const what = store.name === undefined ? "a store" : `store ${store.name}`;
  return [waitsFor(store.path, `${what} of cluster ${clusterName(object)}`)];
}

export interface Siblings<T> {
  readonly found: readonly T[];
  /** Whether all namespaces could be read. */
  readonly isComplete: boolean;
}

/** Objects of the object's kind about the same cluster, the object itself not among them. */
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

/** Objects of a kind about a cluster: those of its own namespace and of these, which may be all ("*"). */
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
