/**
 * The configuration and dependencies for managing one mysqld. Nothing is read from the environment, because
 * tests run several instances in one process.
 */
import { SHARED_POLL_INTERVAL_MS } from "../runtime/pollTimer";
import type { GtidText } from "../../api/mysql/gtid";
import type { SuspectPage } from "../../api/wire/corruption";
import type { ClusterIntent } from "../../api/wire/intent";
import type { MemberStatus } from "../../api/wire/memberStatus";
import type { EncryptionEnv } from "../../api/wire/paths";
import type { RootBlocker } from "../../api/wire/sessions";
import type { MemberId } from "../topology/member";
import type { HostBootRecord } from "../store/record";
import type { MemberEncryptionConfig } from "../../lib/keyring/manager";
import type { ConsumerPositions, ReaderReport } from "./storage/memberPositions";

export interface MysqlCredentials {
  readonly username: string;
  readonly password: string;
  /** The earlier passwords of an agent account that this pod has seen, newest first. A mysqld may still need one. */
  readonly previousPasswords?: readonly string[];
}

export interface AccountSecrets {
  /** The agent's own account, `@localhost`. */
  readonly system: MysqlCredentials;
  /** The account for replication and clones. Defaults to `porpoise_repl` with the agent's password. */
  readonly replication?: MysqlCredentials;
  /** The administrator. It has no privileges that would bypass the fence (protocol.md, Acknowledgements). */
  readonly root?: MysqlCredentials;
  readonly app?: MysqlCredentials & { readonly database: string };
}

/** The host part of `state.json` (agent/store). */
export interface HostStateStore {
  readonly bootRecord: HostBootRecord;
  readonly durable: {
    readonly clusterId: string;
    readonly formerClusterIds?: readonly string[];
    readonly lastWonTerm?: number;
    readonly recoverable?: true;
  };
  /** Whether an empty data directory means that data was lost. */
  readonly mustHaveData: boolean;
  /** The data directory comes from a backup, and the member has not joined a cluster yet. */
  readonly isRestored: boolean;
  saveHost(host: HostBootRecord): Promise<void>;
}

export interface MysqlPaths {
  readonly datadir: string;
  /** The directory for the generated my.cnf and the pid file. It is deleted with the pod. */
  readonly runDirectory: string;
  readonly socket: string;
  readonly supervisorSocket: string;
  readonly discardedDirectory: string;
  /** The file with the user's my.cnf text. It may be missing. */
  readonly userConfig: string;
  /**
   * Directories with tls.crt, tls.key and ca.crt. Undefined disables TLS, which only single-server tests do.
   */
  readonly serverTls?: string;
  readonly agentTls?: string;
}

/** Where the primary Service routes, as far as this member knows. */
export type PrimaryServiceState =
  /** The agent has just started. This lasts for at most two seconds. */
  | { readonly routes: "unknown" }
  /** The Service names this pod, or did so or may have done so when that was last known. */
  | { readonly routes: "here" }
  /** `since` is when this member saw it change, in monotonic milliseconds, or -Infinity. */
  | { readonly routes: "elsewhere"; readonly since: number };

/** Implemented by agent/routing/publish/primaryService.ts. */
export interface PrimaryServicePort {
  state(): PrimaryServiceState;
  /** Writers no longer arrive here, so a later agent in this pod need not expect them. */
  clearMarker(): void;
  /** Connects through the Service from the members' nodes. Never rejects. */
  probe(): Promise<unknown>;
  /** While the agent forwards this pod's clients to the primary, readers would be forwarded too. */
  isForwarding(): boolean;
}

interface Host {
  readonly host: string;
  readonly port: number;
}

