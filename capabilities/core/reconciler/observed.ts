/**
 * The data that reconcilers pass to later reconcilers and to the status during one reconcile.
 * reconcilerOrder.ts declares which reconciler reads and writes each field.
 */
import type { ApplicationAddresses } from "../cluster/applicationHost";
import type { Secret } from "../../../lib/kube/objects";
import type { MySQLCluster } from "../../../api/kinds/mysqlcluster";
import type { MyCnfOptions } from "../../../api/plan/effectiveOptions";
import type { SourceWrite } from "../../../api/wire/link";
import type { SourceClusterIntent } from "../../../api/wire/site";
import type { AgentTlsCredentials } from "../../../lib/agentClient/client";
import type { FinalArchiveProgress } from "../cluster/lifecycle/finalArchive";
import type { ObservedInstance } from "../cluster/instance";
import type { PreflightHold } from "./preflight/replacement";
import type { ForeignObject } from "../../../lib/kube/foreign";
import type {
  FinalBackupWait,
  ObservedArchiver,
  ObservedBinlogRetention,
  UnsupportedSnapshotStorage,
  BackupHistorySummary,
} from "./observedBackups";

export interface ObservedClusterState {
  /** The controller's client credentials for the agents. */
  readonly credentials: AgentTlsCredentials;
  /** The app and root Secrets after their update, also if they are user-managed. */
  readonly loginSecrets: readonly Secret[];
  /** Those Secrets have just received the logins of a source in this Kubernetes cluster. */
  readonly hasCopiedLogins: boolean;
  /** `<cluster>-system`, also if it is user-managed. */
  readonly systemSecret: Secret;
  readonly accounts: {
    /** The user-managed Secrets with a password that the source had replaced before the promotion. */
    readonly outdatedSecrets?: readonly string[];
    /** Set if the built-in logins can change without a watch event. */
    readonly requeueAfterMs?: number | undefined;
    /** MySQL has yet to replace a compromised password of a built-in account. */
    readonly isCompromisePending: boolean;
    /** The supplied passwords that are compromised, each as a sentence. */
    readonly problems: readonly string[];
    /** The objects that the accounts of deleted MySQLUsers define. Undefined until the primary has reported. */
    readonly keptDefiners: readonly string[] | undefined;
  };
  /** Problems in the account Secrets that the user must correct, each as a sentence. */
  readonly secretProblems: {
    /** Missing keys, without which no pod starts. */
    readonly missingKeys?: string;
    /** Malformed names, which cannot be used to log in. */
    readonly malformedNames?: string;
    /** Credentials of a replica cluster that differ from its source's. */
    readonly sourceMismatch?: string;
  };
  /** `isMigrated` is set if this reconcile has replaced the former default in the spec. */
  readonly durability: { readonly value: "process" | "disk"; readonly isMigrated?: boolean };
  /** The fingerprint of the encryption key in the user's Secret. It must not be published. */
  readonly keyFingerprint: string;
  /** The host in the Secrets of the cluster's applications, and the Services that must not be named. */
  readonly applicationAddresses: ApplicationAddresses;
  /** The instances' MySQL options, followed by those of each pool. */
  readonly options: MyCnfOptions;
  readonly poolOptions: Readonly<Record<string, MyCnfOptions>>;
  readonly instances: readonly ObservedInstance[];
  /**
   * The name conflicts found so far: objects that have one of the cluster's names but do not belong to it.
   */
  readonly foreignObjects: readonly ForeignObject[];
  /** A reconciler that the pods depend on has failed, so no pod may be created. */
  readonly prerequisitesUnknown: boolean;
  /** Set while a new cluster's bootstrap data is being prepared. No instance is created until then. */
  readonly bootstrapProgress: {
    /** The progress, as a sentence. */
    readonly message: string;
    /** The error that needs manual intervention. */
    readonly failure?: string;
    /** The failure is a difference from the source, which the user can accept. */
    readonly isDifference?: true;
    /** The data is created from SQL scripts instead of being restored. */
    readonly isFromScripts?: boolean;
  };
  /** The cluster that this one replicates from, or is about to. */
  readonly sourceCluster: ObservedSourceCluster;
  /** A write that the source of a migration has committed since the cutover. */
  readonly sourceWrite: SourceWrite;
  readonly scaleIn: ScaleInProgress;
  /** Includes instances that have left the spec and whose volumes are retained. */
  readonly instancesWithVolumes: readonly string[];
  readonly rollout: RolloutProgress;
  /** The state of the existing volume claims. */
  readonly volumes: readonly VolumeState[];
  /** The instances whose volumes are being replaced in order to change the StorageClass. */
  readonly replacedVolumes: readonly string[];
  /** The field, cause and remedy if a claim that a pod needs cannot be provisioned. */
  readonly claimProblem: string;
  /** Why StatefulSets keep their previous pod template, by instance name in restart order. */
  readonly templateHolds: ReadonlyMap<string, PreflightHold>;
  /** A restore's next Job starts once its predecessor's volume is deleted. No watch reports that. */
  readonly restoreAwaitsVolumeDeletion: true;
  /** An in-place restore that has not been concluded. */
  readonly inPlaceRestore: {
    /** The name of the MySQLRestore. */
    readonly name: string;
    /** The data is being swapped. Until that finishes, there may be no primary and no pod restarts. */
    readonly isSwapping: boolean;
    /** The instance whose volume holds, or will hold, the pre-restore data. */
    readonly preRestoreDataOn?: string;
    /** The user's decision. Set only in phase AwaitingConclusion. */
    readonly conclusion?: "awaited" | "accept" | "revert";
    /** The restored data comes from this cluster's replication source. */
    readonly isFromSource?: true;
    /** The ID of a swap that is not committed yet. Meanwhile no member may be the primary. */
    readonly pendingClusterId?: string;
    /** The cluster ID that the latest swap assigns. */
    readonly clusterId?: string;
  };
  /** The MySQLOperation whose turn it is. */
  readonly operation: {
    readonly name: string;
    /**
     * An `idle` operation disrupts nothing: it has not started, has just ended, or only waits for instances to
     * start. A `held` operation waits for a restore.
     */
    readonly state: "running" | "idle" | "held";
    /** The instances that this and the queued operations have yet to rebuild. */
    readonly rebuilding?: readonly string[];
    /** A switchover was just requested, and no new primary has been observed yet. */
    readonly isSwitchingOver?: boolean;
    /** The operation needs a rolling restart. Its own `at` decides when, so no maintenance window applies. */
    readonly awaitsRollout?: boolean;
    /** A `waitsFor` phrase for an action whose effect is not visible yet. */
    readonly pendingDisruption?: string;
    /**
     * Marks the operation as finished. It is called after the cluster's status is written, or a client that
     * waits for a stop operation could still see `Updating` afterwards.
     */
    readonly finishOperation?: () => Promise<void>;
  };
  /** The unresponsive or corrupt members that `failover.replaceAfter` applies to. */
  readonly replacements: NonNullable<NonNullable<MySQLCluster["status"]>["replacements"]>;
  /** The unresponsive members whose node is not ready, and whose volume another node can attach. */
  readonly movableMembers: readonly string[];
  /** Set while `spec.stopped` is true. `waitsFor` is absent once all pods are gone. */
  readonly stop: { readonly waitsFor?: string };
  /** Absent if binary logs are not archived. */
  readonly archive: ObservedArchiver & {
    /** The retention of binary logs that have not been archived yet. */
    readonly logRetention: ObservedBinlogRetention;
  };
  /** Set by `Reconciler.beforeTeardown`. */
  readonly finalArchive: FinalArchiveProgress;
  /** The backup from which a new cluster was bootstrapped. */
  readonly restored: NonNullable<NonNullable<MySQLCluster["status"]>["restored"]>;
  readonly backups: {
    /** Absent until a newly started controller has listed the backups. */
    readonly summary?: BackupHistorySummary;
    /** A backup whose pod cannot start does not count. */
    readonly runningBackup?: string;
    readonly hasBlockedBackup?: true;
    /** A backup starts as soon as its source has measured its data, which no watch reports. */
    readonly awaitsDataSize?: true;
    /** The backup that is reading from an instance. */
    readonly copy?: { readonly name: string; readonly source: string; readonly startTime: string };
    /** Set while a deleted cluster is waiting for its final backup. */
    readonly finalBackupWait?: FinalBackupWait;
    /** The storage cannot snapshot a volume that is in use. */
    readonly noSnapshots?: UnsupportedSnapshotStorage;
  };
  /** A bootstrap blocker that needs manual intervention, as a sentence. */
  readonly bootstrapBlocker: string;
  /** The result of the Job that populates the first volume. `error` is absent on success. */
  readonly bootstrapResult: { readonly error?: string };
  /** Set if the cluster's image comes from a catalog or from the Porpoise release. */
  readonly catalog: {
    readonly pendingUpdate?: {
      readonly image: string;
      readonly waitsFor: string;
      readonly awaitsWindow?: true;
    };
    /** A problem that the user must correct, as a sentence. */
    readonly fault?: string;
  };
  readonly scheduledStop: { readonly waitsFor?: string; readonly skipReason?: string };
  readonly monitoring: {
    readonly waitsFor?: string;
    /** The wait needs manual intervention. */
    readonly isStuck?: true;
  };
  /** The progress of each volume that is being populated from a backup, by instance. */
  readonly volumePopulation: Readonly<Record<string, string>>;
  /** Present while an edit of spec.version is held back. */
  readonly upgradeCheck: UpgradeCheckState;
  readonly preferredPrimary: {
    readonly target: string;
    /** Absent if this reconcile requested the switchover. */
    readonly waitsFor?: string;
    readonly requeueAfterMs?: number;
  };
  /** Present while the primary's disk is slow. */
  readonly slowDisk: {
    readonly target?: string;
    /** The attempt that must be stored first. Without it, this reconcile has requested the switchover. */
    readonly record?: NonNullable<NonNullable<MySQLCluster["status"]>["slowDisks"]>[number];
    /** A clause that says why there is no switchover. */
    readonly noSwitchoverReason?: string;
  };
  readonly proxies: {
    readonly desired: number;
    /** The number of proxies of the requested placement that accept connections. */
    readonly ready: number;
    /** A proxy accepts connections, perhaps one of the previous placement. */
    readonly isServing: boolean;
    /** How Service `<c>-proxy` chooses among per-node proxies. */
    readonly routing?: "PreferSameNode" | "Local" | "Cluster";
    /** Service `<c>` routes to the proxies. */
    readonly isRoutedToProxies: boolean;
    readonly configError?: string;
    readonly podProblem?: { readonly reason: string; readonly message: string };
  };
  readonly binlogService: { readonly instances: number; readonly ready: number; readonly message?: string };
  /** The first account has begun to need the binlog gateway, or the last one has stopped needing it. */
  readonly isBinlogNeedChanging: true;
  /** The pending in-place resizes of CPU and memory. */
  readonly resizes: readonly { readonly name: string; readonly waitsFor: string }[];
  /** The API server's error, if the primary could not be published in its Service. */
  readonly publishError: string;
  /** The latest result of connecting to the current primary through its Service. */
  readonly primaryProbe:
    | { readonly isReachable: true; readonly loginError?: string }
    | { readonly isReachable: false; readonly error: string };
  /** Why a switchover between clusters is not proceeding although both specs request it, as a sentence. */
  readonly siteSwitchoverWait: string;
  /** This reconcile made another cluster the writer, after it had read the members' statuses. */
  readonly hasSwitchedSites: true;
  /** Why this cluster cannot replicate from the other until a user intervenes, with the remedy. */
  readonly siteProblem: string;
  /** Automatic volume expansion continues although reconciliation is suspended. */
  readonly growsWhileSuspended: boolean;
  /** The rotation state of the cluster's CA and certificates. */
  readonly certificateRotation: {
    /** False if the user supplied `<c>-ca`. */
    readonly isManagedCa: boolean;
    /** When the signing CA and its oldest certificate were issued, in Unix ms. */
    readonly issuedAtMs: Readonly<Record<"ca" | "certificates", number>>;
    /** When a rotation was last requested, in Unix ms. */
    readonly requestedAtMs: Readonly<Record<"ca" | "certificates", number>>;
    /** Absent once all members have loaded the current certificates. */
    readonly waitsFor?: string;
  };
  /** The state of an externally issued certificate: why it is not served, or which host it does not cover. */
  readonly externalCertificate:
    | { readonly problem: string; readonly isIssuerProblem?: true }
    | {
        readonly waitsFor?: string;
        /**
         * The host in the application's Secret, if it is not covered. Clients that verify the host name will
         * fail.
         */
        readonly uncoveredHost?: string;
      };
  readonly tls: {
    /** The earliest expiry among the certificates. */
    readonly notAfter: Date;
    readonly renewalMessages: readonly string[];
    /** `notAfter` is the expiry of the CA or of one of its issuers. */
    readonly isAuthorityFirstToExpire?: boolean;
    /** Set while a CA that has replaced another is being distributed. */
    readonly newAuthoritySignsAt?: Date;
    /** Why the CA cannot issue certificates, with the remedy. */
    readonly authorityProblem?: string;
    /** mysqld's certificate, for `status.tls`. Absent if it cannot be parsed. */
    readonly serverCertificate?: { readonly issuer: string; readonly notAfter: string };
  };
}

