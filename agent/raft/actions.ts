/** Events that enter the core and actions that leave it; types.ts says what the caller owes. */
import type { GtidText } from "../../api/mysql/gtid";
import type { Health, MemberId, Message, Term } from "../../api/wire/raft";
import type { Durable, Tuning, IntendedMember, ZoneRule } from "./basicTypes";

// ---------------------------------------------------------------- events

/** Time and chance of a step. */
export interface Input {
  /** Monotonic milliseconds. */
  readonly now: number;
  /** In [0, 1). */
  readonly chance: number;
}

/** Ends of verbs. `term` is the one the verb was given. */
export type VerbEvent =
  /** mysqld runs: super_read_only, offline_mode, nothing started. `fresh`: no GTID executed or received. */
  | { readonly type: "mysqldReady"; readonly received: GtidText; readonly serverUuid: string }
  /** Receiver stopped (or none ran), set read afterwards: retrieved ∪ executed. */
  | { readonly type: "receiverStopped"; readonly term: Term; readonly received: GtidText }
  /** The set as it is, nothing stopped. */
  | { readonly type: "receivedRead"; readonly term: Term; readonly received: GtidText }
  /** The fence holds. `killed`: mysqld was killed (`mysqldExited` comes too, before or after). */
  | { readonly type: "fenced"; readonly term: Term; readonly killed: boolean }
  | { readonly type: "closedAhead"; readonly term: Term }
  | { readonly type: "drained"; readonly term: Term }
  | { readonly type: "armed"; readonly term: Term }
  | { readonly type: "barrierAcked"; readonly term: Term }
  | { readonly type: "opened"; readonly term: Term }
  /** The gate is closed and no commit waits. */
  | { readonly type: "quiesced"; readonly term: Term; readonly executed: GtidText }
  /** The receiver is connected to the leader of `term`. */
  | { readonly type: "followed"; readonly term: Term }
  /** Not followed: the member received what the leader's electedSet lacks. mysqld is offline (I9). */
  | { readonly type: "diverged"; readonly term: Term; readonly errant: GtidText }
  /** The tail was cut and mysqld runs (then `mysqldReady` comes too), or why it has to be cloned. */
  | {
      readonly type: "rewound";
      readonly term: Term;
      readonly result: "ok" | "impossible" | "committed";
      readonly errant: GtidText;
      /** What became of a tail that was cut; for people. */
      readonly kept?: string;
    }
  /**
   * Not the end of the verb: `clone` is about to remove what no leader has; `gtids` "": it cannot be known
   * what that is. It comes again when the clone is tried again. `kept`: where a copy is, or why there is
   * none; for people.
   */
  | { readonly type: "discarded"; readonly term: Term; readonly gtids: GtidText; readonly kept: string }
  /**
   * mysqld runs on the donor's data, under a new server UUID (`mysqldReady` comes too). `complete`: the data
   * has all that the member had received before, except for what no leader has.
   */
  | { readonly type: "cloned"; readonly term: Term; readonly complete: boolean }
  /**
   * The clone failed before it removed anything: mysqld runs on the member's own data (`mysqldReady` comes
   * too). `busy`: the donor is giving to another member, and gives to one at a time.
   */
  | { readonly type: "cloneAborted"; readonly term: Term; readonly reason: string; readonly busy?: boolean }
  /** The marker is committed. */
  | { readonly type: "marked"; readonly term: Term; readonly marker: GtidText; readonly to: MemberId }
  /** Commits wait for k acknowledgements from here on; with 0 semi-sync is off. */
  | { readonly type: "acksSet"; readonly term: Term; readonly k: number }
  /** The member can no longer acknowledge anything: its account is locked there, its dump thread is gone. */
  | { readonly type: "excluded"; readonly term: Term; readonly member: MemberId }
  /** The member may replicate from here again. */
  | { readonly type: "admitted"; readonly term: Term; readonly member: MemberId }
  /**
   * The verb ended without its result; `reason` is for people. `dataLost`: `startMysqld` or `rewind` saw no
   * data where the member has had some, and started nothing.
   */
  | {
      readonly type: "failed";
      readonly term: Term;
      readonly verb: VerbName;
      readonly reason: string;
      readonly dataLost?: true;
    };

