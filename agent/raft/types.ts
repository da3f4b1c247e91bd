/**
 * The agent's core: election, promotion, fencing and the way back of an ex-primary (protocol.md), as data.
 *
 * `step(state, event, input)` is the only entry. It is pure: no I/O, clock or chance of its own; time and
 * chance come in with `input`. It returns the new state and the actions to carry out. What the caller owes
 * it, in order:
 *
 *  1. Actions are carried out in the order given. `persist` is on disk (fsync of file and directory) before
 *     any later `send` of the same or a later step leaves (I3, I4), and before the next event is stepped.
 *  2. A `verb` is started at its place in the order and not waited for; its end comes back as the event of
 *     the same name with the `term` it was given. A verb ends exactly once, also when it fails: then `failed`
 *     comes. `clone` says `discarded` before it takes data away that no leader has. `stopReceiver` and
 *     `follow` move the same receiver: the port runs them one after the other, in the order given.
 *  3. When `durable.term` has grown, the caller supersedes the port (MysqlPort.supersede): statements of an
 *     older term are killed and end as `failed`, which is ignored here. `startMysqld`, `rewind`, `clone` and
 *     `fence` are bound to no term: they go on, and their ends count whatever the term.
 *  4. The caller steps a `timer` event at `nextDeadline(state)` at the latest. Late is safe, early is
 *     harmless.
 *  5. Messages may be lost, doubled, delayed and reordered; they are never altered (mutual TLS).
 *  6. `now` never goes back while the process lives (a monotonic clock); its zero has no meaning between
 *     processes.
 */
import type { GtidText } from "../../api/mysql/gtid";
import type { Action } from "./actions";
import type { Durable, IntendedMember, RemovedVoter, Tuning, ZoneRule } from "./basicTypes";
import type {
  ElectionCause,
  HandOverCause,
  Health,
  Heartbeat,
  LogSummary,
  MemberId,
  PreVote,
  Term,
  Turn,
  Vote,
} from "../../api/wire/raft";

export type * from "./actions";
export type * from "./basicTypes";
export type * from "../../api/wire/raft";

// ---------------------------------------------------------------- state

export type MysqldPhase = "down" | "starting" | "running" | "rewinding" | "cloning";

