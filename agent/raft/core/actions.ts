/** The events that the core consumes and the actions that it produces. types.ts has the caller's contract. */
import type { GtidText } from "../../../api/mysql/gtid";
import type { FollowerHealth, MemberId, RaftMessage, RaftTerm } from "../../../api/wire/raft";
import type { RaftIntent, DurableRaftState, ElectionTuning } from "./basicTypes";

// ---------------------------------------------------------------- events

export interface RaftStepInput {
  /** Monotonic time in milliseconds. */
  readonly now: number;
  /** A random number in [0, 1). */
  readonly random: number;
  /** The agent has recently waited a long time for a CPU. */
  readonly isCpuStarved?: boolean;
}

export interface ObservedGtidSets {
  readonly received: GtidText;
  /** A hint for choosing the member that can open first. If it is absent, nothing counts as executed. */
  readonly executed?: GtidText;
}

/** The results of mysqld actions. `term` is the term that the action was started with. */
export type MysqldActionEvent =
  /** mysqld is running with super_read_only and offline_mode on, and replication has not been started. */
  | ({ readonly type: "mysqldReady"; readonly serverUuid: string } & ObservedGtidSets)
  /** The receiver has stopped or was not running. `received` (retrieved ∪ executed) was read afterwards. */
  | ({ readonly type: "receiverStopped"; readonly term: RaftTerm } & ObservedGtidSets)
  /** The current received set, read without stopping the receiver. */
  | { readonly type: "receivedRead"; readonly term: RaftTerm; readonly received: GtidText }
  /**
   * Fencing is confirmed. If mysqld was `killed`, `mysqldExited` also arrives, before or after this event.
   */
  | { readonly type: "fenced"; readonly term: RaftTerm; readonly killed: boolean }
  | { readonly type: "closedAhead"; readonly term: RaftTerm }
  /** The drain has closed mysqld to clients, and continues. */
  | { readonly type: "closedForDrain"; readonly term: RaftTerm }
  | { readonly type: "drained"; readonly term: RaftTerm }
  | { readonly type: "armed"; readonly term: RaftTerm }
  | { readonly type: "barrierAcked"; readonly term: RaftTerm }
  | { readonly type: "opened"; readonly term: RaftTerm }
  /** The gate is closed and no commit is waiting. */
  | { readonly type: "quiesced"; readonly term: RaftTerm; readonly executed: GtidText }
  /** The receiver is connected to the leader of `term`. */
  | { readonly type: "followed"; readonly term: RaftTerm }
  /**
   * The member did not follow, because it has GTIDs outside the leader's electedSet that are not harmless.
   * mysqld is offline (I9).
   */
  | { readonly type: "diverged"; readonly term: RaftTerm; readonly errant: GtidText }
  /**
   * Either the tail was truncated and mysqld is running (`mysqldReady` also arrives), or `result` gives the
   * reason why a clone is needed.
   */
  | {
      readonly type: "rewound";
      readonly term: RaftTerm;
      readonly result: "ok" | "impossible" | "committed";
      readonly errant: GtidText;
      /** A message for users about what happened to the truncated tail. */
      readonly savedCopyMessage?: string;
    }
  /**
   * A progress event, not a result: `clone` is about to remove transactions that no leader has. `gtids` is ""
   * if they cannot be determined. The event repeats if the clone is retried. `savedCopyMessage` tells users
   * where a copy was saved, or why none was.
   */
  | {
      readonly type: "discarded";
      readonly term: RaftTerm;
      readonly gtids: GtidText;
      readonly savedCopyMessage: string;
    }
  /**
   * mysqld is running on the donor's data with a new server UUID (`mysqldReady` also arrives).
   * `hasAllReceived` means that the data includes everything the member had received, except transactions
   * that no leader has.
   */
  | {
      readonly type: "cloned";
      readonly term: RaftTerm;
      readonly hasAllReceived: boolean;
      /** Defaults to the donor that the leader named. */
      readonly donor?: MemberId;
    }
  /**
   * The clone failed before it removed anything, and mysqld is running on the member's own data
   * (`mysqldReady` also arrives). `isDonorBusy` means that the donor, which serves one clone at a time, is
   * serving another member. With `hasWaited`, the action has already waited for that donor.
   */
  | {
      readonly type: "cloneAborted";
      readonly term: RaftTerm;
      readonly reason: string;
      readonly isDonorBusy?: boolean;
      readonly hasWaited?: boolean;
    }
  /** mysqld runs on a prefix of the leader's history, without a receiver (`mysqldReady` also arrives). */
  | {
      readonly type: "dataRecovered";
      readonly term: RaftTerm;
      /** What the leader had executed when the recovery began. */
      readonly leaderGtids: GtidText;
    }
  /** The data cannot be shown to be sound. `reason` is a message for users. */
  | { readonly type: "dataUnrecoverable"; readonly term: RaftTerm; readonly reason: string }
  /** `harmless` is the part of `gtids` that changed no data. */
  | {
      readonly type: "classified";
      readonly term: RaftTerm;
      readonly gtids: GtidText;
      readonly harmless: GtidText;
    }
  | { readonly type: "emptyCommitted"; readonly term: RaftTerm; readonly gtids: GtidText }
  /** The marker is committed. */
  | { readonly type: "marked"; readonly term: RaftTerm; readonly marker: GtidText; readonly to: MemberId }
  /** Commits now wait for k acknowledgements. If k is 0, semi-sync is disabled. */
  | { readonly type: "acksSet"; readonly term: RaftTerm; readonly requiredAcks: number }
  /**
   * The member can no longer acknowledge: the replication account is locked for its address and its dump
   * thread is gone.
   */
  | { readonly type: "excluded"; readonly term: RaftTerm; readonly member: MemberId }
  /** The member may replicate from this mysqld again. */
  | { readonly type: "admitted"; readonly term: RaftTerm; readonly member: MemberId }
  /**
   * The action failed, and `reason` is a message for users. `dataLost` means that `startMysqld` or `rewind`
   * found no data although the member has had some, and did not start mysqld.
   */
  | {
      readonly type: "failed";
      readonly term: RaftTerm;
      readonly actionName: MysqldActionName;
      readonly reason: string;
      readonly dataLost?: true;
    };

