/** Runs one command line: parses it, dispatches it and reports errors. */
import { readLine } from "./commandLine";
import { EXIT, failureOf, misused } from "./failure";
import { overview, pageOf } from "./help";
import { Output, paintFor } from "./output";
import type { Format } from "./switches";
import type { Call, Connection, Verb, World } from "./verb";

/** @returns the exit code; never throws */
export async function run(line: readonly string[], world: World): Promise<number> {
  const [name, ...others] = line;
  try {
    if (name === undefined || name === "--help" || name === "-h")
      return show(overview(world.program, world.verbs), world);
    const verb = verbNamed(name, world);
    const { words, rest, common, own } = readLine(verb, others);
    if (common.help) return show(pageOf(world.program, verb), world);
    const paint = paintFor(world.out, world.environment);
    const output = new Output(world.out, world.err, common.output as Format | undefined, paint);
    let connection: Promise<Connection> | undefined;
    const connect = (): Promise<Connection> =>
      (connection ??= world.connect(common, (text) => output.note(text)));
    const call: Call = { words, rest, switches: own, common, output, world, connect };
    const code = (await verb.run(call)) ?? EXIT.done;
    return world.signal.aborted ? EXIT.interrupted : code;
  } catch (error) {
    return failed(error, world);
  }
}

function failed(error: unknown, world: World): number {
  if (world.signal.aborted) return EXIT.interrupted;
  const { message, exit } = failureOf(error);
  const paint = paintFor(world.err, world.environment);
  new Output(world.out, world.err, undefined, paint).note(
    `${paint("bad", "error:")} ${message.replace(/\s*\n\s*/g, "; ")}`,
  );
  return exit;
}

/** @throws CliError that suggests a similar name */
export function verbNamed(name: string, { program, verbs }: Pick<World, "program" | "verbs">): Verb {
  const found = verbs.find((one) => one.name === name);
  if (found) return found;
  if (name.startsWith("-"))
    throw misused(
      `flags must follow the command name, for example: ${program.name} ${verbs[0]?.name ?? ""} ${name}`,
    );
  const near = verbs.find((one) => !one.hidden && (one.name.startsWith(name) || name.startsWith(one.name)));
  const hint = near ? `did you mean ${near.name}?` : `run "${program.name} help" to list the commands`;
  throw misused(`unknown command ${JSON.stringify(name)}; ${hint}`);
}

function show(lines: readonly string[], world: World): number {
  new Output(world.out, world.err, undefined, paintFor(world.out, world.environment)).lines(lines);
  return EXIT.done;
}
