/** Decides which accounts of restored or cloned data may log in to the new cluster (docs/adr/0117). */
import type { RestoredAccounts, RestoreJobConfig } from "../../api/wire/backups";
import type { JobMysqld } from "../job/mysqld";

/** `porpoise.account` lists the accounts that came from the source cluster's Secrets. */
const ACCOUNTS = `SELECT CONCAT(user, '@', host) account FROM mysql.user
  WHERE account_locked = 'N' AND authentication_string <> '' AND user <> 'root' AND user NOT LIKE 'mysql.%' AND user NOT LIKE 'porpoise%'
    AND User_attributes->'$.metadata.porpoise' IS NULL
    AND user NOT IN (SELECT SUBSTRING(name, LOCATE(':', name) + 1) FROM porpoise.account) ORDER BY 1`;

/**
 * Returns the unlocked accounts that were created in SQL, as user@host. A failed query does not make the data
 * invalid, so it yields an empty list.
 */
export async function listRestoredUserAccounts(server: Pick<JobMysqld, "query">): Promise<readonly string[]> {
  const rows = await server.query(ACCOUNTS).catch(() => []);
  return rows.map(({ account }) => String(account));
}

interface CopiedAccounts {
  /** The result of `listRestoredUserAccounts`. */
  readonly accounts?: readonly string[];
  /** The data is the last known state of its source, so it has every withdrawal that can be known. */
  readonly isLatest?: boolean;
}

/**
 * Any account of older data may have been withdrawn since. Data for an existing cluster gets that cluster's
 * accounts, and a replica cluster waits for the withdrawals of its source. Pure.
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