export type RaftEvent =
  | MysqldActionEvent
  /**
   * The first event of a process. `mysqld` is the state according to the supervisor, and `writable` means
   * that mysqld may be open for writes.
   */
  | {
      readonly type: "started";
      readonly mysqld: "running" | "down";
      readonly writable: boolean;
      readonly unsafeData: boolean;
    }
  | { readonly type: "timer" }
  | { readonly type: "message"; readonly message: RaftMessage }
  /**
   * mysqld exited. This is not sent during `startMysqld`, `rewind`, `recoverData` or `clone`, where an exit
   * is part of the action.
   */
  | { readonly type: "mysqldExited" }
  | (RaftIntent & {
      readonly type: "intent";
      /** The IDs that the cluster had before quorum loss recoveries. */
      readonly formerClusterIds: readonly string[];
      readonly tuning: ElectionTuning;
    })
  /**
   * Step one of quorum loss recovery, for a member that is still waiting for the others before it starts
   * mysqld (startWithTail.ts).
   */
  | { readonly type: "recoveryPlanned" }
  /**
   * Step two of quorum loss recovery, confirmed by an administrator who has seen what may be lost. This
   * member becomes the only member of the new cluster `clusterId`. Only `findQuorumRecoveryBlocker` can
   * prevent that.
   */
  | { readonly type: "recover"; readonly clusterId: string }
  /** Requests a switchover. `to` is an instance name and defaults to the best target. */
  | { readonly type: "transfer"; readonly to?: string; readonly reason: string }
  /** The pod is terminating. The member switches over if it is the leader, then stops mysqld cleanly. */
  | { readonly type: "shutdown" }
  /**
   * The leader's commits have waited too long and are not being sent to replicas, because of a hung disk or a
   * dead connection.
   */
  | { readonly type: "stalled"; readonly term: RaftTerm }
  /**
   * All of the leader's writers are waiting for one that is making progress. `blocker` describes it for
   * users.
   */
  | { readonly type: "blocked"; readonly term: RaftTerm; readonly blocker: string }
  /**
   * A follower's receiver stopped unexpectedly. With `purged`, which can also be the result of `follow`, it
   * cannot continue: the leader has purged the logs that it needs, or has too much history for an empty
   * member.
   */
  | { readonly type: "receiverLost"; readonly term: RaftTerm; readonly purged: boolean }
  /** A periodic poll of the local mysqld. The values are hints, and safety never depends on them. */
  | ({ readonly type: "observed"; readonly health: FollowerHealth } & ObservedGtidSets)
  /** The member's data was found to be corrupt, or no longer is. */
  | { readonly type: "corruption"; readonly isCorrupt: boolean }
  /** The result of `probeVoters`. A voter in neither list did not respond in time. */
  | {
      readonly type: "votersProbed";
      readonly silentSince: number;
      /** The voters whose agent port accepted a connection. */
      readonly listeningVoters: readonly MemberId[];
      /** The voters whose machine responded, but with no sign of a running agent. */
      readonly refusingVoters: readonly MemberId[];
    }
  /** A read-only mysqld has forgotten GTIDs that it had executed, as after RESET BINARY LOGS AND GTIDS. */
  | { readonly type: "gtidsReset" }
  /** The same has happened to the primary. `isKilled` means that a replica can take over without loss. */
  | { readonly type: "primaryGtidsReset"; readonly term: RaftTerm; readonly isKilled: boolean }
  /**
   * An operation or policy requires the replica to be rebuilt, even if it is quarantined. `serverUuid` limits the
   * request to that data, because a repeated request can be queued behind the result of its own clone.
   */
  | { readonly type: "rebuild"; readonly serverUuid?: string };

