/**
 * Types of the Raft core, which decides elections, promotion, fencing and the recovery of a previous primary
 * (protocol.md).
 *
 * `step(state, event, input)` is the only entry point. It is pure: it performs no I/O, and time and
 * randomness come from `input`. It returns the new state and the actions to execute.
 *
 * The caller's contract:
 *
 *  1. Actions are executed in the order given. A `persist` is flushed to disk before any later `send` of the
 *     same or a later step (I3, I4), and before the next event is handled. During the write, the caller
 *     polls `stepWhileSaving` and executes its actions immediately.
 *  2. A mysqld action is started in order but not awaited. Its result returns as the corresponding
 *     event, with the `term` that it was started with. Each action has exactly one result, which may be
 *     `failed`. `clone` also emits `discarded` before it removes data that no leader has. `stopReceiver` and
 *     `follow` control the same receiver, so the port runs them sequentially, in the order given.
 *  3. When `durable.term` increases, the caller calls the port's `supersede`. Statements from an older term
 *     are killed and result in `failed`, which the core ignores. `startMysqld`, `rewind`, `recoverData`,
 *     `clone` and `fence` are independent of the term: they continue, and their results count in any term.
 *  4. The caller delivers a `timer` event by `getNextTimerDeadline(state)`. A late event is safe and an early
 *     one is harmless.
 *  5. Messages may be lost, duplicated, delayed and reordered, but are never altered (mutual TLS).
 *  6. `now` never decreases during the life of the process (a monotonic clock). Its values cannot be compared
 *     between processes.
 */
import type { GtidText } from "../../../api/mysql/gtid";
import type { RaftAction } from "./actions";
import type { RaftIntent, CHANGE_STAGE, DurableRaftState, RemovedVoter, ElectionTuning } from "./basicTypes";
import type {
  ElectionCause,
  FollowerHealth,
  HeartbeatMessage,
  RaftLogSummary,
  MemberId,
  PreVoteRequest,
  RaftTerm,
  SwitchoverPreparation,
  VoteRequest,
} from "../../../api/wire/raft";

export type * from "./actions";
export type * from "./basicTypes";
export type * from "../../../api/wire/raft";

// ---------------------------------------------------------------- state

export type MysqldPhase = "down" | "starting" | "running" | "rewinding" | "recovering" | "cloning";

export interface FollowerRole {
  readonly role: "follower";
  readonly leader?: MemberId;
  /** When this member last replied to its leader, or -Infinity if it has not in this term. */
  readonly lastReplyAt: number;
  /**
   * The promise: for this long after `lastReplyAt`, the member votes for no other. The lease depends on it
   * (I7).
   */
  readonly votePromiseMs: number;
  /** The latest heartbeat from the leader of this term. */
  readonly lastHeartbeat?: HeartbeatMessage;
  /** When that leader's first heartbeat arrived. */
  readonly firstHeartbeatAt?: number;
  /** What is known about the leader since its heartbeats stopped (leaderStall.ts). */
  readonly leaderState?: "probed" | "gone";
  /** Whether a `follow` action is running ("requested") or has succeeded ("done"). */
  readonly followStatus: "no" | "requested" | "done";
  /** The `acknowledge` argument of that action. */
  readonly acknowledge?: boolean;
  /** The switchover target, if that action pointed the receiver to it (prepareSwitchover.ts). */
  readonly repointTarget?: MemberId;
  /**
   * This member's progress as switchover target: closing mysqld, waiting for the Service update, or ready.
   */
  readonly switchoverStage?: "closing" | "published" | "ready";
  /** The receiver was pointed to this leader before its election and has not been stopped since. */
  readonly isConnected?: boolean;
  /** The `receivedTerm` from before the `follow` action. It is restored if the action receives nothing. */
  readonly previousReceivedTerm?: RaftTerm;
  /** The marker that an abstaining member is waiting for. */
  readonly marker?: GtidText;
  readonly markerRequestedAt?: number;
  /** What the leader had when this member began to follow. The member has joined once it has received that. */
  readonly joinGtids?: GtidText;
}
export interface CandidateRole {
  readonly role: "preCandidate" | "candidate";
  /** The requested term: durable.term + 1 for a pre-candidate, and durable.term for a candidate. */
  readonly term: RaftTerm;
  /** The log summary that the candidate presents. Absent until its received set has been read. */
  readonly logSummary?: RaftLogSummary;
  readonly votes: readonly MemberId[];
  /** The term of the leader that sent TimeoutNow, or 0 for an ordinary election. */
  readonly transferTerm: RaftTerm;
  readonly cause: ElectionCause;
  readonly startedAt: number;
  /**
   * The vote that came with TimeoutNow. It counts only if the candidate has the GTIDs in `requiredGtids`.
   * `repointedVoters` lists the re-pointed voters, which would have to stop their receivers to vote.
   */
  readonly transferVote?: {
    readonly voter: MemberId;
    readonly requiredGtids: GtidText;
    readonly repointedVoters: readonly MemberId[];
  };
}
export type LeaderPhase =
  | "draining"
  | "arming"
  | "gathering"
  | "barrier"
  | "leasing"
  | "opening"
  | "open"
  | "quiescing";
