/** Describes to users what the member is doing or waiting for. Every state has exactly one description. */
import { instanceOfMember } from "../../api/kinds/names";
import { changeWaitsFor } from "../raft";
import { lastTermOf } from "../raft/logComparison";
import type { Candidate, Follower, Leader, State } from "../raft/types";
import type { Slowed } from "./catchUp";

export interface Behind {
  /** The replication lag from mysqld's snapshot. */
  readonly lagMs?: number;
  /** The cause of the lag. */
  readonly lagsFor?: string;
  /** The configured delay of a delayed replica. */
  readonly delayMs?: number;
  /** mysqld has not caught up since it started. */
  readonly catchingUp?: boolean;
  /** mysqld is rejecting clients. */
  readonly offline?: boolean;
  /** MySQL's error, if the receiver or applier is not running. */
  readonly broken?: string;
  /** On a healthy primary: since when (RFC 3339) all writers have been waiting, and for what. */
  readonly blocked?: { readonly since: string; readonly by: string };
  /** On a primary: the replicas that writes are throttled for. */
  readonly catchUp?: Slowed;
  /** On a primary whose pod is being evicted: how long it keeps serving. */
  readonly drainDelayMs?: number;
  /** Describes the clients that are rejected because no connection is free. */
  readonly crowd?: string;
}

/** MySQL's errors are truncated, because the rest quotes the statement from the binary log. */
const BROKEN_MAX = 400;

/** Returns the MySQL error that prevents the member from serving, if there is one. */
export function startOrPromotionError({ mysqld, startError, promotionFailures }: State): string | undefined {
  if (startError !== undefined && mysqld !== "running") return startError.slice(0, BROKEN_MAX);
  return promotionFailures && `elected, it could not open: ${promotionFailures.reason.slice(0, BROKEN_MAX)}`;
}

export function phaseSentence(state: State, behind: Behind = {}): string {
  const { durable, role } = state;
  if (role.role === "leader") return `${leaderSentence(state, role, behind)}${crowded(behind)}`;
  if (state.shuttingDown) return "stops mysqld and ends";
  if (durable.quarantined !== "")
    return `diverged: holds ${durable.quarantined}, which no leader has; serves nothing until it is rebuilt${policy(state)}`;
  if (durable.config === undefined) return joiningSentence(state);
  const mysqld = mysqldSentence(state);
  if (mysqld !== undefined) return mysqld;
  if (role.role !== "follower") return candidateSentence(state, role);
  return followerSentence(state, role, behind);
}

const crowded = ({ crowd }: Behind): string => (crowd === undefined ? "" : `; ${crowd}`);

const policy = ({ intent }: State): string =>
  intent?.rebuildDiverged === true ? ", which its policy tries once an hour" : "";

function leaderSentence(state: State, role: Leader, { blocked, catchUp, drainDelayMs }: Behind): string {
  const term = state.durable.term;
  const k = state.durable.config?.k ?? 0;
  const needs = k === 1 ? "1 replica" : `${k} replicas`;
  switch (role.phase) {
    case "draining":
      return `elected in term ${term}; applies what it had received`;
    case "arming":
      return `elected in term ${term}; sets up semi-synchronous replication`;
    case "gathering":
      return `elected in term ${term}; waits for ${needs} to replicate from it`;
    case "barrier":
      return `elected in term ${term}; waits for ${needs} to acknowledge its first transaction`;
    case "leasing":
      return `elected in term ${term}; waits for a majority to confirm its lease`;
    case "opening":
      return `elected in term ${term}; opens for writes`;
    case "open":
      return `primary of term ${term}, open for writes${changing(role)}${waitingFor(blocked)}${slowedFor(catchUp)}${evicted(drainDelayMs)}`;
    case "quiescing":
      return `hands over term ${term}${role.transferTo ? ` to ${role.transferTo}` : ""}; lets waiting commits end`;
  }
}

const waitingFor = (blocked: Behind["blocked"]): string =>
  blocked === undefined ? "" : `; since ${blocked.since} writes wait for ${blocked.by}`;

const slowedFor = (catchUp: Behind["catchUp"]): string =>
  catchUp === undefined
    ? ""
    : `; commits take ${Math.ceil(catchUp.delayMs)} ms longer for ${catchUp.instances.join(", ")} to catch up (failover.catchUpDelay)`;

const evicted = (ms: number | undefined): string =>
  ms === undefined
    ? ""
    : `; its pod is evicted, and it hands over ${ms / 1_000} s after that (failover.drainDelay)`;

function changing({ change }: Leader): string {
  if (change === undefined) return "";
  const name = instanceOfMember(change.member);
  const what = {
    add: `takes in ${name}`,
    remove: `lets go of ${name}`,
    guard: "makes commits wait for replicas",
  };
  return `; ${what[change.kind]}: waits for ${changeWaitsFor(change)}`;
}

