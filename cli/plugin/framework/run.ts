/** Runs one command line: parses it, dispatches it and reports errors. */
import { moveCommandNameFirst, parseCommandLine, parseDurationFlagMs } from "./commandLine";
import { CLI_EXIT_CODES, toCliError, createUsageError } from "./errors";
import { formatProgramHelp, formatCommandHelp } from "./help";
import { CommandOutput, selectColouriser } from "./output";
import type { OutputFormat } from "./flags";
import type { CommandInvocation, KubeconfigConnection, CliCommand, CliHost } from "./command";

/** @returns the exit code; never throws */
export async function runCommandLine(line: readonly string[], world: CliHost): Promise<number> {
  const [name, ...others] = moveCommandNameFirst(line);
  try {
    if (name === undefined || name === "--help" || name === "-h")
      return printHelp(formatProgramHelp(world.program, world.verbs), world);
    const verb = findCommandByName(name, world);
    const { words, rest, common, own } = parseCommandLine(verb, others);
    if (common.help) return printHelp(formatCommandHelp(world.program, verb), world);
    const paint = selectColouriser(world.out, world.environment);
    const output = new CommandOutput(world.out, world.err, common.output as OutputFormat | undefined, paint);
    let connection: Promise<KubeconfigConnection> | undefined;
    const connect = (): Promise<KubeconfigConnection> =>
      (connection ??= world.connect(common, (text) => output.printNotice(text)));
    const waitTimeout: unknown = own["wait-timeout"];
    const waitLimitMs =
      typeof waitTimeout === "string" ? parseDurationFlagMs("wait-timeout", waitTimeout) : undefined;
    const call: CommandInvocation = {
      words,
      rest,
      switches: own,
      common,
      output,
      world,
      connect,
      waitLimitMs,
    };
    const code = (await verb.run(call)) ?? CLI_EXIT_CODES.done;
    return world.signal.aborted ? CLI_EXIT_CODES.interrupted : code;
  } catch (error) {
    return reportError(error, world);
  }
}

function reportError(error: unknown, world: CliHost): number {
  if (world.signal.aborted) return CLI_EXIT_CODES.interrupted;
  const { message, exit } = toCliError(error);
  const paint = selectColouriser(world.err, world.environment);
  new CommandOutput(world.out, world.err, undefined, paint).printNotice(
    `${paint("bad", "error:")} ${message.replace(/\s*\n\s*/g, "; ")}`,
  );
  return exit;
}

/** @throws CliError that suggests a similar name */
export function findCommandByName(
  name: string,
  { program, verbs }: Pick<CliHost, "program" | "verbs">,
): CliCommand {
  const found = verbs.find((one) => one.name === name);
  if (found) return found;
  if (name.startsWith("-"))
    throw createUsageError(
      `flags must follow the command name, for example: ${program.name} ${verbs[0]?.name ?? ""} ${name}`,
    );
  const near = verbs.find((one) => !one.hidden && (one.name.startsWith(name) || name.startsWith(one.name)));
  const hint = near ? `did you mean ${near.name}?` : `run "${program.name} help" to list the commands`;
  throw createUsageError(`unknown command ${JSON.stringify(name)}; ${hint}`);
}

function printHelp(lines: readonly string[], world: CliHost): number {
  new CommandOutput(
    world.out,
    world.err,
    undefined,
    selectColouriser(world.out, world.environment),
  ).printLines(lines);
  return CLI_EXIT_CODES.done;
}
