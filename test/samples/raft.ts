/** Builders for Raft core state: a cluster of three voters, each with its own server UUID. */
import {
  freshDurable,
  initialState,
  tuningOf,
  type Action,
  type Candidate,
  type Configuration,
  type Durable,
  type Event,
  type Follower,
  type Heartbeat,
  type HeartbeatReply,
  type Leader,
  type Message,
  type State,
} from "../../agent/raft";

export const [A, B, C] = ["a", "b", "c"].map(
  (x) => `${x.repeat(8)}-${x.repeat(4)}-${x.repeat(4)}-${x.repeat(4)}-${x.repeat(12)}`,
) as [string, string, string];
/** The cluster ID, which is also the GTID source of barrier transactions. */
export const K = "11111111-1111-1111-1111-111111111111";
export const [a, b, c] = ["x-0.a", "x-1.b", "x-2.c"] as [string, string, string];
export const tuning = tuningOf({ heartbeatMs: 150, electionTimeoutMs: 1_000 }, true);
export const config: Configuration = { term: 7, version: 1, voters: [a, b, c], witnesses: [], k: 1 };
/** Long enough after startup that the member no longer withholds votes because of its previous run. */
export const NOW = 1_000_000;
export const input = { now: NOW, chance: 0.5 };

interface Change {
  readonly durable?: Partial<Durable>;
  readonly state?: Partial<State>;
}

/** Member A as a follower in term 7, with mysqld running and no recent heartbeat from a leader. */
export function member({ durable, state }: Change = {}): State {
  const own: Durable = {
    ...freshDurable(a),
    clusterId: K,
    term: 7,
    config,
    serverUuids: [A],
    knownUuids: [A, B, C],
    patienceMs: tuning.electionMinMs,
    ...durable,
  };
  return { ...initialState(own, tuning), mysqld: "running", serverUuid: A, received: `${K}:1-7`, ...state };
}

export const following = (leader: string, more: Partial<Follower> = {}): Follower => ({
  role: "follower",
  leader,
  answeredAt: NOW - 50,
  patienceMs: tuning.electionMinMs,
  follow: "done",
  acknowledge: true,
  heard: heartbeat({ from: leader }),
  ...more,
});

export function leading(more: Partial<Leader> = {}): Leader {
  return {
    role: "leader",
    phase: "open",
    electedSet: `${K}:1-6`,
    electedAt: NOW - 10_000,
    electionStartedAt: NOW - 10_100,
    cause: "leader-silent",
    round: 10,
    rounds: [{ round: 10, sentAt: NOW - 10 }],
    leaseUntil: NOW + 400,
    reason: "test",
    acks: 1,
    markers: 0,
    marking: 0,
    excluding: [],
    everExcluded: [],
    excluded: [],
    admitting: [],
    failures: 0,
    givenUp: 0,
    peers: { [b]: peer(b), [c]: peer(c) },
    ...more,
  };
}

export const peer = (id: string, more: Partial<Leader["peers"][string]> = {}): Leader["peers"][string] => ({
  id,
  round: 9,
  answeredAt: NOW - 100,
  leaseUntil: NOW + 400,
  receiving: 7,
  received: `${K}:1-7`,
  abstain: false,
  canVote: true,
  configTerm: 7,
  configVersion: 1,
  acknowledging: true,
  followedAt: NOW - 100,
  health: { serving: true, lagMs: 0, address: "" },
  ...more,
});

/** Member A as the writable leader of term 7. */
export const leader = (role: Partial<Leader> = {}, change: Change = {}): State =>
  member({
    durable: { ledTerm: 7, tail: true, vote: a, ...change.durable },
    state: { role: leading(role), writable: true, ...change.state },
  });

export const candidate = (more: Partial<Candidate> = {}): Candidate => ({
  role: "candidate",
  term: 7,
  votes: [a],
  transfer: 0,
  cause: "leader-silent",
  since: NOW - 5,
  standing: { lastTerm: 6, received: `${K}:1-6` },
  ...more,
});

export const heartbeat = (more: Partial<Heartbeat> = {}): Heartbeat => ({
  type: "heartbeat",
  clusterId: K,
  from: b,
  term: 7,
  round: 1,
  config: { ...config, term: 7 },
  receivable: true,
  open: true,
  electedSet: `${K}:1-6`,
  serverUuid: B,
  knownUuids: [A, B, C],
  donor: b,
  addresses: {},
  needed: false,
  ...more,
});

export const voteRequest = (
  more: Partial<Extract<Message, { type: "vote" }>> = {},
): Extract<Message, { type: "vote" }> => ({
  type: "vote",
  clusterId: K,
  from: b,
  term: 8,
  standing: { lastTerm: 7, received: `${K}:1-7` },
  configTerm: 7,
  configVersion: 1,
  won: 6,
  transfer: 0,
  cause: "leader-silent",
  ...more,
});

/** Returns a short label for each action, such as "persist" or "send voteReply x-1.b". */
export function words(actions: readonly Action[]): string[] {
  return actions.map((action) => {
    switch (action.do) {
      case "persist":
        return "persist";
      case "send":
      case "sendByName":
        return `send ${action.message.type} ${action.to}`;
      case "verb":
        return `verb ${action.verb.verb}`;
      case "announce":
        return `tell ${action.event.what}`;
      case "watchdog":
        return `watchdog ${action.armed ? "on" : "off"}`;
      default:
        return action.do;
    }
  });
}

export const persisted = (actions: readonly Action[]): Durable[] =>
  actions.flatMap((action) => (action.do === "persist" ? [action.durable] : []));

export const sent = (actions: readonly Action[]): Message[] =>
  actions.flatMap((action) => (action.do === "send" || action.do === "sendByName" ? [action.message] : []));

/** The reply of an acknowledging follower that has received the leader's initial GTID set. */
export const heartbeatReply = (from: string, more: Partial<HeartbeatReply> = {}): Event => ({
  type: "message",
  message: {
    type: "heartbeatReply",
    clusterId: K,
    from,
    term: 7,
    round: 10,
    receiving: 7,
    abstain: false,
    received: `${K}:1-7`,
    serverUuids: [],
    configTerm: 7,
    configVersion: 1,
    acknowledging: true,
    patienceMs: tuning.electionMinMs,
    canVote: true,
    dataless: false,
    health: { serving: true, lagMs: 0, address: "" },
    ...more,
  },
});
