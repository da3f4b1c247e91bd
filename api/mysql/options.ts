/**
 * The `[mysqld]` options of each series. scripts/mysql-variables.ts generates the lists from real servers,
 * not from the manual. The lists for older series store only their differences from the newest.
 */
import of80 from "../generated/variables-8.0.json";
import of84 from "../generated/variables-8.4.json";
import newest from "../generated/variables-9.7.json";
import { abilitiesOf } from "./series";

export type OptionType = "bool" | "int" | "number" | "enum" | "set" | "text";

export interface OptionInfo {
  /** True if SET GLOBAL changes the option, false if it needs a restart. */
  readonly online: boolean;
  readonly type: OptionType;
  /** The minimum and maximum of a numeric option. They are strings because they can reach 2^64 - 1. */
  readonly range?: { readonly least: string; readonly most: string };
  /** The allowed values of an enum or set, in MySQL's order. */
  readonly words?: readonly string[];
}

interface Known {
  /** The patch release from which the list was generated. */
  readonly version: string;
  readonly options: ReadonlyMap<string, OptionInfo>;
}

const NEWEST: Known = { version: newest.version, options: parsed(newest.options) };

interface Difference {
  readonly version: string;
  /** The options of the newest series that this series does not have. */
  readonly without: readonly string[];
  readonly options: Readonly<Record<string, string>>;
}

function older({ version, without, options }: Difference): Known {
  const gone = new Set(without);
  const same = [...NEWEST.options].filter(([name]) => !gone.has(name));
  return { version, options: new Map([...same, ...parsed(options)]) };
}

const KNOWN: Readonly<Record<string, Known>> = { "8.0": older(of80), "8.4": older(of84), "9.7": NEWEST };

/** An unknown series falls back to the newest. */
const knownOf = (version: string | number): Known => KNOWN[abilitiesOf(version).name] ?? NEWEST;

/** Returns the patch release from which the option list for this version's series was generated. */
export const optionsVersion = (version: string | number): string => knownOf(version).version;

export const OPTIONS_VERSION: string = NEWEST.version;

function parsed(options: Readonly<Record<string, string>>): Map<string, OptionInfo> {
  return new Map(Object.entries(options).map(([name, text]) => [name, parseInfo(text)]));
}

/** "online int 1 100000", "restart bool", "online enum NO,YES". */
function parseInfo(text: string): OptionInfo {
  const [when, type = "text", first, most] = text.split(" ");
  const online = when === "online";
  if (first === undefined) return { online, type: type as OptionType };
  if (most === undefined) return { online, type: type as OptionType, words: first.split(",") };
  return { online, type: type as OptionType, range: { least: first, most } };
}

/** Returns the canonical names of all options in the series of this version. */
export const optionNames = (version: string | number): readonly string[] => [
  ...knownOf(version).options.keys(),
];

/** The options of the newest series. */
export const OPTION_NAMES = optionNames(NEWEST.version);

/**
 * Converts to lower case and replaces "-" with "_", as mysqld does. The `loose_` prefix (ignore if unknown)
 * is kept.
 */
export function canonicalOption(key: string): string {
  return key.trim().toLowerCase().replaceAll("-", "_");
}

/** The option without `loose_`, in its canonical spelling. */
export function bareOption(key: string): string {
  return canonicalOption(key).replace(/^loose_/, "");
}

/**
 * Looks up an option in any spelling, or returns undefined if that version does not have it. Without a
 * version, it uses the newest series that has the option.
 */
export function optionInfo(key: string, version?: string | number): OptionInfo | undefined {
  const name = bareOption(key);
  if (version !== undefined) return knownOf(version).options.get(name);
  const all = [NEWEST, ...Object.values(KNOWN).reverse()];
  return all.find(({ options }) => options.has(name))?.options.get(name);
}
