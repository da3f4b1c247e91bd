import type { MemberStatus } from "../../api/wire/memberStatus";
import type { Instance } from "../../testkit/process/cluster";

/** Identifies the user key that seals a member's keyring. The agent reports this only to the controller. */
export async function closedBy(instance: Instance): Promise<string | undefined> {
  const { body } = await instance.ask("GET", "/v1/status");
  return (JSON.parse(body) as MemberStatus).keyring?.closedBy;
}
