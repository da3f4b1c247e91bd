/** Computes the completion candidates at the cursor. */
import { OPTION_NAMES } from "../../../api/mysql/options";
import { COMMON, type Switch, type Switches } from "../frame/switches";
import type { Verb, Word } from "../frame/verb";

/** A kind of name that must be looked up in the API server or the kubeconfig. */
export type Asked = Word["name"] | "NAMESPACE" | "CONTEXT";

export interface Completion {
  /** The candidates, each with an optional description. */
  readonly words: readonly (readonly [word: string, help?: string])[];
  readonly ask?: Asked;
}

/** @param line the arguments after `kubectl porpoise`, ending with the one being typed */
export function completionOf(line: readonly string[], verbs: readonly Verb[]): Completion {
  const [name = "", ...others] = line;
  if (others.length === 0) return { words: shown(verbs) };
  const verb = verbs.find((one) => one.name === name);
  return !verb || others.slice(0, -1).includes("--") ? { words: [] } : behind(verb, others, verbs);
}

function behind(verb: Verb, others: readonly string[], verbs: readonly Verb[]): Completion {
  const switches: Switches = { ...COMMON, ...verb.switches };
  const last = others.at(-1) ?? "";
  const [, inline] = /^--([\w-]+)=/.exec(last) ?? [];
  if (inline !== undefined) return valuesOf(inline, switches[inline], `--${inline}=`);
  const before = switchNamed(others.at(-2) ?? "", switches);
  if (before && takesNextWord(before[1])) return valuesOf(...before, "");
  if (last.startsWith("-"))
    return { words: Object.entries(switches).map(([one, { help }]) => [`--${one}`, help] as const) };
  return wordsOf(wordAt(verb, positionOf(others, switches)), verbs);
}

const takesNextWord = ({ type, optionalValue }: Switch): boolean => type === "string" && !optionalValue;

const shown = (verbs: readonly Verb[]): Completion["words"] =>
  verbs.filter(({ hidden }) => !hidden).map(({ name, help }) => [name, help] as const);

function switchNamed(word: string, switches: Switches): readonly [string, Switch] | undefined {
  return Object.entries(switches).find(
    ([name, { short }]) => word === `--${name}` || (short !== undefined && word === `-${short}`),
  );
}

/** A flag's value placeholder determines which names are looked up. */
const ASKED: readonly string[] = ["NAMESPACE", "CLUSTER", "INSTANCE", "BACKUP", "USER"] satisfies Asked[];

function valuesOf(name: string, one: Switch | undefined, prefix: string): Completion {
  if (one?.choices) return { words: one.choices.map((choice) => [`${prefix}${choice}`] as const) };
  if (name === "context") return { words: [], ask: "CONTEXT" };
  const isAsked = one?.value !== undefined && ASKED.includes(one.value) && name !== "as";
  return isAsked ? { words: [], ask: one.value as Asked } : { words: [] };
}

function wordAt({ words = [] }: Verb, position: number): Word | undefined {
  const last = words.at(-1);
  return words[position] ?? (last?.many ? last : undefined);
}

/** Counts the positional arguments before the cursor. */
function positionOf(words: readonly string[], switches: Switches): number {
  const finished = words.slice(0, -1);
  return finished.filter((word, at) => {
    const before = switchNamed(finished[at - 1] ?? "", switches);
    return !word.startsWith("-") && !(before && takesNextWord(before[1]));
  }).length;
}

function wordsOf(word: Word | undefined, verbs: readonly Verb[]): Completion {
  if (word?.choices) return { words: word.choices.map((choice) => [choice] as const) };
  if (word?.name === "COMMAND") return { words: shown(verbs) };
  if (word?.name === "OPTION") return { words: OPTION_NAMES.map((name) => [name] as const) };
  return word ? { words: [], ask: word.name } : { words: [] };
}
