/** How a new cluster begins. Pure. */
import type { MySQLClusterSpec } from "./mysqlcluster";
import { movesIn } from "./outside";

type Spec = Pick<MySQLClusterSpec, "bootstrap" | "storage" | "replicaOf">;

/** What an empty server has not: a Job makes its data. */
export function beginsWithSql({ bootstrap }: Pick<Spec, "bootstrap">): boolean {
  const { charset, collation, sqlFrom = [] } = bootstrap?.init ?? {};
  return charset !== undefined || collation !== undefined || sqlFrom.length > 0;
}

/** Its first instance finds data on its volume, and founds the cluster with them. */
export const beginsWithData = (spec: Spec): boolean =>
  spec.bootstrap?.restore !== undefined ||
  spec.storage?.dataSource !== undefined ||
  beginsWithSql(spec) ||
  movesIn(spec);
