/** Checks that the databases or tables can be swapped on their own, before anything is changed. */
import { quoteStringList } from "../../api/mysql/quote";
import type { DatabaseRestoreConfig } from "../../api/wire/backups";
import { formatQuantity } from "../../api/kinds/quantity";
import type { SqlQueryFunction } from "../job/mysqld";
import { buildTableCondition } from "./foreignKeys";
import type { RestoreScope } from "./record";
import { assertNamesUnused, assertTablesReplaceable } from "./tableChecks";

/** @throws Error if the live data cannot make way for the restored data */
export async function assertRestorable(query: SqlQueryFunction, scope: RestoreScope): Promise<void> {
  const { names, tables, isCopy } = scope;
  await assertDatabasesWritable(query, names);
  if (!tables) await assertNoExternalForeignKeys(query, names);
  else if (isCopy) await assertNamesUnused(query, tables);
  else await assertTablesReplaceable(query, tables, tables);
  await assertNoSystemUserDefiners(query, scope);
}

/** @throws Error listing the foreign keys between these databases and others, in either direction */
export async function assertNoExternalForeignKeys(
  query: SqlQueryFunction,
  databases: readonly string[],
): Promise<void> {
  const [own, other] = ["constraint_schema", "unique_constraint_schema"].map(
    (column) => `(${column} IN (${quoteStringList(databases)}))`,
  );
  const keys = await query(
    `SELECT constraint_schema db, table_name name, constraint_name fk, unique_constraint_schema other_db, referenced_table_name other
     FROM information_schema.referential_constraints WHERE ${own} <> ${other} ORDER BY 1, 2, 3 LIMIT 5`,
  );
  if (keys.length === 0) return;
  const all = keys.map(
    ({ db, name, fk, other_db, other }) => `${fk} from ${db}.${name} to ${other_db}.${other}`,
  );
  const what = all.length === 1 ? "a foreign key links" : "foreign keys link";
  throw new Error(
    `${what} ${databases.join(", ")} to databases that are not being restored: ${all.join("; ")}. Include those databases in the restore, or drop the foreign keys`,
  );
}

/** @throws Error listing the read-only databases */
async function assertDatabasesWritable(query: SqlQueryFunction, databases: readonly string[]): Promise<void> {
  const rows = await query(
    `SELECT schema_name name FROM information_schema.schemata_extensions WHERE options LIKE '%READ ONLY=1%' AND schema_name IN (${quoteStringList(databases)})`,
  );
  if (rows.length === 0) return;
  const names = rows.map(({ name }) => String(name)).join(", ");
  throw new Error(
    `cannot restore the read-only ${rows.length === 1 ? "database" : "databases"} ${names}. Turn off READ ONLY until the restore is concluded`,
  );
}

/**
 * Lists objects with a definer. If the definer has SYSTEM_USER, MySQL lets no ordinary account replace the
 * object.
 */
const DEFINED_OBJECTS_QUERY = ["views:table", "routines:routine", "triggers:trigger", "events:event"]
  .map((each) => each.split(":"))
  .map(
    ([table, what]) =>
      `SELECT ${what}_schema db, ${what}_name name, definer definer FROM information_schema.${table}`,
  )
  .join(" UNION ALL ");

/** @throws Error naming a view or stored program whose definer has SYSTEM_USER */
async function assertNoSystemUserDefiners(
  query: SqlQueryFunction,
  { names, tables }: RestoreScope,
): Promise<void> {
  const objects = tables
    ? `SELECT trigger_schema db, trigger_name name, definer definer FROM information_schema.triggers
       WHERE ${buildTableCondition("event_object_schema, event_object_table", tables)}`
    : DEFINED_OBJECTS_QUERY;
  const [found] = await query(
    `SELECT p.db db, p.name name, p.definer definer FROM (${objects}) p JOIN mysql.global_grants g
     ON g.priv = 'SYSTEM_USER' AND p.definer = CONCAT(g.user, '@', g.host) WHERE p.db IN (${quoteStringList(names)}) LIMIT 1`,
  );
  if (found)
    throw new Error(
      `cannot replace ${String(found["db"])}.${String(found["name"])}, because its definer ${String(found["definer"])} has the SYSTEM_USER privilege. Revoke that privilege or change the definer`,
    );
}

/** The data is written twice: to the tables, and to the binary log that replicates them. */
const COPIES = 2;

/** @throws Error when a volume would be full */
export function assertSpaceForDatabases(bytes: number, room: DatabaseRestoreConfig["room"]): void {
  const needed = COPIES * bytes;
  if (room === undefined || room.freeBytes > needed) return;
  throw new Error(
    `the restored data needs ${formatQuantity(needed)} on every member, including binary logs, but ${room.instance} has only ${formatQuantity(room.freeBytes)} free. Free up space, or restore into a new cluster`,
  );
}
