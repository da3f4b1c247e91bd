/** Checks that the cluster an object refers to exists and allows the object's namespace. */
import { NAMESPACE_WILDCARD } from "../../api/kinds/access";
import {
  allowsNamespace,
  listAllowedNamespaces,
  checkClusterNamespaceAccess,
} from "../../api/kinds/allowedNamespaces";
import { getClusterNamespace, type PorpoiseResource, type ClusterRef } from "../../api/kinds/object";
import { createAdvice, type FieldPath, type ValidationProblem } from "../../api/kinds/problem";
import type { ClusterStoreEntry } from "../../api/kinds/storeLocation";
import type { AdmissionChange, AdmissionDefinition } from "./admission";
import type { LookupResult, AdmissionReadableKind, AdmissionReader } from "./reader";

/** The fields of a MySQLCluster that the rules read. */
export interface ReferencedCluster {
  readonly metadata: { readonly name: string; readonly namespace: string; readonly uid?: string };
  readonly spec?: {
    readonly stopped?: boolean;
    readonly instances?: number;
    readonly topology?: string;
    readonly version?: string | number;
    readonly config?: Readonly<Record<string, unknown>>;
    readonly proxy?: { readonly type?: string };
    readonly encryption?: object;
    readonly allowedNamespaces?: readonly string[];
    readonly trustedNamespaces?: readonly string[];
    readonly storage?: { readonly storageClass?: string };
    readonly backup?: {
      readonly stores?: readonly ClusterStoreEntry[];
      readonly snapshotClass?: string;
      readonly scratch?: { readonly storageClass?: string };
    };
  };
  readonly status?: {
    readonly clusterId?: string;
    readonly effective?: Readonly<Record<string, string>>;
    readonly replicaOf?: { readonly state?: string; readonly source?: string };
    readonly backup?: {
      readonly restorableFrom?: string;
      readonly restorableTo?: string;
      readonly archiveLag?: string;
      readonly timelineStarts?: readonly string[];
    };
  };
}

export interface ReferencedClusterFacts {
  readonly cluster?: LookupResult<ReferencedCluster>;
}

export type ResourceWithClusterRef = PorpoiseResource<string, ClusterRef>;

export async function readReferencedCluster(
  object: ResourceWithClusterRef,
  reader: AdmissionReader,
): Promise<LookupResult<ReferencedCluster>> {
  return reader.get<ReferencedCluster>("MySQLCluster", getClusterNamespace(object), object.spec.cluster);
}

/** Returns "shop" for a cluster in the same namespace, and "platform/shop" otherwise. */
export function formatClusterRef(object: ResourceWithClusterRef): string {
  const namespace = getClusterNamespace(object);
  const { cluster } = object.spec;
  return namespace === object.metadata.namespace ? cluster : `${namespace}/${cluster}`;
}

/**
 * A cluster in another namespace must allow the object's namespace. A missing or unreadable cluster rejects
 * nothing yet.
 */
export function validateNamespaceAllowed<T extends ResourceWithClusterRef>({
  next,
  facts,
}: AdmissionChange<T, ReferencedClusterFacts>): ValidationProblem[] {
  return facts.cluster ? [checkClusterNamespaceAccess(next, facts.cluster) ?? []].flat() : [];
}

/**
 * Wraps a definition so that an object from a disallowed namespace gets only the access error. Nothing else
 * is read and no other rule runs, so the response reveals nothing about the cluster.
 */
export function restrictToAllowedNamespaces<
  T extends ResourceWithClusterRef,
  F extends ReferencedClusterFacts,
>(kind: AdmissionDefinition<T, F>): AdmissionDefinition<T, F> {
  return {
    ...kind,
    rules: [
      (change) => {
        const refused = validateNamespaceAllowed(change);
        return refused.length > 0 ? refused : kind.rules.flatMap((rule) => rule(change));
      },
    ],
    readFacts: async (change, reader) => {
      const { next } = change;
      if (getClusterNamespace(next) === next.metadata.namespace) return kind.readFacts(change, reader);
      const cluster = await readReferencedCluster(next, reader);
      const isAdmitted = cluster && allowsNamespace(cluster, next.metadata.namespace);
      return isAdmitted ? kind.readFacts(change, reader) : ({ cluster } as F);
    },
  };
}

/** Objects may be created in any order, so a missing cluster is not an error, but its name may be a typo. */
export function warnMissingCluster<T extends ResourceWithClusterRef>({
  next,
  facts,
}: AdmissionChange<T, ReferencedClusterFacts>): ValidationProblem[] {
  return facts.cluster === null
    ? [warnMissingObject(["spec", "cluster"], `cluster ${formatClusterRef(next)}`)]
    : [];
}

export function warnMissingObject(path: FieldPath, description: string): ValidationProblem {
  return createAdvice(path, `${description} does not exist. Porpoise will wait until it is created.`);
}

/**
 * Warns if the named store is not in the cluster's spec.backup.stores or, without a name, if the list is
 * empty.
 */
export function warnMissingBackupStore(
  object: ResourceWithClusterRef,
  store: { readonly path: FieldPath; readonly name: string | undefined },
  cluster: LookupResult<ReferencedCluster>,
): ValidationProblem[] {
  if (!cluster) return [];
  const stores = cluster.spec?.backup?.stores ?? [];
  const named = store.name === undefined ? stores[0] : stores.find(({ name }) => name === store.name);
  if (named !== undefined) return [];
  const description = store.name === undefined ? "the default backup store" : `store ${store.name}`;
  return [warnMissingObject(store.path, `${description} of cluster ${formatClusterRef(object)}`)];
}

export interface RelatedResources<T> {
  readonly items: readonly T[];
  /** Whether all namespaces could be read. */
  readonly isComplete: boolean;
}

/** Lists the other objects of the same kind that refer to the same cluster. */
export async function listSiblingResources<T extends ResourceWithClusterRef>(
  object: T,
  cluster: LookupResult<ReferencedCluster>,
  reader: AdmissionReader,
): Promise<RelatedResources<T>> {
  const kind = object.kind as AdmissionReadableKind;
  const home = { name: object.spec.cluster, namespace: getClusterNamespace(object) };
  const namespaces = [object.metadata.namespace, ...(cluster ? listAllowedNamespaces(cluster) : [])];
  const { items, isComplete } = await listResourcesForCluster<T>(kind, home, { namespaces, reader });
  const others = items.filter(({ metadata }) => !isSameObject(metadata, object.metadata));
  return { items: others, isComplete: isComplete && Boolean(cluster) };
}

/** Lists the objects that refer to a cluster, in its own namespace and in `namespaces` ("*" for all). */
export async function listResourcesForCluster<T extends ResourceWithClusterRef>(
  kind: AdmissionReadableKind,
  cluster: ObjectName,
  { namespaces, reader }: { readonly namespaces: readonly string[]; readonly reader: AdmissionReader },
): Promise<RelatedResources<T>> {
  const searchedNamespaces = namespaces.includes(NAMESPACE_WILDCARD)
    ? [undefined]
    : [...new Set([cluster.namespace, ...namespaces])];
  const lists = await Promise.all(searchedNamespaces.map((namespace) => reader.list<T>(kind, namespace)));
  const items = lists
    .flatMap((list) => list ?? [])
    .filter((one) => one.spec.cluster === cluster.name && getClusterNamespace(one) === cluster.namespace);
  return { items, isComplete: !lists.includes(undefined) };
}

type ObjectName = Pick<PorpoiseResource["metadata"], "name" | "namespace">;
const isSameObject = (a: ObjectName, b: ObjectName): boolean =>
  a.name === b.name && a.namespace === b.namespace;
