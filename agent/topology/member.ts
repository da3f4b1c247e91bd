/** A member of a cluster as the rest of the agent sees it, whatever the cluster's topology is. */
import type { FailoverRecord, MemberRole, MemberStatus } from "../../api/wire/memberStatus";

/** `<instance>.<nonce>`: a volume's identity. An emptied volume is a new member. */
export type MemberId = string;

/**
 * Numbers the changes of who writes. It only grows: of two members that both claim to write, the one with the
 * higher number is right. 1 is a cluster's first. Messages, metrics and released agents call it the term.
 */
export type Epoch = number;

/**
 * none → asks whether it could lead → stands for election → won: its mysqld is being prepared → open for
 * writes → ending: a hand-over lets waiting commits end.
 */
export type Leadership = "none" | "asks" | "stands" | "won" | "open" | "ending";

/** How a member stands now. Cheap to ask for: some do so after each event. */
export interface Member {
  readonly id: MemberId;
  /** "" until the member belongs to a cluster. */
  readonly clusterId: string;
  /** Ids that cluster had before recoveries from the loss of a majority, oldest first. */
  readonly formerClusterIds: readonly string[];
  readonly role: MemberRole;
  readonly epoch: Epoch;
  readonly leadership: Leadership;
  /** The same in the topology's own words, for the phases of a failover. */
  readonly stage: string;
  /** Who leads in this epoch, open or not yet, as far as this member knows. */
  readonly writers: readonly MemberId[];
  /**
   * When it last answered the leader that it follows (monotonic ms); undefined = never, or it follows none.
   */
  readonly answeredAt?: number;
  /** Of a leader: why it came to power. */
  readonly cause?: FailoverRecord["reason"];
  /** It leads, or its mysqld is not closed yet. */
  readonly mayWrite: boolean;
  /** It is open, and has begun a planned hand-over. */
  readonly handsOver?: boolean;
  /** The agent stays until mysqld has stopped, and ends with it. */
  readonly isEnding: boolean;
  /** Absent until the member belongs to a cluster. */
  readonly configuration?: MemberStatus["configuration"];
  /** It follows a leader, and its mysqld takes reads (I9). */
  readonly servesReads: boolean;
  readonly lagMs: number;
}

/** Whether it has come to power, open or not. */
export const leads = ({ leadership }: Pick<Member, "leadership">): boolean =>
  leadership === "won" || leadership === "open" || leadership === "ending";

/** Whether no other member could lead in its place. */
export const isAlone = ({ id, configuration }: Pick<Member, "id" | "configuration">): boolean =>
  configuration?.voters.length === 1 && configuration.voters[0] === id;

/** What else people and the controller are told of a member. Takes longer to put together. */
export type MemberReport = Pick<
  MemberStatus,
  | "closed"
  | "membership"
  | "waitsFor"
  | "secondZone"
  | "lossy"
  | "group"
  | "peers"
  | "phase"
  | "cause"
  | "mysqld"
  | "waitsForOthers"
  | "writesBlocked"
  | "errant"
  | "quorum"
  | "delayMs"
>;

/** Another member that could serve reads, by its last answer. */
export interface Reader {
  readonly instance: string;
  /** Of its pod; "" = not known. */
  readonly ip: string;
  /** Its mysqld follows and is open for clients. */
  readonly serving: boolean;
  readonly lagMs: number;
  /** It replicates from this member, whether clients may come or not. */
  readonly follows: boolean;
  /** Clients may write there, too. Absent = they may not. */
  readonly writes?: boolean;
}
