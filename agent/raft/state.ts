/** Building blocks for state transitions. */
import { instanceOfMember } from "../../api/kinds/names";
import type {
  Action,
  Configuration,
  Durable,
  Follower,
  Input,
  Leader,
  LeaderPhase,
  MemberId,
  Message,
  MysqldPhase,
  State,
  Step,
  Announcement,
  Tuning,
  Verb,
} from "./types";

/** Returns the state of a new volume. `memberId` identifies the volume permanently. */
export function freshDurable(memberId: MemberId): Durable {
  return {
    memberId,
    clusterId: "",
    former: [],
    term: 0,
    ledTerm: 0,
    tail: false,
    uncut: false,
    receivedTerm: 0,
    abstain: false,
    cloning: false,
    quarantined: "",
    serverUuids: [],
    knownUuids: [],
    left: [],
  };
}

export const follower = (leader?: MemberId): Follower => ({
  role: "follower",
  leader,
  answeredAt: -Infinity,
  patienceMs: 0,
  follow: "no",
});

/**
 * Returns the state of a process that has just read `state.json`. Its first event must be `started`.
 * @param dataless true for a witness, which has no mysqld
 */
export function initialState(durable: Durable, tuning: Tuning, dataless = false): State {
  return {
    durable,
    dataless,
    acknowledging: !dataless,
    tuning,
    role: follower(),
    startedAt: 0,
    mysqld: "down",
    writable: false,
    fencing: false,
    serverUuid: durable.serverUuids.at(-1) ?? "",
    received: "",
    health: { serving: false, lagMs: 0, address: "" },
    preVotes: [],
    hellos: {},
    observers: [],
    shuttingDown: false,
    ended: false,
    joined: false,
    failures: 0,
    deadlines: {},
  };
}

/** Returns a step that ends in `state` and has no actions. */
export const unchanged = (state: State): Step => [state, []];

/** Runs transitions in sequence and concatenates their actions. */
export function chain(first: Step, ...rest: readonly ((state: State) => Step)[]): Step {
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
export function verbsFirst([state, stored]: Step, next: (state: State) => Step): Step {
  const [after, begun] = next(state);
  return [after, [...begun, ...stored]];
}

/** Applies and persists a change to the durable state. Writes nothing if the values are unchanged. */
export function persist(state: State, change: Partial<Durable>): Step {
  const keys = Object.keys(change) as (keyof Durable)[];
  if (keys.every((key) => same(change[key], state.durable[key]))) return unchanged(state);
  const durable = { ...state.durable, ...change };
  return [{ ...state, durable }, [{ do: "persist", durable }]];
}

export const same = (a: unknown, b: unknown): boolean =>
  a === b || (typeof a === "object" && typeof b === "object" && JSON.stringify(a) === JSON.stringify(b));

/** Returns `a` itself if it already contains all of `b`, which is the case for most heartbeats. */
export function sortedUnion(a: readonly string[], b: readonly string[]): readonly string[] {
  const all = new Set(a);
  return b.every((one) => all.has(one)) ? a : [...new Set([...a, ...b])].sort();
}

export const verb = (state: State, what: Verb): Action => ({
  do: "verb",
  term: state.durable.term,
  verb: what,
});

/** A message without its envelope. The mapped type keeps the members of the union distinct. */
type Body = {
  [T in Message["type"]]: Omit<Extract<Message, { type: T }>, "clusterId" | "from">;
}[Message["type"]];

export function send(state: State, to: MemberId, body: Body): Action {
  return { do: "send", to, message: envelope(state, body) };
}

export function envelope(state: State, body: Body): Message {
  return { ...body, clusterId: state.durable.clusterId, from: state.durable.memberId };
}

export const votersOf = (state: State): readonly MemberId[] => state.durable.config?.voters ?? [];
export const isVoter = (state: State): boolean => votersOf(state).includes(state.durable.memberId);
export const isWitness = (state: State): boolean =>
  state.durable.config?.witnesses.includes(state.durable.memberId) ?? false;
export const dataVoters = ({ voters, witnesses }: Pick<Configuration, "voters" | "witnesses">): MemberId[] =>
  voters.filter((id) => !witnesses.includes(id));

const SHUT: ReadonlySet<LeaderPhase> = new Set(["draining", "arming", "gathering", "barrier", "leasing"]);
/** Checks whether this leader has not yet started to accept clients. */
export const isClosedToClients = ({ phase }: Leader): boolean => SHUT.has(phase);

/** Only a data voter's receiver may acknowledge (I6). */
export const isDataVoter = (state: State): boolean => isVoter(state) && !isWitness(state);
export const otherVoters = (state: State): MemberId[] =>
  votersOf(state).filter((id) => id !== state.durable.memberId);
/** The maximum number of learners that a leader sends heartbeats to. */
const OBSERVERS_MAX = 32;

/**
 * Adds the member to the leader's heartbeat recipients, replacing any earlier volume of the same instance.
 */
export function observe(state: State, id: MemberId, dataless: boolean): State {
  if (state.observers.some((one) => one.id === id)) return state;
  const others = state.observers.filter((one) => instanceOfMember(one.id) !== instanceOfMember(id));
  return { ...state, observers: [...others, { id, dataless }].slice(-OBSERVERS_MAX) };
}

export const recipients = (state: State): MemberId[] => [
  ...new Set([...otherVoters(state), ...state.observers.map(({ id }) => id)]),
];

export function deadline(state: State, change: State["deadlines"]): State {
  const keys = Object.keys(change) as (keyof State["deadlines"])[];
  if (keys.every((key) => state.deadlines[key] === change[key])) return state;
  return { ...state, deadlines: { ...state.deadlines, ...change } };
}

export const due = (at: number | undefined, { now }: Input): boolean => at !== undefined && at <= now;

export const announce = (event: Announcement): Action[] => [{ do: "announce", event }];

/** The action has exclusive use of mysqld until it finishes. */
export const giveMysqldTo = (state: State, mysqld: MysqldPhase, action: Action): Step => [
  { ...state, mysqld },
  [action],
];
