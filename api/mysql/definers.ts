/** Finds the views, routines, triggers and events that accounts define. Pure. */
import { quoteStringList } from "./quote";

/**
 * Selects the columns `definer` (user@host), `type` (VIEW, PROCEDURE, FUNCTION, TRIGGER or EVENT), `db`, `name`,
 * `tab` (a trigger's table) and `security` (DEFINER or INVOKER). Without `users`, it selects the objects of all
 * accounts except MySQL's own.
 */
export function buildDefinedObjectsSql(users?: readonly string[]): string {
  const user = "LEFT(definer, CHAR_LENGTH(definer) - CHAR_LENGTH(SUBSTRING_INDEX(definer, '@', -1)) - 1)";
  const where = users ? `${user} IN (${quoteStringList(users) || "NULL"})` : "definer NOT LIKE 'mysql.%'";
  return [
    ["views", "'VIEW'", "table_schema", "table_name", "''", "security_type"],
    ["routines", "routine_type", "routine_schema", "routine_name", "''", "security_type"],
    ["triggers", "'TRIGGER'", "trigger_schema", "trigger_name", "event_object_table", "'DEFINER'"],
    ["events", "'EVENT'", "event_schema", "event_name", "''", "'DEFINER'"],
  ]
    .map(([table, ...columns]) => {
      // The views have different collations, which a union cannot combine.
      const [definer, type, db, name, tab, security] = ["definer", ...columns].map(
        (column) => `CAST(${column} AS CHAR CHARACTER SET utf8mb4) COLLATE utf8mb4_bin`,
      );
      return `SELECT ${definer} definer, ${type} type, ${db} db, ${name} name, ${tab} tab, ${security} security FROM information_schema.${table} WHERE ${where}`;
    })
    .join(" UNION ALL ");
}
