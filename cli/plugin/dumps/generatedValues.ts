/**
 * MySQL computes stored generated columns again when it loads a row, and no dump knows the settings of the session
 * that wrote each row. An export therefore records a checksum of each such column, which an import compares.
 */
import { buildColumnChecksumQuery, formatAnnotation } from "../../../lib/sqlDump/exportComments";
import type { RowClient } from "../../../lib/sqlDump/rows";
import { groupByKey } from "../../../utils/groupBy";
import type { ColumnChecksum } from "./effects";
import type { QueryClient } from "./podClient";

/** Returns the comments for one table, from the snapshot that also supplies its rows. */
export async function recordColumnChecksums(
  client: RowClient,
  db: string,
  table: string,
  columns: readonly string[],
): Promise<Buffer> {
  client.send(`${buildColumnChecksumQuery(db, table, columns)};\n`);
  let line = "";
  while (!line.endsWith("\n")) line += (await client.read()).toString();
  const comments = line
    .trimEnd()
    .split(" ")
    .map((checksum, at) => formatAnnotation({ table, column: columns[at], checksum }));
  return Buffer.from(comments.join(""), "latin1");
}

/** Returns the qualified names of the columns whose values differ from the exported ones. */
export async function findChangedColumns(
  session: QueryClient,
  db: string,
  recorded: readonly ColumnChecksum[],
): Promise<string[]> {
  const changed: string[] = [];
  await session.query("SET time_zone='+00:00', sql_mode='', max_execution_time=0, sql_big_selects=1");
  for (const [table, columns] of groupByKey(recorded, (one) => one.table)) {
    const [row] = await session.query(
      buildColumnChecksumQuery(
        db,
        table,
        columns.map(({ column }) => column),
      ),
    );
    const sums = row?.["sums"]?.split(" ") ?? [];
    changed.push(
      ...columns
        .filter(({ checksum }, at) => checksum !== sums[at])
        .map(({ column }) => `${db}.${table}.${column}`),
    );
  }
  return changed;
}
