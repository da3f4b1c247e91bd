/** The state of a group member, and the report that it sends to its peers. */
import type { GroupAccount } from "../../api/wire/group";
import type { FailoverRecord, MysqldState } from "../../api/wire/memberStatus";
import type { Heard, LastGroup, Order, Request } from "../group/types";
import { leaderAmong } from "../group/writers";
import type { Look } from "../groupReplication/look";
import type { Terms } from "../groupReplication/port";
import type { Store } from "../store/store";
import type { Leadership } from "../topology/member";

/** The latest message received from a peer. */
export type HeardAccount = GroupAccount & Heard;

export interface GroupState {
  readonly durable: Store["durable"];
  readonly mysqld: MysqldState;
  /** Why mysqld fails to start. */
  readonly startError?: string;
  /** The latest poll of the running mysqld. */
  readonly look?: Look;
  readonly others: readonly HeardAccount[];
  /** When and in which term a primary last announced a switchover. */
  readonly handedOver?: { readonly term: number; readonly at: number };
  readonly asks?: Request;
  readonly order: Order;
  /** The step that is in progress. */
  readonly doing?: string;
  /** Why the last step failed. */
  readonly failure?: string;
  readonly leadership: Leadership;
  /** Why this member became the primary, if it is one. */
  readonly cause?: FailoverRecord["reason"];
  /** The settings with which clients were last accepted. Absent if this agent has not accepted any yet. */
  readonly admitted?: { readonly terms: Terms | undefined };
  readonly isEnding: boolean;
  readonly isOutdated?: boolean;
  readonly isBusy?: boolean;
  readonly lagMs: number;
  readonly address: string;
}

export const lastGroupOf = ({ config }: Store["durable"]): LastGroup | undefined =>
  config && { term: config.term, view: config.version, members: config.voters };

/** Stores the group in the format of `state.json`. */
export const withGroup = (
  durable: Store["durable"],
  { term, view, members }: LastGroup,
): Store["durable"] => ({
  ...durable,
  config: { term, version: view, voters: members, witnesses: [], k: 0 },
});

/** Maps a server UUID to a member ID. Returns undefined if that member's agent has never reported. */
export function memberByUuid({ durable, look, others }: GroupState, uuid: string): string | undefined {
  if (uuid === look?.uuid) return durable.memberId;
  return others.find(({ serverUuid }) => serverUuid === uuid)?.from;
}

/**
 * Returns the group's current or designated leader, or undefined if there is none or its agent has never
 * reported.
 */
export function leaderOf(state: GroupState): string | undefined {
  const { look } = state;
  if (look?.isMulti !== true) return look?.primary && memberByUuid(state, look.primary.uuid);
  const seats = look.members.map((listed) => ({ id: memberByUuid(state, listed.uuid), state: listed.state }));
  return look.named && leaderAmong(seats, look.named.holder);
}

export const isPrimary = (state: GroupState): boolean =>
  state.look?.standing === "in" && leaderOf(state) === state.durable.memberId;

/**
 * Checks that the leader reports the same mode as the local mysqld, and that no mode change is in progress.
 */
export function isModeSettled(state: GroupState): boolean {
  const leader = state.others.find(({ from }) => from === leaderOf(state));
  return leader?.standing === "in" && !leader.isBusy && (leader.isMulti ?? false) === state.look?.isMulti;
}

/** Checks whether clients may write to this member, whether or not it is the leader. */
export function takesWrites({ look, admitted, isEnding }: GroupState): boolean {
  if (look?.standing !== "in" || look.offline || look.readOnly) return false;
  return !isEnding && admitted?.terms?.refusesWrites !== true;
}

/** A member counts as joining even before MySQL lists it. */
function standingOf({ mysqld, look, doing }: GroupState): GroupAccount["standing"] {
  if (mysqld !== "running" || look === undefined) return "down";
  return look.standing === "out" && (doing === "found" || doing === "join") ? "joins" : look.standing;
}

/** Returns the report fields that describe the current group, or none if the member is in no group. */
function insideOf(state: GroupState): Pick<GroupAccount, "lists" | "primary" | "isMulti" | "writes"> {
  const { look } = state;
  if (look === undefined || standingOf(state) !== "in") return {};
  return {
    lists: look.members.flatMap(({ uuid }) => memberByUuid(state, uuid) ?? []),
    primary: leaderOf(state),
    ...(look.isMulti && { isMulti: true }),
    ...(takesWrites(state) && { writes: true }),
  };
}

type Marks = Pick<GroupAccount, "isOutdated" | "isBusy" | "isCopying">;

/**
 * `abstain` means that the data was lost rather than discarded, so it may have had the only copy of the last
 * commits.
 */
const marksOf = ({ isOutdated, isBusy, durable, doing }: GroupState): Marks => ({
  ...(isOutdated && { isOutdated }),
  ...((isBusy || doing === "switch mode") && { isBusy: true }),
  ...(durable.cloning && !durable.abstain && { isCopying: true }),
});

export function accountOf(state: GroupState): GroupAccount {
  const { durable, look, asks, leadership, doing, isEnding } = state;
  const standing = standingOf(state);
  // A partial clone counts as no data, whichever GTID sets it reports.
  const isWhole = standing !== "down" && !durable.cloning;
  return {
    type: "groupAccount",
    clusterId: durable.clusterId,
    from: durable.memberId,
    term: durable.term,
    standing,
    has: isWhole ? look?.received : undefined,
    purged: look?.purged,
    group: lastGroupOf(durable),
    ...insideOf(state),
    asks,
    agreedTo: durable.vote,
    serverUuid: look?.uuid,
    ...marksOf(state),
    handsOver:
      (leadership === "ending" && (doing === "hand over" || doing === "leave" || isEnding)) || undefined,
    serving: standing === "in" && look?.offline === false,
    lagMs: state.lagMs,
    address: state.address,
  };
}
