/**
 * Stores the sealed application and root Secrets for replica clusters (docs/adr/0058). They are rows, not
 * account attributes, because a Secret can name another account, and a failback can undo only rows.
 */
import { quoteStringList } from "../../../api/mysql/quote";
import type { InspectedLogin } from "../../../api/wire/accountsInspection";
import type { BuiltInSecret, DesiredSecret } from "../../../api/wire/users";
import type { MysqlSession } from "../../mysqld/connections/session";
import { ignoreMissingTable } from "../../mysqld/withdrawal/table";
import type { DeclaredStateChange } from "./change";

const QUERY_TIMEOUT_MS = 10_000;
/** `at` is in Unix milliseconds. */
const CREATE_TABLE_SQL =
  "CREATE TABLE IF NOT EXISTS porpoise.sealed_secret (secret VARCHAR(8) NOT NULL, at BIGINT UNSIGNED NOT NULL, user VARCHAR(255) COLLATE utf8mb4_bin NOT NULL, sealed MEDIUMTEXT NOT NULL, PRIMARY KEY (secret, at)) ENGINE=InnoDB";
const SELECT_LATEST_SQL =
  "SELECT secret secret, at at, user user, sealed sealed FROM porpoise.sealed_secret WHERE (secret, at) IN (SELECT secret, MAX(at) FROM porpoise.sealed_secret GROUP BY secret)";

const readRows = (session: MysqlSession) =>
  session.query(SELECT_LATEST_SQL, QUERY_TIMEOUT_MS).catch(ignoreMissingTable);

/**
 * A replica cluster that was loaded from a dump has neither the table nor its rows. Each change therefore creates the
 * table and only adds a row. @throws the server's error
 */
export async function planSealedSecrets(
  session: MysqlSession,
  secrets: readonly DesiredSecret[] = [],
): Promise<readonly DeclaredStateChange[]> {
  if (secrets.every(({ sealed }) => sealed === undefined)) return [];
  const rows = await readRows(session);
  // The other site's clock may be ahead.
  const at = Math.max(Date.now(), ...rows.map((row) => Number(row["at"]) + 1));
  const inserts = secrets.flatMap(({ secret, name, sealed }) =>
    sealed === undefined || rows.some((row) => row["sealed"] === sealed)
      ? []
      : `INSERT INTO porpoise.sealed_secret (at, secret, user, sealed) VALUES (${at}, ${quoteStringList([secret, name, sealed])})`,
  );
  return (inserts.length === 0 ? [] : [CREATE_TABLE_SQL, ...inserts]).map((sql) => ({
    sql,
    description: "built-in logins stored for replica clusters",
  }));
}

/** `hosts` are those of the two accounts. @throws the server's error */
export async function inspectBuiltInLogins(
  session: MysqlSession,
  logins: readonly { readonly secret: BuiltInSecret; readonly name: string }[],
  hosts: Readonly<Record<BuiltInSecret, string>>,
): Promise<InspectedLogin[]> {
  const rows = await readRows(session);
  const inspected: InspectedLogin[] = [];
  for (const { secret, name } of logins) {
    const readAccount = async (user: string) => {
      const [{ hash, second, at } = {}] = await session.query(
        `SELECT authentication_string hash, User_attributes->>'$.additional_password' second, UNIX_TIMESTAMP(password_last_changed) at FROM mysql.user WHERE (user, host) = (${quoteStringList([user, hosts[secret]])})`,
        QUERY_TIMEOUT_MS,
      );
      return { hashes: [hash, second].flatMap((one) => (one ? String(one) : [])), at: Number(at ?? 0) };
    };
    const { hashes } = await readAccount(name);
    const row = rows.find((one) => one["secret"] === secret);
    const account = row && (await readAccount(String(row["user"])));
    const shared = row &&
      account && {
        sealed: String(row["sealed"]),
        hashes: account.hashes,
        isNewer: Math.floor(Number(row["at"]) / 1_000) > account.at,
      };
    inspected.push({ secret, hashes, shared });
  }
  return inspected;
}