export interface ManagedMysqldOptions {
  readonly memberId: MemberId;
  /** The MySQLCluster and its namespace, as arguments for commands in messages. */
  readonly cluster?: string;
  readonly paths: MysqlPaths;
  readonly command: readonly string[];
  readonly serverId: number;
  readonly port: number;
  /** The port of the administrative interface. Undefined in tests whose servers share an address. */
  readonly adminPort?: number;
  readonly bindAddress: string;
  /** Name by which the other members reach this one. */
  readonly reportHost: string;
  /** The address for the replicas' EndpointSlice, reported in `observed` events. */
  readonly address: string;
  /** The pod's node, reported with `address`. */
  readonly node?: string;
  readonly podUid?: string;
  readonly bootId: string;
  /** Whether this member should flush lazily while it is a replica (protocol.md, Power loss). */
  prefersRelaxedDurability(): boolean;
  /** Additional reserved MySQL options, written after the standard ones. */
  readonly config?: Readonly<Record<string, string>>;
  /** The user's my.cnf is a local file, not a ConfigMap, and may specify where MySQL is installed. */
  readonly isOutsidePod?: boolean;
  /** The number of CPUs that the container may use. */
  readonly cpuCount?: number;
  readonly environment?: Readonly<Record<string, string>>;
  readonly rootHosts: readonly string[];
  /** Returns the DNS name and port of a member's mysqld. */
  resolveHostname(member: MemberId): Host;
  /** Like `resolveHostname`, but returns the IP address if it is known, to avoid depending on DNS. */
  resolveAddress(member: MemberId): Host;
  /** Returns the last address of this exact member, ignoring other members of the same instance. */
  getLastAddress(member: MemberId): string | undefined;
  /** Whether another member has since used the address, which proves that the pod that had it is gone. */
  isAddressReassigned(member: MemberId, address: string): boolean;
  secrets(): Promise<AccountSecrets>;
  /** Undefined if the data is not encrypted. */
  readonly encryption?: MemberEncryptionConfig & Pick<EncryptionEnv, "binlog" | "temporary">;
  /** Names the holder of a lock that replication is waiting for. `isOwn` recognises Porpoise's sessions. */
  readonly readReplicationBlocker?: (
    run: (
      statements: readonly string[],
    ) => Promise<readonly (readonly Readonly<Record<string, unknown>>[])[]>,
    isOwn: (id: number, user: string) => boolean,
  ) => Promise<RootBlocker | undefined>;
  /** Every UUID under which this cluster's members, past and present, have committed transactions. */
  readonly clusterUuids?: () => readonly string[];
  /**
   * Asks the proxies to pause their clients, on a best-effort basis. Resolves quickly, with whether a proxy
   * exists.
   */
  holdClients?(): Promise<boolean>;
  readonly primaryService?: PrimaryServicePort;
  /** Whether this member is meant to be a voter, whose repair goes before a backup. */
  isIntendedVoter?(): boolean;
  /** Whether another member belongs to a read pool, and so never acknowledges commits. */
  isIntendedLearner?(member: MemberId): boolean;
  /** The only instance that this member may clone, while it replaces a corrupt member. */
  getRequiredDonor?(): string | undefined;
  /** @throws Error if the member's agent does not respond */
  fetchPeerStatus?(member: MemberId): Promise<MemberStatus>;
  /** Asks every other member that runs mysqld. @throws Error if an agent does not respond */
  fetchOtherMemberStatuses?(): Promise<
    readonly Partial<Pick<MemberStatus, "unusedBinlogUsers" | "ready" | "architecture">>[]
  >;
  /** Whether binary log clients belong behind the gateway (docs/adr/0151). Undefined until an intent has arrived. */
  restrictsBinlogClients?(): boolean | undefined;
  getSuspectPages?(): Readonly<Record<string, SuspectPage>> | undefined;
  getLimits?(): Pick<ClusterIntent, "binlogLimit" | "earlyPurge" | "maxPoolBytes"> | undefined;
  /** Returns the transactions that each other member is known to have, by instance name. Never rejects. */
  readConsumerPositions?(own: ReaderReport): Promise<ConsumerPositions>;
  readonly hostState: HostStateStore;
  readonly limits?: Partial<MysqldLimits>;
  log(text: string, fields?: Readonly<Record<string, unknown>>): void;
}

export interface MysqldLimits {
  /** The time allowed to confirm a fence. Defaults to what the lease leaves (actions/fence.ts). */
  readonly fenceTimeoutMs?: number;
  /** The time that a fenced mysqld has to become super_read_only before it is killed. */
  readonly readOnlyTimeoutMs: number;
  /** A drain fails if the applier makes no progress for this long. */
  readonly drainStallMs: number;
  readonly receiverTimeoutMs: number;
  /** The maximum number of transactions that an empty member replays. Beyond that, a clone is faster. */
  readonly maxReplayTransactions: number;
  /** A clone fails if it makes no progress for this long. A waiting commit can block the donor. */
  readonly cloneStallMs: number;
  readonly observeIntervalMs: number;
  readonly monitorIntervalMs: number;
  /** Commits that wait this long without progress trigger a nudge (nudge.ts). */
  readonly nudgeAfterMs: number;
  readonly probeIntervalMs: number;
  /** If commits or the probe wait this long, the primary is reported as `stalled` and steps down. */
  readonly stallTimeoutMs: number;
  /** Replaces `stallTimeoutMs` while the volume is full. */
  readonly diskFullTimeoutMs: number;
  /** The number of transactions after which a replica rotates its binary log (rotation.ts). */
  readonly maxBinlogTransactions: number;
  /** How often the mounted certificates and passwords are checked for changes. */
  readonly secretPollMs: number;
  /** How often declared accounts and databases are compared with mysqld, and tablespaces are checked. */
  readonly driftCheckMs: number;
  /**
   * How long a former primary waits for the new one to catch up with it on the remote cluster's transactions.
   */
  readonly remoteCatchUpMs: number;
  /**
   * How long the kubelet may take to update a mounted Secret, and so how far one pod can lag behind another.
   */
  readonly secretPropagationMs: number;
}

export const DEFAULT_MYSQLD_LIMITS: MysqldLimits = {
  readOnlyTimeoutMs: 1_000,
  drainStallMs: 10_000,
  receiverTimeoutMs: 5_000,
  maxReplayTransactions: 10_000,
  cloneStallMs: 30_000,
  observeIntervalMs: SHARED_POLL_INTERVAL_MS,
  monitorIntervalMs: 50,
  nudgeAfterMs: 75,
  probeIntervalMs: 5_000,
  stallTimeoutMs: 10_000,
  diskFullTimeoutMs: 1_000,
  maxBinlogTransactions: 25_000,
  secretPollMs: 5_000,
  driftCheckMs: 30_000,
  remoteCatchUpMs: 60_000,
  secretPropagationMs: 150_000,
};

export interface ReplicaGtidSets {
  readonly retrieved: GtidText;
  readonly executed: GtidText;
}
