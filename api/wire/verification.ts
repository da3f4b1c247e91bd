/**
 * Verifies that all members have the same data, while clients keep writing (MySQLOperation verify).
 *
 * - POST /v1/verify to the leader starts or continues a run and returns its progress. A run stops if it is
 * not polled.
 * - POST /v1/checksum between agents checksums one chunk of a table.
 */
import { count, fields, flag, gtids, listOf, maybe, name, text, type MessageOf } from "./schema";

export const VERIFY_REQUEST = fields({
  /** A different ID starts a new run. */
  id: name,
  /** Defaults to all databases. */
  databases: maybe(listOf(name)),
  /** Compares the leader with its external source instead of with the other members. */
  outside: maybe(flag),
});
export type VerifyRequest = MessageOf<typeof VERIFY_REQUEST>;

const FINDING = fields({
  /** "app.orders" */
  table: text,
  /** Describes the chunk without revealing text from its rows. */
  part: text,
  /** The problem, as a clause to print after a colon. */
  what: text,
});
export type VerifyFinding = MessageOf<typeof FINDING>;

export const VERIFY_REPORT = fields({
  /** The instances being compared, with the leader first. */
  instances: listOf(text),
  tables: count,
  tablesDone: count,
  rows: count,
  /** The current table. */
  at: maybe(text),
  different: listOf(FINDING),
  /** What could not be compared. */
  skipped: listOf(FINDING),
  done: flag,
  /** Why the run stopped early. */
  failure: maybe(text),
});
export type VerifyReport = MessageOf<typeof VERIFY_REPORT>;

export const CHECKSUM_REQUEST = fields({
  database: name,
  table: name,
  /** The primary key bounds: `after` is exclusive and `upTo` is inclusive. An absent bound is open. */
  after: maybe(listOf(text)),
  upTo: maybe(listOf(text)),
  /** The member computes the checksum only after it has executed these transactions. */
  gtids,
  /** How long to wait for `gtids`. */
  waitMs: count,
});
export type ChecksumRequest = MessageOf<typeof CHECKSUM_REQUEST>;

export const CHECKSUM_ANSWER = fields({
  /** The member did not execute `gtids` in time. */
  late: maybe(flag),
  /** A digest of the columns and the key. Absent if the table does not exist. */
  shape: maybe(text),
  rows: maybe(text),
  sum: maybe(text),
});
export type ChecksumAnswer = MessageOf<typeof CHECKSUM_ANSWER>;
