/**
 * GET /v1/statements: an instance's most expensive statements of the last hour, without their literal values.
 */
import {
  objectSchema,
  booleanSchema,
  listSchema,
  maybe,
  numberSchema,
  stringSchema,
  type InferMessage,
} from "./schema";

/** The totals for one statement digest in one database. */
const STATEMENT_COST = objectSchema({
  /** The DIGEST in performance_schema. */
  digest: stringSchema,
  /** The default database. Absent if none was selected. */
  database: maybe(stringSchema),
  /** The normalised statement, truncated to 1,000 characters. */
  text: stringSchema,
  count: numberSchema,
  seconds: numberSchema,
  /** The longest single execution since mysqld started. */
  longestSeconds: numberSchema,
  rowsExamined: numberSchema,
  rowsSent: numberSchema,
  errors: numberSchema,
});
export type StatementCost = InferMessage<typeof STATEMENT_COST>;

export const TOP_STATEMENTS_SCHEMA = objectSchema({
  /** The start of the measured period (RFC 3339), at most an hour ago. */
  since: stringSchema,
  /** The total time of all statements, including those not listed. */
  seconds: numberSchema,
  /** The most expensive ones, by time, rows or errors. */
  statements: listSchema(STATEMENT_COST),
  /** MySQL runs without performance_schema: nothing is counted. */
  isOff: maybe(booleanSchema),
});
export type TopStatementsReport = InferMessage<typeof TOP_STATEMENTS_SCHEMA>;

/** GET /v1/statements/DIGEST: a sample statement with its literal values, and its execution plan. */
export const STATEMENT_EXAMPLE_SCHEMA = objectSchema({
  /** The slowest sample that MySQL has kept. Absent if it no longer has one. */
  example: maybe(stringSchema),
  plan: maybe(stringSchema),
  /** Why there is no plan. */
  noPlan: maybe(stringSchema),
});
export type StatementExample = InferMessage<typeof STATEMENT_EXAMPLE_SCHEMA>;
