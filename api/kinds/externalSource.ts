/**
 * Data sources that have no object in this Kubernetes cluster: an external server that Porpoise does not
 * manage (`endpoints`), or a remote cluster in another Kubernetes cluster (`clusterId`). Pure.
 */
import type { MySQLClusterSpec } from "./mysqlcluster";

type Spec = Pick<MySQLClusterSpec, "replicaOf">;

/** What `replicaOf` and `bootstrap.clone` have in common. */
export type ReplicationSourceSpec = Omit<NonNullable<Spec["replicaOf"]>, "delay" | "clusterId" | "store">;

export const replicatesFromRemoteCluster = ({ replicaOf }: Spec): boolean =>
  replicaOf?.clusterId !== undefined;

/** Returns true if the cluster has no address for the remote primary and reads only its archive. */
export const replicatesFromArchive = (spec: Spec): boolean =>
  replicatesFromRemoteCluster(spec) && spec.replicaOf?.endpoints === undefined;

export const replicatesFromExternalServer = (spec: Spec): boolean =>
  spec.replicaOf?.endpoints !== undefined && !replicatesFromRemoteCluster(spec);

/** Returns the endpoints by descending weight. */
export const listSourceEndpoints = (
  source: ReplicationSourceSpec = {},
): { readonly host: string; readonly port: number }[] =>
  [...(source.endpoints ?? [])]
    .sort((a, b) => (b.weight ?? 50) - (a.weight ?? 50))
    .map(({ host, port = 3306 }) => ({ host, port }));

/**
 * Returns `status.replicaOf.source` for an external server. Unlike a local cluster's name, it has no slash.
 */
export function formatExternalSourceName(source: ReplicationSourceSpec | undefined): string {
  const [{ host = "", port = 0 } = {}] = listSourceEndpoints(source);
  return `${host.slice(0, 80)}:${port}`;
}

/** Returns `status.replicaOf.source` for a remote cluster: its ID, and its address or archive store. */
export const formatRemoteSourceName = ({ replicaOf }: Spec): string =>
  `${replicaOf?.clusterId}@${replicaOf?.endpoints ? formatExternalSourceName(replicaOf) : replicaOf?.store}`;

/**
 * Returns undefined if the source is not a remote cluster. `hasAddress` is true if it has a network address.
 */
export function parseRemoteSourceName(
  source = "",
): { readonly clusterId: string; readonly hasAddress: boolean } | undefined {
  const [, clusterId, location = ""] = /^([0-9a-f-]{36})@(.+)$/.exec(source) ?? [];
  return clusterId === undefined ? undefined : { clusterId, hasAddress: location.includes(":") };
}

export const isExternalSourceName = (source: string | undefined): boolean =>
  source !== undefined && !/[/@]/.test(source);

/** Returns the accounts as `user@host`. The host defaults to `%`. */
export const listAccountsToMigrate = ({ users }: ReplicationSourceSpec): readonly string[] | undefined =>
  users?.map((name) => (name.includes("@") ? name.replace(/@$/, "@%") : `${name}@%`));
