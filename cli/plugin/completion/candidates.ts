import { MYSQL_OPTION_NAMES } from "../../../api/mysql/options";
import { findFlag, GLOBAL_FLAGS, type FlagDefinition, type FlagDefinitions } from "../framework/flags";
import type { CliCommand, PositionalArgument } from "../framework/command";

/** A kind of name that must be looked up in the API server or the kubeconfig. */
export type CompletionLookupKind = PositionalArgument["name"] | "NAMESPACE" | "CONTEXT";

export interface CompletionCandidates {
  /** The candidates, each with an optional description. */
  readonly suggestions: readonly (readonly [word: string, help?: string])[];
  readonly lookup?: CompletionLookupKind;
}

/** @param line the arguments after `kubectl porpoise`, ending with the one being typed */
export function computeCompletions(
  line: readonly string[],
  commands: readonly CliCommand[],
): CompletionCandidates {
  const [name = "", ...others] = line;
  if (others.length === 0) return { suggestions: listVisibleCommands(commands) };
  const command = commands.find((one) => one.name === name);
  return !command || others.slice(0, -1).includes("--")
    ? { suggestions: [] }
    : completeAfterCommand(command, others, commands);
}

function completeAfterCommand(
  command: CliCommand,
  others: readonly string[],
  commands: readonly CliCommand[],
): CompletionCandidates {
  const flags: FlagDefinitions = { ...GLOBAL_FLAGS, ...command.flags };
  const last = others.at(-1) ?? "";
  const [, inline] = /^--([\w-]+)=/.exec(last) ?? [];
  if (inline !== undefined) return completeFlagValue(inline, flags[inline], `--${inline}=`);
  const before = findFlag(others.at(-2) ?? "", flags);
  if (before && takesNextWord(before[1])) return completeFlagValue(...before, "");
  if (last.startsWith("-"))
    return { suggestions: Object.entries(flags).map(([one, { help }]) => [`--${one}`, help] as const) };
  return completeArgument(getArgumentAt(command, countPositionals(others, flags)), commands);
}

const takesNextWord = ({ type, optionalValue }: FlagDefinition): boolean =>
  type === "string" && !optionalValue;

const listVisibleCommands = (commands: readonly CliCommand[]): CompletionCandidates["suggestions"] =>
  commands.filter(({ hidden }) => !hidden).map(({ name, help }) => [name, help] as const);

/** A flag's value placeholder determines which names are looked up. */
const LOOKUP_PLACEHOLDERS: readonly string[] = [
  "NAMESPACE",
  "CLUSTER",
  "INSTANCE",
  "BACKUP",
  "USER",
] satisfies CompletionLookupKind[];

function completeFlagValue(
  name: string,
  flag: FlagDefinition | undefined,
  prefix: string,
): CompletionCandidates {
  if (flag?.choices) return { suggestions: flag.choices.map((choice) => [`${prefix}${choice}`] as const) };
  if (name === "context") return { suggestions: [], lookup: "CONTEXT" };
  const needsLookup =
    flag?.valueName !== undefined && LOOKUP_PLACEHOLDERS.includes(flag.valueName) && name !== "as";
  return needsLookup
    ? { suggestions: [], lookup: flag.valueName as CompletionLookupKind }
    : { suggestions: [] };
}

function getArgumentAt({ args = [] }: CliCommand, position: number): PositionalArgument | undefined {
  const last = args.at(-1);
  return args[position] ?? (last?.repeatable ? last : undefined);
}

/** Counts the positional arguments before the cursor. */
function countPositionals(words: readonly string[], flags: FlagDefinitions): number {
  const finished = words.slice(0, -1);
  return finished.filter((word, at) => {
    const before = findFlag(finished[at - 1] ?? "", flags);
    return !word.startsWith("-") && !(before && takesNextWord(before[1]));
  }).length;
}

function completeArgument(
  word: PositionalArgument | undefined,
  commands: readonly CliCommand[],
): CompletionCandidates {
  if (word?.choices) return { suggestions: word.choices.map((choice) => [choice] as const) };
  if (word?.name === "COMMAND") return { suggestions: listVisibleCommands(commands) };
  if (word?.name === "OPTION") return { suggestions: MYSQL_OPTION_NAMES.map((name) => [name] as const) };
  return word ? { suggestions: [], lookup: word.name } : { suggestions: [] };
}
