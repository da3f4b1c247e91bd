/** Formats help in kubectl's layout: description, examples, flags and usage. */
import type { FlagDefinition, FlagDefinitions } from "./flags";
import { formatTextTable } from "./output";
import type { CliProgram } from "./program";
import type { CliCommand } from "./command";

const MAX_LINE_LENGTH = 100;

export function formatProgramHelp(
  { name: program, about, common }: CliProgram,
  commands: readonly CliCommand[],
): string[] {
  const rows = commands.filter(({ hidden }) => !hidden).map(({ name, help }) => [name, help]);
  return [
    about,
    ...formatSection("Commands", formatTextTable(rows)),
    ...formatSection("Global flags", formatFlags(common)),
    ...formatSection("Usage", [`${program} COMMAND [flags]`]),
    "",
    `Run "${program} COMMAND --help" for a command's examples and flags.`,
  ];
}

export function formatCommandHelp({ name: program, common }: CliProgram, command: CliCommand): string[] {
  const { help, description = [], examples, switches, words = [] } = command;
  const argumentChoices = words.flatMap(({ name, choices }) =>
    choices ? [`${name} is one of: ${choices.join(", ")}.`] : [],
  );
  return [
    `${help}.`,
    ...[...description, ...argumentChoices].flatMap((text) => ["", ...wrapText(text, MAX_LINE_LENGTH)]),
    ...formatSection("Examples", examples?.trim().replaceAll("\n#", "\n\n#").split("\n") ?? []),
    ...formatSection("Flags", formatFlags(switches)),
    ...formatSection("Global flags", formatFlags(common)),
    ...formatSection("Usage", [`${program} ${formatUsage(command)}`]),
  ];
}

const formatSection = (title: string, lines: readonly string[]): string[] =>
  lines.length === 0 ? [] : ["", `${title}:`, ...lines.map((line) => `  ${line}`.trimEnd())];

/** Returns, for example, "status [CLUSTER] [flags]". */
function formatUsage({ name, words = [], rest }: CliCommand): string {
  const positionals = words.map(({ name: placeholder, many, optional }) => {
    const text = many ? `${placeholder}...` : placeholder;
    return optional ? `[${text}]` : text;
  });
  return [name, ...positionals, "[flags]", ...(rest === undefined ? [] : [`[-- ${rest}]`])].join(" ");
}

function formatFlags(flags: FlagDefinitions): string[] {
  const rows = Object.entries(flags).map(([name, flag]) => ({
    syntax: formatFlagSyntax(name, flag),
    text: describeFlag(flag),
  }));
  // The section's indentation and the gap between the columns take five characters.
  const width = MAX_LINE_LENGTH - 5 - Math.max(0, ...rows.map(({ syntax }) => syntax.length));
  return formatTextTable(
    rows.flatMap(({ syntax, text }) =>
      wrapText(text, width).map((line, index) => [index === 0 ? syntax : "", line]),
    ),
  );
}

function formatFlagSyntax(name: string, { short, value, optionalValue }: FlagDefinition): string {
  const flag = `${short === undefined ? "    " : `-${short}, `}--${name}`;
  if (value === undefined) return flag;
  return optionalValue ? `${flag}[=${value}]` : `${flag}=${value}`;
}

const describeFlag = ({ help, choices, multiple, defaultText }: FlagDefinition): string =>
  [
    help,
    choices && `One of: ${choices.join(", ")}.`,
    multiple && "Can be repeated.",
    defaultText && `(default: ${defaultText})`,
  ]
    .filter(Boolean)
    .join(" ");

/** Breaks at spaces, but keeps "(default:" together with its value. */
function wrapText(text: string, width: number): string[] {
  const lines: string[] = [];
  for (const word of text.split(/(?<!\(default:) /)) {
    const last = lines.at(-1);
    if (last !== undefined && last.length + 1 + word.length <= width)
      lines[lines.length - 1] = `${last} ${word}`;
    else lines.push(word);
  }
  return lines;
}