function joiningSentence(state: State): string {
  const { intent, hellos, mysqld, durable, dataless } = state;
  const witness = dataless ? "witness; " : "";
  if (intent === undefined) return `${witness}waits for the controller's first intent`;
  if (intent.initialised) return `${witness}waits for the leader to take it into the cluster`;
  if (mysqld !== "running" && !dataless) {
    const cause = startOrPromotionError(state);
    return cause === undefined ? "initialises its data directory and starts mysqld" : `${cause}; tries again`;
  }
  const self = instanceOfMember(durable.memberId);
  if (state.restored === true)
    return lastTermOf(state.received, intent.clusterId) > 0
      ? "its data are a backup of this very cluster; waits for a cluster with an id of its own"
      : "forms the new cluster with the data of its backup";
  if (intent.restored === true && intent.members.find(({ role }) => role === "voter")?.name === self)
    return "its volume lacks the data of the backup that the cluster begins with; waits for the restore";
  const missing = intent.members
    .filter(({ name, role }) => role !== "learner" && name !== self && hellos[name]?.empty !== true)
    .map(({ name }) => name);
  if (missing.length === 0) return `${witness}forms the new cluster`;
  return `${witness}waits for ${missing.join(", ")} to form the new cluster`;
}

function dataLostSentence({ intent }: State): string {
  const learners = intent?.members.filter(({ role }) => role === "learner") ?? [];
  const names = learners.map(({ name }) => name).join(", ");
  const other = names === "" ? "" : ` (a read replica may: save what ${names} has first)`;
  return `its data directory is gone or empty, and no other voter has a copy${other}; serves nothing until you put the data back`;
}

function mysqldSentence(state: State): string | undefined {
  if (state.dataLost) return dataLostSentence(state);
  if (state.startError !== undefined && (state.mysqld === "starting" || state.mysqld === "down"))
    return `${startOrPromotionError(state)}; tries again`;
  switch (state.mysqld) {
    case "cloning":
      return "takes a clone of another member's data";
    case "rewinding":
      return "cuts off the transactions that the new primary lacks, then starts mysqld";
    case "starting":
      return "starts mysqld";
    case "down":
      if (state.durable.cloning) return "its data cannot be used; waits for a leader to clone from";
      if (state.deadlines.recover !== undefined)
        return "was primary when mysqld stopped; starts it when it hears a newer primary, or from a majority that there is none";
      return isWitness(state) ? undefined : "mysqld is down; about to start it";
    case "running":
      return undefined;
  }
}

function candidateSentence(state: State, role: Candidate): string {
  const { durable } = state;
  const needed = Math.floor((durable.config?.voters.length ?? 1) / 2) + 1;
  const votes = `${role.votes.length} of ${needed} votes`;
  if (role.role === "preCandidate")
    return `hears no leader; asks who would elect it in term ${role.term} (${votes})${fallen(state)}`;
  return `stands for election in term ${role.term} (${votes})${fallen(state)}`;
}

const fallen = (state: State): string =>
  state.promotionFailures === undefined ? "" : `; ${startOrPromotionError(state)}`;

function followerSentence(state: State, role: Follower, behind: Behind): string {
  const { durable, ballot } = state;
  if (ballot) return `votes on ${instanceOfMember(ballot.request.from)} in term ${ballot.request.term}`;
  if (role.leader === undefined) return leaderlessSentence(state);
  const leader = instanceOfMember(role.leader);
  if (isWitness(state)) return `witness; hears ${leader}, primary of term ${durable.term}`;
  if (role.follow === "asked") return `turns its replication towards ${leader}`;
  if (role.follow === "no") return `hears ${leader}; waits to replicate from it`;
  return replicaSentence(leader, durable.abstain, behind);
}

function replicaSentence(leader: string, isAbstaining: boolean, behind: Behind): string {
  const { lagMs, lagsFor, delayMs = 0, broken } = behind;
  if (broken !== undefined)
    return `does not replicate from ${leader}, and tries again: ${broken.slice(0, BROKEN_MAX)}`;
  if (delayMs > 0) return `replicates from ${leader}, ${(delayMs / 1000).toFixed(0)} s late on purpose`;
  const lag = lagMs === undefined || lagMs < 1000 ? "" : `, ${(lagMs / 1000).toFixed(1)} s behind`;
  const abstains = isAbstaining ? "; abstains from elections until it has caught up" : "";
  const why = lagsFor === undefined ? "" : `; ${lagsFor}`;
  return `replicates from ${leader}${lag}${why}${readyWhen(behind)}${abstains}${crowded(behind)}`;
}

function readyWhen({ catchingUp, offline }: Behind): string {
  if (catchingUp) return "; ready when it has caught up";
  return offline ? "; ready when no client comes here to write any more" : "";
}

function leaderlessSentence(state: State): string {
  const { durable, intent } = state;
  if (intent?.stopped === true) return "the cluster is stopped: nobody leads; waits for its pod's end";
  return durable.abstain ? "hears no leader; abstains from standing" : `hears no leader yet${fallen(state)}`;
}

function isWitness({ durable, dataless }: State): boolean {
  return dataless || (durable.config?.witnesses.includes(durable.memberId) ?? false);
}
