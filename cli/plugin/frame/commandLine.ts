/** Parses a command's arguments and flags. */
import { parseArgs, type ParseArgsConfig } from "node:util";
import { parseDurationMs } from "../../../api/kinds/duration";
import { errorText } from "../../../api/kinds/errorText";
import { misused } from "./failure";
import { COMMON, type CommonSwitches, type Switch, type Switches, type ValuesOf } from "./switches";
import type { Verb } from "./verb";

export interface CommandLine {
  readonly words: readonly string[];
  readonly rest: readonly string[];
  readonly common: CommonSwitches;
  readonly own: ValuesOf<Switches>;
}

/**
 * Parses everything after the command name.
 * @throws CliError that names the invalid argument or flag
 */
export function readLine(verb: Verb, line: readonly string[]): CommandLine {
  const { values, words, rest } = parsed({ ...COMMON, ...verb.switches }, line);
  const read = <S extends Switches>(switches: S): ValuesOf<S> =>
    Object.fromEntries(
      Object.entries(switches).map(([name, one]) => [name, valueOf(name, one, values[name])]),
    ) as ValuesOf<S>;
  const common = read(COMMON);
  if (!common.help) {
    checkWords(verb, words);
    if (rest.length > 0 && verb.rest === undefined)
      throw misused(`${verb.name} does not accept arguments after --`);
  }
  return { words, rest, common, own: read(verb.switches) };
}

type Values = Readonly<Record<string, undefined | string | boolean | readonly (string | boolean)[]>>;

function parsed(
  switches: Switches,
  line: readonly string[],
): { readonly values: Values; readonly words: readonly string[]; readonly rest: readonly string[] } {
  const options: NonNullable<ParseArgsConfig["options"]> = Object.fromEntries(
    Object.entries(switches).map(([name, { type, short, multiple }]) => [
      name,
      { type, multiple: multiple ?? false, ...(short !== undefined && { short }) },
    ]),
  );
  const end = line.indexOf("--");
  const [before, rest] = end < 0 ? [line, []] : [line.slice(0, end), line.slice(end + 1)];
  try {
    const { values, positionals } = parseArgs({
      args: joined(switches, before),
      options,
      allowPositionals: true,
    });
    return { values, words: positionals, rest };
  } catch (error) {
    const [sentence = ""] = errorText(error).split(/\. |\n/);
    throw misused(sentence.replace(/^Unknown option/, "unknown flag").replace(/^Option/, "flag"));
  }
}

/** Rewrites forms that kubectl accepts and parseArgs does not: `--watch=false`, `-v=6`, a bare `--dry-run`. */
function joined(switches: Switches, line: readonly string[]): string[] {
  return line.flatMap((word) => {
    const [, flag, value] = /^(-[^=]+)(?:=(.*))?$/s.exec(word) ?? [];
    const found = Object.entries(switches).find(
      ([name, { short }]) => flag === `--${name}` || (short !== undefined && flag === `-${short}`),
    );
    if (!found) return [word];
    const [name, { type, optionalValue }] = found;
    if (optionalValue) return value === "false" || value === "none" ? [] : [`--${name}=${value ?? "true"}`];
    if (value === undefined) return [word];
    if (type === "boolean" && value === "false") return [];
    return [type === "boolean" && value === "true" ? `--${name}` : `--${name}=${value}`];
  });
}

function valueOf(name: string, one: Switch, value: Values[string]): unknown {
  if (one.type === "boolean") return value ?? false;
  if (one.optionalValue && value === "true") return value;
  const each = value === undefined ? [] : [value].flat();
  const wrong = each.find((text) => one.choices && !one.choices.includes(String(text)));
  if (wrong !== undefined)
    throw misused(`--${name} must be one of ${one.choices?.join(", ")}; got ${JSON.stringify(wrong)}`);
  return one.multiple ? each : value;
}

function checkWords({ name, words: known = [] }: Verb, words: readonly string[]): void {
  const missing = known.find((word, at) => !word.optional && words[at] === undefined);
  if (missing) throw misused(`${name} requires the argument ${missing.name}`);
  const extra = known.at(-1)?.many ? undefined : words[known.length];
  if (extra !== undefined) throw misused(`unexpected argument ${JSON.stringify(extra)} for ${name}`);
}

/**
 * As in kubectl, a number without a unit means seconds.
 * @throws CliError if the duration is invalid
 */
export function readTime(name: string, text: string): number {
  try {
    return /^\d+$/.test(text) ? Number(text) * 1_000 : parseDurationMs(text);
  } catch (error) {
    throw misused(`--${name}: ${errorText(error)}`);
  }
}
