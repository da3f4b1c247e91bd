/** Builds the status that a group member reports to users and the controller. */
import { getInstanceName } from "../../../api/kinds/names";
import type { PeerStatus } from "../../../api/wire/memberStatus";
import { containsAllGtids, formatMissingGtids, filterRecentReports } from "../core/reports";
import type { DesiredGroupCluster } from "./stateStore";
import type { TopologyStatusReport } from "../../topology/member";
import {
  GROUP_STEP,
  isGroupLeader,
  findGroupLeader,
  findMemberByServerUuid,
  acceptsClientWrites,
  type GroupMemberState,
  type ReceivedGroupMessage,
} from "./state";

export interface GroupStatusInput {
  readonly state: GroupMemberState;
  readonly desired?: DesiredGroupCluster;
  /** Monotonic time in milliseconds. */
  readonly now: number;
}

export function buildGroupStatusReport({ state, desired, now }: GroupStatusInput): TopologyStatusReport {
  const others = filterRecentReports(state.peerReports, now);
  const isLeader = isGroupLeader(state);
  const isDesired = ({ from }: ReceivedGroupMessage): boolean =>
    desired?.members.includes(getInstanceName(from)) !== false;
  return {
    closed: desired?.stopped === true && state.leadership === "none" && !acceptsClientWrites(state),
    group: buildGroupSummary(state, others),
    waitsFor: isLeader && desired ? describeMissingMembers(state, desired, others) : undefined,
    peers: isLeader
      ? state.peerReports.filter(isDesired).map((other) => buildPeerStatus(other, now))
      : undefined,
    phase: describeGroupPhase(state),
    cause: state.startError,
    mysqld: state.durable.cloning && state.observation?.memberState === "joins" ? "cloning" : state.mysqld,
    errant: findErrantGtids(state, others),
    quorum: buildQuorumStatus(state),
  };
}

function buildGroupSummary(
  state: GroupMemberState,
  others: readonly ReceivedGroupMessage[],
): TopologyStatusReport["group"] {
  const { observation, durable } = state;
  if (observation?.memberState !== "in") return undefined;
  const writers = others.filter(({ writes }) => writes).map(({ from }) => from);
  if (acceptsClientWrites(state)) writers.push(durable.memberId);
  return {
    writers: writers.map(getInstanceName).sort(),
    certifying: observation.certificationQueueSize,
    conflicts: observation.conflicts,
  };
}

/** Only a member of the group can count the others, so a member outside it reports nothing. */
function buildQuorumStatus({ observation }: GroupMemberState): TopologyStatusReport["quorum"] {
  const members = observation?.members ?? [];
  if (members.length === 0) return undefined;
  const alive = members.filter(({ state }) => state === "ONLINE").length;
  return { voters: members.length, needed: Math.floor(members.length / 2) + 1, alive };
}

/**
 * Returns the GTIDs that this member has but the group does not. Such a member stays outside and keeps its
 * data.
 */
function findErrantGtids(
  { observation, durable }: GroupMemberState,
  others: readonly ReceivedGroupMessage[],
): string {
  const inside = others.filter(({ standing }) => standing === "in");
  const [one] = inside;
  if (observation?.memberState !== "out" || one === undefined || durable.cloning) return "";
  if (inside.some(({ has = "" }) => containsAllGtids(has, observation.received))) return "";
  return formatMissingGtids(one.has ?? "", observation.received);
}

function describeMissingMembers(
  state: GroupMemberState,
  { members }: DesiredGroupCluster,
  others: readonly ReceivedGroupMessage[],
): string | undefined {
  const online = (state.observation?.members ?? []).filter((listed) => listed.state === "ONLINE");
  const inside = online.map(({ uuid }) => getInstanceName(findMemberByServerUuid(state, uuid) ?? "?.?"));
  const missing = members.filter((name) => !inside.includes(name));
  if (missing.length === 0) return undefined;
  const isResponding = (name: string): boolean => others.some(({ from }) => getInstanceName(from) === name);
  const labels = missing.map((name) => (isResponding(name) ? name : `${name} (not responding)`));
  return `${labels.join(", ")} to join the group`;
}

const buildPeerStatus = (
  { from, receivedAt, standing, lagMs }: ReceivedGroupMessage,
  now: number,
): PeerStatus => ({
  memberId: from,
  name: getInstanceName(from),
  role: "voter",
  answeredMsAgo: Math.max(0, Math.round(now - receivedAt)),
  receiving: standing === "in",
  lagMs,
});

/** Describes what the member is doing or waiting for. */
export function describeGroupPhase(state: GroupMemberState): string {
  const { runningStep, stepError, isShuttingDown, mysqld, startError } = state;
  if (state.awaitsSuccessor) return "the pod is terminating; serving until another member has caught up";
  if (isShuttingDown) return "leaving the group and shutting down";
  if (mysqld !== "running") return startError === undefined ? "starting mysqld" : `${startError}; retrying`;
  if (stepError !== undefined) return `${describeMembership(state)}; retrying a failed step: ${stepError}`;
  const lag = describeLag(state);
  if (state.electedAt !== undefined && lag !== "")
    return `elected by the group; applying its backlog before it accepts writes${lag}`;
  return STEP_DESCRIPTIONS[runningStep ?? ""] ?? describeMembership(state);
}

function describeLag({ lagMs, lagCause }: GroupMemberState): string {
  if (lagMs < 1_000) return "";
  return `, ${(lagMs / 1_000).toFixed(1)} s behind${lagCause === undefined ? "" : `; ${lagCause}`}`;
}

const STEP_DESCRIPTIONS: Readonly<Record<string, string>> = {
  [GROUP_STEP.bootstrap]: "bootstrapping the group with this member's data",
  join: "joining the group and fetching missing transactions",
  [GROUP_STEP.deleteData]: "deleting obsolete data before a clone",
  "switch mode": "switching the group between single-primary and multi-primary mode",
  leave: "leaving the group",
  open: "elected by the group; opening for writes",
  [GROUP_STEP.switchover]: "switching over to another member; waiting for transactions to finish",
};

function describeMembership(state: GroupMemberState): string {
  const { observation, lastAction, durable, leadership } = state;
  if (lastAction.do === "wait" || lastAction.do === "leave" || lastAction.do === "close")
    return lastAction.reason;
  if (leadership === "open") return `primary in term ${durable.term}, open for writes`;
  const primary = findGroupLeader(state);
  if (observation?.memberState === "in" && primary !== undefined) {
    if (state.isCorrupt === true)
      return `its data is corrupt; in the group with primary ${getInstanceName(primary)}, but rejecting clients`;
    const offline = observation.offline ? "; will be ready once writers are no longer routed here" : "";
    const writes = acceptsClientWrites(state) ? ", accepting writes" : "";
    return `in the group with primary ${getInstanceName(primary)}${writes}${describeLag(state)}${offline}`;
  }
  return lastAction.do === "requestVotes"
    ? "requesting votes to bootstrap the group"
    : "in a group without a primary";
}
