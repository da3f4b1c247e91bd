/**
 * POST /v1/raft: the messages between members, which are one-way and may be lost (agent/raft/core/types.ts, 5).
 * Mutual TLS authenticates the sender. The schemas validate the content, because a malformed message could
 * fail an assertion in the core.
 */
import { custom, pipe, transform } from "valibot";
import {
  countSchema,
  objectSchema,
  booleanSchema,
  gtidSetSchema,
  listSchema,
  literal,
  mapSchema,
  maybe,
  mustBeMessage,
  numberSchema,
  boundedListSchema,
  stringSchema,
  openEnumSchema,
  type InferMessage,
} from "./schema";

const MAX_ID_LENGTH = 128;
/** `<instance>.<nonce>`: a volume's identity. An emptied volume is a new member. */
export type MemberId = string;
const memberId = custom<MemberId>(
  (value) => typeof value === "string" && value !== "" && value.length <= MAX_ID_LENGTH,
  mustBeMessage("a member id"),
);
const members = boundedListSchema(memberId, 1_000);

export type RaftTerm = number;

/**
 * How long after its last successful heartbeat a stalled leader may still resume (protocol.md, Short stalls).
 * It covers a stall of 2 s, the heartbeat interval before it and new connections after it, and still lets
 * another member open within 4 s.
 */
export const STALL_TOLERANCE_MS = 3_000;

/** Why a leader gives up its term and asks another member to stand for election. */
export type LeadershipTransferCause = "transfer" | "mysqld-died" | "stalled";
export type ElectionCause = LeadershipTransferCause | "leader-silent";

/** The voters and the acknowledgement quorum. Configurations are ordered by (term, version). */
const CONFIGURATION = objectSchema({
  term: countSchema,
  version: countSchema,
  voters: members,
  /** Voters that hold no data (I6: they never acknowledge). */
  witnesses: members,
  /** The number of acknowledgements that a commit waits for. */
  k: countSchema,
  /** Commits wait for no acknowledgement (`topology: async`). */
  lossy: maybe(booleanSchema),
});
export type RaftConfiguration = InferMessage<typeof CONFIGURATION>;

/** Summarises a candidate's log. Logs are compared by term and GTID set, never by file and position. */
const LOG_SUMMARY = objectSchema({
  /** The highest barrier in `received`. */
  lastTerm: countSchema,
  received: gtidSetSchema,
});
export type RaftLogSummary = InferMessage<typeof LOG_SUMMARY>;

/** A follower's ability to serve reads. */
const HEALTH = objectSchema({
  /** Whether mysqld is running, replicating and accepting connections. */
  serving: booleanSchema,
  /** Infinity if the lag is unknown, which JSON.stringify encodes as null. */
  lagMs: pipe(
    custom<number | null>(
      (value) => value === null || Number.isFinite(value),
      mustBeMessage("a number, or null"),
    ),
    transform((ms) => ms ?? Infinity),
  ),
  address: stringSchema,
  /** The pod's node. */
  node: maybe(stringSchema),
  /** Absent for pods that were created before 0.6.0. */
  podUid: maybe(stringSchema),
  /** The applier cannot get past a transaction, so the member could not open as the primary. */
  isApplierStopped: maybe(booleanSchema),
});
export type FollowerHealth = InferMessage<typeof HEALTH>;

/** Before a switchover, these voters must start replicating from the target (agent/raft/core/prepareSwitchover.ts). */
const SWITCHOVER_PREPARATION = objectSchema({
  to: memberId,
  members,
  /** The voters have done so, and the target must now point the primary Service at itself. */
  isDue: maybe(booleanSchema),
});
export type SwitchoverPreparation = InferMessage<typeof SWITCHOVER_PREPARATION>;

const ENVELOPE = { clusterId: stringSchema, from: memberId };

/** Shared by pre-vote and vote requests. */
const CANDIDACY = {
  ...ENVELOPE,
  /** The requested term. In a pre-vote, the candidate has not entered it yet. */
  term: countSchema,
  /** The candidate's log, which each voter compares with its own. */
  standing: LOG_SUMMARY,
  configTerm: countSchema,
  configVersion: countSchema,
  /** The last term the candidate won, for voters that abstain. */
  won: countSchema,
  /** Why the candidate is standing. It is informational only. */
  cause: openEnumSchema<ElectionCause>(),
  /** The leader's term when that leader asked for this candidacy (TimeoutNow); 0 otherwise. */
  transfer: countSchema,
};

