/** Describes the tables to which Group Replication rejects writes, with the remedy for each cause. */
import type { TableSample, UnwritableTables } from "../../../api/wire/memberStatus";

const formatTables = ({ count, examples }: TableSample): string =>
  examples.join(", ") + (count > examples.length ? ` and ${count - examples.length} more` : "");

/** Returns complete sentences, or none if the primary has reported no such table. */
export function describeUnwritableTables(tables: UnwritableTables = {}): readonly string[] {
  const { withoutKey, withCascade, linkedToCascade } = tables;
  const sentences: string[] = [];
  if (withoutKey)
    sentences.push(
      `Group Replication rejects writes (error 3098) to tables without a primary key: ${formatTables(withoutKey)}.`,
      "Add a primary key with ALTER TABLE, and set spec.config.sql_generate_invisible_primary_key: true to give new tables one.",
    );
  if (withCascade)
    sentences.push(
      `Multi-primary mode rejects writes (error 3098) to tables with cascading foreign keys: ${formatTables(withCascade)}.`,
      ...(linkedToCascade
        ? [`Writes to their parent and child tables can also fail: ${formatTables(linkedToCascade)}.`]
        : []),
      "Change the ON UPDATE and ON DELETE actions of the cascading keys to RESTRICT, or turn off spec.group.multiPrimary.",
    );
  return sentences;
}
