import { parseWireMessage } from "../../../api/wire/schema";
import { TOP_STATEMENTS_SCHEMA, type TopStatementsReport } from "../../../api/wire/statements";
import { callAgentViaExec, type ClusterMemberRef } from "../framework/agent";
import { CliError } from "../framework/errors";
import type { CommandInvocation } from "../framework/command";
import { extractAgentErrorReason } from "./page";

/** @throws CliError if no statistics are available */
export async function fetchQueryStatistics(
  call: Pick<CommandInvocation, "host" | "globalFlags" | "connect">,
  member: ClusterMemberRef,
): Promise<TopStatementsReport> {
  const answer = await callAgentViaExec(call, member, { path: "/v1/statements" });
  const refusal = extractAgentErrorReason(answer);
  if (refusal !== undefined)
    throw new CliError(`cannot read query statistics from ${member.instance}: ${refusal}`);
  const statistics = parseWireMessage(TOP_STATEMENTS_SCHEMA, answer);
  if (typeof statistics === "string")
    throw new CliError(`unexpected response from the agent of ${member.instance}: ${statistics}`);
  if (statistics.isOff)
    throw new CliError(`no query statistics are available on ${member.instance}: performance_schema is off`);
  return statistics;
}
