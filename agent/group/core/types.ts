/**
 * Types for clusters that use MySQL Group Replication.
 *
 * While it has a majority, the group itself chooses the primary and decides which commits count. This folder
 * decides what MySQL leaves to an administrator: which member bootstraps a group, which joins it, and which
 * leaves a group that has lost its majority. Each decision is a pure function of the members' reports.
 *
 * The caller must persist a vote before reporting it, execute each action once before requesting the next,
 * and stamp each peer's report with its arrival time.
 */
import type { GtidText } from "../../../api/mysql/gtid";

/** `<instance>.<nonce>`, which identifies a volume. An instance with a wiped volume is a new member. */
export type MemberId = string;

/** Increases with each bootstrap of a group and each change of primary. It never decreases. */
export type GroupTerm = number;

/**
 * The group as a member last knew it. Every commit of that group, including its later views, is stored on one
 * of these members. Groups are ordered by (term, view).
 */
export interface LastKnownGroup {
  /** The term in which the group was bootstrapped. */
  readonly term: GroupTerm;
  /** MySQL's view number, which counts the group's membership changes. */
  readonly view: number;
  readonly members: readonly MemberId[];
}

/**
 * - down: the member's GTID set is unknown.
 * - out: mysqld is running outside any group, so its data cannot change.
 * - joins: the member is joining a group.
 * - in: the member is in a group that has a majority.
 * - lost: the member's group has lost its majority or has expelled the member.
 */
export type GroupMembershipState = "down" | "out" | "joins" | "in" | "lost";

/** A member's request for votes to bootstrap the group. */
export interface GroupBootstrapRequest {
  readonly term: GroupTerm;
  /** The newest group that the candidate knows of. Absent if the cluster never had one. */
  readonly since?: Pick<LastKnownGroup, "term" | "view">;
  /** The known members of that group. Every one of them must vote for the candidate. */
  readonly needed: readonly MemberId[];
}

/** The state that a member reports to its peers. */
export interface GroupPeerReport {
  readonly from: MemberId;
  /** The highest term that the member knows. */
  readonly term: GroupTerm;
  readonly standing: GroupMembershipState;
  /** The GTIDs that the member has executed or received. Absent if unknown. */
  readonly has?: GtidText;
  /**
   * The member has discarded its data for a clone, either because a group had all of it or because an
   * administrator replaced the cluster. No transaction exists only on this member.
   */
  readonly isCopying?: boolean;
  /** Absent if the member has never belonged to a group. */
  readonly group?: LastKnownGroup;
  /** The members that its current group lists, in any state. */
  readonly lists?: readonly MemberId[];
  /** The primary of its current group. */
  readonly primary?: MemberId;
  /**
   * The member joined with a password that has since been rotated. After one more rotation, it could no
   * longer log in to the other members.
   */
  readonly isOutdated?: boolean;
  /**
   * The member is creating accounts or switching between single-primary and multi-primary mode. Creating
   * accounts blocks all logins until a majority responds, and a joining member counts towards that majority
   * before it has logged in.
   */
  readonly isBusy?: boolean;
  readonly asks?: GroupBootstrapRequest;
  /** The candidate that the member voted for in `term`. */
  readonly agreedTo?: MemberId;
}

/** The latest report received from a peer. */
export interface ReceivedGroupReport extends GroupPeerReport {
  /** The arrival time on this member's monotonic clock, in milliseconds. */
  readonly receivedAt: number;
  /** When the peer's `standing` or GTID set last changed. */
  readonly changedAt: number;
}

/** The state that the controller requests for the group. */
export interface DesiredGroupState {
  /** The instance names, in order. */
  readonly members: readonly string[];
  /** The cluster has had data. */
  readonly initialised: boolean;
  /** The cluster is stopped, so no member may be the leader. */
  readonly stopped: boolean;
  /** The cluster is bootstrapped from a backup that has not been restored onto this member's volume. */
  readonly awaitsRestore: boolean;
  /** The last GTID set that was observed on the cluster, or "" if none was. */
  readonly lastObservedGtids: GtidText;
}

export type GroupAction =
  /** Each `reason` is shown to users as the member's phase. */
  | { readonly do: "wait"; readonly reason: string }
  | { readonly do: "requestVotes"; readonly request: GroupBootstrapRequest }
  | { readonly do: "found"; readonly term: GroupTerm }
  | { readonly do: "join" }
  | { readonly do: "leave"; readonly reason: string }
  /** The member is in the group and may accept clients: for writes on a primary, otherwise for reads. */
  | { readonly do: "open" }
  | { readonly do: "close"; readonly reason: string };
