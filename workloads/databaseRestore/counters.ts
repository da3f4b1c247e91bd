/**
 * Carries AUTO_INCREMENT counters across a swap. Other tables and systems may still refer to the IDs that the
 * replaced table has issued, so its replacement must not issue them again.
 */
import { quoteString } from "../../api/mysql/quote";
import { formatTableName, type TableName } from "../../api/mysql/tableName";
import { buildStagingDatabaseName } from "../../api/wire/stagingDatabases";
import type { SqlQueryFunction } from "../job/mysqld";
import { buildTableCondition } from "./foreignKeys";
import { getOppositeDatabaseSet, type DatabaseSwapRequest } from "./moves";
import type { RestoreScope } from "./record";
import { isPermanentStatementError } from "../job/sqlErrors";
import { quoteTableName, SWAP_SESSION_SETUP_SQL } from "./storedObjects";

const INTEGER_BITS: Readonly<Record<string, number>> = { tinyint: 8, smallint: 16, mediumint: 24, int: 32 };

/** Raises the counters of the tables that are about to become live. */
export async function raiseIncomingCounters(
  query: SqlQueryFunction,
  { id, newLiveSet }: DatabaseSwapRequest,
  scope: RestoreScope,
): Promise<void> {
  // ALTER TABLE validates the defaults of all columns.
  await query("SET SESSION sql_mode='ALLOW_INVALID_DATES'");
  for (const live of scope.names) {
    const database = buildStagingDatabaseName(id, newLiveSet, live);
    const issued = await readCounters(query, live, scope.tables);
    for (const [name, counter] of await readCounters(query, database)) {
      const next = issued.get(name) ?? 0n;
      // A counter at the end of the column's range would make inserts fail.
      if (next <= counter || next >= (await readLargestId(query, { database, name }))) continue;
      await query(
        `ALTER TABLE ${quoteTableName({ database, name })} AUTO_INCREMENT=${next}, ALGORITHM=INPLACE`,
      ).catch((error: unknown) => {
        if (!isPermanentStatementError(error)) throw error;
      });
    }
  }
  await query(SWAP_SESSION_SETUP_SQL);
}

/** After the swap, returns a message for each counter that could not be raised. */
export async function describeLowCounters(
  query: SqlQueryFunction,
  { id, newLiveSet }: DatabaseSwapRequest,
  scope: RestoreScope,
): Promise<string[]> {
  const messages: string[] = [];
  for (const database of scope.names) {
    const issued = await readCounters(
      query,
      buildStagingDatabaseName(id, getOppositeDatabaseSet(newLiveSet), database),
    );
    for (const [name, counter] of await readCounters(query, database, scope.tables))
      if (counter < (issued.get(name) ?? 0n))
        messages.push(
          `AUTO_INCREMENT=${issued.get(name)} of table ${formatTableName({ database, name })}, which may issue IDs a second time until you widen its column and set that value`,
        );
  }
  return messages;
}

async function readCounters(
  query: SqlQueryFunction,
  database: string,
  tables?: readonly TableName[],
): Promise<ReadonlyMap<string, bigint>> {
  await query("SET SESSION information_schema_stats_expiry=0");
  const rows = await query(
    `SELECT table_name name, CAST(auto_increment AS CHAR) counter FROM information_schema.tables
     WHERE table_schema = ${quoteString(database)} AND table_type = 'BASE TABLE' AND ${tables ? buildTableCondition("table_schema, table_name", tables) : "TRUE"}`,
  );
  return new Map(
    rows
      .filter(({ counter }) => counter !== null)
      .map(({ name, counter }) => [String(name), BigInt(String(counter))]),
  );
}

async function readLargestId(query: SqlQueryFunction, { database, name }: TableName): Promise<bigint> {
  const [{ type, full } = {}] = await query(
    `SELECT data_type type, column_type full FROM information_schema.columns
     WHERE table_schema = ${quoteString(database)} AND table_name = ${quoteString(name)} AND extra LIKE '%auto_increment%'`,
  );
  return 2n ** BigInt((INTEGER_BITS[String(type)] ?? 64) - (String(full).includes("unsigned") ? 0 : 1)) - 1n;
}
