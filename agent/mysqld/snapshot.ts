/** The last observed state of a member's mysqld. It is for display only, never for deciding who may write. */
import type { DiskProbeStatus, MemberLoad, WriteProbeStatus } from "../../api/wire/diskProbe";
import type { KeyringStatus, MemberStatus, DynamicOptionsStatus } from "../../api/wire/memberStatus";

import type { SiteReplicationStatus } from "../../api/wire/site";

/** MySQL counts one wait per group commit. The counters reset when mysqld starts. */
export interface AcknowledgementWaits {
  readonly count: number;
  readonly seconds: number;
}

export interface MysqldSnapshot {
  readonly pid?: number;
  readonly version?: string;
  readonly serverUuid?: string;
  readonly executedGtids?: string;
  /** The GTIDs that are no longer in the binary logs. */
  readonly purgedGtids?: string;
  readonly receivedGtids?: string;
  readonly lagMs?: number;
  /** The cause of the replication lag, as in MemberStatus. */
  readonly lagCause?: string;
  readonly lagBlockerId?: number;
  /** The replica has caught up at least once since it started. */
  readonly caughtUp?: boolean;
  readonly waitingCommits?: number;
  readonly acknowledgementWaits?: AcknowledgementWaits;
  /** On a primary, what is blocking all writes, and since when in Unix milliseconds. */
  readonly writesBlocked?: { readonly blocker: string; readonly since: number };
  readonly diskProbe?: DiskProbeStatus;
  readonly writeProbe?: WriteProbeStatus;
  readonly load?: MemberLoad;
  readonly unwritableTables?: MemberStatus["unwritableTables"];
  readonly externalAcknowledgers?: MemberStatus["externalAcknowledgers"];
  /** Not even the agents can write, because the member is not the primary. */
  readonly readOnly?: boolean;
  /** Whether this primary rejects client writes. Undefined unless the member is open as primary. */
  readonly refusesWrites?: boolean | undefined;
  readonly offline?: boolean;
  /** On the leader of a multi-primary group, which has no `lagMs`: how far it is behind the other writers. */
  readonly writerLagMs?: number;
  /** Set on the primary of a cluster that is paired with another for disaster recovery. */
  readonly site?: SiteReplicationStatus | undefined;
  /** A message that is set while a connection limit is reached. */
  readonly connectionLimitMessage?: string;
  /** See MemberStatus. */
  readonly dirtyBytes?: number;
  readonly bufferPoolBytes?: number;
  readonly binlogsKeptFor?: string;
  readonly externalReaders?: MemberStatus["externalReaders"];
  readonly options?: DynamicOptionsStatus;
  readonly keyring?: KeyringStatus;
  readonly startupFailure?: string;
  /** Classifies the error of the last attempt to start mysqld, if it has a specific reason. */
  readonly startErrorReason?: MemberStatus["causeReason"];
  readonly corruption?: MemberStatus["corruption"];
  readonly clone?: MemberStatus["clone"];
  readonly donorArchitecture?: string;
  readonly lastCrash?: MemberStatus["lastEnd"];
  readonly certificates?: Omit<NonNullable<MemberStatus["certificates"]>, "agent">;
  /** When the server certificate expires, in Unix milliseconds. */
  readonly certificateExpiresAt?: number | undefined;
  /** The port on which other members connect. `sourcePort` is the port that this member replicates from. */
  readonly membersPort?: number;
  readonly sourcePort?: number;
  /** See MemberStatus. */
  readonly reservedNames?: readonly string[];
  readonly heldEvents?: MemberStatus["heldEvents"];
  readonly binlogAccounts?: MemberStatus["binlogAccounts"];
  readonly lockedAccounts?: MemberStatus["lockedAccounts"];
  readonly accountsRefusedBehindProxy?: readonly string[];
  readonly unusedBinlogUsers?: readonly string[];
  readonly replicaClusters?: MemberStatus["replicaClusters"];
  readonly needsAccountProvisioning?: true;
  readonly hasRootConflict?: true;
  /** Logins are refused, because this replica cluster still has the accounts of a backup. */
  readonly hasCopiedAccounts?: true;
  /** See MemberStatus. */
  readonly applierError?: string;
  readonly replication?: { readonly receiver: string; readonly applier: string; readonly error?: string };
}
