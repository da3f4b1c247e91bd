/**
 * The options of `[mysqld]` as real MySQLs know them. The lists are asked of the servers themselves, never
 * typed from the manual: scripts/mysql-variables.ts. Those of older series have what differs from the newest.
 */
import of80 from "../generated/variables-8.0.json";
import of84 from "../generated/variables-8.4.json";
import newest from "../generated/variables-9.7.json";
import { abilitiesOf } from "./series";

export type OptionType = "bool" | "int" | "number" | "enum" | "set" | "text";

export interface OptionInfo {
  /** True when SET GLOBAL changes it; false when it waits for a restart. */
  readonly online: boolean;
  readonly type: OptionType;
  /** Least and most of an int or a number, in digits: 2^64 - 1 is among them. */
  readonly range?: { readonly least: string; readonly most: string };
  /** What an enum or a set is made of, in MySQL's order. */
  readonly words?: readonly string[];
}

interface Known {
  /** The patch release the list was asked of. */
  readonly version: string;
  readonly options: ReadonlyMap<string, OptionInfo>;
}

const NEWEST: Known = { version: newest.version, options: parsed(newest.options) };

interface Difference {
  readonly version: string;
  /** What the newest alone has. */
  readonly without: readonly string[];
  readonly options: Readonly<Record<string, string>>;
}

function older({ version, without, options }: Difference): Known {
  const gone = new Set(without);
  const same = [...NEWEST.options].filter(([name]) => !gone.has(name));
  return { version, options: new Map([...same, ...parsed(options)]) };
}

const KNOWN: Readonly<Record<string, Known>> = { "8.0": older(of80), "8.4": older(of84), "9.7": NEWEST };

/** Of a series that is not known, the newest. */
const knownOf = (version: string | number): Known => KNOWN[abilitiesOf(version).name] ?? NEWEST;

/** The patch release whose options are known, of the series of this version. */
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

/** Names of all options of the newest series, with underscores. */
export const OPTION_NAMES: readonly string[] = [...NEWEST.options.keys()];

/** The same of the series of this version. */
export const optionNames = (version: string | number): readonly string[] => [
  ...knownOf(version).options.keys(),
];

/** mysqld reads "-" as "_"; names are in small letters. `loose_` (ignore me if unknown) stays. */
export function canonicalOption(key: string): string {
  return key.trim().toLowerCase().replaceAll("-", "_");
}

/** The option without `loose_`, in its canonical spelling. */
export function bareOption(key: string): string {
  return canonicalOption(key).replace(/^loose_/, "");
}

/**
 * What a server of that version knows of the option, in any spelling; undefined when it does not know it.
 * Without a version: what the newest that knows it does.
 */
export function optionInfo(key: string, version?: string | number): OptionInfo | undefined {
  const name = bareOption(key);
  if (version !== undefined) return knownOf(version).options.get(name);
  const all = [NEWEST, ...Object.values(KNOWN).reverse()];
  return all.find(({ options }) => options.has(name))?.options.get(name);
}
