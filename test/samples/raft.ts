/** Builders for Raft core state: a cluster of three voters, each with its own server UUID. */
import {
  createDurableRaftState,
  createInitialRaftState,
  computeElectionTuning,
  type RaftAction,
  type CandidateRole,
  type RaftConfiguration,
  type DurableRaftState,
  type RaftEvent,
  type FollowerRole,
  type HeartbeatMessage,
  type HeartbeatReply,
  type LeaderRole,
  type RaftMessage,
  type RaftState,
} from "../../agent/raft/core";

export const [SERVER_UUID_A, SERVER_UUID_B, SERVER_UUID_C] = ["a", "b", "c"].map(
  (x) => `${x.repeat(8)}-${x.repeat(4)}-${x.repeat(4)}-${x.repeat(4)}-${x.repeat(12)}`,
) as [string, string, string];
/** The cluster ID, which is also the GTID source of barrier transactions. */
export const RAFT_CLUSTER_ID = "11111111-1111-1111-1111-111111111111";
export const [MEMBER_A, MEMBER_B, MEMBER_C] = ["x-0.a", "x-1.b", "x-2.c"] as [string, string, string];
export const SAMPLE_RAFT_TUNING = computeElectionTuning({ heartbeatMs: 150, electionTimeoutMs: 1_000 }, true);
export const THREE_VOTER_CONFIG: RaftConfiguration = {
  term: 7,
  version: 1,
  voters: [MEMBER_A, MEMBER_B, MEMBER_C],
  witnesses: [],
  k: 1,
};
/** Long enough after startup that the member no longer withholds votes because of its previous run. */
export const SAMPLE_NOW_MS = 1_000_000;
export const RAFT_STEP_INPUT = { now: SAMPLE_NOW_MS, random: 0.5 };

interface StateOverrides {
  readonly durable?: Partial<DurableRaftState>;
  readonly state?: Partial<RaftState>;
}

/** Member A as a follower in term 7, with mysqld running and no recent heartbeat from a leader. */
export function sampleRaftState({ durable, state }: StateOverrides = {}): RaftState {
  const own: DurableRaftState = {
    ...createDurableRaftState(MEMBER_A),
    clusterId: RAFT_CLUSTER_ID,
    term: 7,
    config: THREE_VOTER_CONFIG,
    serverUuids: [SERVER_UUID_A],
    knownUuids: [SERVER_UUID_A, SERVER_UUID_B, SERVER_UUID_C],
    votePromiseMs: SAMPLE_RAFT_TUNING.electionMinMs,
    ...durable,
  };
  return {
    ...createInitialRaftState(own, SAMPLE_RAFT_TUNING),
    mysqld: "running",
    serverUuid: SERVER_UUID_A,
    received: `${RAFT_CLUSTER_ID}:1-7`,
    ...state,
  };
}

export const sampleFollowerRole = (leader: string, more: Partial<FollowerRole> = {}): FollowerRole => ({
  role: "follower",
  leader,
  lastReplyAt: SAMPLE_NOW_MS - 50,
  votePromiseMs: SAMPLE_RAFT_TUNING.electionMinMs,
  followStatus: "done",
  acknowledge: true,
  lastHeartbeat: sampleHeartbeat({ from: leader }),
  ...more,
});

export function sampleLeaderRole(more: Partial<LeaderRole> = {}): LeaderRole {
  return {
    role: "leader",
    phase: "open",
    electedSet: `${RAFT_CLUSTER_ID}:1-6`,
    electedAt: SAMPLE_NOW_MS - 10_000,
    electionStartedAt: SAMPLE_NOW_MS - 10_100,
    cause: "leader-silent",
    round: 10,
    rounds: [{ round: 10, sentAt: SAMPLE_NOW_MS - 10 }],
    leaseUntil: SAMPLE_NOW_MS + 400,
    reason: "test",
    requiredAcks: 1,
    markerCount: 0,
    pendingMarkers: 0,
    excluding: [],
    everExcluded: [],
    excluded: [],
    pendingReadmissions: [],
    failures: 0,
    abandonedAdditions: 0,
    peers: { [MEMBER_B]: samplePeerState(MEMBER_B), [MEMBER_C]: samplePeerState(MEMBER_C) },
    ...more,
  };
}

