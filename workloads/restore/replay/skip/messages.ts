/** Describes the findings about skipped transactions. A message names tables and GTIDs, and never a key. Pure. */
import { formatTableName } from "../../../../api/mysql/tableName";
import { toPlainText } from "../../../../utils/plainText";
import type { ConflictCause, SkipFinding, UncheckedCause } from "./conflicts";

/** An error must fit into the Job's termination message. */
const MAX_CONFLICTS_IN_ERROR = 3;

const UNCHECKED_CAUSES: Readonly<Record<UncheckedCause, string>> = {
  noKey: "it has no usable key",
  keyChanged: "its key was altered",
  memory: "the skipped keys exceed the memory limit",
  statement: "a change was logged as a statement",
  cascade: "the server did not log a cascade",
  replaced: "another table took its name",
};

function describeConflict({ table, cause, gtid, skippedGtid }: SkipFinding<ConflictCause>): string {
  const name = toPlainText(formatTableName(table));
  return cause === "sameRow"
    ? `${gtid} writes a row of ${name} that skipped transaction ${skippedGtid} changed`
    : `${gtid} writes to ${name} with the columns that it had after skipped transaction ${skippedGtid}`;
}

export function describeConflictError(conflicts: readonly SkipFinding<ConflictCause>[]): string {
  const listed = conflicts.slice(0, MAX_CONFLICTS_IN_ERROR).map(describeConflict);
  if (listed.length < conflicts.length) listed.push(`and ${conflicts.length - listed.length} more`);
  return `later transactions conflict with the skipped ones, so rows could be wrong: ${listed.join("; ")}. Restore a copy from before the skipped transaction and copy its values back, or skip the later transactions too. To replay them anyway, set acceptSkipConflicts (--accept-skip-conflicts)`;
}

export const describeAcceptedConflicts = (conflicts: readonly SkipFinding<ConflictCause>[]): string =>
  `Rows may be wrong, because conflicts with skipped transactions were accepted. This is the first conflict in each table: ${conflicts.map(describeConflict).join("; ")}.`;

export function describeUncheckedTables(findings: readonly SkipFinding<UncheckedCause>[]): string {
  const tables = findings.map(
    ({ table, cause }) => `${toPlainText(formatTableName(table))} (${UNCHECKED_CAUSES[cause]})`,
  );
  return `Later writes to some tables could not be checked for conflicts with the skipped transactions. Compare these tables with a copy from before those transactions: ${tables.join(", ")}.`;
}