export interface PeerProgress {
  readonly id: MemberId;
  /** The highest round that the member replied to. `lastReplyAt` is when that round was sent. */
  readonly round: number;
  readonly lastReplyAt: number;
  /** When the member's promise expires, minus the time for fencing. */
  readonly leaseUntil: number;
  readonly receivingTerm: RaftTerm;
  readonly repointTarget?: MemberId;
  readonly received: GtidText;
  readonly abstain: boolean;
  readonly canVote: boolean;
  readonly health?: FollowerHealth;
  /** The member has executed the elected set and could take over (laggingLeader.ts). */
  readonly canOpen?: boolean;
  readonly isCorrupt?: boolean;
  readonly stalledMs?: number;
  /** The term and version of the configuration that the member has persisted. */
  readonly configTerm: RaftTerm;
  readonly configVersion: number;
  /** The member has a receiver that acknowledges, or cannot rule that out. */
  readonly acknowledging: boolean;
  /**
   * The send time of the latest round in which the member reported receiving from this leader, or -Infinity.
   */
  readonly followedAt: number;
}

/** A configuration change in progress (membership.ts). */
export interface ConfigurationChange {
  readonly kind: "add" | "remove" | "enableSemiSync";
  readonly member: MemberId;
  /**
   * - add: catchingUp, raisingAcks, awaitingMarker, persistingConfig.
   * - enableSemiSync (commitMode.ts): raisingAcks from 0, awaitingMarker, and persistingConfig without the
   *   lossy flag.
   * - remove: persistingConfig, stoppingAcks, awaitingMarker, loweringAcks.
   */
  readonly stage: (typeof CHANGE_STAGE)[keyof typeof CHANGE_STAGE];
  readonly marker?: GtidText;
  /** The monotonic time at which this stage started. */
  readonly stageStartedAt: number;
}
/** The voters that must not acknowledge to this leader (zones.ts). */
export interface ZoneAckRestriction {
  readonly members: readonly MemberId[];
  /** The first heartbeat round that carried this list. */
  readonly firstRound: number;
  /** No voter in another zone is following, and commits should not wait for one. */
  readonly isSuspended: boolean;
}

export interface LeaderRole {
  readonly role: "leader";
  readonly phase: LeaderPhase;
  readonly electedSet: GtidText;
  readonly electedAt: number;
  readonly electionStartedAt: number;
  readonly cause: ElectionCause;
  readonly round: number;
  /** The send times of recent heartbeat rounds, oldest first. */
  readonly rounds: readonly { readonly round: number; readonly sentAt: number }[];
  /** When keep-alive messages were last sent. */
  readonly keepAliveAt?: number;
  readonly leaseUntil: number;
  readonly leaseRenewedAt?: number;
  /** The lease has expired, and mysqld is suspended until it is renewed. */
  readonly isSuspended?: boolean;
  /** This leader replaced one that stalled, and has not yet shown that it does better (repeatedStalls.ts). */
  readonly mayShareStalls?: boolean;
  /** The harmless GTIDs for which this leader has committed empty transactions. */
  readonly committedHarmless?: GtidText;
  /** When the next `commitEmpty` action may start. Infinity while one is running. */
  readonly commitEmptyAt?: number;
  /** The number of known server UUIDs, and the first round that carried that many. */
  readonly sentUuids?: { readonly count: number; readonly firstRound: number };
  readonly peers: Readonly<Record<MemberId, PeerProgress>>;
  readonly ackRestriction?: ZoneAckRestriction;
  readonly transferTo?: string;
  /** The switchover preparation that an open leader is waiting for. */
  readonly pendingSwitchover?: SwitchoverPreparation;
  /** mysqld's executed set, once it is final. The switchover target must have all of it. */
  readonly executed?: GtidText;
  readonly reason: string;
  /** The k that is set in mysqld. Undefined while a `setAcks` action is running. */
  readonly requiredAcks?: number;
  /** The number of markers used in this term. */
  readonly markerCount: number;
  /** The number of markers whose commit has not finished. They are written sequentially. */
  readonly pendingMarkers: number;
  readonly change?: ConfigurationChange;
  /**
   * The members of `removedVoters` for which an `exclude` action is running (`excluding`), was ever started in
   * this term (`everExcluded`), or has succeeded (`excluded`).
   */
  readonly excluding: readonly MemberId[];
  readonly everExcluded: readonly MemberId[];
  readonly excluded: readonly MemberId[];
  /** Account locks that must be removed. `running` means that the `admit` action has been started. */
  readonly pendingReadmissions: readonly (RemovedVoter & { readonly running: boolean })[];
  /** The number of consecutive failed membership actions. None is retried before `pausedUntil`. */
  readonly failures: number;
  readonly pausedUntil?: number;
  /** The number of additions abandoned since the last successful one. */
  readonly abandonedAdditions: number;
  /** No further change starts before this time. */
  readonly nextChangeAt?: number;
}
export type RaftRole = FollowerRole | CandidateRole | LeaderRole;

