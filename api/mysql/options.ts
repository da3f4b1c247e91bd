/**
 * The `[mysqld]` options of each series. scripts/mysql-variables.ts generates the lists from real servers,
 * not from the manual. The lists for older series store only their differences from the newest.
 */
import of80 from "../generated/variables-8.0.json";
import of84 from "../generated/variables-8.4.json";
import newest from "../generated/variables-9.7.json";
import { getSeriesFeatures } from "./series";

export type MysqlOptionType = "bool" | "int" | "number" | "enum" | "set" | "text";

export interface MysqlOptionInfo {
  /** True if SET GLOBAL changes the option, false if it needs a restart. */
  readonly isDynamic: boolean;
  readonly type: MysqlOptionType;
  /** The minimum and maximum of a numeric option. They are strings because they can reach 2^64 - 1. */
  readonly range?: { readonly min: string; readonly max: string };
  /** The allowed values of an enum or set, in MySQL's order. */
  readonly allowedValues?: readonly string[];
}

interface SeriesOptions {
  /** The patch release from which the list was generated. */
  readonly version: string;
  readonly options: ReadonlyMap<string, MysqlOptionInfo>;
}

const NEWEST: SeriesOptions = { version: newest.version, options: parseOptions(newest.options) };

interface SeriesOptionDiff {
  readonly version: string;
  /** The options of the newest series that this series does not have. */
  readonly without: readonly string[];
  readonly options: Readonly<Record<string, string>>;
}

function applyDifference({ version, without, options }: SeriesOptionDiff): SeriesOptions {
  const missing = new Set(without);
  const same = [...NEWEST.options].filter(([name]) => !missing.has(name));
  return { version, options: new Map([...same, ...parseOptions(options)]) };
}

const OPTIONS_BY_SERIES: Readonly<Record<string, SeriesOptions>> = {
  "8.0": applyDifference(of80),
  "8.4": applyDifference(of84),
  "9.7": NEWEST,
};

/** An unknown series falls back to the newest. */
const getSeriesOptions = (version: string | number): SeriesOptions =>
  OPTIONS_BY_SERIES[getSeriesFeatures(version).name] ?? NEWEST;

/** Returns the patch release from which the option list for this version's series was generated. */
export const getOptionListVersion = (version: string | number): string => getSeriesOptions(version).version;

export const NEWEST_OPTION_LIST_VERSION: string = NEWEST.version;

function parseOptions(options: Readonly<Record<string, string>>): Map<string, MysqlOptionInfo> {
  return new Map(Object.entries(options).map(([name, text]) => [name, parseInfo(text)]));
}

/** "online int 1 100000", "restart bool", "online enum NO,YES". */
function parseInfo(text: string): MysqlOptionInfo {
  const [when, type = "text", first, max] = text.split(" ");
  const isDynamic = when === "online";
  if (first === undefined) return { isDynamic, type: type as MysqlOptionType };
  if (max === undefined) return { isDynamic, type: type as MysqlOptionType, allowedValues: first.split(",") };
  return { isDynamic, type: type as MysqlOptionType, range: { min: first, max } };
}

/** Returns the canonical names of all options in the series of this version. */
export const listMysqlOptionNames = (version: string | number): readonly string[] => [
  ...getSeriesOptions(version).options.keys(),
];

export const MYSQL_OPTION_NAMES = listMysqlOptionNames(NEWEST.version);

/**
 * Converts to lower case and replaces "-" with "_", as mysqld does. The `loose_` prefix (ignore if unknown)
 * is kept.
 */
export function canonicaliseOptionName(key: string): string {
  return key.trim().toLowerCase().replaceAll("-", "_");
}

/** The option without `loose_`, in its canonical spelling. */
export function toBareOptionName(key: string): string {
  return canonicaliseOptionName(key).replace(/^loose_/, "");
}

/** Finds an option in a map whose keys may have any spelling. `name` is the bare name. */
export function findOptionEntry(
  options: Readonly<Record<string, unknown>> | undefined,
  name: string,
): { readonly key: string; readonly value: string } | undefined {
  const found = Object.entries(options ?? {}).find(([key]) => toBareOptionName(key) === name);
  return found && { key: found[0], value: String(found[1]).trim() };
}

/**
 * The only option of the Group Replication plugin that users may set. The generated lists omit it, because
 * other topologies do not load the plugin.
 */
export const GROUP_TRANSACTION_SIZE_LIMIT = "group_replication_transaction_size_limit";

/**
 * Looks up an option in any spelling, or returns undefined if that version does not have it. Without a
 * version, it uses the newest series that has the option.
 */
export function findMysqlOptionInfo(key: string, version?: string | number): MysqlOptionInfo | undefined {
  const name = toBareOptionName(key);
  if (name === GROUP_TRANSACTION_SIZE_LIMIT) return parseInfo("online int 0 2147483647");
  if (version !== undefined) return getSeriesOptions(version).options.get(name);
  const all = [NEWEST, ...Object.values(OPTIONS_BY_SERIES).reverse()];
  return all.find(({ options }) => options.has(name))?.options.get(name);
}
