/** How a new cluster begins. Pure. */
import type { MySQLClusterSpec } from "./mysqlcluster";
import { movesIn } from "./outside";
import { isInPods } from "./podData";

type Spec = Pick<MySQLClusterSpec, "bootstrap" | "storage" | "replicaOf">;

/** What an empty server has not: a Job makes its data. */
export function beginsWithSql({ bootstrap }: Pick<Spec, "bootstrap">): boolean {
  const { charset, collation, sqlFrom = [] } = bootstrap?.init ?? {};
  return charset !== undefined || collation !== undefined || sqlFrom.length > 0;
}

/** Its data are copied from a server that Porpoise does not run. */
export const beginsOutside = (spec: Spec): boolean =>
  movesIn(spec) || spec.bootstrap?.clone?.endpoints !== undefined;

/**
 * They are copied from another cluster: a follower's are, unless it names others. Without volumes it begins
 * empty, and reads the other's binary logs from their beginning.
 */
export function beginsAsCopy(spec: Spec): boolean {
  const { bootstrap, replicaOf, storage } = spec;
  if (bootstrap?.clone?.cluster !== undefined) return true;
  const isNamed = bootstrap?.restore !== undefined || storage?.dataSource !== undefined;
  return replicaOf !== undefined && !movesIn(spec) && !isNamed && !isInPods(spec);
}

/** Its first instance finds data on its volume, and founds the cluster with them. */
export const beginsWithData = (spec: Spec): boolean =>
  spec.bootstrap?.restore !== undefined ||
  spec.storage?.dataSource !== undefined ||
  beginsWithSql(spec) ||
  beginsOutside(spec) ||
  beginsAsCopy(spec);
