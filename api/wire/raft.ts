/**
 * POST /v1/raft: the messages between members, which are one-way and may be lost (agent/raft/types.ts, 5).
 * Mutual TLS authenticates the sender. The schemas validate the content, because a malformed message could
 * fail an assertion in the core.
 */
import { custom, pipe, transform } from "valibot";
import {
  count,
  fields,
  flag,
  gtids,
  listOf,
  literal,
  mapOf,
  maybe,
  must,
  number,
  shortListOf,
  text,
  wordOf,
  type MessageOf,
} from "./schema";

const ID_MAX = 128;
/** `<instance>.<nonce>`: a volume's identity. An emptied volume is a new member. */
export type MemberId = string;
const memberId = custom<MemberId>(
  (value) => typeof value === "string" && value !== "" && value.length <= ID_MAX,
  must("a member id"),
);
const members = shortListOf(memberId, 1_000);

export type Term = number;

/** Why a leader gives up its term and asks another member to stand for election. */
export type HandOverCause = "transfer" | "mysqld-died" | "stalled";
/** Why an election took place. */
export type ElectionCause = HandOverCause | "leader-silent";

/** The voters and the acknowledgement quorum. Configurations are ordered by (term, version). */
const CONFIGURATION = fields({
  term: count,
  version: count,
  voters: members,
  /** Voters that hold no data (I6: they never acknowledge). */
  witnesses: members,
  /** The number of acknowledgements that a commit waits for. */
  k: count,
  /** Commits wait for no acknowledgement (`topology: async`). */
  lossy: maybe(flag),
});
export type Configuration = MessageOf<typeof CONFIGURATION>;

/** Summarises a candidate's log. Logs are compared by term and GTID set, never by file and position. */
const LOG_SUMMARY = fields({
  /** The highest barrier in `received`. */
  lastTerm: count,
  received: gtids,
});
export type LogSummary = MessageOf<typeof LOG_SUMMARY>;

/** A follower's ability to serve reads. */
const HEALTH = fields({
  /** Whether mysqld is running, replicating and accepting connections. */
  serving: flag,
  /** Infinity if the lag is unknown, which JSON.stringify encodes as null. */
  lagMs: pipe(
    custom<number | null>((value) => value === null || Number.isFinite(value), must("a number, or null")),
    transform((ms) => ms ?? Infinity),
  ),
  address: text,
});
export type Health = MessageOf<typeof HEALTH>;

/** Before a switchover, these voters must start replicating from the target (agent/raft/turnAhead.ts). */
const TURN = fields({
  to: memberId,
  members,
  /** The voters have done so, and the target must now point the primary Service at itself. */
  isDue: maybe(flag),
});
export type Turn = MessageOf<typeof TURN>;

const ENVELOPE = { clusterId: text, from: memberId };

/** Shared by pre-vote and vote requests. */
const CANDIDACY = {
  ...ENVELOPE,
  /** The requested term. In a pre-vote, the candidate has not entered it yet. */
  term: count,
  standing: LOG_SUMMARY,
  configTerm: count,
  configVersion: count,
  /** The last term the candidate won, for voters that abstain. */
  won: count,
  /** Why the candidate is standing. It is informational only. */
  cause: wordOf<ElectionCause>(),
  /** The leader's term when that leader asked for this candidacy (TimeoutNow); 0 otherwise. */
  transfer: count,
};

