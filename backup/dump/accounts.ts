/**
 * The accounts of a server as statements: people's and applications', with their passwords as hashes, and
 * what they may. MySQL's own and the agents' stay out: every cluster has those. An account that is there
 * already keeps its password. Pure but for accountsOf.
 */
import { escape } from "mysql2";
import { IS_REMOTE_ROOT } from "../../api/mysql/ownData";
import { DEFINER_PRIVILEGES } from "../../api/mysql/series";
import { isReservedAccount } from "../../api/kinds/reservedNames";
import type { Mysqld, Row } from "../copy/mysqld";
import { definersBut } from "./definers";
import { revokeLost } from "./lostRights";

/**
 * `kind`: how `porpoise.account` knows it; null where a person has made it. With which account root comes
 * from the network is the cluster's own affair.
 */
const ACCOUNTS = `SELECT u.user, u.host, MIN(SUBSTRING_INDEX(a.name, ':', 1)) kind
  FROM mysql.user u LEFT JOIN porpoise.account a ON SUBSTRING(a.name, LOCATE(':', a.name) + 1) = CONVERT(u.user USING utf8mb4)
    AND SUBSTRING_INDEX(a.name, ':', 1) IN ('root', 'app', 'system')
  WHERE NOT (${IS_REMOTE_ROOT}) GROUP BY u.user, u.host ORDER BY u.user, u.host`;
const ROLES = "SELECT from_user role, from_host role_host, to_user user, to_host host FROM mysql.role_edges";

export interface Accounts {
  readonly accounts: string;
  /** On tables and routines. */
  readonly grants: string;
  /** Names of those that the cluster's Secret made. */
  readonly administrators: readonly string[];
  readonly lostDefiners: readonly string[];
}

/** What is asked of a server, statement by statement. */
type Ask = Mysqld["query"];

export interface GrantScope {
  /** Those whose tables and routines are named in the grants. */
  readonly databases: readonly string[];
  /** The server was started without accounts, and reads them now: only this session is let in then. */
  readonly isBare: boolean;
}

/** @throws the server's error */
export async function accountsOf(ask: Ask, { databases, isBare }: GrantScope): Promise<Accounts> {
  if (isBare) {
    await ask("FLUSH PRIVILEGES");
    await revokeLost(ask);
  }
  // A hash has any bytes.
  await ask("SET SESSION print_identified_with_as_hex=ON, SESSION sql_mode=''");
  const accounts = inOrder((await ask(ACCOUNTS)).filter(isPeoples), await ask(ROLES));
  const made: string[] = [];
  const granted: string[] = [];
  for (const account of accounts) {
    const who = `${escape(String(account["user"]))}@${escape(String(account["host"]))}`;
    const [create] = await ask(`SHOW CREATE USER ${who}`);
    const statement = String(Object.values(create ?? {})[0]);
    made.push(statement.replace(/^CREATE USER /, "CREATE USER IF NOT EXISTS "));
    const grants = await ask(`SHOW GRANTS FOR ${who}`);
    granted.push(...grants.map((row) => String(Object.values(row)[0])));
  }
  const administrators = accounts.filter(({ kind }) => kind === "root").map(({ user }) => String(user));
  const text = (statements: readonly string[]): string => [HEAD, ...statements, ""].join(";\n");
  return {
    accounts: text([
      ...made,
      ...granted.filter((grant) => objectDatabase(grant) === undefined).map(forAnySeries),
    ]),
    grants: text(granted.filter((grant) => databases.includes(objectDatabase(grant) ?? ""))),
    administrators: [...new Set(administrators)],
    lostDefiners: await definersBut(ask, accounts),
  };
}

const HEAD = "SET NAMES utf8mb4";

/** The list of privileges up to it, in a grant on everything. */
const FORMER = new RegExp(`^(GRANT (?:\\w+,)*)${DEFINER_PRIVILEGES.before}(?=(?:,\\w+)* ON \\*\\.\\* TO )`);

/**
 * Whoever got ALL on 8.0 has a privilege at whose name later series stop. So the server that loads the dump
 * chooses the statement.
 */
export function forAnySeries(grant: string): string {
  if (!FORMER.test(grant)) return grant;
  const { since, now } = DEFINER_PRIVILEGES;
  // In hexadecimal: the same under every sql_mode.
  const [later, own] = [grant.replace(FORMER, `$1${now.join(",")}`), grant].map(
    (one) => `_utf8mb4 ${escape(Buffer.from(one))}`,
  );
  return [
    `-- ${grant.replaceAll(/[\r\n]/g, " ")}\nSET @porpoise_grant = IF(FALSE /*!${since} OR TRUE */, ${later}, ${own})`,
    "PREPARE porpoise_grant FROM @porpoise_grant",
    "EXECUTE porpoise_grant",
  ].join(";\n");
}

/** Of a grant on a table or a routine, which must be there: its database. */
export const objectDatabase = (grant: string): string | undefined =>
  / ON (?:[A-Z]+ )?`((?:[^`]|``)*)`\.`/.exec(grant)?.[1]?.replaceAll("``", "`");

function isPeoples({ user, kind }: Row): boolean {
  if (kind === "system" || String(user).startsWith("mysql.")) return false;
  return kind === "root" || String(user) === "root" || !isReservedAccount(String(user));
}

/** Roles before those who have them: an account names its default roles. */
export function inOrder(accounts: readonly Row[], roles: readonly Row[]): Row[] {
  const keyOf = (user: unknown, host: unknown): string => JSON.stringify([user, host]);
  const byKey = new Map(accounts.map((one) => [keyOf(one["user"], one["host"]), one]));
  const ordered = new Set<Row>();
  const add = (key: string): void => {
    const account = byKey.get(key);
    if (account === undefined || !byKey.delete(key)) return;
    for (const { role, role_host, user, host } of roles)
      if (keyOf(user, host) === key) add(keyOf(role, role_host));
    ordered.add(account);
  };
  for (const key of [...byKey.keys()]) add(key);
  return [...ordered];
}