export type UpgradeCheckState =
  /** Complete sentences, with remedies. The check has passed if there are no problems. */
  | { readonly problems: readonly string[]; readonly warnings?: readonly string[] }
  | { readonly waitsFor: string };

export interface ObservedSourceCluster {
  /** The source as it is sent to the agents. */
  readonly intent: SourceClusterIntent;
  /** The series that a source in this Kubernetes cluster runs. */
  readonly series?: string;
  /** The value of `status.replicaOf.source`. */
  readonly name: string;
  /** The GTID set that the source's primary last reported. */
  readonly executedGtids?: string;
  /** A `waitsFor` phrase, set while the replication link does not exist yet. */
  readonly waitsFor?: string;
  /** The link was created a short time ago, so the primary cannot be expected to have connected to it. */
  readonly isLinkStarting?: boolean;
}

export interface VolumeState {
  /** The name of the claim. */
  readonly name: string;
  readonly instance: string;
  /** The name in `spec.storage.extra`. Absent for a data volume. */
  readonly extraVolumeName?: string;
  readonly desiredBytes: number;
  readonly capacityBytes: number;
  /** A `waitsFor` phrase. Absent if the volume is in the desired state. */
  readonly waitsFor?: string;
  /** The wait needs manual intervention. */
  readonly isStuck?: true;
  /** The field, cause and remedy if the volume is kept because its replacement would fail. */
  readonly problem?: string;
  readonly awaitsWindow?: true;
  /** Automatic expansion has reached its maximum size. */
  readonly isAtMax?: true;
  /** The current StorageClass, and the one that the volume is moving to. */
  readonly storageClass?: string;
  readonly targetStorageClass?: string;
  readonly shrinks?: true;
  /** The volume is a directory on the node's disk, so a larger claim adds no space. */
  readonly isNodeDirectory?: true;
  /** The StorageClass forbids expansion. Known only while a volume is full or an expansion is due. */
  readonly hasFixedSize?: true;
  /** The command that lifts the limit of a ResourceQuota or StorageClass, if one blocks the expansion. */
  readonly unblockCommand?: string;
}

