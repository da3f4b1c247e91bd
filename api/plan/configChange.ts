/** Helpers for the reconfigure operation, which writes options into `spec.config` and can revert them. */
import type { MysqlOptionValue } from "../kinds/mysqlcluster";
import { toBareOptionName } from "../mysql/options";
import { parseBooleanOption, removeOptionModifier, resolveOptionSpellings } from "../mysql/optionSpellings";

export type SpecConfig = Readonly<Record<string, MysqlOptionValue>>;

/**
 * Returns `changes` with each option spelled as it already is in `config`. For example, max-connections and
 * max_connections are the same option, which the spec may contain only once.
 */
export function matchOptionSpelling(config: SpecConfig, changes: SpecConfig): SpecConfig {
  const known = new Map(Object.keys(config).map((key) => [toPlainName(key), key]));
  return Object.fromEntries(
    Object.entries(changes).map(([key, value]) => respell(key, value, known.get(toPlainName(key)) ?? key)),
  );
}

const toPlainName = (key: string): string => toBareOptionName(removeOptionModifier(key));

/** Returns undefined unless the entry turns its option on or off. */
function readSwitch(key: string, value: MysqlOptionValue): boolean | undefined {
  return parseBooleanOption(Object.values(resolveOptionSpellings({ [key]: value }))[0]);
}

/** A prefix such as skip- inverts the value. Admission rejects a value that the other spelling cannot express. */
function respell(key: string, value: MysqlOptionValue, spelling: string): [string, MysqlOptionValue] {
  if (toBareOptionName(key) === toBareOptionName(spelling)) return [spelling, value];
  const isOn = readSwitch(key, value);
  const equivalent = [true, false].find((one) => isOn !== undefined && readSwitch(spelling, one) === isOn);
  return equivalent === undefined ? [key, value] : [spelling, equivalent];
}

/** Serialises a value for the operation's status, which stores only strings. An unset option is "null". */
export const serializeOptionValue = (value: MysqlOptionValue | undefined): string =>
  JSON.stringify(value ?? null);

/** Length of the longest previous value that the operation's status can store. */
export const MAX_PREVIOUS_VALUE_LENGTH = 4_000;