/** A member outside the configuration: a read replica or a future voter. */
export interface NonVotingMember {
  readonly id: MemberId;
  readonly dataless: boolean;
}

/**
 * A vote request that is waiting, first for fencing or for mysqld to start, and then for the receiver to
 * stop.
 */
export interface PendingVoteRequest {
  readonly request: VoteRequest;
  readonly stage: "waiting" | "stopping";
}

/** Tracks how regularly the leader's heartbeats have arrived. */
export interface HeartbeatHistory {
  readonly leader: MemberId;
  readonly term: RaftTerm;
  readonly lastHeartbeatAt: number;
  /**
   * The number of heartbeats that were nearly too late in the last minute. `timeoutMultiplier` is the timeout
   * multiplier that the worst of them requires, and `expiresAt` is when they stop counting.
   */
  readonly lateHeartbeats: number;
  readonly timeoutMultiplier: number;
  readonly expiresAt: number;
}

export interface PromotionFailures {
  /** MySQL's error message. */
  readonly reason: string;
  readonly count: number;
  /** The monotonic time before which the member does not become a candidate. */
  readonly retryAt: number;
}

/** The progress of a previous leader that leaves mysqld stopped while the others elect (startWithTail.ts). */
export interface ElectionWait {
  /** The voters that are known to be unable to help elect a leader. */
  readonly unavailableVoters: readonly MemberId[];
  /** The number of probes that found a quorum without a leader. */
  readonly probeRounds: number;
  /** The number of consecutive such probes in which too few voters responded to elect without this member. */
  readonly roundsWithoutQuorum: number;
}

export interface AbortedClones {
  readonly count: number;
  /** The monotonic time before which no clone is attempted. */
  readonly retryAt: number;
  /** The reasons that have already been reported in an event. */
  readonly causes: readonly string[];
}

