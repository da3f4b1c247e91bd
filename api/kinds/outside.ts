/** `spec.replicaOf.endpoints`: a server that Porpoise does not run. Pure. */
import type { MySQLClusterSpec } from "./mysqlcluster";

type Spec = Pick<MySQLClusterSpec, "replicaOf">;

export const movesIn = ({ replicaOf }: Spec): boolean => replicaOf?.endpoints !== undefined;

/** The one with the highest weight first. */
export const endpointsOf = ({ replicaOf }: Spec): { readonly host: string; readonly port: number }[] =>
  [...(replicaOf?.endpoints ?? [])]
    .sort((a, b) => (b.weight ?? 50) - (a.weight ?? 50))
    .map(({ host, port = 3306 }) => ({ host, port }));

/** As `status.replicaOf.source` has it; that of a cluster has a slash. */
export function outsideName(spec: Spec): string {
  const [{ host = "", port = 0 } = {}] = endpointsOf(spec);
  return `${host.slice(0, 120)}:${port}`;
}

export const isOutsideName = (source: string | undefined): boolean =>
  source !== undefined && !source.includes("/");
