import type {
  QuorumRecoveryResult,
  QuorumRecoveryPlan,
  QuorumRecoveryRequest,
  RecoveryRejectionCode,
} from "../../../api/wire/recovery";
import { callAgentViaExec, type ClusterMemberRef } from "../framework/agent";
import type { CommandInvocation } from "../framework/command";
import type { RecoveryPlanResponse } from "./plans";

type RecoverResponse = Partial<
  QuorumRecoveryPlan &
    QuorumRecoveryResult & { readonly reason: string; readonly code: RecoveryRejectionCode }
>;

/** @throws if the agent cannot be reached */
const postRecoverRequest = (
  call: Pick<CommandInvocation, "host" | "globalFlags" | "connect">,
  member: ClusterMemberRef,
  body: QuorumRecoveryRequest,
): Promise<RecoverResponse> =>
  callAgentViaExec(call, member, { path: "/v1/recover", body }) as Promise<RecoverResponse>;

export async function fetchRecoveryPlan(
  call: Pick<CommandInvocation, "host" | "globalFlags" | "connect">,
  member: ClusterMemberRef,
): Promise<RecoveryPlanResponse> {
  const { instance } = member;
  try {
    const answer = await postRecoverRequest(call, member, { step: "plan" });
    return answer.token === undefined
      ? {
          instance,
          refusal: answer.reason ?? "no reason given",
          code: answer.code ?? "NotPossible",
        }
      : { instance, plan: answer as QuorumRecoveryPlan };
  } catch (error) {
    return { instance, connectionError: (error as Error).message };
  }
}

/** @returns the new cluster ID, or the reason why the agent rejected the request */
export async function executeRecoveryPlan(
  call: Pick<CommandInvocation, "host" | "globalFlags" | "connect">,
  member: ClusterMemberRef,
  token: string,
): Promise<{ readonly clusterId: string } | { readonly refusal: string }> {
  const { clusterId, reason } = await postRecoverRequest(call, member, {
    step: "execute",
    token,
    acceptDataLoss: true,
  });
  return clusterId === undefined ? { refusal: reason ?? "no reason given" } : { clusterId };
}
