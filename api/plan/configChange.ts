/** Helpers for the reconfigure operation, which writes options into `spec.config` and can revert them. */
import type { MysqlOptionValue } from "../kinds/mysqlcluster";
import { toBareOptionName } from "../mysql/options";

export type SpecConfig = Readonly<Record<string, MysqlOptionValue>>;

/**
 * Returns `changes` with each option spelled as it already is in `config`. For example, max-connections and
 * max_connections are the same option, which the spec may contain only once.
 */
export function matchOptionSpelling(config: SpecConfig, changes: SpecConfig): SpecConfig {
  const known = new Map(Object.keys(config).map((key) => [toBareOptionName(key), key]));
  return Object.fromEntries(
    Object.entries(changes).map(([key, value]) => [known.get(toBareOptionName(key)) ?? key, value]),
  );
}

/** Serialises a value for the operation's status, which stores only strings. An unset option is "null". */
export const serializeOptionValue = (value: MysqlOptionValue | undefined): string =>
  JSON.stringify(value ?? null);

/** Length of the longest previous value that the operation's status can store. */
export const MAX_PREVIOUS_VALUE_LENGTH = 4_000;
