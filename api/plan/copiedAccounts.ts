/** Decides which copied accounts a new cluster locks, and tells the user how to open them (docs/adr/0117). Pure. */
import { ANNOTATION } from "../kinds/labels";
import type { MySQLCluster } from "../kinds/mysqlcluster";
import type { RestoredAccounts, RestoreJobConfig } from "../wire/backups";

interface CopiedAccounts {
  /** The unlocked accounts that were created in SQL, as user@host. */
  readonly accounts?: readonly string[];
  /** The data is the last known state of its source, so it has every withdrawal that can be known. */
  readonly isLatest?: boolean;
}

/**
 * Any account of older data may have been withdrawn since. Data for an existing cluster gets that cluster's
 * accounts, and a replica cluster waits for the withdrawals of its source.
 */
export function decideAccountLocks(
  { beside, joins, follows }: Pick<RestoreJobConfig, "beside" | "joins" | "follows">,
  { accounts = [], isLatest = false }: CopiedAccounts,
): Required<Pick<RestoredAccounts, "accounts">> &
  Pick<RestoredAccounts, "locks" | "follows" | "awaitsSource"> {
  if (beside === true || joins === true) return { accounts };
  if (follows === true) return isLatest ? { accounts, follows } : { accounts, follows, awaitsSource: true };
  return isLatest ? { accounts, locks: "managed" } : { accounts: [], locks: "all" };
}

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

const COPY_LINE = "# copy ID ";

/** This is in my.cnf and not in the intent, because copied volumes start with the original's intent. */
export const formatCopyLine = (copyId: string | undefined): string =>
  copyId === undefined ? "" : `${COPY_LINE}${copyId}\n`;

/** Returns undefined unless the cluster was created from copies of another cluster's volumes and objects. */
export const parseCopyLine = (myCnf: string): string | undefined =>
  new RegExp(`^${COPY_LINE}(.+)$`, "m").exec(myCnf)?.[1];

/** Ignores a malformed value, because it becomes a line of my.cnf. */
export function readCopyId({
  annotations,
}: Pick<MySQLCluster["metadata"], "annotations">): string | undefined {
  return /^[\w-]{1,64}$/.exec(annotations?.[ANNOTATION.copyId] ?? "")?.[0];
}