// ---------------------------------------------------------------- actions

/** The information that a member needs to determine which of its transactions the leader does not have. */
export interface ElectedLeaderInfo {
  readonly leader: MemberId;
  readonly electedSet: GtidText;
  readonly leaderUuid: string;
  readonly clusterId: string;
  /**
   * The GTIDs of the markers that the leader may write in this term. Like its barrier, they are not errant.
   */
  readonly markers: GtidText;
}

/** An operation on mysqld. Each is started with the term that it belongs to. */
export type MysqldAction =
  /**
   * Starts mysqld with super_read_only and offline_mode on and replication stopped. An empty data directory
   * is initialised first, unless the member must have data (`dataLost`). If mysqld is already running after
   * an agent restart, it is adopted unchanged. The result is `mysqldReady`.
   */
  | { readonly name: "startMysqld" }
  /** The transactions in `awaitedGtids`, which may be in transit, get a short time to arrive first. */
  | { readonly name: "stopReceiver"; readonly awaitedGtids?: GtidText }
  | { readonly name: "readReceived" }
  /** Reads these transactions from the member's binary log to find those that changed no data. */
  | { readonly name: "classify"; readonly gtids: GtidText }
  /** On an open leader: commits an empty transaction for each GTID in this list, which has no ranges. */
  | { readonly name: "commitEmpty"; readonly gtids: GtidText }
  /**
   * Sets offline_mode and kills the remaining connections, or kills mysqld with SIGKILL if that takes too
   * long. Then sets super_read_only. Semi-sync is disabled later, by `follow`.
   */
  | { readonly name: "fence" }
  /** Sets offline_mode=ON on a follower until the next `follow` or `open`. The receiver keeps running. */
  | { readonly name: "closeAhead" }
  /** Sets offline_mode=ON, applies the relay log and stops the applier. */
  | { readonly name: "drain" }
  /**
   * Enables flushing on every commit, enables semi-sync with k and wait_no_replica, and verifies the timeout.
   * Removes all account locks from earlier `exclude` actions, including cloned ones. The core requests those
   * that it still needs again.
   */
  | { readonly name: "arm"; readonly requiredAcks: number }
  /**
   * Sets super_read_only=OFF, writes the barrier with the GTID `<clusterId>:<term>` and waits for k
   * acknowledgements.
   */
  | { readonly name: "barrier"; readonly clusterId: string }
  /** Sets read_only=OFF and offline_mode=OFF. */
  | { readonly name: "open" }
  | { readonly name: "quiesce" }
  /**
   * Points the receiver to the leader.
   * - `replaysAllHistory`: an empty member replays all history, however long. Otherwise the result may be
   *   `purged`.
   * - `hasApplierError`: the applier is likely to fail again, even if it is running now.
   * - `neverReplays`: for an empty member, the result is always `purged`.
   * - `waitsForRerouting`: others can acknowledge meanwhile, so the previous primary first rejects its late
   *   clients.
   * - `repointTarget`: the receiver points to this member instead, once it has executed all local
   *   transactions.
   * - `isConnected`: a receiver that is already connected to the leader is left running.
   */
  | (ElectedLeaderInfo & {
      readonly name: "follow";
      readonly acknowledge: boolean;
      readonly replaysAllHistory?: true;
      readonly hasApplierError?: true;
      readonly neverReplays?: true;
      readonly waitsForRerouting?: true;
      readonly repointTarget?: MemberId;
      readonly isConnected?: true;
    })
  /**
   * On a former leader whose mysqld is down: truncates everything outside `electedSet`, starts mysqld and
   * verifies it.
   */
  | { readonly name: "rewind"; readonly electedSet: GtidText }
  /** After a power loss: starts mysqld without its logs, and compares the data with the leader's history. */
  | (ElectedLeaderInfo & { readonly name: "recoverData" })
  /**
   * Reports (`discarded`) and saves the transactions that the leader does not have, then replaces the data
   * with the donor's. With `onlyIfSaved`, nothing changes unless they were saved completely (`cloneAborted`).
   * `urgent` means that no client can write in the meantime. With `avoidsLeader`, the leader is not used as
   * the donor, because its data is corrupt. With `mayWait`, the action may wait for a busy donor.
   */
  | (ElectedLeaderInfo & {
      readonly name: "clone";
      readonly donor: MemberId;
      readonly onlyIfSaved?: true;
      readonly urgent?: true;
      readonly avoidsLeader?: true;
      readonly mayWait?: true;
    })
  /**
   * Writes a row with the GTID `marker` (gtid_next), so the core knows the GTID before any acknowledgement.
   * Each GTID is used once. The commit may wait for acknowledgements, and `marked` reports it.
   */
  | { readonly name: "mark"; readonly forMember: MemberId; readonly marker: GtidText }
  /**
   * Changes k on an armed mysqld, even while commits are waiting. Setting 0 disables the semi-sync source,
   * and raising k from 0 enables it again.
   */
  | { readonly name: "setAcks"; readonly requiredAcks: number }
  /**
   * Ensures that the member cannot acknowledge to this mysqld: locks the replication account for its address
   * (with sql_log_bin=0), kills its dump threads and confirms that they are gone. If `address` is "", it is
   * looked up by the member's name. The action fails while the member reconnects from another address. The
   * leader of a new term writes no barrier until it succeeds, so it must not fail forever.
   */
  | { readonly name: "exclude"; readonly member: MemberId; readonly address: string }
  /** Removes the account lock that `exclude` created. */
  | { readonly name: "admit"; readonly member: MemberId; readonly address: string };
