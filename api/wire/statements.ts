/**
 * GET /v1/statements: an instance's most expensive statements of the last hour, without their literal values.
 */
import { fields, flag, listOf, maybe, number, text, type MessageOf } from "./schema";

/** The totals for one statement digest in one database. */
const STATEMENT_COST = fields({
  /** The DIGEST in performance_schema. */
  digest: text,
  /** The default database. Absent if none was selected. */
  database: maybe(text),
  /** The normalised statement, truncated to 1,000 characters. */
  text,
  count: number,
  seconds: number,
  /** The longest single execution since mysqld started. */
  longestSeconds: number,
  rowsExamined: number,
  rowsSent: number,
  errors: number,
});
export type StatementCost = MessageOf<typeof STATEMENT_COST>;

export const STATEMENTS = fields({
  /** The start of the measured period (RFC 3339), at most an hour ago. */
  since: text,
  /** The total time of all statements, including those not listed. */
  seconds: number,
  /** The most expensive ones, by time, rows or errors. */
  statements: listOf(STATEMENT_COST),
  /** MySQL runs without performance_schema: nothing is counted. */
  isOff: maybe(flag),
});
export type Statements = MessageOf<typeof STATEMENTS>;

/** GET /v1/statements/DIGEST: a sample statement with its literal values, and its execution plan. */
export const STATEMENT_EXAMPLE = fields({
  /** The slowest sample that MySQL has kept. Absent if it no longer has one. */
  example: maybe(text),
  plan: maybe(text),
  /** Why there is no plan. */
  noPlan: maybe(text),
});
export type StatementExample = MessageOf<typeof STATEMENT_EXAMPLE>;
