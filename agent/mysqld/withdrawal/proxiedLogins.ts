/**
 * Finds the accounts that must not log in through a proxy. MySQL sees the proxy's address, so a restricted host that
 * matches it would admit all of the proxy's clients (docs/adr/0117).
 */
import { restrictsRemoteHosts } from "../../../api/mysql/accountHosts";
import { isStreamingUsername } from "../../../api/mysql/binlogAccount";
import { quoteStringList } from "../../../api/mysql/quote";
import { hostAdmitsAddress } from "../../../api/mysql/relayedLogins";
import { groupByKey } from "../../../utils/groupBy";
import type { ProcesslistRow } from "../clients/processlist";
import type { ExposedAccount, MysqlAccount } from "../clients/refusedLogins";
import type { MysqlSession } from "../connections/session";
import { EVENTUAL_CONSISTENCY_SQL } from "../sql";

const QUERY_TIMEOUT_MS = 5_000;

const OPEN_ACCOUNTS_SQL = `SELECT user user, host host, User_attributes->>'$.metadata.porpoise' owner FROM mysql.user
  WHERE account_locked = 'N' AND user IN (SELECT user FROM mysql.user WHERE host <> '%')`;

interface OpenAccount extends MysqlAccount {
  /** The MySQLUser, if any. */
  readonly owner?: string | undefined;
}

/** @throws the server's error */
export async function readExposedAccounts(
  session: Pick<MysqlSession, "batch">,
  addresses: readonly string[],
): Promise<ExposedAccount[]> {
  if (addresses.length === 0) return [];
  const namesSql = `SELECT ip ip, host name FROM performance_schema.host_cache WHERE host IS NOT NULL AND ip IN (${quoteStringList(addresses)})`;
  const statements = [EVENTUAL_CONSISTENCY_SQL, OPEN_ACCOUNTS_SQL, namesSql];
  const [, rows = [], names = []] = await session.batch(statements, QUERY_TIMEOUT_MS);
  const accounts = rows.map(({ user, host, owner }) => ({
    user: String(user),
    host: String(host),
    owner: owner === null ? undefined : String(owner),
  }));
  const listNames = (address: string): string[] =>
    names.filter(({ ip }) => ip === address).map(({ name }) => String(name));
  return selectExposedAccounts(
    accounts,
    addresses.map((address) => [address, ...listNames(address)]),
  );
}

/**
 * Each proxy is given by its address, and by its name if MySQL resolves names. The accounts of one MySQLUser are judged
 * together, because they have the same password and privileges. Pure.
 */
export function selectExposedAccounts(
  accounts: readonly OpenAccount[],
  proxies: readonly (readonly string[])[],
): ExposedAccount[] {
  const groups = groupByKey(
    accounts.filter(({ user }) => !isStreamingUsername(user)),
    ({ user, host, owner }) => JSON.stringify([user, owner ?? [host]]),
  );
  return [...groups.values()]
    .filter((group) => restrictsRemoteHosts(group.map(({ host }) => host)))
    .flat()
    .map(({ user, host }) => ({
      user,
      host,
      proxies: proxies.filter((forms) => forms.some((one) => hostAdmitsAddress(host, one))).flat(),
    }))
    .filter((account) => account.proxies.length > 0);
}

/** Pure. */
export const isExposedSession = (
  { user, host, command }: ProcesslistRow,
  exposed: readonly ExposedAccount[],
): boolean => command !== "Killed" && exposed.some((one) => one.user === user && one.proxies.includes(host));