export type MysqldActionName = MysqldAction["name"];

export type RaftAction =
  /**
   * Points the primary Service to this follower, which is closed and about to succeed the leader of `term`.
   */
  | { readonly do: "publishAhead"; readonly term: RaftTerm }
  | { readonly do: "persist"; readonly durable: DurableRaftState }
  | { readonly do: "send"; readonly to: MemberId; readonly message: RaftMessage }
  /** Sends to an instance in the intent by name, for use when its member ID is not known yet. */
  | { readonly do: "sendByName"; readonly to: string; readonly message: RaftMessage }
  | { readonly do: "mysqld"; readonly term: RaftTerm; readonly mysqldAction: MysqldAction }
  /**
   * Tells the supervisor the monotonic time at which the lease expires. Used only while mysqld may be
   * writable. Infinity disables the watchdog until the next finite value. A time in the future resumes a
   * suspended mysqld.
   */
  | { readonly do: "lease"; readonly until: number }
  /** Suspends mysqld because the lease has expired. Only `lease` resumes it; `fence` kills it. */
  | { readonly do: "suspend" }
  /** Opens a TCP connection to each voter's agent port. The result is `votersProbed`, with `silentSince`. */
  | {
      readonly do: "probeVoters";
      readonly voters: readonly MemberId[];
      readonly timeoutMs: number;
      readonly silentSince: number;
    }
  /**
   * Arms the supervisor's watchdog when mysqld may become writable, and disarms it when mysqld no longer is.
   */
  | { readonly do: "watchdog"; readonly armed: boolean }
  /**
   * Writes the primary's EndpointSlice, conditional on the term: after the drain at the latest, and again
   * when open.
   */
  | { readonly do: "publish"; readonly term: RaftTerm }
  /** Makes proxies and readiness checks stop routing clients here. The core does not wait for them. */
  | { readonly do: "closeGate" }
  /** Emits a Kubernetes event and a log line. */
  | { readonly do: "announce"; readonly event: RaftAnnouncement }
  /**
   * Any switchover is finished: stop mysqld (cleanly if `clean`), then exit. This is not awaited, so the
   * member responds to heartbeats in the meantime.
   */
  | { readonly do: "exit"; readonly clean: boolean };

