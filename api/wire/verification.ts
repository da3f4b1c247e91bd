/**
 * Equal data on all members, looked at while clients write (MySQLOperation verify).
 *
 *   POST /v1/verify    to the leader: begins, or goes on, and says how far it is. It ends when nobody asks
 *   POST /v1/checksum  between agents: one part of one table
 */
import { count, fields, flag, gtids, listOf, maybe, name, text, type MessageOf } from "./schema";

export const VERIFY_REQUEST = fields({
  /** Another one begins anew. */
  id: name,
  /** Absent = all. */
  databases: maybe(listOf(name)),
  /** The leader is compared with the server outside that it follows, not with the members. */
  outside: maybe(flag),
});
export type VerifyRequest = MessageOf<typeof VERIFY_REQUEST>;

const FINDING = fields({
  /** "app.orders" */
  table: text,
  /** Which part of it, in words that show no text of a row. */
  part: text,
  /** What is wrong there, as the end of a sentence. */
  what: text,
});
export type VerifyFinding = MessageOf<typeof FINDING>;

export const VERIFY_REPORT = fields({
  /** Instances whose data are compared, the leader first. */
  instances: listOf(text),
  tables: count,
  tablesDone: count,
  rows: count,
  /** The table that it is at. */
  at: maybe(text),
  different: listOf(FINDING),
  /** What could not be compared. */
  skipped: listOf(FINDING),
  done: flag,
  /** Why it ended before it was done. */
  failure: maybe(text),
});
export type VerifyReport = MessageOf<typeof VERIFY_REPORT>;

export const CHECKSUM_REQUEST = fields({
  database: name,
  table: name,
  /** Values of the primary key: behind this row … up to and with that one; absent = no end there. */
  after: maybe(listOf(text)),
  upTo: maybe(listOf(text)),
  /** Only once it has executed these. */
  gtids,
  /** It waits no longer for them. */
  waitMs: count,
});
export type ChecksumRequest = MessageOf<typeof CHECKSUM_REQUEST>;

export const CHECKSUM_ANSWER = fields({
  /** It has not executed the set in time. */
  late: maybe(flag),
  /** Columns and key, as a digest; absent = there is no such table. */
  shape: maybe(text),
  rows: maybe(text),
  sum: maybe(text),
});
export type ChecksumAnswer = MessageOf<typeof CHECKSUM_ANSWER>;
