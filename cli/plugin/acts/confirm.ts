/** Confirmation prompts for destructive commands. */
import { EXIT, Failure, misused } from "../frame/failure";
import type { Switches } from "../frame/switches";
import type { Call, World } from "../frame/verb";

export const YES = {
  yes: { type: "boolean", short: "y", help: "Skip the confirmation prompt." },
} as const satisfies Switches;

const announced = new WeakSet<Call["output"]>();

/** Names the Kubernetes context on standard error, once per command, before a change or a question. */
export async function announceContext({
  common,
  connect,
  output,
}: Pick<Call, "common" | "connect" | "output">): Promise<void> {
  if (announced.has(output)) return;
  announced.add(output);
  const { context } = await connect();
  output.note(`context ${context}${common.cluster ? `, cluster ${common.cluster}` : ""}`);
}

/** Commands that earlier releases ran without a question ask only here, so unattended scripts keep working. */
export const isInteractive = ({ inputIsTerminal, out, err, environment }: World): boolean =>
  inputIsTerminal && out.isTerminal && err.isTerminal && !environment["CI"];

/** @throws CliError unless the user types `name` or passed --yes */
export async function confirm(call: Call<typeof YES>, name: string): Promise<void> {
  await announceContext(call);
  if (call.switches.yes) return;
  const answer = await call.world.ask(`Type ${name} to confirm: `);
  if (answer === undefined && !call.world.signal.aborted)
    throw misused("cannot ask for confirmation without a terminal; pass --yes to proceed");
  if (answer?.trim() !== name) throw new Failure("not confirmed; nothing was changed", EXIT.failed);
}
