/** Fetches query statistics from a member's agent. */
import { messageIn } from "../../../api/wire/schema";
import { STATEMENTS, type Statements } from "../../../api/wire/statements";
import { askAgent, type Member } from "../frame/agent";
import { Failure } from "../frame/failure";
import type { Call } from "../frame/verb";
import { refusalIn } from "./page";

/** @throws CliError if no statistics are available */
export async function statementsOf(
  call: Pick<Call, "world" | "common" | "connect">,
  member: Member,
): Promise<Statements> {
  const answer = await askAgent(call, member, { path: "/v1/statements" });
  const refusal = refusalIn(answer);
  // Released agents that lack this endpoint report it only as text.
  if (refusal?.startsWith("no GET"))
    throw new Failure(
      `the agent of ${member.instance} is too old to collect query statistics; update it with spec.update.agent: now`,
    );
  if (refusal !== undefined)
    throw new Failure(`cannot read query statistics from ${member.instance}: ${refusal}`);
  const told = messageIn(STATEMENTS, answer);
  if (typeof told === "string")
    throw new Failure(`unexpected response from the agent of ${member.instance}: ${told}`);
  if (told.isOff)
    throw new Failure(`no query statistics are available on ${member.instance}: performance_schema is off`);
  return told;
}
