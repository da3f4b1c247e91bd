/** Lists the members that recently replied to the leader's heartbeats, with the health that they reported. */
import { instanceOfMember } from "../../api/kinds/names";
import type { State } from "../raft/types";
import type { Reader } from "../topology/member";

/** `now` is monotonic time in milliseconds. */
export function readersOf({ role, durable, tuning }: State, now: number): readonly Reader[] {
  if (role.role !== "leader") return [];
  const silentMs = 2 * tuning.electionMaxMs;
  return Object.values(role.peers).flatMap(({ id, answeredAt, health, receiving }) => {
    if (health === undefined || now - answeredAt > silentMs) return [];
    const { address, serving, lagMs } = health;
    return [
      { instance: instanceOfMember(id), ip: address, serving, lagMs, follows: receiving === durable.term },
    ];
  });
}
