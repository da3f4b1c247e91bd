/** What a member of a group knows, and what it says of itself. Pure. */
import type { GroupAccount } from "../../api/wire/group";
import type { FailoverRecord, MysqldState } from "../../api/wire/memberStatus";
import type { Heard, LastGroup, Order, Request } from "../group/types";
import { leaderAmong } from "../group/writers";
import type { Look } from "../groupReplication/look";
import type { Terms } from "../groupReplication/port";
import type { Store } from "../store/store";
import type { Leadership } from "../topology/member";

/** Another member's account, as it came last. */
export type HeardAccount = GroupAccount & Heard;

export interface GroupState {
  readonly durable: Store["durable"];
  readonly mysqld: MysqldState;
  /** Why it does not start. */
  readonly startError?: string;
  /** The last one at a mysqld that runs. */
  readonly look?: Look;
  readonly others: readonly HeardAccount[];
  /** When a primary last said that it hands over, and in which term. */
  readonly handedOver?: { readonly term: number; readonly at: number };
  readonly asks?: Request;
  readonly order: Order;
  /** The order that is being carried out. */
  readonly doing?: string;
  /** Why the last one failed. */
  readonly failure?: string;
  readonly leadership: Leadership;
  /** Of a primary: why it came to power. */
  readonly cause?: FailoverRecord["reason"];
  /** On which it last let clients in; absent = this agent has not done so yet. */
  readonly admitted?: { readonly terms: Terms | undefined };
  readonly isEnding: boolean;
  readonly isOutdated?: boolean;
  readonly isBusy?: boolean;
  readonly lagMs: number;
  readonly address: string;
}

export const lastGroupOf = ({ config }: Store["durable"]): LastGroup | undefined =>
  config && { term: config.term, view: config.version, members: config.voters };

/** As `state.json` has it. */
export const withGroup = (
  durable: Store["durable"],
  { term, view, members }: LastGroup,
): Store["durable"] => ({
  ...durable,
  config: { term, version: view, voters: members, witnesses: [], k: 0 },
});

/** The members by the names that MySQL has for them; undefined = its agent was never heard. */
export function memberByUuid({ durable, look, others }: GroupState, uuid: string): string | undefined {
  if (uuid === look?.uuid) return durable.memberId;
  return others.find(({ serverUuid }) => serverUuid === uuid)?.from;
}

/** Who leads its group, or is to; undefined = nobody, or one whose agent was never heard. */
export function leaderOf(state: GroupState): string | undefined {
  const { look } = state;
  if (look?.isMulti !== true) return look?.primary && memberByUuid(state, look.primary.uuid);
  const seats = look.members.map((listed) => ({ id: memberByUuid(state, listed.uuid), state: listed.state }));
  return look.named && leaderAmong(seats, look.named.holder);
}

export const isPrimary = (state: GroupState): boolean =>
  state.look?.standing === "in" && leaderOf(state) === state.durable.memberId;

/** By its leader's word the group has that mode, and no change of it is under way on any member. */
export function isModeSettled(state: GroupState): boolean {
  const leader = state.others.find(({ from }) => from === leaderOf(state));
  return leader?.standing === "in" && !leader.isBusy && (leader.isMulti ?? false) === state.look?.isMulti;
}

/** Whether clients may write here, whoever leads. */
export function takesWrites({ look, admitted, isEnding }: GroupState): boolean {
  if (look?.standing !== "in" || look.offline || look.readOnly) return false;
  return !isEnding && admitted?.terms?.refusesWrites !== true;
}

/** Its way into a group begins before MySQL lists it. */
function standingOf({ mysqld, look, doing }: GroupState): GroupAccount["standing"] {
  if (mysqld !== "running" || look === undefined) return "down";
  return look.standing === "out" && (doing === "found" || doing === "join") ? "joins" : look.standing;
}

/** Of the group that it is in; nothing where it is in none. */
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

/** `abstain`: its data were lost, not given up. The last commits may have been there alone. */
const marksOf = ({ isOutdated, isBusy, durable, doing }: GroupState): Marks => ({
  ...(isOutdated && { isOutdated }),
  ...((isBusy || doing === "switch mode") && { isBusy: true }),
  ...(durable.cloning && !durable.abstain && { isCopying: true }),
});

export function accountOf(state: GroupState): GroupAccount {
  const { durable, look, asks, leadership, doing, isEnding } = state;
  const standing = standingOf(state);
  // Half a copy is none, whatever sets of transactions it names.
  const isWhole = standing !== "down" && !durable.cloning;
  return {
    type: "groupAccount",
    ...{ clusterId: durable.clusterId, from: durable.memberId, term: durable.term, standing },
    ...{ has: isWhole ? look?.received : undefined, purged: look?.purged, group: lastGroupOf(durable) },
    ...insideOf(state),
    ...{ asks, agreedTo: durable.vote, serverUuid: look?.uuid },
    ...marksOf(state),
    handsOver:
      (leadership === "ending" && (doing === "hand over" || doing === "leave" || isEnding)) || undefined,
    ...{ serving: standing === "in" && look?.offline === false, lagMs: state.lagMs, address: state.address },
  };
}