export interface RaftState {
  readonly durable: DurableRaftState;
  /** True for a witness, which has no mysqld, starts no mysqld actions and is never a candidate. */
  readonly dataless: boolean;
  /** The data was restored from a backup and the member has no cluster yet, so it forms one alone. */
  readonly restored?: boolean;
  readonly role: RaftRole;
  readonly tuning: ElectionTuning;
  readonly startedAt: number;
  readonly mysqld: MysqldPhase;
  /**
   * mysqld may be open for writes, or may still return OK for commits from this member's term. It must be
   * fenced before any vote.
   */
  readonly writable: boolean;
  /** A `fence` action is running. */
  readonly fencing: boolean;
  readonly serverUuid: string;
  /**
   * The last observed received set. It is exact immediately after `receiverStopped`, and otherwise a hint.
   */
  readonly received: GtidText;
  /** The last observed executed set, which is only a hint. */
  readonly executed: GtidText;
  /** The monotonic time of the last poll of mysqld. */
  readonly observedAt?: number;
  readonly health: FollowerHealth;
  /** InnoDB has reported a corrupt page in this member's data (corruption.ts). */
  readonly isCorrupt?: boolean;
  /** GTIDs that changed no data, according to this member's binary log or to another member (harmless.ts). */
  readonly harmless?: GtidText;
  /** The GTIDs that the last `classify` action read. Those that are not in `harmless` count as data changes. */
  readonly classified?: { readonly gtids: GtidText; readonly at: number };
  readonly isClassifying?: boolean;
  /** How much of its stall budget the member had used when its last stall ended (repeatedStalls.ts). */
  readonly stalls?: { readonly usedMs: number; readonly at: number };
  /** The member gave up its term because it stalled repeatedly, and no leader has been elected since. */
  readonly hasYielded?: boolean;
  /** The last leader that this member followed gave up its term for that reason. */
  readonly hasLeaderYielded?: boolean;
  /** The total time for which this process has been an open leader without a lease, and then resumed. */
  readonly suspendedMs?: number;
  /** When this member's election timeout first passed since it last knew a leader. */
  readonly leaderlessSince?: number;
  readonly pendingVote?: PendingVoteRequest;
  /** The member that will receive TimeoutNow once the local mysqld is closed. */
  readonly successor?: {
    readonly id: MemberId;
    readonly term: RaftTerm;
    readonly electionCause: ElectionCause;
  };
  readonly heartbeats?: HeartbeatHistory;
  /** The cause of the election according to its candidates. It is used only in reports. */
  readonly electionCause?: ElectionCause;
  /** Pre-votes that wait for a `readReceived`. */
  readonly preVotes: readonly PreVoteRequest[];
  /**
   * The voters that reported having no leader since this member's mysqld went down or since its last probe.
   */
  readonly leaderlessVoters?: readonly MemberId[];
  /** How long this member has given the others to elect a leader without it. */
  readonly electionWait?: ElectionWait;
  /** The latest intent. Undefined until one arrives. */
  readonly intent?: RaftIntent & {
    /** When the list of members last changed. */
    readonly since?: number;
  };
  /** The latest `hello` from each member without a configuration, by instance name. */
  readonly hellos: Readonly<
    Record<
      string,
      { readonly id: MemberId; readonly empty: boolean; readonly dataless: boolean; readonly at: number }
    >
  >;
  /** Members outside the configuration that replicate (learners). */
  readonly nonVoters: readonly NonVotingMember[];
  /** The receiver was stopped, and no `follow` action has been requested since. */
  readonly isReceiverStopped?: boolean;
  /** This member's receiver may be running and acknowledging. */
  readonly acknowledging: boolean;
  readonly shuttingDown: boolean;
  /** The `exit` action was emitted: mysqld is stopping, and the process will then exit. */
  readonly isExiting: boolean;
  /** The GTID sets already reported as discarded by a clone. A retried clone finds the same ones. */
  readonly discarded?: readonly GtidText[];
  /** The flags that the running clone overwrote. They are restored if it aborts with the data intact. */
  readonly beforeClone?: Pick<DurableRaftState, "abstain" | "cloning">;
  readonly abortedClones?: AbortedClones;
  /** The member was cloned and has not followed a leader since. */
  readonly wasJustCloned?: boolean;
  /**
   * No donor has been available since the member last followed, so it replays the binary logs however long
   * they are.
   */
  readonly replaysAllHistory?: boolean;
  /** When the last automatic rebuild of diverged data started. */
  readonly rebuiltAt?: number;
  /**
   * The data directory is missing or empty and no other voter could have a copy, so the member waits for the
   * data to be put back.
   */
  readonly dataLost?: boolean;
  /** MemberJoined has been reported since mysqld started, or is left to the leader. */
  readonly hasJoined: boolean;
  /** The number of consecutive failed mysqld actions, which determines the retry delay. */
  readonly failures: number;
  /** The error from the last failed start, rewind or clone, which tells users why mysqld is not running. */
  readonly startError?: string;
  /** This member's failed promotions. Cleared when any leader opens. */
  readonly promotionFailures?: PromotionFailures;
  readonly deadlines: RaftDeadlines;
}

/** The monotonic times at which the core needs a `timer` event. */
export interface RaftDeadlines {
  /** When to become a candidate, or to repeat a stuck candidacy. */
  readonly election?: number;
  readonly heartbeat?: number;
  readonly lease?: number;
  /**
   * When a previous leader that has found no elected leader probes the voters, or starts mysqld with its
   * tail.
   */
  readonly leaderWait?: number;
  readonly hello?: number;
  /** When a follower checks on a leader whose heartbeat is overdue. */
  readonly probe?: number;
  /** When to retry a failed mysqld action. */
  readonly retry?: number;
  /** When a switchover or shutdown times out. */
  readonly transfer?: number;
  /**
   * On the leader, when switchover preparation times out. On the target, when the Service is assumed to point
   * to it.
   */
  readonly switchoverPreparation?: number;
}

export type RaftStepResult = readonly [state: RaftState, actions: readonly RaftAction[]];