export const samplePeerState = (
  id: string,
  more: Partial<LeaderRole["peers"][string]> = {},
): LeaderRole["peers"][string] => ({
  id,
  round: 9,
  lastReplyAt: SAMPLE_NOW_MS - 100,
  leaseUntil: SAMPLE_NOW_MS + 400,
  receivingTerm: 7,
  received: `${RAFT_CLUSTER_ID}:1-7`,
  abstain: false,
  canVote: true,
  configTerm: 7,
  configVersion: 1,
  acknowledging: true,
  followedAt: SAMPLE_NOW_MS - 100,
  health: { serving: true, lagMs: 0, address: "" },
  ...more,
});

/** Member A as the writable leader of term 7. */
export const sampleLeaderState = (role: Partial<LeaderRole> = {}, change: StateOverrides = {}): RaftState =>
  sampleRaftState({
    durable: { lastWonTerm: 7, mayHaveTail: true, vote: MEMBER_A, ...change.durable },
    state: { role: sampleLeaderRole(role), writable: true, ...change.state },
  });

export const sampleCandidateRole = (more: Partial<CandidateRole> = {}): CandidateRole => ({
  role: "candidate",
  term: 7,
  votes: [MEMBER_A],
  transferTerm: 0,
  cause: "leader-silent",
  startedAt: SAMPLE_NOW_MS - 5,
  logSummary: { lastTerm: 6, received: `${RAFT_CLUSTER_ID}:1-6` },
  ...more,
});

export const sampleHeartbeat = (more: Partial<HeartbeatMessage> = {}): HeartbeatMessage => ({
  type: "heartbeat",
  clusterId: RAFT_CLUSTER_ID,
  from: MEMBER_B,
  term: 7,
  round: 1,
  config: { ...THREE_VOTER_CONFIG, term: 7 },
  receivable: true,
  open: true,
  electedSet: `${RAFT_CLUSTER_ID}:1-6`,
  serverUuid: SERVER_UUID_B,
  knownUuids: [SERVER_UUID_A, SERVER_UUID_B, SERVER_UUID_C],
  donor: MEMBER_B,
  addresses: {},
  needed: false,
  ...more,
});

export const sampleVoteRequest = (
  more: Partial<Extract<RaftMessage, { type: "vote" }>> = {},
): Extract<RaftMessage, { type: "vote" }> => ({
  type: "vote",
  clusterId: RAFT_CLUSTER_ID,
  from: MEMBER_B,
  term: 8,
  standing: { lastTerm: 7, received: `${RAFT_CLUSTER_ID}:1-7` },
  configTerm: 7,
  configVersion: 1,
  won: 6,
  transfer: 0,
  cause: "leader-silent",
  ...more,
});

/** Returns a short label for each action, such as "persist" or "send voteReply x-1.b". */
export function summariseRaftActions(actions: readonly RaftAction[]): string[] {
  return actions.map((action) => {
    switch (action.do) {
      case "persist":
        return "persist";
      case "send":
      case "sendByName":
        return `send ${action.message.type} ${action.to}`;
      case "mysqld":
        return `verb ${action.mysqldAction.name}`;
      case "announce":
        return `tell ${action.event.type}`;
      case "watchdog":
        return `watchdog ${action.armed ? "on" : "off"}`;
      default:
        return action.do;
    }
  });
}

export const listPersistedStates = (actions: readonly RaftAction[]): DurableRaftState[] =>
  actions.flatMap((action) => (action.do === "persist" ? [action.durable] : []));

export const listSentMessages = (actions: readonly RaftAction[]): RaftMessage[] =>
  actions.flatMap((action) => (action.do === "send" || action.do === "sendByName" ? [action.message] : []));

/** The reply of an acknowledging follower that has received the leader's initial GTID set. */
export const sampleHeartbeatReply = (from: string, more: Partial<HeartbeatReply> = {}): RaftEvent => ({
  type: "message",
  message: {
    type: "heartbeatReply",
    clusterId: RAFT_CLUSTER_ID,
    from,
    term: 7,
    round: 10,
    receiving: 7,
    abstain: false,
    received: `${RAFT_CLUSTER_ID}:1-7`,
    serverUuids: [],
    configTerm: 7,
    configVersion: 1,
    acknowledging: true,
    patienceMs: SAMPLE_RAFT_TUNING.electionMinMs,
    canVote: true,
    dataless: false,
    health: { serving: true, lagMs: 0, address: "" },
    ...more,
  },
});
