/** mysqld as a member of a group. `agent/groupReplication` has the only implementation. */
import type { MemberMysqld } from "../replication/control";
import type { Epoch, MemberId } from "../topology/member";
import type { Look, Named } from "./look";
import type { Consistency, Place } from "./sql";

export interface GroupListener {
  /** mysqld has ended, whoever ended it. */
  exited(): void;
  /** The pod ends. */
  shutdown(): void;
}

/** On which clients are let in where every member takes writes. */
export interface Terms {
  /** agent/group/writers.ts */
  readonly slot: number;
  /** `spec.readOnly` */
  readonly refusesWrites: boolean;
}

/** Each order ends before the next one begins. All @throw the server's error. */
export interface GroupPort extends MemberMysqld {
  listen(listener: GroupListener): void;
  /** Whether a mysqld runs already: it is taken over as it is. */
  inspect(): Promise<boolean>;
  /**
   * Starts mysqld, which lets no client in. `isGivenUp`: on no data, if it does not on those that it has.
   * `copied`: on a whole copy of the data. @throws DataLost
   */
  start(data: { readonly isGivenUp: boolean }): Promise<{ readonly copied: boolean }>;
  /** Ends mysqld and deletes its data: MySQL copies to nobody who has what the group lacks. */
  empty(): Promise<void>;
  look(): Promise<Look>;
  /** Whether the password with which it entered the group has long been replaced. */
  isOutdated(): Promise<boolean>;
  /** Begins the group with what this member has. */
  found(place: Place): Promise<void>;
  join(place: Place): Promise<void>;
  /** In the midst of `join`, which nothing else ends: kills mysqld. Never throws. */
  abandon(): Promise<void>;
  /** Afterwards it is in no group. A mysqld that does not get out of it is killed. */
  leave(): Promise<void>;
  /**
   * The group has elected this member: writes the next epoch into the data. Only the primary of a majority
   * can. `above`: the highest epoch that it knows. `seen`: only if the row is still this one.
   */
  claim(self: MemberId, above: Epoch, seen?: Named): Promise<Epoch>;
  /** Changes the row that says who leads, unless another member has changed it before. */
  name(from: Named, to: Named): Promise<void>;
  /** Lets writers in. `terms`: absent = it is the only one that takes writes. */
  open(epoch: Epoch, terms?: Terms): Promise<void>;
  /** Of a primary that its group has left closed, for it follows another site: the agents may write there. */
  unseal(): Promise<void>;
  /** Cuts off the clients of the open leader, which come back on other terms. */
  reopen(terms?: Terms): Promise<void>;
  /** It was open, and is: the agent alone was restarted. @returns whether the row is still this one */
  resume(own: Named): Promise<boolean>;
  /** What a read may miss from now on. Never waited for; a mysqld that does not run has it when it joins. */
  setConsistency(level: Consistency | undefined): void;
  /** Its share of AUTO_INCREMENT from now on; undefined = all numbers. Never waited for. */
  setSlot(slot: number | undefined): void;
  /** Clients may read; with `terms` write, too. */
  serve(terms?: Terms): Promise<void>;
  /** Cuts off clients, and lets none in. `tookWrites`: some will still be led here to write. */
  close(past?: { readonly tookWrites: boolean }): Promise<void>;
  /** Before a planned change: proxies that can, let their clients wait. Never throws. */
  holdClients(): Promise<void>;
  /** Makes another member primary. `uuid`: of its mysqld. */
  handOver(uuid: string): Promise<void>;
  /** Of the group that it leads: every member takes writes from now on, or this one alone. */
  switchMode(isMulti: boolean): Promise<void>;
}
