/** Computes the completion candidates at the cursor. */
import { MYSQL_OPTION_NAMES } from "../../../api/mysql/options";
import { GLOBAL_FLAGS, type FlagDefinition, type FlagDefinitions } from "../framework/flags";
import type { CliCommand, PositionalArgument } from "../framework/command";

/** A kind of name that must be looked up in the API server or the kubeconfig. */
export type CompletionLookupKind = PositionalArgument["name"] | "NAMESPACE" | "CONTEXT";

export interface CompletionCandidates {
  /** The candidates, each with an optional description. */
  readonly words: readonly (readonly [word: string, help?: string])[];
  readonly ask?: CompletionLookupKind;
}

/** @param line the arguments after `kubectl porpoise`, ending with the one being typed */
export function computeCompletions(
  line: readonly string[],
  verbs: readonly CliCommand[],
): CompletionCandidates {
  const [name = "", ...others] = line;
  if (others.length === 0) return { words: listVisibleCommands(verbs) };
  const verb = verbs.find((one) => one.name === name);
  return !verb || others.slice(0, -1).includes("--")
    ? { words: [] }
    : completeAfterCommand(verb, others, verbs);
}

function completeAfterCommand(
  verb: CliCommand,
  others: readonly string[],
  verbs: readonly CliCommand[],
): CompletionCandidates {
  const switches: FlagDefinitions = { ...GLOBAL_FLAGS, ...verb.switches };
  const last = others.at(-1) ?? "";
  const [, inline] = /^--([\w-]+)=/.exec(last) ?? [];
  if (inline !== undefined) return completeFlagValue(inline, switches[inline], `--${inline}=`);
  const before = findFlag(others.at(-2) ?? "", switches);
  if (before && takesNextWord(before[1])) return completeFlagValue(...before, "");
  if (last.startsWith("-"))
    return { words: Object.entries(switches).map(([one, { help }]) => [`--${one}`, help] as const) };
  return completeArgument(getArgumentAt(verb, countPositionals(others, switches)), verbs);
}

const takesNextWord = ({ type, optionalValue }: FlagDefinition): boolean =>
  type === "string" && !optionalValue;

const listVisibleCommands = (verbs: readonly CliCommand[]): CompletionCandidates["words"] =>
  verbs.filter(({ hidden }) => !hidden).map(({ name, help }) => [name, help] as const);

function findFlag(word: string, switches: FlagDefinitions): readonly [string, FlagDefinition] | undefined {
  return Object.entries(switches).find(
    ([name, { short }]) => word === `--${name}` || (short !== undefined && word === `-${short}`),
  );
}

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
  if (flag?.choices) return { words: flag.choices.map((choice) => [`${prefix}${choice}`] as const) };
  if (name === "context") return { words: [], ask: "CONTEXT" };
  const needsLookup = flag?.value !== undefined && LOOKUP_PLACEHOLDERS.includes(flag.value) && name !== "as";
  return needsLookup ? { words: [], ask: flag.value as CompletionLookupKind } : { words: [] };
}

function getArgumentAt({ words = [] }: CliCommand, position: number): PositionalArgument | undefined {
  const last = words.at(-1);
  return words[position] ?? (last?.many ? last : undefined);
}

/** Counts the positional arguments before the cursor. */
function countPositionals(words: readonly string[], switches: FlagDefinitions): number {
  const finished = words.slice(0, -1);
  return finished.filter((word, at) => {
    const before = findFlag(finished[at - 1] ?? "", switches);
    return !word.startsWith("-") && !(before && takesNextWord(before[1]));
  }).length;
}

function completeArgument(
  word: PositionalArgument | undefined,
  verbs: readonly CliCommand[],
): CompletionCandidates {
  if (word?.choices) return { words: word.choices.map((choice) => [choice] as const) };
  if (word?.name === "COMMAND") return { words: listVisibleCommands(verbs) };
  if (word?.name === "OPTION") return { words: MYSQL_OPTION_NAMES.map((name) => [name] as const) };
  return word ? { words: [], ask: word.name } : { words: [] };
}
