/**
 * MySQL takes a view on another view only if the definer of that one may read what is below it. While a dump
 * is loaded he may not yet: grants on tables come after the tables. So all accounts may do everything for as
 * long as it takes; nobody can log in.
 */
import { escape } from "mysql2";
import type { Mysqld, Row } from "../copy/mysqld";

const ACCOUNTS =
  "SELECT user user, host host FROM mysql.user WHERE user NOT LIKE 'mysql.%' AND super_priv = 'N'";
/** What a view, a routine, a trigger or an event may need. */
const ALL =
  "SELECT, INSERT, UPDATE, DELETE, CREATE, DROP, REFERENCES, INDEX, ALTER, CREATE TEMPORARY TABLES, EXECUTE, SHOW VIEW, TRIGGER, EVENT";

const accountOf = ({ user, host }: Row): string => `${escape(String(user))}@${escape(String(host))}`;

/** `user@host` as information_schema has it; a user's name may have an @, too. */
function definerOf(text: string): string {
  const at = text.lastIndexOf("@");
  return accountOf({ user: text.slice(0, at), host: text.slice(at + 1) });
}

/** Of views and programs. */
const DEFINERS = ["views", "routines", "triggers", "events"]
  .map((kind) => `SELECT definer definer FROM information_schema.${kind} WHERE definer NOT LIKE 'mysql.%'`)
  .join(" UNION ");

/** The definers that are none of these accounts, as user@host. @throws the server's error */
export async function definersBut(ask: Mysqld["query"], accounts: readonly Row[]): Promise<string[]> {
  const there = new Set(accounts.map(({ user, host }) => `${String(user)}@${String(host)}`));
  return (await ask(DEFINERS)).map(({ definer }) => String(definer)).filter((one) => !there.has(one));
}

/** `lost`: definers that are gone. They are there while `load` runs. @throws what `load` throws */
export async function withDefiners(
  server: Pick<Mysqld, "query">,
  lost: readonly string[],
  load: () => Promise<void>,
): Promise<void> {
  const gone = lost.map(definerOf);
  for (const who of gone) await server.query(`CREATE USER IF NOT EXISTS ${who} ACCOUNT LOCK`);
  const accounts = (await server.query(ACCOUNTS)).map(accountOf);
  for (const who of accounts) await server.query(`GRANT ${ALL} ON *.* TO ${who}`);
  await load();
  // All of it: what they may is in the dump.
  for (const who of accounts) await server.query(`REVOKE ALL PRIVILEGES, GRANT OPTION FROM ${who}`);
  for (const who of gone) await server.query(`DROP USER ${who}`);
}
