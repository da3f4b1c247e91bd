/** Fetches query statistics from a member's agent. */
import { messageIn } from "../../../api/wire/schema";
import { STATEMENTS, type Statements } from "../../../api/wire/statements";
import { askAgent, type Member } from "../frame/agent";
import { Failure } from "../frame/failure";
import type { Call } from "../frame/verb";
import { refusalIn } from "./page";

/** @throws Failure if no statistics are available */
export async function statementsOf(
  call: Pick<Call, "world" | "common" | "connect">,
  member: Member,
): Promise<Statements> {
  const answer = await askAgent(call, member, { path: "/v1/statements" });
  const refusal = refusalIn(answer);
  if (refusal?.startsWith("no GET"))
    throw new Failure(`the agent of ${member.instance} is older, and keeps no statements`);
  if (refusal !== undefined) throw new Failure(`${member.instance}: ${refusal}`);
  const told = messageIn(STATEMENTS, answer);
  if (typeof told === "string")
    throw new Failure(`${member.instance} answers what this plugin does not know: ${told}`);
  if (told.isOff)
    throw new Failure(`MySQL counts no statements on ${member.instance}: performance_schema is off`);
  return told;
}
