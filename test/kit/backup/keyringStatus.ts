import type { MemberStatus } from "../../../api/wire/memberStatus";
import type { LoopbackInstance } from "../process/cluster";

/** Identifies the user key that seals a member's keyring. The agent reports this only to the controller. */
export async function readKeyringSealingKeyId(instance: LoopbackInstance): Promise<string | undefined> {
  const { body } = await instance.requestAgent("GET", "/v1/status");
  return (JSON.parse(body) as MemberStatus).keyring?.closedBy;
}
