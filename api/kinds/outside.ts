/**
 * Data sources that have no object in this Kubernetes cluster: an external server that Porpoise does not
 * manage (`endpoints`), or a remote cluster in another Kubernetes cluster (`clusterId`). Pure.
 */
import type { MySQLClusterSpec } from "./mysqlcluster";

type Spec = Pick<MySQLClusterSpec, "replicaOf">;

/** What `replicaOf` and `bootstrap.clone` have in common. */
export type NamedSource = Omit<NonNullable<Spec["replicaOf"]>, "delay" | "clusterId" | "store">;

export const isFar = ({ replicaOf }: Spec): boolean => replicaOf?.clusterId !== undefined;

/** Returns true if the cluster has no address for the remote primary and reads only its archive. */
export const isByArchive = (spec: Spec): boolean => isFar(spec) && spec.replicaOf?.endpoints === undefined;

export const movesIn = (spec: Spec): boolean => spec.replicaOf?.endpoints !== undefined && !isFar(spec);

/** Returns the endpoints by descending weight. */
export const endpointsOf = (source: NamedSource = {}): { readonly host: string; readonly port: number }[] =>
  [...(source.endpoints ?? [])]
    .sort((a, b) => (b.weight ?? 50) - (a.weight ?? 50))
    .map(({ host, port = 3306 }) => ({ host, port }));

/**
 * Returns `status.replicaOf.source` for an external server. Unlike a local cluster's name, it has no slash.
 */
export function outsideName(source: NamedSource | undefined): string {
  const [{ host = "", port = 0 } = {}] = endpointsOf(source);
  return `${host.slice(0, 80)}:${port}`;
}

/** Returns `status.replicaOf.source` for a remote cluster: its ID, and its address or archive store. */
export const farName = ({ replicaOf }: Spec): string =>
  `${replicaOf?.clusterId}@${replicaOf?.endpoints ? outsideName(replicaOf) : replicaOf?.store}`;

/**
 * Returns undefined if the source is not a remote cluster. `isReached` is true if it has a network address.
 */
export function farIn(source = ""): { readonly clusterId: string; readonly isReached: boolean } | undefined {
  const [, clusterId, place = ""] = /^([0-9a-f-]{36})@(.+)$/.exec(source) ?? [];
  return clusterId === undefined ? undefined : { clusterId, isReached: place.includes(":") };
}

export const isOutsideName = (source: string | undefined): boolean =>
  source !== undefined && !/[/@]/.test(source);

/** Returns the accounts as `user@host`. The host defaults to `%`. */
export const accountsOf = ({ users }: NamedSource): readonly string[] | undefined =>
  users?.map((name) => (name.includes("@") ? name : `${name}@%`));
