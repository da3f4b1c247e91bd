/** Builds the status that a group member reports to users and the controller. */
import { instanceOfMember } from "../../api/kinds/names";
import type { PeerStatus } from "../../api/wire/memberStatus";
import { contains, lacking, recent } from "../group/accounts";
import type { WantedCluster } from "./desk";
import type { MemberReport } from "../topology/member";
import { isPrimary, leaderOf, memberByUuid, takesWrites, type GroupState, type HeardAccount } from "./state";

export interface ReportInput {
  readonly state: GroupState;
  readonly wanted?: WantedCluster;
  /** Monotonic time in milliseconds. */
  readonly now: number;
}

export function reportOf({ state, wanted, now }: ReportInput): MemberReport {
  const others = recent(state.others, now);
  const leads = isPrimary(state);
  const isWanted = ({ from }: HeardAccount): boolean =>
    wanted?.members.includes(instanceOfMember(from)) !== false;
  return {
    closed: wanted?.stopped === true && !takesWrites(state),
    group: groupOf(state, others),
    waitsFor: leads && wanted ? missingOf(state, wanted, others) : undefined,
    peers: leads ? state.others.filter(isWanted).map((other) => peerOf(other, now)) : undefined,
    phase: phaseOf(state),
    cause: state.startError,
    mysqld: state.durable.cloning && state.look?.standing === "joins" ? "cloning" : state.mysqld,
    errant: errantOf(state, others),
    quorum: quorumOf(state),
  };
}

function groupOf(state: GroupState, others: readonly HeardAccount[]): MemberReport["group"] {
  const { look, durable } = state;
  if (look?.standing !== "in") return undefined;
  const writers = others.filter(({ writes }) => writes).map(({ from }) => from);
  if (takesWrites(state)) writers.push(durable.memberId);
  return {
    writers: writers.map(instanceOfMember).sort(),
    certifying: look.certifying,
    conflicts: look.conflicts,
  };
}

/** Only a member of the group can count the others, so a member outside it reports nothing. */
function quorumOf({ look }: GroupState): MemberReport["quorum"] {
  const members = look?.members ?? [];
  if (members.length === 0) return undefined;
  const alive = members.filter(({ state }) => state === "ONLINE").length;
  return { voters: members.length, needed: Math.floor(members.length / 2) + 1, alive };
}

/**
 * Returns the GTIDs that this member has but the group does not. Such a member stays outside and keeps its
 * data.
 */
function errantOf({ look, durable }: GroupState, others: readonly HeardAccount[]): string {
  const inside = others.filter(({ standing }) => standing === "in");
  const [one] = inside;
  if (look?.standing !== "out" || one === undefined || durable.cloning) return "";
  if (inside.some(({ has = "" }) => contains(has, look.received))) return "";
  return lacking(one.has ?? "", look.received);
}

function missingOf(
  state: GroupState,
  { members }: WantedCluster,
  others: readonly HeardAccount[],
): string | undefined {
  const online = (state.look?.members ?? []).filter((listed) => listed.state === "ONLINE");
  const inside = online.map(({ uuid }) => instanceOfMember(memberByUuid(state, uuid) ?? "?.?"));
  const missing = members.filter((name) => !inside.includes(name));
  if (missing.length === 0) return undefined;
  const heard = (name: string): boolean => others.some(({ from }) => instanceOfMember(from) === name);
  const labels = missing.map((name) => (heard(name) ? name : `${name} (not responding)`));
  return `${labels.join(", ")} to join the group`;
}

const peerOf = ({ from, at, standing, lagMs }: HeardAccount, now: number): PeerStatus => ({
  memberId: from,
  name: instanceOfMember(from),
  role: "voter",
  answeredMsAgo: Math.max(0, Math.round(now - at)),
  receiving: standing === "in",
  lagMs,
});

/** Describes what the member is doing or waiting for. */
export function phaseOf(state: GroupState): string {
  const { doing, failure, isEnding, mysqld, startError } = state;
  if (isEnding) return "leaving the group and shutting down";
  if (mysqld !== "running") return startError === undefined ? "starting mysqld" : `${startError}; retrying`;
  if (failure !== undefined) return `${standingSentence(state)}; retrying a failed step: ${failure}`;
  return DOING[doing ?? ""] ?? standingSentence(state);
}

const DOING: Readonly<Record<string, string>> = {
  found: "bootstrapping the group with this member's data",
  join: "joining the group and fetching missing transactions",
  empty: "deleting obsolete data before a clone",
  "switch mode": "switching the group between single-primary and multi-primary mode",
  leave: "leaving the group",
  open: "elected by the group; opening for writes",
  "hand over": "switching over to another member; waiting for transactions to finish",
};

function standingSentence(state: GroupState): string {
  const { look, order, durable, leadership } = state;
  if (order.do === "wait" || order.do === "leave" || order.do === "close") return order.reason;
  if (leadership === "open") return `primary in term ${durable.term}, open for writes`;
  const primary = leaderOf(state);
  if (look?.standing === "in" && primary !== undefined) {
    const lag = state.lagMs < 1_000 ? "" : `, ${(state.lagMs / 1_000).toFixed(1)} s behind`;
    const offline = look.offline ? "; will be ready once writers are no longer routed here" : "";
    const writes = takesWrites(state) ? ", accepting writes" : "";
    return `in the group with primary ${instanceOfMember(primary)}${writes}${lag}${offline}`;
  }
  return order.do === "ask" ? "requesting votes to bootstrap the group" : "in a group without a primary";
}
