/**
 * Plans the logins that warm mysqld's authentication cache: which accounts this pod can log in to, and how.
 */
import { UNUSABLE_PASSWORD_HASH } from "../../../../api/mysql/passwordHash";
import { quoteString } from "../../../../api/mysql/quote";
import type { SqlRow } from "../../../mysqld/connections/session";

/** The rows for one page of accounts must fit into the agent's memory. */
export const ACCOUNT_PAGE_SIZE = 1_000;

/** Changes whenever an account may need a new login. It is cheap even for thousands of accounts. */
export const SELECT_ACCOUNTS_CHECKSUM_SQL = `SELECT COUNT(*) accounts, BIT_XOR(CRC32(CONCAT_WS('\\n', Host, User, authentication_string,
  IFNULL(User_attributes, ''), account_locked, password_expired, ssl_type))) content,
  @@global.require_secure_transport secure FROM mysql.user`;

/** Pages in primary key order. `address` is this pod's address. */
export function buildSelectAccountPageSql(address: string, after: SqlRow | undefined): string {
  const last = [after?.["host"] ?? "", after?.["user"] ?? ""].map((value) => quoteString(String(value)));
  return `SELECT Host host, User user, authentication_string hash, User_attributes->>'$.additional_password' second,
    'localhost' LIKE Host bySocket, ${quoteString(address)} LIKE Host byNetwork,
    plugin = 'caching_sha2_password' AND ssl_type = '' AND account_locked = 'N' AND password_expired = 'N'
      AND max_connections = 0 AND max_user_connections <> 1 isFree
    FROM mysql.user WHERE (Host, User) > (${last.join(", ")}) ORDER BY Host, User LIMIT ${ACCOUNT_PAGE_SIZE}`;
}

/** Checks that the account still has this password, because a wrong one could lock it. */
export const buildHasPasswordHashSql = ({
  user,
  host,
  hash,
}: Pick<CacheWarmingLogin, "user" | "host" | "hash">): string =>
  `SELECT 1 FROM mysql.user WHERE Host = ${quoteString(host)} AND User = ${quoteString(user)}
    AND (authentication_string = ${quoteString(hash)} OR User_attributes->>'$.additional_password' = ${quoteString(hash)})`;

export interface CacheWarmingAccount {
  readonly user: string;
  readonly host: string;
  /** One hash, or two for an account with dual passwords. */
  readonly hashes: readonly string[];
  readonly matchesSocket: boolean;
  readonly matchesNetwork: boolean;
  /** True if the account may log in without TLS, and a login does not use up one of its resource limits. */
  readonly isUnrestricted: boolean;
}

export const parseCacheWarmingAccount = (row: SqlRow): CacheWarmingAccount => ({
  user: String(row["user"]),
  host: String(row["host"]),
  hashes: [row["hash"], row["second"]].flatMap((hash) => (typeof hash === "string" ? [hash] : [])),
  matchesSocket: Number(row["bySocket"]) === 1,
  matchesNetwork: Number(row["byNetwork"]) === 1,
  isUnrestricted: Number(row["isFree"]) === 1,
});

export interface CacheWarmingLogin {
  readonly user: string;
  readonly host: string;
  readonly password: string;
  readonly hash: string;
  readonly transport: "socket" | "network";
  /** Changes whenever an account change evicts the password from mysqld's cache. */
  readonly cacheKey: string;
}

/**
 * `namesakes` are all accounts with one user name, and `findPassword` returns the password for a hash if it
 * is known. A wrong password could lock an account, so every account that mysqld might match must have the
 * same passwords.
 */
export function planCacheWarmingLogins(
  namesakes: readonly CacheWarmingAccount[],
  findPassword: (account: CacheWarmingAccount, hash: string) => string | undefined,
): readonly CacheWarmingLogin[] {
  return namesakes.flatMap((account) => {
    const transport = account.isUnrestricted ? chooseTransport(account, namesakes) : undefined;
    if (transport === undefined) return [];
    const { user, host, hashes } = account;
    return hashes.flatMap((hash) => {
      const password = findPassword(account, hash);
      const cacheKey = [user, host, hash, ...hashes].join("\n");
      return password === undefined ? [] : [{ user, host, password, hash, transport, cacheKey }];
    });
  });
}

function chooseTransport(
  account: CacheWarmingAccount,
  namesakes: readonly CacheWarmingAccount[],
): CacheWarmingLogin["transport"] | undefined {
  const transports = [
    ["socket", (one: CacheWarmingAccount) => one.matchesSocket],
    ["network", (one: CacheWarmingAccount) => one.matchesNetwork],
  ] as const;
  const possible = transports.flatMap(([transport, matches]) => {
    // A closed account is locked anyway.
    const matching = namesakes.filter((one) => matches(one) && one.hashes[0] !== UNUSABLE_PASSWORD_HASH);
    const isSafe = matching.every(({ hashes }) => hashes.join() === account.hashes.join());
    return matching.includes(account) && isSafe ? [{ transport, matchCount: matching.length }] : [];
  });
  return possible.sort((a, b) => a.matchCount - b.matchCount)[0]?.transport;
}
