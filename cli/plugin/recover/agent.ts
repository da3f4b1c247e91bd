/** Calls the agents' quorum recovery endpoint. */
import type { Recovered, RecoverPlan, RecoverRequest } from "../../../api/wire/recovery";
import { askAgent, type Member } from "../frame/agent";
import type { Call } from "../frame/verb";
import type { Answer } from "./plans";

type Told = Partial<RecoverPlan & Recovered & { readonly reason: string }>;

/** @throws if the agent cannot be reached */
const tell = (
  call: Pick<Call, "world" | "common" | "connect">,
  member: Member,
  body: RecoverRequest,
): Promise<Told> => askAgent(call, member, { path: "/v1/recover", body }) as Promise<Told>;

export async function planOf(
  call: Pick<Call, "world" | "common" | "connect">,
  member: Member,
): Promise<Answer> {
  const { instance } = member;
  try {
    const answer = await tell(call, member, { step: "plan" });
    return answer.token === undefined
      ? { instance, refused: answer.reason ?? "no reason given" }
      : { instance, plan: answer as RecoverPlan };
  } catch (error) {
    return { instance, silent: (error as Error).message };
  }
}

/** @returns the new cluster ID, or the reason why the agent rejected the request */
export async function execute(
  call: Pick<Call, "world" | "common" | "connect">,
  member: Member,
  token: string,
): Promise<{ readonly clusterId: string } | { readonly refused: string }> {
  const { clusterId, reason } = await tell(call, member, { step: "execute", token, acceptDataLoss: true });
  return clusterId === undefined ? { refused: reason ?? "no reason given" } : { clusterId };
}
