/** Building blocks for state transitions. */
import { getInstanceName } from "../../../api/kinds/names";
import type {
  RaftAction,
  RaftConfiguration,
  DurableRaftState,
  FollowerRole,
  RaftStepInput,
  LeaderRole,
  LeaderPhase,
  MemberId,
  RaftMessage,
  MysqldPhase,
  RaftState,
  RaftStepResult,
  RaftAnnouncement,
  ElectionTuning,
  MysqldAction,
} from "./types";

/** Returns the state of a new volume. `memberId` identifies the volume permanently. */
export function createDurableRaftState(memberId: MemberId): DurableRaftState {
  return {
    memberId,
    clusterId: "",
    formerClusterIds: [],
    term: 0,
    lastWonTerm: 0,
    mayHaveTail: false,
    isTailCommitted: false,
    receivedTerm: 0,
    abstain: false,
    cloning: false,
    errantGtids: "",
    serverUuids: [],
    knownUuids: [],
    removedVoters: [],
  };
}

export const createFollowerRole = (leader?: MemberId): FollowerRole => ({
  role: "follower",
  leader,
  lastReplyAt: -Infinity,
  votePromiseMs: 0,
  followStatus: "no",
});

/**
 * Returns the state of a process that has just read `state.json`. Its first event must be `started`.
 * @param dataless true for a witness, which has no mysqld
 */
export function createInitialRaftState(
  durable: DurableRaftState,
  tuning: ElectionTuning,
  dataless = false,
): RaftState {
  return {
    durable,
    dataless,
    acknowledging: !dataless,
    tuning,
    role: createFollowerRole(),
    startedAt: 0,
    mysqld: "down",
    writable: false,
    fencing: false,
    serverUuid: durable.serverUuids.at(-1) ?? "",
    received: "",
    executed: "",
    health: { serving: false, lagMs: 0, address: "" },
    preVotes: [],
    hellos: {},
    nonVoters: [],
    shuttingDown: false,
    isExiting: false,
    hasJoined: false,
    failures: 0,
    deadlines: {},
  };
}

export const withoutActions = (state: RaftState): RaftStepResult => [state, []];

/** Runs transitions in sequence and concatenates their actions. */
export function chainSteps(
  first: RaftStepResult,
  ...rest: readonly ((state: RaftState) => RaftStepResult)[]
): RaftStepResult {
  let [state, actions] = first;
  for (const next of rest) {
    const [after, more] = next(state);
    state = after;
    if (more.length > 0) actions = actions.length > 0 ? [...actions, ...more] : more;
  }
  return [state, actions];
}

/**
 * Like `chainSteps`, but the second step's actions come first. Use it for mysqld actions that may start
 * before the first step is on disk. Their results are still handled after the write (types.ts, rule 1).
 */
export function runWhilePersisting(
  [state, stored]: RaftStepResult,
  next: (state: RaftState) => RaftStepResult,
): RaftStepResult {
  const [after, begun] = next(state);
  return [after, [...begun, ...stored]];
}

/** Applies and persists a change to the durable state. Writes nothing if the values are unchanged. */
export function persistState(state: RaftState, change: Partial<DurableRaftState>): RaftStepResult {
  const keys = Object.keys(change) as (keyof DurableRaftState)[];
  if (keys.every((key) => isEqualAsJson(change[key], state.durable[key]))) return withoutActions(state);
  const durable = { ...state.durable, ...change };
  return [{ ...state, durable }, [{ do: "persist", durable }]];
}

export const isEqualAsJson = (a: unknown, b: unknown): boolean =>
  a === b || (typeof a === "object" && typeof b === "object" && JSON.stringify(a) === JSON.stringify(b));

/** Returns `a` itself if it already contains all of `b`, which is the case for most heartbeats. */
export function sortedUnion(a: readonly string[], b: readonly string[]): readonly string[] {
  const all = new Set(a);
  return b.every((one) => all.has(one)) ? a : [...new Set([...a, ...b])].sort();
}

export const startMysqldAction = (state: RaftState, action: MysqldAction): RaftAction => ({
  do: "mysqld",
  term: state.durable.term,
  mysqldAction: action,
});

/** A message without its envelope. The mapped type keeps the members of the union distinct. */
type MessageBody = {
  [T in RaftMessage["type"]]: Omit<Extract<RaftMessage, { type: T }>, "clusterId" | "from">;
}[RaftMessage["type"]];

export function buildSendAction(state: RaftState, to: MemberId, body: MessageBody): RaftAction {
  return { do: "send", to, message: addMessageEnvelope(state, body) };
}

export function addMessageEnvelope(state: RaftState, body: MessageBody): RaftMessage {
  return { ...body, clusterId: state.durable.clusterId, from: state.durable.memberId };
}

export const listVoters = (state: RaftState): readonly MemberId[] => state.durable.config?.voters ?? [];
export const isVoter = (state: RaftState): boolean => listVoters(state).includes(state.durable.memberId);
export const isWitness = (state: RaftState): boolean =>
  state.durable.config?.witnesses.includes(state.durable.memberId) ?? false;
export const listDataVoters = ({
  voters,
  witnesses,
}: Pick<RaftConfiguration, "voters" | "witnesses">): MemberId[] =>
  voters.filter((id) => !witnesses.includes(id));

const CLOSED_PHASES: ReadonlySet<LeaderPhase> = new Set([
  "draining",
  "arming",
  "gathering",
  "barrier",
  "leasing",
]);
/** Checks whether this leader has not yet started to accept clients. */
export const isClosedToClients = ({ phase }: LeaderRole): boolean => CLOSED_PHASES.has(phase);

/** Only a data voter's receiver may acknowledge (I6). */
export const isDataVoter = (state: RaftState): boolean => isVoter(state) && !isWitness(state);
export const listOtherVoters = (state: RaftState): MemberId[] =>
  listVoters(state).filter((id) => id !== state.durable.memberId);
/** The maximum number of learners that a leader sends heartbeats to. */
const MAX_NON_VOTERS = 32;

/**
 * Adds the member to the leader's heartbeat recipients, replacing any earlier volume of the same instance.
 */
export function trackNonVoter(state: RaftState, id: MemberId, dataless: boolean): RaftState {
  if (state.nonVoters.some((one) => one.id === id)) return state;
  const others = state.nonVoters.filter((one) => getInstanceName(one.id) !== getInstanceName(id));
  return { ...state, nonVoters: [...others, { id, dataless }].slice(-MAX_NON_VOTERS) };
}

export const listHeartbeatRecipients = (state: RaftState): MemberId[] => [
  ...new Set([...listOtherVoters(state), ...state.nonVoters.map(({ id }) => id)]),
];

export function withDeadlines(state: RaftState, change: RaftState["deadlines"]): RaftState {
  const keys = Object.keys(change) as (keyof RaftState["deadlines"])[];
  if (keys.every((key) => state.deadlines[key] === change[key])) return state;
  return { ...state, deadlines: { ...state.deadlines, ...change } };
}

export const isDeadlineDue = (at: number | undefined, { now }: RaftStepInput): boolean =>
  at !== undefined && at <= now;

export const announceEvent = (event: RaftAnnouncement): RaftAction[] => [{ do: "announce", event }];

/** The action has exclusive use of mysqld until it finishes. */
export const startExclusiveMysqldAction = (
  state: RaftState,
  mysqld: MysqldPhase,
  action: RaftAction,
): RaftStepResult => [{ ...state, mysqld }, [action]];
