/**
 * Builds the status that a member reports to users and the controller, from the Raft state and mysqld's
 * snapshot.
 */
import type { MemberStatus, MysqldState } from "../../../api/wire/memberStatus";
import { computeElectionQuorum } from "../../../api/plan/quorum";
import type { MysqldSnapshot } from "../../mysqld/snapshot";
import {
  isAsyncCluster,
  describeMembershipWait,
  buildZoneDurabilityStatus,
  isMysqldStartDeferred,
} from "../core";
import type { RaftState } from "../core/types";
import type { TopologyStatusReport } from "../../topology/member";
import type { ActiveWriteThrottle } from "./catchUp";
import { getLeaseEnd } from "./member";
import { buildMembershipChangeStatus, buildPeerStatuses } from "./peerStatus";
import { getStartOrPromotionError, describeRaftPhase } from "./phase";
import { mayStillAcceptWrites } from "./swapReadiness";
import type { ServingStateInput } from "./serving";

export interface RaftStatusInput extends ServingStateInput {
  /** The same instant as `now`, as Unix time in milliseconds. */
  readonly wall: number;
  readonly snapshot: MysqldSnapshot;
  readonly catchUp?: ActiveWriteThrottle;
  readonly drainDelayMs?: number;
}

export function buildRaftStatusReport(input: RaftStatusInput): TopologyStatusReport {
  const { state, now, wall, snapshot, delayMs = 0, catchingUp } = input;
  const { lagMs, lagsFor, offline, crowd } = snapshot;
  const blocked = buildWritesBlockedStatus(snapshot);
  const details = {
    lagMs,
    lagsFor,
    delayMs,
    catchingUp,
    offline,
    broken: getReplicationError(snapshot),
    isLeaseExpired: isLeaseExpired(input),
    blocked,
    crowd,
  };
  return {
    closed: state.intent?.stopped === true && !mayStillAcceptWrites(state),
    membership: buildMembershipChangeStatus(state, now, wall),
    waitsFor: describeMembershipWait(state, now),
    secondZone: buildZoneDurabilityStatus(state, now),
    lossy: (state.role.role === "leader" && isAsyncCluster(state)) || undefined,
    peers: buildPeerStatuses(state, now),
    phase: describeRaftPhase(state, { ...details, catchUp: input.catchUp, drainDelayMs: input.drainDelayMs }),
    cause: getStartOrPromotionError(state),
    mysqld: getMysqldState(state),
    waitsForOthers: isMysqldStartDeferred(state) || undefined,
    writesBlocked: blocked,
    errant: state.durable.quarantined,
    quorum: buildQuorumStatus(input),
    delayMs: delayMs > 0 ? delayMs : undefined,
  };
}

const isLeaseExpired = ({ state, now }: ServingStateInput): boolean =>
  (getLeaseEnd(state) ?? Infinity) <= now;

/** MySQL keeps the last error even after the failed thread is running again. */
function getReplicationError({ replication }: MysqldSnapshot): string | undefined {
  const { receiver, applier, error } = replication ?? {};
  return receiver === "Yes" && applier === "Yes" ? undefined : error;
}

function buildWritesBlockedStatus({ blocked }: MysqldSnapshot): MemberStatus["writesBlocked"] {
  return blocked && { since: new Date(blocked.since).toISOString(), by: blocked.by };
}

function getMysqldState(state: RaftState): MysqldState {
  if (state.mysqld === "recovering") return "starting";
  const first = state.durable.config === undefined && state.mysqld === "starting" && state.serverUuid === "";
  return first ? "initialising" : state.mysqld;
}

/** Only the leader is in contact with all voters, so a follower reports nothing. */
function buildQuorumStatus({ state, now }: ServingStateInput): MemberStatus["quorum"] {
  const { role, durable, tuning } = state;
  if (role.role !== "leader" || !durable.config) return undefined;
  const voters = durable.config.voters;
  const fresh = (id: string): boolean =>
    id === durable.memberId || (role.peers[id]?.answeredAt ?? -Infinity) > now - tuning.electionMinMs;
  return {
    voters: voters.length,
    needed: computeElectionQuorum(voters.length),
    alive: voters.filter(fresh).length,
  };
}
