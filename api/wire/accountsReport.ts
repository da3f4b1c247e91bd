/** The leader's report on the declared accounts and databases (users.ts). */
import { array, fallback, pipe, transform } from "valibot";
import {
  objectSchema,
  booleanSchema,
  trueOrAbsentSchema,
  maybe,
  enumSchema,
  truncatedStringSchema,
  stringSchema,
  type InferMessage,
} from "./schema";

const MAX_TEXT_LENGTH = 1_024;
export const MAX_REPORTED_ITEMS = 32;
const boundedText = truncatedStringSchema(MAX_TEXT_LENGTH);
const boundedList = pipe(
  array(boundedText),
  transform((items) => items.slice(0, MAX_REPORTED_ITEMS)),
);

/** The state in MySQL of one MySQLUser or MySQLDatabase. */
const DECLARED_STATE = objectSchema({
  owner: stringSchema,
  /**
   * `applied`: MySQL matches the declaration, apart from `waitingGrants`. `absent`: it does not exist in MySQL,
   * apart from the locked accounts in `keptDefiners`. `blocked`: another session holds a lock, `why` names that
   * session, and the agent retries. `refused`: `why` gives the problem.
   */
  state: enumSchema("applied", "absent", "blocked", "refused"),
  /** An error message from MySQL or from the agent. */
  why: maybe(boundedText),
  /** For a user: the desired passwords are set on every host, even if something else was rejected. */
  hasPasswords: trueOrAbsentSchema,
  /** For a user: none of its accounts can log in, even if something else was rejected. */
  isLocked: trueOrAbsentSchema,
  /** For a user: its sessions have been ended for the declared `compromisedAt`. */
  hasEndedSessions: trueOrAbsentSchema,
  /** For a user: the hosts for which the account exists. */
  hosts: maybe(boundedList),
  /** For a user: the grants whose table does not exist yet, such as "SELECT on app.orders". */
  waitingGrants: maybe(boundedList),
  /**
   * For a user: the objects whose definer is one of its accounts that is no longer declared, such as
   * "trigger app.audit (migrator@%)". The agent drops such an account when it defines nothing.
   */
  keptDefiners: maybe(boundedList),
  /** For a user: the objects that it defines and cannot run, such as "event app.purge (needs EVENT on app.*)". */
  brokenObjects: maybe(boundedList),
  /** The most recent manual change in MySQL that the agent reverted, and when (RFC 3339). */
  corrected: maybe(objectSchema({ at: boundedText, what: boundedText })),
});
export type DeclaredObjectState = InferMessage<typeof DECLARED_STATE>;

/** One entry for each object. Malformed entries are dropped. */
const states = pipe(
  array(fallback(maybe(DECLARED_STATE), undefined)),
  transform((entries) => entries.filter((entry) => entry !== undefined)),
);

export const ACCOUNTS_REPORT_SCHEMA = objectSchema({
  /** The revision of the document that is being applied. Absent if this agent has none. */
  revision: maybe(boundedText),
  /** Whether the whole document has been compared with MySQL since it arrived. */
  isComplete: booleanSchema,
  /** What prevents the document from being applied, as a phrase that follows "Waiting for". */
  waitsFor: maybe(boundedText),
  users: states,
  databases: states,
});
export type AccountsReport = InferMessage<typeof ACCOUNTS_REPORT_SCHEMA>;
