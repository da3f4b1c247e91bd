/**
 * The words of a cluster whose members form a group by MySQL's Group Replication.
 *
 * The group itself decides who is primary and which commits count, as long as more than half of it is there.
 * What it leaves to an administrator is decided here, by a pure function of what each member says of itself:
 * who may begin a group, who joins it, who leaves what is left of one.
 *
 * The caller owes it: a promise is on disk before anybody hears of it; an order is carried out once, and the
 * next one asked for afterwards; accounts of others carry the moment at which they came.
 */
import type { GtidText } from "../../api/mysql/gtid";

/** `<instance>.<nonce>`: a volume's identity. An emptied volume is a new member. */
export type MemberId = string;

/** Numbers the beginnings of a group, and within a group the changes of its primary. It only grows. */
export type Term = number;

/**
 * The group as a member last knew it. Any commit of that group, and of what it became, is held by one of
 * these. Ordered by (term, view).
 */
export interface LastGroup {
  /** In which it was founded. */
  readonly term: Term;
  /** The group's own count of its changes. */
  readonly view: number;
  readonly members: readonly MemberId[];
}

/**
 * down: nobody can tell what its data hold. out: mysqld runs and is in no group, so its data stand still.
 * joins: it is on its way in. in: in a group, of which more than half is there. lost: in what is left of a
 * group, or expelled from it.
 */
export type Standing = "down" | "out" | "joins" | "in" | "lost";

/** A member asks the others to agree that it begins the group. */
export interface Request {
  readonly term: Term;
  /** The newest group that it knows of; absent = the cluster never had one. */
  readonly since?: Pick<LastGroup, "term" | "view">;
  /** Whom it knows to have been in that: each has to agree. */
  readonly needed: readonly MemberId[];
}

/** What a member says of itself. */
export interface Account {
  readonly from: MemberId;
  /** The highest it knows. */
  readonly term: Term;
  readonly standing: Standing;
  /** All that it has executed or received; absent = nobody can tell. */
  readonly has?: GtidText;
  /**
   * It has given up its data for a copy: a group had all of them then, or a person has replaced the cluster.
   * Nothing is there alone.
   */
  readonly isCopying?: boolean;
  /** Absent = it never belonged to a group. */
  readonly group?: LastGroup;
  /** Of the group that it is in: whom that lists, whatever their state. */
  readonly lists?: readonly MemberId[];
  /** Of the group that it is in. */
  readonly primary?: MemberId;
  /**
   * It entered the group with a password that has been replaced since: after the next replacement nobody
   * would let it in again.
   */
  readonly isOutdated?: boolean;
  /**
   * It makes accounts, for which every login waits. They wait for most members, and one that joins is among
   * these before it has logged in. Or it changes how many members take writes.
   */
  readonly isBusy?: boolean;
  readonly asks?: Request;
  /** Whom it has agreed to, in its term. */
  readonly agreedTo?: MemberId;
}

/** Another member's account, as it came last. */
export interface Heard extends Account {
  /** Monotonic ms of this member's clock. */
  readonly at: number;
  /** Since when it has said the same of its standing and its data. */
  readonly since: number;
}

/** What the controller wants of the cluster. */
export interface Wanted {
  /** Instance names in their order. */
  readonly members: readonly string[];
  /** The cluster has had data. */
  readonly initialised: boolean;
  /** Nobody leads. */
  readonly stopped: boolean;
  /** The cluster begins with the data of a backup, which this member's volume lacks. */
  readonly lacksBackup: boolean;
  /** What the cluster was last seen to hold; "" = nobody has seen it. */
  readonly published: GtidText;
}

export type Order =
  /** For people: the end of a sentence that begins with the member's name. */
  | { readonly do: "wait"; readonly reason: string }
  | { readonly do: "ask"; readonly request: Request }
  | { readonly do: "found"; readonly term: Term }
  | { readonly do: "join" }
  | { readonly do: "leave"; readonly reason: string }
  /** It is in the group, and clients may come: to write where it is primary, else to read. */
  | { readonly do: "open" }
  | { readonly do: "close"; readonly reason: string };
