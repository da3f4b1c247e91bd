/**
 * POST /v1/raft: what members send each other, one way and without a guarantee of arrival
 * (agent/raft/types.ts, 5). Mutual TLS proves that a peer sent it; its schema proves that it is a message. A
 * malformed one could fail an assertion in the core.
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
/** Why a member came to power. */
export type ElectionCause = HandOverCause | "leader-silent";

/** Voters and their arithmetic. Ordered by (term, version): see `configNewer`. */
const CONFIGURATION = fields({
  term: count,
  version: count,
  voters: members,
  /** Voters that hold no data (I6: they never acknowledge). */
  witnesses: members,
  /** Acknowledgements a commit waits for. */
  k: count,
  /** Commits wait for nobody (`topology: async`). Absent = false. */
  lossy: maybe(flag),
});
export type Configuration = MessageOf<typeof CONFIGURATION>;

/** What a candidate shows: compared by `dominates`, never by file and position. */
const LOG_SUMMARY = fields({
  /** The highest barrier in `received`. */
  lastTerm: count,
  received: gtids,
});
export type LogSummary = MessageOf<typeof LOG_SUMMARY>;

/** How fit a follower is to serve reads. */
const HEALTH = fields({
  /** Reads may be served: mysqld runs, follows, is open for connections. */
  serving: flag,
  /** Infinity = unknown: JSON.stringify makes it null. */
  lagMs: pipe(
    custom<number | null>((value) => value === null || Number.isFinite(value), must("a number, or null")),
    transform((ms) => ms ?? Infinity),
  ),
  address: text,
});
export type Health = MessageOf<typeof HEALTH>;

/** Before a hand-over: these voters are to receive from the successor (agent/raft/turnAhead.ts). */
const TURN = fields({
  to: memberId,
  members,
  /** They do: now the successor is to lead the primary's Service to itself. */
  isDue: maybe(flag),
});
export type Turn = MessageOf<typeof TURN>;

const ENVELOPE = { clusterId: text, from: memberId };

/** Shared by pre-vote and vote requests. */
const CANDIDACY = {
  ...ENVELOPE,
  /** The term asked for (in a pre-vote: not entered yet). */
  term: count,
  standing: LOG_SUMMARY,
  configTerm: count,
  configVersion: count,
  /** The last term the candidate won, for voters that abstain. */
  won: count,
  /** Why it stands for election, for people. */
  cause: wordOf<ElectionCause>(),
  /** The leader's term when that leader asked for this candidacy (TimeoutNow); 0 otherwise. */
  transfer: count,
};

/** By type. */
export const RAFT_MESSAGES = {
  /** Sent by a member without a configuration to everyone the intent names. */
  hello: fields({
    type: literal("hello"),
    ...ENVELOPE,
    /** Its mysqld runs on fresh data: no GTID was ever executed or received. */
    empty: flag,
    /** A witness's process. */
    dataless: flag,
  }),

  /** The first configuration; taken only by a member without one. */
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
     * The voter's configuration where the candidate's is older. Without it one loss could end all elections:
     * the member with the newer set lacks the stamp of a leader that died early, and the one with the stamp
     * lacks the set.
     */
    config: maybe(CONFIGURATION),
  }),
  voteReply: fields({ type: literal("voteReply"), ...ENVELOPE, term: count, granted: flag }),

  heartbeat: fields({
    type: literal("heartbeat"),
    ...ENVELOPE,
    term: count,
    /** Number of the round; echoed by the answer. The lease counts from the round's sending. */
    round: count,
    config: CONFIGURATION,
    /** Whether semi-sync is on: for this an abstainer waits before it re-points. */
    receivable: flag,
    open: flag,
    /**
     * A marker, or in a hand-over the whole set, that the leader waits for: a follower that does not know
     * whether it holds it looks, and answers at once.
     */
    marker: maybe(gtids),
    /** The set the leader was elected with. */
    electedSet: gtids,
    serverUuid: text,
    /**
     * Empty for a member that has them already (serverUuids.ts). Without a limit: each cut and each clone
     * adds one forever, and a cluster that refuses its own heartbeats has no leader.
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
    /** Voters with data that are not to acknowledge to it (agent/raft/zones.ts); absent = none. */
    silent: maybe(members),
    /** What the leader held a moment ago: a member that has executed it has caught up. */
    held: maybe(text),
    turn: maybe(TURN),
  }),

  heartbeatReply: fields({
    type: literal("heartbeatReply"),
    ...ENVELOPE,
    /** The follower's term: higher than the leader's = step down. */
    term: count,
    round: count,
    /** The term whose leader the follower's receiver is connected to; 0 = none. */
    receiving: count,
    /** It has done what `turn` asks: it receives from this member, or is this one and has the Service. */
    via: maybe(memberId),
    abstain: flag,
    /** Last received set the follower saw (a hint for transfers, never for safety). */
    received: gtids,
    /** Without a limit, as knownUuids. */
    serverUuids: listOf(text),
    /** The configuration on the follower's disk; 0, 0 = none. */
    configTerm: count,
    configVersion: count,
    /** A witness's process. */
    dataless: flag,
    /** A receiver of its mysqld runs with semi-sync on, or may. */
    acknowledging: flag,
    /** For so long after the heartbeat it votes for no other. */
    patienceMs: number,
    /**
     * An election now could count on its vote: it is not ending, and mysqld runs, so it knows what it holds.
     */
    canVote: flag,
    /** For the replicas' slice; never for safety. */
    health: HEALTH,
  }),

  timeoutNow: fields({
    type: literal("timeoutNow"),
    ...ENVELOPE,
    term: count,
    cause: wordOf<HandOverCause>(),
    /** The sender has voted for the receiver in the next term, if that holds these. Absent = it has not. */
    votedIf: maybe(gtids),
  }),

  /** A follower that abstains asks the leader for a marker. */
  markerRequest: fields({
    type: literal("markerRequest"),
    ...ENVELOPE,
    term: count,
    /** When, by the follower's clock; the answer has it again. */
    asked: number,
  }),
  markerReply: fields({
    type: literal("markerReply"),
    ...ENVELOPE,
    term: count,
    /** The marker's GTID: a member that holds it holds all that was in the leader's binary log before it. */
    marker: gtids,
    /** Of the request. */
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
export type TimeoutNow = Messages["timeoutNow"];
export type MarkerRequest = Messages["markerRequest"];
export type MarkerReply = Messages["markerReply"];
