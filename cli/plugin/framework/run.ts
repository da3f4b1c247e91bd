/** Runs one command line: parses it, dispatches it and reports errors. */
import { moveCommandNameFirst, parseCommandLine, parseDurationFlagMs } from "./commandLine";
import { CLI_EXIT_CODES, toCliError, createUsageError } from "./errors";
import { formatProgramHelp, formatCommandHelp } from "./help";
import { CommandOutput, selectColouriser } from "./output";
import type { OutputFormat } from "./flags";
import type { CommandInvocation, KubeconfigConnection, CliCommand, CliHost } from "./command";

/** @returns the exit code; never throws */
export async function runCommandLine(line: readonly string[], host: CliHost): Promise<number> {
  const [name, ...others] = moveCommandNameFirst(line);
  try {
    if (name === undefined || name === "--help" || name === "-h")
      return printHelp(formatProgramHelp(host.program, host.commands), host);
    const command = findCommandByName(name, host);
    const parsed = parseCommandLine(command, others);
    const { globalFlags, flags } = parsed;
    if (globalFlags.help) return printHelp(formatCommandHelp(host.program, command), host);
    const output = createOutput(host, globalFlags.output as OutputFormat | undefined);
    let connection: Promise<KubeconfigConnection> | undefined;
    const connect = (): Promise<KubeconfigConnection> =>
      (connection ??= host.connect(globalFlags, (text) => output.printNotice(text)));
    const waitTimeout: unknown = flags["wait-timeout"];
    const waitLimitMs =
      typeof waitTimeout === "string" ? parseDurationFlagMs("wait-timeout", waitTimeout) : undefined;
    const call: CommandInvocation = { ...parsed, output, host, connect, waitLimitMs };
    const code = (await command.run(call)) ?? CLI_EXIT_CODES.done;
    return host.signal.aborted ? CLI_EXIT_CODES.interrupted : code;
  } catch (error) {
    return reportError(error, host);
  }
}

const createOutput = ({ out, err, environment }: CliHost, format?: OutputFormat): CommandOutput =>
  new CommandOutput(out, err, format, selectColouriser(out, environment));

function reportError(error: unknown, host: CliHost): number {
  if (host.signal.aborted) return CLI_EXIT_CODES.interrupted;
  const { message, exitCode } = toCliError(error);
  const colourise = selectColouriser(host.err, host.environment);
  // The items and notes of a report keep their own lines.
  const lines = message.split(/\n(?=- |Note: )/).map((line) => line.replace(/\s*\n\s*/g, "; "));
  const output = createOutput(host);
  for (const [index, line] of lines.entries())
    output.printNotice(index === 0 ? `${colourise("bad", "error:")} ${line}` : line);
  return exitCode;
}

/** @throws CliError that suggests a similar name */
export function findCommandByName(
  name: string,
  { program, commands }: Pick<CliHost, "program" | "commands">,
): CliCommand {
  const found = commands.find((one) => one.name === name);
  if (found) return found;
  if (name.startsWith("-"))
    throw createUsageError(
      `flags must follow the command name, for example: ${program.name} ${commands[0]?.name ?? ""} ${name}`,
    );
  const similar = commands.find(
    (one) => !one.hidden && (one.name.startsWith(name) || name.startsWith(one.name)),
  );
  const hint = similar ? `did you mean ${similar.name}?` : `run "${program.name} help" to list the commands`;
  throw createUsageError(`unknown command ${JSON.stringify(name)}; ${hint}`);
}

function printHelp(lines: readonly string[], host: CliHost): number {
  createOutput(host).printLines(lines);
  return CLI_EXIT_CODES.done;
}
