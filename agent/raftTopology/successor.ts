/** Determines which member can take over without a long interruption, and why others cannot. */
import { instanceOfMember } from "../../api/kinds/names";
import { LAG_MAX_MS, transferRefusal } from "../raft";
import type { Peer, State } from "../raft/types";
import type { Successor } from "../topology/topology";

/**
 * Selects the requested instance, or by default the one with the least lag. `now` is monotonic time in
 * milliseconds.
 */
export function successorOf(state: State, to: string | undefined, now: number): Successor {
  const { role, durable } = state;
  if (role.role !== "leader" || role.phase !== "open" || to === instanceOfMember(durable.memberId))
    return {
      reason: transferRefusal(state, to, now) ?? `${instanceOfMember(durable.memberId)} is not the primary`,
    };
  if (to !== undefined) {
    const reason = problemOf(state, to, now) ?? transferRefusal(state, to, now);
    return reason === undefined ? { to } : { reason };
  }
  const voters = (durable.config?.voters ?? [])
    .map(instanceOfMember)
    .filter((name) => name !== instanceOfMember(durable.memberId));
  const fit = voters.filter((name) => problemOf(state, name, now) === undefined);
  const best = fit.sort((a, b) => lagOf(state, a) - lagOf(state, b))[0];
  if (best === undefined) {
    const why = voters.map((name) => problemOf(state, name, now)).join("; ");
    return { reason: why === "" ? "there is no other voter to switch over to" : why };
  }
  const reason = transferRefusal(state, best, now);
  return reason === undefined ? { to: best } : { reason };
}

/** Returns a message that explains why the instance cannot take over, or undefined if it can. */
function problemOf(state: State, name: string, now: number): string | undefined {
  const { config, term } = state.durable;
  const id = config?.voters.find((voter) => instanceOfMember(voter) === name);
  if (id === undefined) return notVoter(state, name);
  if (config?.witnesses.includes(id)) return `${name} is a witness and has no data`;
  const peer = peerOf(state, name);
  if (peer === undefined) return `${name} has not responded since the last election`;
  const silentMs = now - peer.answeredAt;
  if (silentMs >= state.tuning.electionMinMs) return `${name} has not responded for ${seconds(silentMs)}`;
  if (peer.receiving !== term) return `${name} is not replicating from the primary yet`;
  if (peer.abstain) return `${name} cannot be elected until it has caught up`;
  const lagMs = peer.health?.lagMs ?? 0;
  if (lagMs > LAG_MAX_MS)
    return `${name} has ${Number.isFinite(lagMs) ? seconds(lagMs) : "an unknown amount"} of replication lag, and writes would be blocked for as long (the limit is ${seconds(LAG_MAX_MS)})`;
  return undefined;
}

function notVoter({ observers, intent, durable }: State, name: string): string {
  const wanted = intent?.members.find((member) => member.name === name);
  if (wanted?.role === "learner") return `${name} is a read replica and cannot become the primary`;
  if (wanted !== undefined || observers.some(({ id }) => instanceOfMember(id) === name))
    return `${name} is not a voter yet`;
  const voters = (durable.config?.voters ?? []).map(instanceOfMember).join(", ");
  return `${name} is not an instance of this cluster; its voters are ${voters}`;
}

function peerOf({ role, durable }: State, name: string): Peer | undefined {
  const id = durable.config?.voters.find((voter) => instanceOfMember(voter) === name);
  return role.role === "leader" && id !== undefined ? role.peers[id] : undefined;
}

const lagOf = (state: State, name: string): number => peerOf(state, name)?.health?.lagMs ?? 0;
const seconds = (ms: number): string =>
  Number.isFinite(ms) ? `${(ms / 1_000).toFixed(1)} s` : "a long time";