export interface ScaleInProgress {
  readonly waiting: readonly { readonly name: string; readonly waitsFor: string }[];
  /** The members whose StatefulSets this reconcile deleted. */
  readonly removed: readonly { readonly name: string; readonly volume: "retain" | "delete" | "none" }[];
}

/** The pending restarts and agent updates, and the step that this reconcile performed. */
export interface RolloutProgress {
  readonly outdated: readonly { readonly name: string; readonly reason: string }[];
  /** Absent if a step was performed or none is due. */
  readonly waitsFor?: string;
  /** Why the replacement of the next pod would not start. */
  readonly preflightProblem?: string;
  readonly restarted?: { readonly name: string; readonly reason: string };
  /** The user restarts the pods (`update.strategy: onDelete`). */
  readonly isOnDelete: boolean;
  /** The next step needs the user's approval (`update.canary`, `update.primary`). */
  readonly needsApproval?: true;
  readonly awaitsWindow?: true;
  /** What the next agent update is waiting for. Absent if no agent is due. */
  readonly agentUpdate?: Pick<RolloutProgress, "needsApproval" | "awaitsWindow"> & {
    readonly waitsFor: string;
  };
  /** When the change that needs these restarts was first seen (RFC 3339). */
  readonly since?: string;
}

/** Appends a reconciler's name conflicts to those found earlier. */
export function appendNameConflicts(
  { observed }: { readonly observed: Partial<ObservedClusterState> },
  found: readonly ForeignObject[],
): Pick<Partial<ObservedClusterState>, "foreignObjects"> {
  const foreignObjects = [...(observed.foreignObjects ?? []), ...found];
  return foreignObjects.length === 0 ? {} : { foreignObjects };
}
