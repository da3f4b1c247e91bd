/**
 * Resolves the prefixes with which my.cnf turns an option on or off (Reference Manual, "Program Option
 * Modifiers"). Rules and agents then see only plain names (docs/adr/0116-advice-and-spellings.md). Pure.
 */
import { canonicaliseOptionName, findMysqlOptionInfo, toBareOptionName } from "./options";
import { isReservedOption } from "./reservedOptions";
import { ALL_VOCABULARIES } from "./vocabulary";

/** `skip-host-cache` in MySQL 8.0 is equivalent to a size of 0. */
const HOST_CACHE_SIZE = "host_cache_size";

/** Built-in plugins, such as the ARCHIVE engine, can be turned off too. */
const UNTYPED_SWITCHES: ReadonlySet<string> = new Set(
  ALL_VOCABULARIES.flatMap(({ switches, choices }) => [
    ...switches,
    ...Object.keys(choices).filter((name) => choices[name]?.includes("ON")),
  ]),
);

/**
 * Returns external_locking for skip-external-locking, and any key without such a prefix unchanged. That includes
 * `loose_` names, which running servers were started with.
 */
export function removeOptionModifier(key: string): string {
  const name = /^(?:skip|disable|enable)_(?!loose_)(.+)$/.exec(canonicaliseOptionName(key))?.[1];
  if (name === undefined || findMysqlOptionInfo(key) || isReservedOption(key)) return key;
  // In MySQL 8.0, skip-new is an option of its own, and not the opposite of new.
  if (name === "new") return key;
  if (canonicaliseOptionName(key) === "skip_host_cache") return HOST_CACHE_SIZE;
  return findMysqlOptionInfo(name)?.type === "bool" || UNTYPED_SWITCHES.has(name) ? name : key;
}

/** Returns undefined for a value that mysqld does not read as ON or OFF. */
export function parseBooleanOption(value: unknown): boolean | undefined {
  if (/^(on|true|1)$/i.test(String(value))) return true;
  return /^(off|false|0)$/i.test(String(value)) ? false : undefined;
}

/**
 * Turns `skip-external-locking: true` into `external_locking: false`, and removes my.cnf's quotes. A prefixed
 * entry that is not a boolean, or whose option is set twice, is left for admission to reject.
 */
export function resolveOptionSpellings<Value>(
  config: Readonly<Record<string, Value>> = {},
): Record<string, Value | boolean | string> {
  const taken = new Set(Object.keys(config).map(toBareOptionName));
  const entries = Object.entries(config).map(([key, value]): [string, Value | boolean | string] => {
    const name = removeOptionModifier(key);
    if (name === key) return [key, typeof value === "string" ? removeQuotes(key, value) : value];
    if (taken.has(name) || typeof value === "object") return [key, value];
    const isOn = parseBooleanOption(value);
    if (isOn === undefined) return [key, value];
    taken.add(name);
    if (name === HOST_CACHE_SIZE) return isOn ? [name, "0"] : [key, value];
    return [name, isOn === canonicaliseOptionName(key).startsWith("enable_")];
  });
  return Object.fromEntries(entries);
}

/** Text, reserved and `loose_` options keep their quotes, because running servers may have been started with them. */
function removeQuotes(key: string, value: string): string {
  const inner = /^(["'])(.*)\1$/.exec(value)?.[2];
  if (inner === undefined || isReservedOption(key) || canonicaliseOptionName(key).startsWith("loose_"))
    return value;
  // No time zone has quotes in its name.
  if (toBareOptionName(key) === "default_time_zone") return inner;
  return (findMysqlOptionInfo(key)?.type ?? "text") === "text" ? value : inner;
}