export type RaftAnnouncement =
  | {
      readonly type: "PrimaryElected" | "SwitchedOver" | "FailedOver";
      readonly term: RaftTerm;
      readonly reason: string;
    }
  | { readonly type: "Fenced"; readonly term: RaftTerm; readonly reason: string }
  /**
   * Transactions were truncated, or a clone is about to remove them. `savedCopyMessage` says where a copy is,
   * or why there is none.
   */
  | {
      readonly type: "Rewound" | "TransactionsDiscarded";
      readonly gtids: GtidText;
      readonly savedCopyMessage: string;
    }
  | { readonly type: "Diverged"; readonly gtids: GtidText }
  | { readonly type: "Cloned"; readonly donor: MemberId }
  | { readonly type: "RecoveredAfterPowerLoss" }
  | { readonly type: "GtidsReset"; readonly staysPrimary: boolean }
  | { readonly type: "PowerLossRecoveryFailed"; readonly reason: string }
  /** A clone failed for a reason that has not been reported yet. It will be retried. */
  | { readonly type: "CloneFailed"; readonly reason: string }
  /**
   * The leader reports MemberJoined for a new voter. A returning voter and a read replica report it
   * themselves, once they have caught up.
   */
  | { readonly type: "MemberJoined" | "MemberRemoved"; readonly member: MemberId; readonly term: RaftTerm }
  /** An administrator gave up the transactions that only the lost majority had. */
  | {
      readonly type: "Recovered";
      readonly clusterId: string;
      readonly formerClusterId: string;
      readonly term: RaftTerm;
    }
  /** A switchover was accepted, but was no longer possible when it was due to start. */
  | { readonly type: "SwitchoverDropped"; readonly reason: string }
  | { readonly type: "RepeatedStalls"; readonly successor: MemberId }
  /** `blocker` describes what the writes are waiting for. */
  | { readonly type: "WritesBlocked"; readonly blocker: string }
  | { readonly type: "VerbFailed"; readonly verb: MysqldActionName; readonly reason: string };
