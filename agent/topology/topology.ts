/**
 * The interface between the mechanism that chooses the primary and the parts of the agent that depend on it:
 * the two HTTP servers, the EndpointSlices and the metrics. raftTopology/ and groupTopology/ implement it,
 * and memberTopology.ts chooses between them.
 */
import type { GtidText } from "../../api/mysql/gtid";
import type { ClusterIntent } from "../../api/wire/intent";
import type { InPlaceRebuildRequest } from "../../api/wire/rebuild";
import type { MemberHistory } from "./history";
import type { LeadershipEpoch, MemberSummary, TopologyStatusReport, ReadEndpointCandidate } from "./member";
import type { RecoveryRejectionCode } from "../../api/wire/recovery";

/** The instance that would take over, or the reason why none can. */
export type SwitchoverTargetResult = { readonly to: string } | { readonly reason: string };

/** Whether the data directory may be swapped for an in-place restore. */
export interface DataSwapReadiness {
  /** Why it may not, as text that follows the instance name. Undefined if no member can accept writes. */
  readonly blockedReason?: string;
  /** This member was the last leader, so it has every committed transaction. */
  readonly wasLastLeader: boolean;
}

/** What this member could continue with if the others were permanently lost. */
export interface SurvivorState {
  /** Why this member cannot be the survivor, regardless of which other members respond. */
  readonly blocker?: { readonly reason: string; readonly code?: RecoveryRejectionCode };
  /**
   * The only blocker is that mysqld is waiting for the other members, which `startDeferredMysqld` resolves.
   */
  readonly waitsForOthers: boolean;
  /**
   * Even a responsive majority would not end the wait, because the unavailable members may have more
   * transactions. Defaults to false.
   */
  readonly needsAllMembers?: boolean;
  readonly received: GtidText;
  /** The latest epoch that has transactions in `received`. */
  readonly lastEpoch: LeadershipEpoch;
  /** The latest epoch in which the member received from a leader. */
  readonly receivedEpoch: LeadershipEpoch;
}

/** Recovery from quorum loss, which an administrator requests (http/recovery.ts). */
export interface QuorumLossRecovery {
  getSurvivorState(): SurvivorState;
  /** Starts a mysqld that is waiting for the other members, so that it can report its GTIDs. */
  startDeferredMysqld(): void;
  /**
   * Makes this the only member of a new cluster. That is complete when `member().clusterId` has the new ID.
   */
  becomeSoleMember(clusterId: string): void;
}

/** The sender of a message, and the mysqld port that it reported (MEMBERS_PORT_HEADER in agent/peers). */
export interface PeerMessageSender {
  readonly address: string;
  readonly membersPort?: string;
}

export interface PeerMessageRejection {
  readonly status: number;
  readonly reason: string;
}

export interface ReplicationTopology {
  /**
   * Inspects mysqld and starts the topology. No peer message may be delivered before this resolves.
   * @throws Error if the supervisor does not respond.
   */
  start(): Promise<void>;
  member(): MemberSummary;
  report(): TopologyStatusReport;
  history(): MemberHistory;
  /** Checks whether the member is fulfilling its role, so that another member may be disrupted. */
  isReady(): boolean;
  /** Checks whether this member may commit as the primary right now (I7). */
  canCommit(): boolean;
  /** On a leader, lists the other members that responded recently. */
  readers(): readonly ReadEndpointCandidate[];
  applyIntent(intent: ClusterIntent): void;
  /** Handles a message from another member. Returns undefined if it was accepted. */
  receiveMessage(body: unknown, caller: PeerMessageSender): PeerMessageRejection | undefined;
  /** Selects the member that can take over without a long interruption: `to`, or by default the best one. */
  selectSwitchoverTarget(to?: string): SwitchoverTargetResult;
  /**
   * Starts a switchover once the Services can be updated without delay. `member()` shows the progress.
   * Clients are drained first, except in a request without a target, which comes from an agent that is about
   * to exit.
   */
  startSwitchover(request: { readonly to?: string; readonly reason: string }): void;
  /** Starts a clone onto the same volume, or returns why it cannot. A group always uses a new volume. */
  rebuildInPlace?(request: InPlaceRebuildRequest): string | undefined;
  getSwapReadiness(): DataSwapReadiness;
  /** Switches over if possible, stops mysqld and exits the agent. */
  close(): void;
  readonly recovery: QuorumLossRecovery;
  /** Returns the monotonic time at which the current event started, or undefined if the topology is idle. */
  busySince(): number | undefined;
}
