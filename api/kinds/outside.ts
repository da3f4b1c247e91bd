/**
 * Sources that are no object here: a server that Porpoise does not run (`endpoints`), and a cluster in
 * another Kubernetes (`clusterId`). Pure.
 */
import type { MySQLClusterSpec } from "./mysqlcluster";

type Spec = Pick<MySQLClusterSpec, "replicaOf">;

/** What `replicaOf` and `bootstrap.clone` have in common. */
export type NamedSource = Omit<NonNullable<Spec["replicaOf"]>, "delay" | "clusterId" | "store">;

export const isFar = ({ replicaOf }: Spec): boolean => replicaOf?.clusterId !== undefined;

/** Nothing leads to the other's primary. */
export const isByArchive = (spec: Spec): boolean => isFar(spec) && spec.replicaOf?.endpoints === undefined;

export const movesIn = (spec: Spec): boolean => spec.replicaOf?.endpoints !== undefined && !isFar(spec);

/** The one with the highest weight first. */
export const endpointsOf = (source: NamedSource = {}): { readonly host: string; readonly port: number }[] =>
  [...(source.endpoints ?? [])]
    .sort((a, b) => (b.weight ?? 50) - (a.weight ?? 50))
    .map(({ host, port = 3306 }) => ({ host, port }));

/** As `status.replicaOf.source` has it; that of a cluster here has a slash. */
export function outsideName(source: NamedSource | undefined): string {
  const [{ host = "", port = 0 } = {}] = endpointsOf(source);
  return `${host.slice(0, 80)}:${port}`;
}

/** The same of a cluster in another Kubernetes: its id, and its address or the store with its archive. */
export const farName = ({ replicaOf }: Spec): string =>
  `${replicaOf?.clusterId}@${replicaOf?.endpoints ? outsideName(replicaOf) : replicaOf?.store}`;

/** Of such a name; undefined = it is another. */
export function farIn(source = ""): { readonly clusterId: string; readonly isReached: boolean } | undefined {
  const [, clusterId, place = ""] = /^([0-9a-f-]{36})@(.+)$/.exec(source) ?? [];
  return clusterId === undefined ? undefined : { clusterId, isReached: place.includes(":") };
}

export const isOutsideName = (source: string | undefined): boolean =>
  source !== undefined && !/[/@]/.test(source);

/** As `user@host`; a name alone is of any host. */
export const accountsOf = ({ users }: NamedSource): readonly string[] | undefined =>
  users?.map((name) => (name.includes("@") ? name : `${name}@%`));
