/** The leader's report on the declared accounts and databases (users.ts). */
import { array, fallback, pipe, transform } from "valibot";
import { fields, flag, mark, maybe, oneOf, sentence, text, type MessageOf } from "./schema";

const TEXT_MAX = 1_024;
const HOSTS_MAX = 32;
const words = sentence(TEXT_MAX);

/** The state in MySQL of one MySQLUser or MySQLDatabase. */
const DECLARED_STATE = fields({
  owner: text,
  /**
   * `applied`: MySQL matches the declaration. `absent`: it does not exist in MySQL. `refused`: `why` gives
   * the problem.
   */
  state: oneOf("applied", "absent", "refused"),
  /** An error message from MySQL or from the agent. */
  why: maybe(words),
  /** For a user: the desired passwords are set on every host, even if something else was rejected. */
  hasPasswords: mark,
  /** For a user: the hosts for which the account exists. */
  hosts: maybe(
    pipe(
      array(words),
      transform((hosts) => hosts.slice(0, HOSTS_MAX)),
    ),
  ),
  /** The most recent manual change in MySQL that the agent reverted, and when (RFC 3339). */
  corrected: maybe(fields({ at: words, what: words })),
});
export type DeclaredState = MessageOf<typeof DECLARED_STATE>;

/** One entry for each object. Malformed entries are dropped. */
const states = pipe(
  array(fallback(maybe(DECLARED_STATE), undefined)),
  transform((entries) => entries.filter((entry) => entry !== undefined)),
);

export const ACCOUNTS_REPORT = fields({
  /** The revision of the document that is being applied. Absent if this agent has none. */
  revision: maybe(words),
  /** Whether the whole document has been compared with MySQL since it arrived. */
  isComplete: flag,
  /** What prevents the document from being applied, as a phrase that follows "Waiting for". */
  waitsFor: maybe(words),
  users: states,
  databases: states,
});
export type AccountsReport = MessageOf<typeof ACCOUNTS_REPORT>;
