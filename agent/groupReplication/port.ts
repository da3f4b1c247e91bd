/**
 * The interface to a mysqld that uses Group Replication. `agent/groupReplication` has the only
 * implementation.
 */
import type { MemberMysqld } from "../replication/control";
import type { Epoch, MemberId } from "../topology/member";
import type { Look, Named } from "./look";
import type { Consistency, Place } from "./sql";

export interface GroupListener {
  /** mysqld has exited, for any reason. */
  exited(): void;
  /** The pod is terminating. */
  shutdown(): void;
}

/** The settings under which a member of a multi-primary group accepts clients. */
export interface Terms {
  /** The member's `auto_increment_offset` (agent/group/writers.ts). */
  readonly slot: number;
  /** `spec.readOnly` */
  readonly refusesWrites: boolean;
}

/** Each operation must finish before the next one starts. Unless stated otherwise, MySQL errors propagate. */
export interface GroupPort extends MemberMysqld {
  listen(listener: GroupListener): void;
  /** Returns whether a mysqld is already running. If so, it is adopted unchanged. */
  inspect(): Promise<boolean>;
  /**
   * Starts mysqld closed to clients. With `isGivenUp`, it starts empty if it cannot start on its data.
   * `copied` means that it started on a completed clone.
   * @throws Error if the member's data is unexpectedly missing.
   */
  start(data: { readonly isGivenUp: boolean }): Promise<{ readonly copied: boolean }>;
  /**
   * Stops mysqld and deletes its data, because MySQL does not clone onto a member with errant transactions.
   */
  empty(): Promise<void>;
  look(): Promise<Look>;
  /** Checks whether the password that the member joined with was rotated some time ago. */
  isOutdated(): Promise<boolean>;
  /** Bootstraps the group with this member's data. */
  found(place: Place): Promise<void>;
  join(place: Place): Promise<void>;
  /** Kills mysqld, which is the only way to interrupt `join`. Never throws. */
  abandon(): Promise<void>;
  /** Leaves the group. mysqld is killed if it fails to leave. */
  leave(): Promise<void>;
  /**
   * Writes the next epoch to the leader row after the group has elected this member. Only the primary of a
   * majority can do so. `above` is the highest known epoch. If `seen` is given, the row must still match it.
   */
  claim(self: MemberId, above: Epoch, seen?: Named): Promise<Epoch>;
  /** Updates the leader row, unless another member has changed it first. */
  name(from: Named, to: Named): Promise<void>;
  /** Opens mysqld for writes. `writerSettings` is absent in single-primary mode. */
  open(epoch: Epoch, terms?: Terms): Promise<void>;
  /** Allows the agents to write on a standby group's primary, which the group has left read-only. */
  unseal(): Promise<void>;
  /** Disconnects the open leader's clients so that they reconnect with new settings. */
  reopen(terms?: Terms): Promise<void>;
  /**
   * Resumes leadership of an open mysqld after an agent restart. @returns whether the leader row still
   * matches.
   */
  resume(own: Named): Promise<boolean>;
  /** Sets the consistency level in the background. A mysqld that is not running gets it when it joins. */
  setConsistency(level: Consistency | undefined): void;
  /** Sets the AUTO_INCREMENT offset in the background. With undefined, the member uses all values. */
  setSlot(slot: number | undefined): void;
  /** Accepts clients for reads, and also for writes if `writerSettings` is given. */
  serve(terms?: Terms): Promise<void>;
  /** Disconnects and rejects clients. `tookWrites` means that some writers will still be routed here. */
  close(past?: { readonly tookWrites: boolean }): Promise<void>;
  /** Pauses clients before a switchover, at the proxies that support it. Never throws. */
  holdClients(): Promise<void>;
  /** Makes the member with this server UUID the primary. */
  handOver(uuid: string): Promise<void>;
  /** Switches the group to multi-primary mode, or to single-primary mode with this leader as the primary. */
  switchMode(isMulti: boolean): Promise<void>;
}
