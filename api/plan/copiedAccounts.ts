/** Tells the user how to open the accounts that a new cluster locks (docs/adr/0117). Pure. */
import type { MySQLCluster } from "../kinds/mysqlcluster";

/** `spec.cluster` is immutable, and deleting an original MySQLUser would drop the original cluster's account. */
export const describeTakeOverStep = (cluster: string): string =>
  `Copied accounts stay locked until you apply their MySQLUsers with spec.cluster: ${cluster}. If the originals still exist in the same namespace, keep them. Give each new MySQLUser another metadata.name, and set its spec.name to the account's name. It gets its own Secret`;

export const UNLOCK_STEP =
  "Accounts that were created in SQL are locked. Review each, then run ALTER USER ... ACCOUNT UNLOCK";

/** Returns no step for a cluster that copies no accounts, or that follows those of its source. */
export function listCopiedAccountSteps({ metadata, spec }: MySQLCluster): string[] {
  const { restore, clone } = spec.bootstrap ?? {};
  if (spec.replicaOf || (restore ?? clone ?? spec.storage?.dataSource) === undefined) return [];
  const isLatest = clone !== undefined || (restore?.to?.latest === true && restore.skipGtids === undefined);
  return [describeTakeOverStep(metadata.name), ...(isLatest ? [] : [UNLOCK_STEP])];
}
