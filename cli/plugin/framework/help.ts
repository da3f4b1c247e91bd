/** Formats help in kubectl's layout: description, examples, flags and usage. */
import type { FlagDefinition, FlagDefinitions } from "./flags";
import { formatTextTable } from "./output";
import type { CliProgram } from "./program";
import type { CliCommand } from "./command";

const MAX_LINE_LENGTH = 100;

export function formatProgramHelp(
  { name: program, summary, globalFlags }: CliProgram,
  commands: readonly CliCommand[],
): string[] {
  const rows = commands.filter(({ hidden }) => !hidden).map(({ name, help }) => [name, help]);
  return [
    summary,
    ...formatSection("Commands", formatTextTable(rows)),
    ...formatSection("Global flags", formatFlags(globalFlags)),
    ...formatSection("Usage", [`${program} COMMAND [flags]`]),
    "",
    `Run "${program} COMMAND --help" for a command's examples and flags.`,
  ];
}

export function formatCommandHelp({ name: program, globalFlags }: CliProgram, command: CliCommand): string[] {
  const { help, description = [], examples, flags, args = [] } = command;
  const argumentChoices = args.flatMap(({ name, choices }) =>
    choices ? [`${name} is one of: ${choices.join(", ")}.`] : [],
  );
  return [
    `${help}.`,
    ...[...description, ...argumentChoices].flatMap((text) => ["", ...wrapText(text, MAX_LINE_LENGTH)]),
    ...formatSection("Examples", examples?.trim().replaceAll("\n#", "\n\n#").split("\n") ?? []),
    ...formatSection("Flags", formatFlags(flags)),
    ...formatSection("Global flags", formatFlags(globalFlags)),
    ...formatSection("Usage", [`${program} ${formatUsage(command)}`]),
  ];
}

const formatSection = (title: string, lines: readonly string[]): string[] =>
  lines.length === 0 ? [] : ["", `${title}:`, ...lines.map((line) => `  ${line}`.trimEnd())];

/** Returns, for example, "status [CLUSTER] [flags]". */
function formatUsage({ name, args = [], trailingArgsName }: CliCommand): string {
  const positionals = args.map(({ name: placeholder, repeatable, optional }) => {
    const text = repeatable ? `${placeholder}...` : placeholder;
    return optional ? `[${text}]` : text;
  });
  return [
    name,
    ...positionals,
    "[flags]",
    ...(trailingArgsName === undefined ? [] : [`[-- ${trailingArgsName}]`]),
  ].join(" ");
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

function formatFlagSyntax(name: string, { short, valueName, optionalValue }: FlagDefinition): string {
  const flag = `${short === undefined ? "    " : `-${short}, `}--${name}`;
  if (valueName === undefined) return flag;
  return optionalValue ? `${flag}[=${valueName}]` : `${flag}=${valueName}`;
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