export type Event =
  | VerbEvent
  /**
   * The first event of a process. `mysqld`: what the supervisor has; `writable`: it may be open for writes.
   */
  | {
      readonly type: "started";
      readonly mysqld: "running" | "down";
      readonly writable: boolean;
      readonly unsafeData: boolean;
    }
  | { readonly type: "timer" }
  | { readonly type: "message"; readonly message: Message }
  /**
   * mysqld ended, except where `startMysqld`, `rewind` or `clone` runs: there its end is part of the verb.
   */
  | { readonly type: "mysqldExited" }
  | {
      readonly type: "intent";
      readonly clusterId: string;
      /** Ids the cluster had before recoveries from the loss of a majority. */
      readonly former: readonly string[];
      readonly members: readonly IntendedMember[];
      readonly initialised: boolean;
      /**
       * The cluster will be stopped: a leader hands over to nobody, and no member stands for election. Absent
       * = false.
       */
      readonly stopped?: boolean;
      /** Policy: a diverged replica replaces its data by another member's. Absent = false. */
      readonly rebuildDiverged?: boolean;
      /** The cluster begins with the data of a backup, or not at all. Absent = false. */
      readonly restored?: boolean;
      /** Absent = whoever votes acknowledges. */
      readonly zones?: ZoneRule;
      /** Absent = commits wait for acknowledgements. */
      readonly lossy?: { readonly waitMs: number };
      readonly tuning: Tuning;
    }
  /**
   * Step one of a recovery after the loss of the majority: this member's mysqld still waits for the others
   * (startWithTail.ts).
   */
  | { readonly type: "recoveryPlanned" }
  /**
   * Step two of a recovery after the loss of the majority, confirmed by a person who has read what may be
   * lost: this member continues alone, as cluster `clusterId` (new). Only `recoveryRefusal` can refuse it.
   */
  | { readonly type: "recover"; readonly clusterId: string }
  /** Hand leadership over; `to` is an instance name, undefined = the best. */
  | { readonly type: "transfer"; readonly to?: string; readonly reason: string }
  /** The pod will end: hand over if leader, then stop mysqld cleanly. */
  | { readonly type: "shutdown" }
  /**
   * Commits of this leader have waited too long, and are not being sent to replicas: a hung disk, a dead
   * link.
   */
  | { readonly type: "stalled"; readonly term: Term }
  /** All writers of this leader wait for one of them, which makes progress. `by` is for people. */
  | { readonly type: "blocked"; readonly term: Term; readonly by: string }
  /**
   * The receiver of a follower has stopped by itself, or (`purged`, also as the end of `follow`) cannot
   * continue: the leader has purged what it needs, or has too much history for a member without data.
   */
  | { readonly type: "receiverLost"; readonly term: Term; readonly purged: boolean }
  /** Periodic look at the own mysqld; hints, never for safety. */
  | { readonly type: "observed"; readonly received: GtidText; readonly health: Health }
  /** A replica must be rebuilt (operation or policy), also one that is quarantined. */
  | { readonly type: "rebuild" };

// ---------------------------------------------------------------- actions

/** By this a member knows which of its transactions its leader lacks. */
export interface Elected {
  readonly leader: MemberId;
  readonly electedSet: GtidText;
  readonly leaderUuid: string;
  readonly clusterId: string;
  /** GTIDs of the markers that the leader may write in this term: no more errant than its barrier. */
  readonly markers: GtidText;
}

/** What is done to mysqld. All carry the term they serve. */
export type Verb =
  /**
   * Start mysqld; initialise an empty datadir first, unless there must be data (`dataLost`). Boots
   * super_read_only, offline_mode, nothing started. When one runs already (the agent was restarted) it is
   * attached to as it is. Ends as `mysqldReady`.
   */
  | { readonly verb: "startMysqld" }
  /** `awaits`: what is on its way is given a moment to arrive. */
  | { readonly verb: "stopReceiver"; readonly awaits?: GtidText }
  | { readonly verb: "readReceived" }
  /**
   * offline_mode, KILL the rest, within its time or SIGKILL; then super_read_only. Semi-sync goes off with
   * `follow`.
   */
  | { readonly verb: "fence" }
  /** Of a follower: offline_mode=ON, until the next `follow` or `open`. Its receiver runs on. */
  | { readonly verb: "closeAhead" }
  /** offline_mode=ON, drain the relay log, stop the applier. */
  | { readonly verb: "drain" }
  /**
   * Flushes 1, semi-sync on with k, timeout read back, wait_no_replica on. Takes back every lock of earlier
   * `exclude`s, also those that came with a clone: the core asks again for those it still wants.
   */
  | { readonly verb: "arm"; readonly k: number }
  /** super_read_only=OFF; the barrier under GTID `<clusterId>:<term>`; waits for k acknowledgements. */
  | { readonly verb: "barrier"; readonly clusterId: string }
  /** read_only=OFF, offline_mode=OFF. */
  | { readonly verb: "open" }
  | { readonly verb: "quiesce" }
  /**
   * `replay`: a member without data replays all history, however long; otherwise it may end as `purged`.
   * `unhurried`: others can acknowledge meanwhile, so clients that still reach the previous primary's gate go
   * first. `via`: the receiver turns to this member instead, once that has executed all that is here.
   * `isConnected`: a receiver that runs towards the leader is left as it is.
   */
  | (Elected & {
      readonly verb: "follow";
      readonly acknowledge: boolean;
      readonly replay?: true;
      readonly unhurried?: true;
      readonly via?: MemberId;
      readonly isConnected?: true;
    })
  /** mysqld is down and was a leader: cut what `electedSet` lacks, start, verify. */
  | { readonly verb: "rewind"; readonly electedSet: GtidText }
  /**
   * Report what the leader lacks (`discarded`), keep a copy of it, then replace the data by the donor's.
   * `onlyIfKept`: without a whole copy, leave everything as it is (`cloneAborted`). `urgent`: nobody writes
   * meanwhile.
   */
  | (Elected & {
      readonly verb: "clone";
      readonly donor: MemberId;
      readonly onlyIfKept?: true;
      readonly urgent?: true;
    })
  /**
   * A row under the GTID `marker` (gtid_next): the core knows it before anyone acknowledged it. Each is used
   * once. May wait for acknowledgements; `marked` is its commit.
   */
  | { readonly verb: "mark"; readonly to: MemberId; readonly marker: GtidText }
  /**
   * Change k on an armed mysqld, whether commits wait or not; 0 turns the semi-sync source off, and from 0 it
   * is armed again.
   */
  | { readonly verb: "setAcks"; readonly k: number }
  /**
   * Make sure that the member acknowledges nothing here: lock the replication account for its address
   * (unlogged: SET sql_log_bin=0), kill its dump threads, see them gone. `address` "": not known, looked up
   * by the member's name. Fails while the member reconnects from an address that is not its own. Until it
   * succeeds the leader of a new term writes no barrier, so it must not fail forever.
   */
  | { readonly verb: "exclude"; readonly member: MemberId; readonly address: string }
  /** Take the lock of `exclude` back. */
  | { readonly verb: "admit"; readonly member: MemberId; readonly address: string };
