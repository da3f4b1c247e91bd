/**
 * The application's account replaces every definer that is not migrated, so it also needs its privileges on the
 * databases that were created on the source after the copy.
 */
import { quoteAccount, quoteString } from "../../api/mysql/quote";
import { isReservedDatabase } from "../../api/kinds/reservedNames";
import { formatDatabaseScope, formatExactDatabaseScope } from "../../api/mysql/scopes";
import type { MysqlSession } from "../mysqld/connections/session";

const QUERY_TIMEOUT_MS = 10_000;

export async function grantNewDatabasesToOwner(session: MysqlSession, owner: string): Promise<void> {
  const [databases = [], grants = []] = await session.batch(
    [
      "SELECT schema_name name, @@global.partial_revokes isLiteral FROM information_schema.schemata",
      `SELECT db db FROM mysql.db WHERE user = ${quoteString(owner)} AND host = '%'`,
    ],
    QUERY_TIMEOUT_MS,
  );
  const granted = new Set(grants.map(({ db }) => formatDatabaseScope(String(db))));
  for (const { name, isLiteral } of databases) {
    const scope = (Number(isLiteral) === 1 ? formatDatabaseScope : formatExactDatabaseScope)(String(name));
    if (!isReservedDatabase(String(name)) && !granted.has(scope))
      await session.query(`GRANT ALL ON ${scope} TO ${quoteAccount(owner, "%")}`, QUERY_TIMEOUT_MS);
  }
}