export const RAFT_MESSAGE_SCHEMAS = {
  /** Sent by a member without a configuration to everyone the intent names. */
  hello: objectSchema({
    type: literal("hello"),
    ...ENVELOPE,
    /** Its mysqld runs on fresh data: no GTID was ever executed or received. */
    empty: booleanSchema,
    /** Whether the sender is a witness. */
    dataless: booleanSchema,
  }),

  /** The first configuration. Only a member without a configuration accepts it. */
  bootstrap: objectSchema({ type: literal("bootstrap"), ...ENVELOPE, config: CONFIGURATION }),

  preVote: objectSchema({
    type: literal("preVote"),
    ...CANDIDACY,
    /** The candidate's configuration, for a receiver that has missed its own addition or the candidate's. */
    config: maybe(CONFIGURATION),
  }),
  vote: objectSchema({ type: literal("vote"), ...CANDIDACY }),

  preVoteReply: objectSchema({
    type: literal("preVoteReply"),
    ...ENVELOPE,
    /** The voter's own term. */
    term: countSchema,
    /** The term that was asked for. */
    askedTerm: countSchema,
    granted: booleanSchema,
    /**
     * The voter's configuration, if the candidate's is older. Without this, one failure could block all
     * elections: the member with the newer GTID set could lack the configuration of a short-lived leader,
     * while the member with that configuration lacks the GTID set.
     */
    config: maybe(CONFIGURATION),
    /** The voter cannot help to elect a new leader soon (agent/raft/core/startWithTail.ts). */
    cannotElect: maybe(booleanSchema),
  }),
  voteReply: objectSchema({
    type: literal("voteReply"),
    ...ENVELOPE,
    term: countSchema,
    granted: booleanSchema,
  }),

  heartbeat: objectSchema({
    type: literal("heartbeat"),
    ...ENVELOPE,
    term: countSchema,
    /** The round number, which the reply echoes. The lease starts when the round is sent. */
    round: countSchema,
    config: CONFIGURATION,
    /** Whether semi-sync is enabled. An abstaining member waits for this before it changes its source. */
    receivable: booleanSchema,
    /** Whether the leader accepts writes. */
    open: booleanSchema,
    /**
     * The marker that the leader is waiting for, or its whole GTID set during a switchover. A follower that
     * does not know whether it has received it checks and replies immediately.
     */
    marker: maybe(gtidSetSchema),
    /** This includes `harmless`. */
    electedSet: gtidSetSchema,
    /** The GTIDs that are known to have changed no data (agent/raft/core/harmless.ts). */
    harmless: maybe(gtidSetSchema),
    serverUuid: stringSchema,
    /**
     * Empty if the recipient already has them (serverUuids.ts). The list is unbounded, because each
     * truncation and clone adds a UUID permanently, and a cluster that rejected its own heartbeats would have
     * no leader.
     */
    knownUuids: listSchema(stringSchema),
    /** The donor for a member that must be cloned: a healthy follower, else the leader. */
    donor: memberId,
    /**
     * Addresses of the members that answered lately, as they gave them. Followers do not talk to each other
     * until one stands for election, and DNS may learn the new address of a restarted pod half a minute late.
     */
    addresses: mapSchema(stringSchema),
    /**
     * The leader asks for the longest promise: too few members would be left to elect another, or it is short
     * of CPU while the cluster is being scaled.
     */
    needed: booleanSchema,
    /** The voters with data that must not acknowledge this leader's commits (agent/raft/core/zones.ts). */
    silent: maybe(members),
    /** A recent GTID set of the leader. A member that has executed it has caught up. */
    held: maybe(stringSchema),
    /** Set while the leader prepares a switchover. */
    turn: maybe(SWITCHOVER_PREPARATION),
    /** The leader suspends mysqld if its lease expires, so it is worth waiting for (agent/raft/core/leaderStall.ts). */
    canSuspend: maybe(booleanSchema),
    /** The leader's lease has expired, so a newer leader may exist. */
    isSuspended: maybe(booleanSchema),
    /** The leader is giving up its role because it stalled repeatedly (agent/raft/core/repeatedStalls.ts). */
    isYielding: maybe(booleanSchema),
    /** The leader's data is corrupt, so it is a donor only as a last resort (agent/raft/core/corruption.ts). */
    isCorrupt: maybe(booleanSchema),
  }),

  heartbeatReply: objectSchema({
    type: literal("heartbeatReply"),
    ...ENVELOPE,
    /** The follower's term. The leader steps down if it is higher than its own. */
    term: countSchema,
    round: countSchema,
    /** The term of the leader from which the follower is replicating, or 0 for none. */
    receiving: countSchema,
    /**
     * Confirms `turn`: the follower replicates from this member, or is this member and has taken over the
     * Service.
     */
    via: maybe(memberId),
    abstain: booleanSchema,
    /** Last received set the follower saw (a hint for transfers, never for safety). */
    received: gtidSetSchema,
    /** Unbounded, like `knownUuids`. */
    serverUuids: listSchema(stringSchema),
    /** The configuration on the follower's disk. Both numbers are 0 if it has none. */
    configTerm: countSchema,
    configVersion: countSchema,
    /** Whether the sender is a witness. */
    dataless: booleanSchema,
    /** Whether the follower's receiver is, or may be, running with semi-sync enabled. */
    acknowledging: booleanSchema,
    /** How long after the heartbeat the follower will not vote for another member. */
    patienceMs: numberSchema,
    /**
     * Whether the follower could vote now: it is not shutting down, and mysqld is running, so it knows its
     * GTID set.
     */
    canVote: booleanSchema,
    /** Used for the replicas' EndpointSlice, never for safety. */
    health: HEALTH,
    /** The follower has executed the elected set and could take over (agent/raft/core/laggingLeader.ts). */
    canOpen: maybe(booleanSchema),
    /** The harmless GTIDs that the heartbeat did not list. */
    harmless: maybe(gtidSetSchema),
    /** How much of its stall budget the follower has used (agent/raft/core/repeatedStalls.ts). */
    stalledMs: maybe(numberSchema),
    /** The follower's data is corrupt (agent/raft/core/corruption.ts). */
    isCorrupt: maybe(booleanSchema),
  }),

  /**
   * Asks a silent leader whether it still leads. Only a member that does not lead replies.
   */
  leaderQuery: objectSchema({ type: literal("leaderQuery"), ...ENVELOPE, term: countSchema }),
  notLeader: objectSchema({ type: literal("notLeader"), ...ENVELOPE }),

  /** Renews only the lease, while a member waits for its disk. */
  keepAlive: objectSchema({ type: literal("keepAlive"), ...ENVELOPE, term: countSchema, round: countSchema }),
  keepAliveReply: objectSchema({
    type: literal("keepAliveReply"),
    ...ENVELOPE,
    term: countSchema,
    round: countSchema,
    patienceMs: numberSchema,
  }),

  timeoutNow: objectSchema({
    type: literal("timeoutNow"),
    ...ENVELOPE,
    term: countSchema,
    /** A leader that hands over before it has opened passes on the cause of its own election. */
    cause: openEnumSchema<ElectionCause>(),
    /**
     * If present, the sender has voted for the recipient in the next term, provided that it has these
     * transactions.
     */
    votedIf: maybe(gtidSetSchema),
    /** As in the heartbeat, which may arrive later. */
    isYielding: maybe(booleanSchema),
  }),

  /** A follower that abstains asks the leader for a marker. */
  markerRequest: objectSchema({
    type: literal("markerRequest"),
    ...ENVELOPE,
    term: countSchema,
    /** The request time on the follower's clock, which the reply echoes. */
    asked: numberSchema,
  }),
  markerReply: objectSchema({
    type: literal("markerReply"),
    ...ENVELOPE,
    term: countSchema,
    /** The marker's GTID: a member that holds it holds all that was in the leader's binary log before it. */
    marker: gtidSetSchema,
    /** The value from the request. */
    asked: numberSchema,
  }),
} as const;

type Messages = {
  readonly [Type in keyof typeof RAFT_MESSAGE_SCHEMAS]: InferMessage<(typeof RAFT_MESSAGE_SCHEMAS)[Type]>;
};
export type RaftMessage = Messages[keyof Messages];
export type HelloMessage = Messages["hello"];
export type BootstrapMessage = Messages["bootstrap"];
export type PreVoteRequest = Messages["preVote"];
export type VoteRequest = Messages["vote"];
export type PreVoteReply = Messages["preVoteReply"];
export type VoteReply = Messages["voteReply"];
export type HeartbeatMessage = Messages["heartbeat"];
export type HeartbeatReply = Messages["heartbeatReply"];
export type KeepAlive = Messages["keepAlive"];
export type KeepAliveReply = Messages["keepAliveReply"];
export type TimeoutNowMessage = Messages["timeoutNow"];
export type MarkerRequest = Messages["markerRequest"];
export type MarkerReply = Messages["markerReply"];
