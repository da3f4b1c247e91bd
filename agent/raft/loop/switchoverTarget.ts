/** Determines which member can take over without a long interruption, and why others cannot. */
import { getInstanceName } from "../../../api/kinds/names";
import { MAX_SWITCHOVER_LAG_MS, findSwitchoverBlocker } from "../core";
import { isPeerStallingAlone } from "../core/repeatedStalls";
import type { PeerProgress, RaftState } from "../core/types";
import type { SwitchoverTargetResult } from "../../topology/topology";

/**
 * Selects the requested instance, or by default the one with the least lag. `now` is monotonic time in
 * milliseconds.
 */
export function selectRaftSwitchoverTarget(
  state: RaftState,
  to: string | undefined,
  now: number,
): SwitchoverTargetResult {
  const { role, durable } = state;
  if (role.role !== "leader" || role.phase !== "open" || to === getInstanceName(durable.memberId))
    return {
      reason:
        findSwitchoverBlocker(state, to, now) ?? `${getInstanceName(durable.memberId)} is not the primary`,
    };
  if (to !== undefined) {
    const reason = findTargetBlocker(state, to, now) ?? findSwitchoverBlocker(state, to, now);
    return reason === undefined ? { to } : { reason };
  }
  const voters = (durable.config?.voters ?? [])
    .map(getInstanceName)
    .filter((name) => name !== getInstanceName(durable.memberId));
  const eligible = voters.filter((name) => findTargetBlocker(state, name, now) === undefined);
  const best = eligible.sort((a, b) => getLagMs(state, a) - getLagMs(state, b))[0];
  if (best === undefined) {
    const blockers = voters.map((name) => findTargetBlocker(state, name, now)).join("; ");
    return { reason: blockers === "" ? "there is no other voter to switch over to" : blockers };
  }
  const reason = findSwitchoverBlocker(state, best, now);
  return reason === undefined ? { to: best } : { reason };
}

/** Returns a message that explains why the instance cannot take over, or undefined if it can. */
function findTargetBlocker(state: RaftState, name: string, now: number): string | undefined {
  const { config } = state.durable;
  const id = config?.voters.find((voter) => getInstanceName(voter) === name);
  if (id === undefined) return describeNonVoter(state, name);
  if (config?.witnesses.includes(id)) return `${name} is a witness and has no data`;
  const peer = findPeer(state, name);
  if (peer === undefined) return `${name} has not responded since the last election`;
  return findPeerBlocker(state, peer, now);
}

function findPeerBlocker(state: RaftState, peer: PeerProgress, now: number): string | undefined {
  const name = getInstanceName(peer.id);
  const silentMs = now - peer.lastReplyAt;
  if (silentMs >= state.tuning.electionMinMs)
    return `${name} has not responded for ${formatSeconds(silentMs)}`;
  if (peer.isCorrupt === true) return `${name} has corrupt data`;
  if (peer.health?.isApplierStopped === true) return `the replication applier of ${name} has stopped`;
  if (isPeerStallingAlone(state, peer, now)) return `${name} keeps stalling`;
  if (peer.receivingTerm !== state.durable.term) return `${name} is not replicating from the primary yet`;
  if (peer.abstain) return `${name} cannot be elected until it has caught up`;
  return findLagBlocker(name, peer.health?.lagMs ?? 0);
}

/** Explains why the instance has too much lag to take over. The limit is the same in every topology. */
export function findLagBlocker(name: string, lagMs: number): string | undefined {
  if (lagMs > MAX_SWITCHOVER_LAG_MS)
    return `${name} has ${Number.isFinite(lagMs) ? formatSeconds(lagMs) : "an unknown amount"} of replication lag, and writes would be blocked for as long (the limit is ${formatSeconds(MAX_SWITCHOVER_LAG_MS)})`;
  return undefined;
}

function describeNonVoter({ nonVoters, intent, durable }: RaftState, name: string): string {
  const intended = intent?.members.find((member) => member.name === name);
  if (intended?.role === "learner") return `${name} is a read replica and cannot become the primary`;
  if (intended !== undefined || nonVoters.some(({ id }) => getInstanceName(id) === name))
    return `${name} is not a voter yet`;
  const voters = (durable.config?.voters ?? []).map(getInstanceName).join(", ");
  return `${name} is not an instance of this cluster; its voters are ${voters}`;
}

function findPeer({ role, durable }: RaftState, name: string): PeerProgress | undefined {
  const id = durable.config?.voters.find((voter) => getInstanceName(voter) === name);
  return role.role === "leader" && id !== undefined ? role.peers[id] : undefined;
}

const getLagMs = (state: RaftState, name: string): number => findPeer(state, name)?.health?.lagMs ?? 0;
const formatSeconds = (ms: number): string =>
  Number.isFinite(ms) ? `${(ms / 1_000).toFixed(1)} s` : "a long time";