export const RAFT_MESSAGES = {
  /** Sent by a member without a configuration to everyone the intent names. */
  hello: fields({
    type: literal("hello"),
    ...ENVELOPE,
    /** Its mysqld runs on fresh data: no GTID was ever executed or received. */
    empty: flag,
    /** Whether the sender is a witness. */
    dataless: flag,
  }),

  /** The first configuration. Only a member without a configuration accepts it. */
  bootstrap: fields({ type: literal("bootstrap"), ...ENVELOPE, config: CONFIGURATION }),

  preVote: fields({ type: literal("preVote"), ...CANDIDACY }),
  vote: fields({ type: literal("vote"), ...CANDIDACY }),

  preVoteReply: fields({
    type: literal("preVoteReply"),
    ...ENVELOPE,
    /** The voter's own term. */
    term: count,
    /** The term that was asked for. */
    askedTerm: count,
    granted: flag,
    /**
     * The voter's configuration, if the candidate's is older. Without this, one failure could block all
     * elections: the member with the newer GTID set could lack the configuration of a short-lived leader,
     * while the member with that configuration lacks the GTID set.
     */
    config: maybe(CONFIGURATION),
  }),
  voteReply: fields({ type: literal("voteReply"), ...ENVELOPE, term: count, granted: flag }),

  heartbeat: fields({
    type: literal("heartbeat"),
    ...ENVELOPE,
    term: count,
    /** The round number, which the reply echoes. The lease starts when the round is sent. */
    round: count,
    config: CONFIGURATION,
    /** Whether semi-sync is enabled. An abstaining member waits for this before it changes its source. */
    receivable: flag,
    open: flag,
    /**
     * The marker that the leader is waiting for, or its whole GTID set during a switchover. A follower that
     * does not know whether it has received it checks and replies immediately.
     */
    marker: maybe(gtids),
    /** The set the leader was elected with. */
    electedSet: gtids,
    serverUuid: text,
    /**
     * Empty if the recipient already has them (serverUuids.ts). The list is unbounded, because each
     * truncation and clone adds a UUID permanently, and a cluster that rejected its own heartbeats would have
     * no leader.
     */
    knownUuids: listOf(text),
    /** The donor for a member that must be cloned: a healthy follower, else the leader. */
    donor: memberId,
    /**
     * Addresses of the members that answered lately, as they gave them. Followers do not talk to each other
     * until one stands for election, and DNS may learn the new address of a restarted pod half a minute late.
     */
    addresses: mapOf(text),
    /** Without this leader, too few members would be left to elect another. */
    needed: flag,
    /** The voters with data that must not acknowledge this leader's commits (agent/raft/zones.ts). */
    silent: maybe(members),
    /** A recent GTID set of the leader. A member that has executed it has caught up. */
    held: maybe(text),
    turn: maybe(TURN),
  }),

  heartbeatReply: fields({
    type: literal("heartbeatReply"),
    ...ENVELOPE,
    /** The follower's term. The leader steps down if it is higher than its own. */
    term: count,
    round: count,
    /** The term of the leader from which the follower is replicating, or 0 for none. */
    receiving: count,
    /**
     * Confirms `turn`: the follower replicates from this member, or is this member and has taken over the
     * Service.
     */
    via: maybe(memberId),
    abstain: flag,
    /** Last received set the follower saw (a hint for transfers, never for safety). */
    received: gtids,
    /** Unbounded, like `knownUuids`. */
    serverUuids: listOf(text),
    /** The configuration on the follower's disk. Both numbers are 0 if it has none. */
    configTerm: count,
    configVersion: count,
    /** Whether the sender is a witness. */
    dataless: flag,
    /** Whether the follower's receiver is, or may be, running with semi-sync enabled. */
    acknowledging: flag,
    /** How long after the heartbeat the follower will not vote for another member. */
    patienceMs: number,
    /**
     * Whether the follower could vote now: it is not shutting down, and mysqld is running, so it knows its
     * GTID set.
     */
    canVote: flag,
    /** Used for the replicas' EndpointSlice, never for safety. */
    health: HEALTH,
  }),

  /** Renews only the lease, while a member waits for its disk. Agents before 0.4.0 reject both messages. */
  keepAlive: fields({ type: literal("keepAlive"), ...ENVELOPE, term: count, round: count }),
  keepAliveReply: fields({
    type: literal("keepAliveReply"),
    ...ENVELOPE,
    term: count,
    round: count,
    patienceMs: number,
  }),

  timeoutNow: fields({
    type: literal("timeoutNow"),
    ...ENVELOPE,
    term: count,
    cause: wordOf<HandOverCause>(),
    /**
     * If present, the sender has voted for the recipient in the next term, provided that it has these
     * transactions.
     */
    votedIf: maybe(gtids),
  }),

  /** A follower that abstains asks the leader for a marker. */
  markerRequest: fields({
    type: literal("markerRequest"),
    ...ENVELOPE,
    term: count,
    /** The request time on the follower's clock, which the reply echoes. */
    asked: number,
  }),
  markerReply: fields({
    type: literal("markerReply"),
    ...ENVELOPE,
    term: count,
    /** The marker's GTID: a member that holds it holds all that was in the leader's binary log before it. */
    marker: gtids,
    /** The value from the request. */
    asked: number,
  }),
} as const;

type Messages = { readonly [Type in keyof typeof RAFT_MESSAGES]: MessageOf<(typeof RAFT_MESSAGES)[Type]> };
export type Message = Messages[keyof Messages];
export type Hello = Messages["hello"];
export type Bootstrap = Messages["bootstrap"];
export type PreVote = Messages["preVote"];
export type Vote = Messages["vote"];
export type PreVoteReply = Messages["preVoteReply"];
export type VoteReply = Messages["voteReply"];
export type Heartbeat = Messages["heartbeat"];
export type HeartbeatReply = Messages["heartbeatReply"];
export type KeepAlive = Messages["keepAlive"];
export type KeepAliveReply = Messages["keepAliveReply"];
export type TimeoutNow = Messages["timeoutNow"];
export type MarkerRequest = Messages["markerRequest"];
export type MarkerReply = Messages["markerReply"];
