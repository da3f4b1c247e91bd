/**
 * Builds the status that a member reports to users and the controller, from the Raft state and mysqld's
 * snapshot.
 */
import type { MemberStatus, MysqldState } from "../../api/wire/memberStatus";
import { electionQuorum } from "../../api/plan/quorum";
import type { MysqldSnapshot } from "../mysqld/snapshot";
import { isLossy, membershipWaitsFor, secondZoneOf, waitsForLeader } from "../raft";
import type { State } from "../raft/types";
import type { MemberReport } from "../topology/member";
import type { Slowed } from "./catchUp";
import { changeOf, peersOf } from "./peerStatus";
import { startOrPromotionError, phaseSentence } from "./phase";
import type { ServingInput } from "./serving";

export interface ReportInput extends ServingInput {
  /** The same instant as `now`, as Unix time in milliseconds. */
  readonly wall: number;
  readonly snapshot: MysqldSnapshot;
  readonly catchUp?: Slowed;
  readonly drainDelayMs?: number;
}

export function reportOf(input: ReportInput): MemberReport {
  const { state, now, wall, snapshot, delayMs = 0, catchingUp } = input;
  const { lagMs, lagsFor, offline, crowd } = snapshot;
  const blocked = blockedBy(snapshot);
  const behind = { lagMs, lagsFor, delayMs, catchingUp, offline, broken: brokenBy(snapshot), blocked, crowd };
  return {
    closed: state.intent?.stopped === true,
    membership: changeOf(state, now, wall),
    waitsFor: membershipWaitsFor(state, now),
    secondZone: secondZoneOf(state, now),
    lossy: (state.role.role === "leader" && isLossy(state)) || undefined,
    peers: peersOf(state, now),
    phase: phaseSentence(state, { ...behind, catchUp: input.catchUp, drainDelayMs: input.drainDelayMs }),
    cause: startOrPromotionError(state),
    mysqld: mysqldState(state),
    waitsForOthers: waitsForLeader(state) || undefined,
    writesBlocked: blocked,
    errant: state.durable.quarantined,
    quorum: quorumOf(input),
    delayMs: delayMs > 0 ? delayMs : undefined,
  };
}

/** MySQL keeps the last error even after the failed thread is running again. */
function brokenBy({ replication }: MysqldSnapshot): string | undefined {
  const { receiver, applier, error } = replication ?? {};
  return receiver === "Yes" && applier === "Yes" ? undefined : error;
}

function blockedBy({ blocked }: MysqldSnapshot): MemberStatus["writesBlocked"] {
  return blocked && { since: new Date(blocked.since).toISOString(), by: blocked.by };
}

function mysqldState(state: State): MysqldState {
  const first = state.durable.config === undefined && state.mysqld === "starting" && state.serverUuid === "";
  return first ? "initialising" : state.mysqld;
}

/** Only the leader is in contact with all voters, so a follower reports nothing. */
function quorumOf({ state, now }: ServingInput): MemberStatus["quorum"] {
  const { role, durable, tuning } = state;
  if (role.role !== "leader" || !durable.config) return undefined;
  const voters = durable.config.voters;
  const fresh = (id: string): boolean =>
    id === durable.memberId || (role.peers[id]?.answeredAt ?? -Infinity) > now - tuning.electionMinMs;
  return { voters: voters.length, needed: electionQuorum(voters.length), alive: voters.filter(fresh).length };
}
