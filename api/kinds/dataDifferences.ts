/** The ways in which restored or copied data can differ from its source, and their acceptance (ADR 156). Pure. */
import type { MySQLRestoreSpec } from "./mysqlrestore";

export type AcceptedDifference = NonNullable<MySQLRestoreSpec["acceptDifferences"]>[number];
export type DifferenceKind = Exclude<AcceptedDifference, "all">;

export const DIFFERENCE_KINDS: Readonly<Record<DifferenceKind, string>> = {
  missingCommits: "Commits that the archive lacks",
  options: "Other MySQL options than the source had",
  rows: "Rows that differ from the backup",
  generatedValues: "Other values in generated columns",
  constraints: "Keys, checks or triggers that cannot be restored",
  uncheckedSkips: "Unchecked conflicts with skipped transactions",
  definers: "Other definers than an SQL file names",
  collations: "Other collations than the source has",
  definitions: "Columns whose definition may have lost an emoji",
  plainFiles: "Unencrypted files on a volume of an encrypted cluster",
};

export const isAcceptedDifference = (value: unknown): value is AcceptedDifference =>
  value === "all" || (typeof value === "string" && Object.hasOwn(DIFFERENCE_KINDS, value));

/** `all` is for emergencies, and must not give up encryption as a side effect. */
export const acceptsDifference = (accepted: readonly AcceptedDifference[], kind: DifferenceKind): boolean =>
  (accepted.includes("all") && kind !== "plainFiles") || accepted.includes(kind);
