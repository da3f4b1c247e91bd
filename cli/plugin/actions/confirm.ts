import { CliError, createUsageError } from "../framework/errors";
import type { FlagDefinitions } from "../framework/flags";
import type { CommandInvocation, CliHost } from "../framework/command";

export const YES_FLAG = {
  yes: { type: "boolean", short: "y", help: "Skip the confirmation prompt." },
} as const satisfies FlagDefinitions;

const announced = new WeakSet<CommandInvocation["output"]>();

/** Names the Kubernetes context on standard error, once per command, before a change or a question. */
export async function printKubeContextOnce({
  globalFlags,
  connect,
  output,
}: Pick<CommandInvocation, "globalFlags" | "connect" | "output">): Promise<void> {
  if (announced.has(output)) return;
  announced.add(output);
  const { context } = await connect();
  output.printNotice(`context ${context}${globalFlags.cluster ? `, cluster ${globalFlags.cluster}` : ""}`);
}

/** Commands that earlier releases ran without a question ask only here, so unattended scripts keep working. */
export const isInteractiveTerminal = ({ inputIsTerminal, out, err, environment }: CliHost): boolean =>
  inputIsTerminal && out.isTerminal && err.isTerminal && !environment["CI"];

/** @throws CliError unless the user types `name` or passed --yes */
export async function confirmByTypingName(
  call: CommandInvocation<typeof YES_FLAG>,
  name: string,
): Promise<void> {
  await printKubeContextOnce(call);
  if (call.flags.yes) return;
  const answer = await call.host.prompt(`Type ${name} to confirm: `);
  if (answer === undefined && !call.host.signal.aborted)
    throw createUsageError("cannot ask for confirmation without a terminal; pass --yes to proceed");
  if (answer?.trim() !== name) throw new CliError("not confirmed; nothing was changed");
}