export interface Follower {
  readonly role: "follower";
  readonly leader?: MemberId;
  /** When this member last answered its leader; -Infinity = never in this term. */
  readonly answeredAt: number;
  /** It votes for no other for so long after that: the leader's lease rests on it (I7). */
  readonly patienceMs: number;
  /** The last heartbeat of the leader of this term. */
  readonly heard?: Heartbeat;
  /** When the first of them came. */
  readonly heardAt?: number;
  /** A `follow` verb runs or has ended well. */
  readonly follow: "no" | "asked" | "done";
  /** What that verb was given. */
  readonly acknowledge?: boolean;
  /** The successor, if that verb turned the receiver to it (turnAhead.ts). */
  readonly via?: MemberId;
  /** It is that successor: mysqld is being closed, the Service is led here, it has had time for that. */
  readonly ahead?: "closing" | "published" | "ready";
  /** The receiver had turned to this leader before it was elected, and was not stopped since. */
  readonly isConnected?: boolean;
  /** `receivedTerm` before that verb: restored when the verb ends before a byte was received. */
  readonly receivedBefore?: Term;
  /** The marker asked for, while abstaining. */
  readonly marker?: GtidText;
  readonly markerAskedAt?: number;
}
export interface Candidate {
  readonly role: "preCandidate" | "candidate";
  /** The term asked for: durable.term + 1 as pre-candidate, durable.term as candidate. */
  readonly term: Term;
  readonly standing?: LogSummary;
  readonly votes: readonly MemberId[];
  readonly transfer: Term;
  readonly cause: ElectionCause;
  readonly since: number;
  /** The vote that came with TimeoutNow. `turned`: voters that would have to stop their receivers for theirs. */
  readonly given?: { readonly by: MemberId; readonly holds: GtidText; readonly turned: readonly MemberId[] };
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
export interface Peer {
  readonly id: MemberId;
  /** Highest round answered and when that round was sent. */
  readonly round: number;
  readonly answeredAt: number;
  /** Until when it votes for no other member, less the time a fence takes. */
  readonly leaseUntil: number;
  readonly receiving: Term;
  readonly via?: MemberId;
  readonly received: GtidText;
  readonly abstain: boolean;
  readonly canVote: boolean;
  readonly health?: Health;
  /** The configuration on its disk. */
  readonly configTerm: Term;
  readonly configVersion: number;
  /** It runs a receiver that acknowledges, or does not know. */
  readonly acknowledging: boolean;
  /**
   * Sending time of the newest round whose answer said that it receives from this leader; -Infinity = none.
   */
  readonly followedAt: number;
}

/** A change of the configuration under way (membership.ts). */
export interface Change {
  readonly kind: "add" | "remove" | "guard";
  readonly member: MemberId;
  /**
   * add: it holds what the leader has, nearly (catchingUp) → k raised (raising) → it and others hold a marker
   * (holding) → in the configuration, which spreads.
   * guard (commitMode.ts): k raised from 0 (raising) → others hold a marker (holding) → the configuration
   * promises it, which spreads.
   * remove: out of the configuration, which spreads → seen to be silent (silencing) → the rest holds a marker
   * (holding) → k lowered.
   */
  readonly stage: "catchingUp" | "raising" | "holding" | "spreading" | "silencing" | "lowering";
  readonly marker?: GtidText;
  /** Monotonic ms: since when it is in this stage. */
  readonly since: number;
}
/** Who does not acknowledge to this leader, though it votes (zones.ts). */
export interface Silence {
  readonly members: readonly MemberId[];
  /** The first round that said so. */
  readonly since: number;
  /** Nobody in another zone follows, and commits are not to wait for that. */
  readonly isSuspended: boolean;
}

export interface Leader {
  readonly role: "leader";
  readonly phase: LeaderPhase;
  readonly electedSet: GtidText;
  readonly electedAt: number;
  /** When the candidacy began. */
  readonly electionStartedAt: number;
  readonly cause: ElectionCause;
  readonly round: number;
  /** Sending time of recent rounds, oldest first. */
  readonly rounds: readonly { readonly round: number; readonly sentAt: number }[];
  readonly leaseUntil: number;
  /** How many server UUIDs it knows, and the first round that named so many. */
  readonly uuids?: { readonly count: number; readonly since: number };
  readonly peers: Readonly<Record<MemberId, Peer>>;
  readonly silence?: Silence;
  readonly transferTo?: string;
  /** While it is open, a hand-over has begun and waits for this. */
  readonly turn?: Turn;
  /** All that mysqld has executed, once that can no longer grow: the successor must hold it. */
  readonly executed?: GtidText;
  readonly reason: string;
  /** What mysqld is armed with; undefined while a `setAcks` runs. */
  readonly acks?: number;
  /** Markers used in this term. */
  readonly markers: number;
  /** Markers whose commit has not ended. They are written one after the other. */
  readonly marking: number;
  readonly change?: Change;
  /**
   * Members of `durable.left` for which an `exclude` runs, was ever asked for in this term, has ended well.
   */
  readonly excluding: readonly MemberId[];
  readonly everExcluded: readonly MemberId[];
  readonly excluded: readonly MemberId[];
  /** Locks that must be taken back; `running`: the `admit` has been asked for. */
  readonly admitting: readonly (RemovedVoter & { readonly running: boolean })[];
  /** Verbs of membership that failed in a row; until when none is tried. */
  readonly failures: number;
  readonly pausedUntil?: number;
  /** Additions given up since the last one that came about. */
  readonly givenUp: number;
  /** No other change is begun before then. */
  readonly changeAfter?: number;
}
export type Role = Follower | Candidate | Leader;

/** Outside the configuration: a learner, or a future voter. */
export interface Observer {
  readonly id: MemberId;
  readonly dataless: boolean;
}

/** A vote request that waits: for the fence or mysqld's start first, then for the receiver to stop. */
export interface Ballot {
  readonly request: Vote;
  readonly stage: "waiting" | "stopping";
}

/** How regular the leader's heartbeats were lately. */
export interface HeartbeatHistory {
  readonly leader: MemberId;
  readonly term: Term;
  readonly heardAt: number;
  /**
   * Heartbeats that were nearly too late in the last minute, the factor for waits that the latest of them
   * requires, and until when they count.
   */
  readonly lateHeartbeats: number;
  readonly waitFactor: number;
  readonly until: number;
}

/** Promotions of this member that failed for one reason, one after the other. */
export interface PromotionFailures {
  /** As MySQL said it. */
  readonly reason: string;
  readonly times: number;
  /** It does not stand for election before (monotonic ms). */
  readonly until: number;
}

/** Copies that donors refused, one after the other. */
export interface RefusedClones {
  readonly times: number;
  /** No copy is asked for before (monotonic ms). */
  readonly until: number;
  /** Reasons that an event has named. */
  readonly causes: readonly string[];
}

export interface State {
  readonly durable: Durable;
  /** The process of a witness: no mysqld, no verbs, never a candidate. */
  readonly dataless: boolean;
  /** Its data comes from a backup, and it has not joined a cluster yet: it forms one alone. */
  readonly restored?: boolean;
  readonly role: Role;
  readonly tuning: Tuning;
  readonly startedAt: number;
  readonly mysqld: MysqldPhase;
  /**
   * mysqld may be open for writes, or may still acknowledge commits of an own term: fence before any vote.
   */
  readonly writable: boolean;
  /** A `fence` verb runs. */
  readonly fencing: boolean;
  readonly serverUuid: string;
  /** Last set seen; a hint, and exact right after `receiverStopped`. */
  readonly received: GtidText;
  /** When mysqld was last looked at (monotonic ms). */
  readonly observedAt?: number;
  readonly health: Health;
  readonly ballot?: Ballot;
  /** The member that is asked to stand instead of this one, once its mysqld is closed. */
  readonly successor?: { readonly id: MemberId; readonly term: Term; readonly cause: HandOverCause };
  /** How regular heartbeats were lately. */
  readonly heartbeats?: HeartbeatHistory;
  /** Why there is an election, as its candidates said; for people. */
  readonly cause?: ElectionCause;
  /** Pre-votes that wait for a `readReceived`. */
  readonly preVotes: readonly PreVote[];
  /**
   * Voters that said they hear no leader either, since this member's mysqld went down or it asked them last.
   */
  readonly leaderless?: readonly MemberId[];
  /** What the intent said; undefined until it came. */
  readonly intent?: {
    readonly clusterId: string;
    readonly members: readonly IntendedMember[];
    readonly initialised: boolean;
    /** No member may lead: the pods are about to go. */
    readonly stopped?: boolean;
    /** Diverged data is rebuilt without being asked. */
    readonly rebuildDiverged?: boolean;
    /** The cluster is formed only with the data of its backup. */
    readonly restored?: boolean;
    /** Commits are to be held in two zones. */
    readonly zones?: ZoneRule;
    /** Commits are to wait for nobody. `waitMs`: how long a dead primary is waited for. */
    readonly lossy?: { readonly waitMs: number };
    /** Since when the intent wants these members. */
    readonly since?: number;
  };
  /** Config-less members heard of, by instance name. */
  readonly hellos: Readonly<
    Record<
      string,
      { readonly id: MemberId; readonly empty: boolean; readonly dataless: boolean; readonly at: number }
    >
  >;
  /** Members outside the configuration that replicate (learners). */
  readonly observers: readonly Observer[];
  /** A receiver of this member's mysqld may run and acknowledge. */
  readonly acknowledging: boolean;
  readonly shuttingDown: boolean;
  /** `exit` was asked for: mysqld is being stopped, the process ends with it. */
  readonly ended: boolean;
  /** What it has reported as taken away by a clone: a clone that is tried again finds the same. */
  readonly discarded?: readonly GtidText[];
  /** Flags that the running clone has overwritten: it may still fail with the data intact. */
  readonly beforeClone?: Pick<Durable, "abstain" | "cloning">;
  readonly refusedClones?: RefusedClones;
  /** Its data is its donor's, and it has not followed a leader since. */
  readonly copied?: boolean;
  /** No donor could give a copy since it last followed: the history is replayed, however long it is. */
  readonly replays?: boolean;
  /** When policy last began to replace data that had diverged. */
  readonly rebuiltAt?: number;
  /**
   * Its data directory is gone or empty, and no other member could have a copy: it waits until the data is
   * put back.
   */
  readonly dataLost?: boolean;
  /** It has followed since its mysqld started: following another leader is not reported again. */
  readonly joined: boolean;
  /** Verbs that failed in a row; spaces the tries. */
  readonly failures: number;
  /** Why mysqld does not run: the last start, rewind or clone that failed; for people. */
  readonly startError?: string;
  /** Its own promotions that failed, until a leader opens. */
  readonly promotionFailures?: PromotionFailures;
  readonly deadlines: Deadlines;
}

/** Times (monotonic ms) at which `timer` wants to come. */
export interface Deadlines {
  /** Stand for election, or repeat a candidacy that got stuck. */
  readonly election?: number;
  readonly heartbeat?: number;
  readonly lease?: number;
  /** Start a previous leader's mysqld with its tail, or ask whether it must: no elected leader was heard. */
  readonly recover?: number;
  readonly hello?: number;
  /** A failed verb is tried again. */
  readonly retry?: number;
  /** The latest end of a transfer or shutdown. */
  readonly transfer?: number;
  /** Those who turn to the successor are called back; of the successor: the Service leads here. */
  readonly turn?: number;
}

export type Step = readonly [state: State, actions: readonly Action[]];
