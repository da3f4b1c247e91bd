/** Finds the uses of LAST_INSERT_ID() that a proxy cannot see, because they are stored in the database. */
import type { SqlBatchRunner } from "../../member/control";

const QUERY_TIMEOUT_MS = 3_000;
const QUERIES = [
  ["routines", "routine_schema", "routine_definition"],
  ["triggers", "trigger_schema", "action_statement"],
  ["views", "table_schema", "view_definition"],
].map(
  ([table, schema, body]) => `SELECT 1 FROM information_schema.${table} WHERE ${schema} <> 'sys'
    AND (LOWER(${body}) LIKE '%last_insert_id%' OR LOWER(${body}) LIKE '%@@%identity%') LIMIT 1`,
);

/** A check that fails counts as a match, because a wrong ID would go unnoticed. */
export const mayStoredObjectsReadInsertIds = (mysqld: SqlBatchRunner): Promise<boolean> =>
  mysqld.runBatch(QUERIES, QUERY_TIMEOUT_MS).then(
    (results) => results.some((rows) => rows.length > 0),
    () => true,
  );
