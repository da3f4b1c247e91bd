/**
 * The protocol between `kubectl porpoise transactions` and the programs that it starts with `kubectl exec`:
 * `agent.js transactions` for a member's binary logs, and `backup.js transactions` for the archive
 * (docs/adr/0081).
 *
 * The request is one line of JSON on standard input, and each message is one line of JSON on standard output.
 * The program exits when its standard input is closed.
 */
import type { GtidText } from "../mysql/gtid";
import type { TableName } from "../mysql/tableName";

export const SEARCH_COMMAND = "transactions";

export const CHANGE_KINDS = ["insert", "update", "delete", "ddl"] as const;
export type ChangeKind = (typeof CHANGE_KINDS)[number];

/** A transaction matches if one of its changes has one of the tables and one of the kinds. */
export interface TransactionFilter {
  /** The earliest commit time, in microseconds since 1970. Both limits are inclusive. */
  readonly sinceMicros?: number;
  readonly untilMicros?: number;
  /** An empty list matches every table except Porpoise's own. */
  readonly tables: readonly TableName[];
  /** An empty list matches every kind. */
  readonly kinds: readonly ChangeKind[];
  /** The minimum total of rows in the matching changes. */
  readonly minRows: number;
}

export interface SearchRequest {
  readonly filter: TransactionFilter;
  /** The transactions that another pod searches. */
  readonly skip: GtidText;
}

export interface TransactionChange {
  readonly kind: ChangeKind;
  /** Absent if the statement belongs to no database, as with accounts. */
  readonly database?: string;
  readonly table?: string;
  /** Absent for a statement, and for a change that the filter excludes. */
  readonly rows?: number;
  /** The statement created or dropped this table or, if there is no table, this database. */
  readonly effect?: "created" | "dropped";
  /** The change is in a matching transaction, but does not match the filter itself. */
  readonly excluded?: true;
}

export interface FoundTransaction {
  readonly gtid: string;
  /** The time of the original commit, in microseconds since 1970. */
  readonly committedMicros: number;
  /** The total of rows in the matching changes. */
  readonly rows: number;
  readonly changes: readonly TransactionChange[];
  /** The text of the first statement, without its comments and string literals. */
  readonly statement?: string;
  /** Foreign keys may have changed further tables. MySQL logs such changes only since 9.6. */
  readonly mayHideCascades?: true;
  /** The archive's timeline, if it is not the current one. */
  readonly formerTimeline?: number;
}

/** What a pod is able to search, regardless of the request. */
export interface SearchCoverage {
  readonly gtids: GtidText;
  /** For a member, everything that it has executed, including purged transactions. */
  readonly executed?: GtidText;
  /** The commit time of the oldest transaction, if there is one. */
  readonly firstCommitMicros?: number;
}

export type SearchMessage =
  /** The first message, unless the search fails before it starts. */
  | ({ readonly type: "coverage" } & SearchCoverage)
  | { readonly type: "transaction"; readonly transaction: FoundTransaction }
  /** The bytes of binary log that were read, and the completed share of the work from 0 to 1. */
  | { readonly type: "progress"; readonly bytes: number; readonly fraction: number }
  /** Some or all of the transactions could not be searched. */
  | { readonly type: "error"; readonly message: string }
  | { readonly type: "end" };
