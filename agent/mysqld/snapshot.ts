/** A member's mysqld as it was a moment ago, for people; never for decisions about who writes. */
import type { KeyringStatus, MemberStatus, OnlineOptions } from "../../api/wire/memberStatus";

import type { SiteStatus } from "../../api/wire/site";

/** MySQL counts one for a group of commits. They begin at 0 with each start of mysqld. */
export interface AcknowledgementWaits {
  readonly count: number;
  readonly seconds: number;
}

export interface MysqldSnapshot {
  readonly pid?: number;
  readonly version?: string;
  readonly serverUuid?: string;
  readonly executed?: string;
  /** What its binary logs no longer have. */
  readonly purged?: string;
  readonly received?: string;
  readonly lagMs?: number;
  /** Why, as MemberStatus has it. */
  readonly lagsFor?: string;
  /** It has caught up at least once since it was started. */
  readonly caughtUp?: boolean;
  /** Commits that wait for an acknowledgement. */
  readonly waiting?: number;
  readonly waits?: AcknowledgementWaits;
  /** On a primary: what all writers wait for, since when (ms since 1970). */
  readonly blocked?: { readonly by: string; readonly since: number };
  readonly externalAcknowledgers?: MemberStatus["externalAcknowledgers"];
  /** Nobody may write, not even the agents: it is no leader. */
  readonly readOnly?: boolean;
  /** Whether clients may not write where this member is open; undefined = it is not. */
  readonly refusesWrites?: boolean | undefined;
  readonly offline?: boolean;
  /** On the leader of one of two clusters with the same data. */
  readonly site?: SiteStatus | undefined;
  /** All connections are in use, in words for people; undefined = there is room. */
  readonly crowd?: string;
  /** As MemberStatus has it. */
  readonly dirtyBytes?: number;
  readonly options?: OnlineOptions;
  readonly keyring?: KeyringStatus;
  readonly startupFailure?: string;
  readonly lastEnd?: MemberStatus["lastEnd"];
  readonly certificates?: Omit<NonNullable<MemberStatus["certificates"]>, "agent">;
  /** Of the one that it shows to clients, ms since 1970. */
  readonly certificateEndsAt?: number | undefined;
  /** Where it lets other members in, and where it replicates from. */
  readonly membersPort?: number;
  readonly sourcePort?: number;
  /** As MemberStatus has them. */
  readonly reservedNames?: readonly string[];
  readonly accountsDue?: true;
  readonly isRootTaken?: true;
  readonly replication?: { readonly receiver: string; readonly applier: string; readonly error?: string };
}
