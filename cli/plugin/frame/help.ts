/** The pages of help. Pure. */
import type { Switch, Switches } from "./switches";
import { table } from "./output";
import type { Program } from "./program";
import type { Verb } from "./verb";

export function overview({ name: program, about, common }: Program, verbs: readonly Verb[]): string[] {
  return [
    about,
    "",
    `  ${program} VERB [switches]`,
    "",
    ...table(
      verbs.filter(({ hidden }) => !hidden).map(({ name, help }) => [name, help]),
      "  ",
    ),
    "",
    `${program} help VERB explains one of them. kubectl's own switches (${someOf(common)} …) work on each.`,
  ];
}

/** "-n, -A, -o, --context, --cluster" */
const someOf = (switches: Switches): string =>
  Object.entries(switches)
    .slice(0, 5)
    .map(([name, { short }]) => (short === undefined ? `--${name}` : `-${short}`))
    .join(", ");

export function pageOf({ name: program, common }: Program, verb: Verb): string[] {
  const own = switchLines(verb.switches);
  return [
    `${verb.help}.`,
    "",
    `  ${program} ${usageOf(verb)}`,
    ...(verb.more === undefined ? [] : ["", ...verb.more.trim().split("\n")]),
    ...(own.length === 0 ? [] : ["", "Switches:", ...own]),
    "",
    "As for kubectl:",
    ...switchLines(common),
  ];
}

/** "status [CLUSTER] [switches]" */
export function usageOf({ name, words = [], rest }: Verb): string {
  const each = words.map(({ name: word, many, optional }) => {
    const written = many ? `${word} …` : word;
    return optional ? `[${written}]` : written;
  });
  return [name, ...each, "[switches]", ...(rest === undefined ? [] : [`[-- ${rest}]`])].join(" ");
}

function switchLines(switches: Switches): string[] {
  return table(
    Object.entries(switches).map(([name, one]) => [written(name, one), meaning(one)]),
    "  ",
  );
}

function written(name: string, { short, value, optionalValue }: Switch): string {
  const flag = `${short === undefined ? "    " : `-${short}, `}--${name}`;
  if (value === undefined) return flag;
  return optionalValue ? `${flag}[=${value}]` : `${flag}=${value}`;
}

const meaning = ({ help, choices }: Switch): string =>
  choices === undefined ? help : `${help}: ${choices.join(", ")}`;