export type VerbName = Verb["verb"];

export type Action =
  /** Lead the primary's Service to this follower, which is closed, and is about to succeed the leader of `term`. */
  | { readonly do: "publishAhead"; readonly term: Term }
  | { readonly do: "persist"; readonly durable: Durable }
  | { readonly do: "send"; readonly to: MemberId; readonly message: Message }
  /** To everyone the intent names, by instance name: for a member that knows no ids yet. */
  | { readonly do: "sendByName"; readonly to: string; readonly message: Message }
  | { readonly do: "verb"; readonly term: Term; readonly verb: Verb }
  /** The lease holds until then (monotonic ms): beat the supervisor. Only while mysqld may be writable. */
  | { readonly do: "lease"; readonly until: number }
  /** mysqld may be writable from here on, or no longer is: the supervisor's watchdog. */
  | { readonly do: "watchdog"; readonly armed: boolean }
  /** Write the primary's slice, conditional on the term: once the drain is over, and again when open. */
  | { readonly do: "publish"; readonly term: Term }
  /** Proxies and readiness must stop sending clients here; not waited for. */
  | { readonly do: "closeGate" }
  /** Something for people: a Kubernetes event and a log line. */
  | { readonly do: "announce"; readonly event: Announcement }
  /**
   * Everything is handed over: stop mysqld (clean when `clean`), then end the process. Not waited for: until
   * then heartbeats are answered.
   */
  | { readonly do: "exit"; readonly clean: boolean };

export type Announcement =
  | {
      readonly what: "PrimaryElected" | "SwitchedOver" | "FailedOver";
      readonly term: Term;
      readonly reason: string;
    }
  | { readonly what: "Fenced"; readonly term: Term; readonly reason: string }
  /** Cut off, or about to go with a clone. `kept`: where a copy is, or why there is none. */
  | {
      readonly what: "Rewound" | "TransactionsDiscarded";
      readonly gtids: GtidText;
      readonly kept: string;
    }
  | { readonly what: "Diverged"; readonly gtids: GtidText }
  | { readonly what: "Cloned"; readonly donor: MemberId }
  /** No donor gives a copy, for a reason that was not told yet; it is tried again. */
  | { readonly what: "CloneFailed"; readonly reason: string }
  /** Joined: follows for the first time (said by itself), or became a voter (said by the leader). */
  | { readonly what: "MemberJoined" | "MemberRemoved"; readonly member: MemberId; readonly term: Term }
  /** A person gave up what only the lost majority held. */
  | { readonly what: "Recovered"; readonly clusterId: string; readonly former: string; readonly term: Term }
  /** Agreed to, and no longer possible when its turn came. */
  | { readonly what: "SwitchoverDropped"; readonly reason: string }
  /** `by`: what writes wait for. */
  | { readonly what: "WritesBlocked"; readonly by: string }
  | { readonly what: "VerbFailed"; readonly verb: VerbName; readonly reason: string };
