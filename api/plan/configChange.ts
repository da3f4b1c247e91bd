/** Helpers for the reconfigure operation, which writes options into `spec.config` and can revert them. */
import type { OptionValue } from "../kinds/mysqlcluster";
import { bareOption } from "../mysql/options";

export type Config = Readonly<Record<string, OptionValue>>;

/**
 * Returns `changes` with each option spelled as it already is in `config`. For example, max-connections and
 * max_connections are the same option, which the spec may contain only once.
 */
export function spelledIn(config: Config, changes: Config): Config {
  const known = new Map(Object.keys(config).map((key) => [bareOption(key), key]));
  return Object.fromEntries(
    Object.entries(changes).map(([key, value]) => [known.get(bareOption(key)) ?? key, value]),
  );
}

/** Serialises a value for the operation's status, which stores only strings. An unset option is "null". */
export const formatValue = (value: OptionValue | undefined): string => JSON.stringify(value ?? null);

/** Length of the longest previous value that the operation's status can store. */
export const FORMER_VALUE_MAX = 4_000;
