/**
 * The configuration, results and stored formats of backup and restore Jobs. This is the contract between
 * `capabilities/backup`, `workloads/` and the agent of a restored cluster.
 */
import type { CopyCorruption } from "./corruption";
import type { GtidText } from "../mysql/gtid";
import type { CommitStamp } from "./timeline";
import type { AcceptedDifference } from "../kinds/dataDifferences";
import type { DataOptions } from "../mysql/dataOptions";

/**
 * A backup location as a Job receives it, with paths inside the Job's pod. `credentials` is the folder where
 * the user's Secret is mounted. Without it, the Job uses the pod's cloud identity.
 */
export type BackupStoreConfig = S3StoreConfig | GcsStoreConfig | AzureStoreConfig | DirectoryStoreConfig;

/** A forward proxy for HTTPS requests to an object store and to its token service. */
export interface StoreProxyConfig {
  readonly url: string;
  /** The folder with the files `username` and `password`. */
  readonly credentials?: string;
  /** PEM file with the CA of the certificates that the proxy presents. */
  readonly ca?: string;
}

export interface ObjectStoreAccess {
  readonly credentials?: string;
  readonly httpsProxy?: StoreProxyConfig;
}

export interface S3StoreConfig extends ObjectStoreAccess {
  readonly kind: "s3";
  readonly bucket: string;
  /** The prefix of all object keys, or "" for none. */
  readonly prefix: string;
  readonly region?: string;
  /** Defaults to Amazon S3. */
  readonly endpoint?: string;
  readonly pathStyle?: boolean;
  /** PEM file with the CA of the endpoint. */
  readonly ca?: string;
  readonly storageClass?: string;
  readonly kmsKeyId?: string;
}

export interface GcsStoreConfig extends ObjectStoreAccess {
  readonly kind: "gcs";
  readonly bucket: string;
  readonly prefix: string;
  readonly endpoint?: string;
  readonly kmsKeyName?: string;
}

export interface AzureStoreConfig extends ObjectStoreAccess {
  readonly kind: "azure";
  readonly container: string;
  readonly prefix: string;
  /**
   * For example https://shop.blob.core.windows.net. Defaults to the URL of the account in the credentials.
   */
  readonly endpoint?: string;
  readonly encryptionScope?: string;
}

/** A mounted volume, NFS included. */
export interface DirectoryStoreConfig {
  readonly kind: "directory";
  readonly path: string;
}

// Stored backup formats

/** One object of a backup, as it is stored. */
export interface BackupPart {
  readonly name: string;
  readonly bytes: number;
  readonly sha256: string;
  /** The initialisation vector of an encrypted part, as 32 hexadecimal digits. */
  readonly iv?: string;
}

/**
 * `manifest.json`. It is stored last, so a backup without it is incomplete. Format 1 is a physical backup.
 * Format 3 is a snapshot, which has no parts and is rejected by releases without snapshot support.
 * Format 4 is a differential backup (docs/design/differential-format.md), which releases before 0.4.0 reject.
 */
export interface BackupManifest {
  readonly format: 1 | 3 | 4;
  readonly clusterId: string;
  readonly cluster: string;
  readonly namespace: string;
  /** Name of the MySQLBackup. */
  readonly backup: string;
  /** All transactions in the backup. */
  readonly gtids: GtidText;
  /** Identifies its history. Absent before 0.4.0, and when the source's binary log could not be read. */
  readonly lastTransaction?: CommitStamp;
  /** The MySQL version, such as 9.7.4. */
  readonly version: string;
  /** The instance that it was read from. */
  readonly source: string;
  /** When the backup started (RFC 3339). */
  readonly begunAt: string;
  /** When the copy was complete, which is the time of its data. Absent for snapshots, and up to 0.4.0. */
  readonly dataAt?: string;
  readonly endedAt: string;
  /** The MySQLBackup is in a namespace that the cluster does not trust. Absent up to 0.4.0. */
  readonly isGuest?: true;
  /** The uncompressed size. */
  readonly dataBytes: number;
  readonly storedBytes: number;
  readonly parts: readonly BackupPart[];
  /** Non-default options that mysqld needs in order to read the data, such as `lower_case_table_names`. */
  readonly options: Readonly<Record<string, string>>;
  /** The source's options that affect data. Absent up to 0.5.0, which rejects them in `options`. */
  readonly dataOptions?: DataOptions;
  /** `keyId` identifies the key. `mac` authenticates the rest of the manifest, and through it every part. */
  readonly encrypted?: { readonly cipher: "aes-256-ctr"; readonly keyId: string; readonly mac: string };
  /** The path at which an encrypted backup was stored. */
  readonly path?: string;
  /** With `spec.encryption`: identifies the key that decrypts the data, without revealing it. */
  readonly closedBy?: { readonly salt: string; readonly keyId: string };
  /** In format 3: the VolumeSnapshot that holds the data, in the cluster's namespace. */
  readonly snapshot?: string;
  /** In format 1, since 0.4.0: the objects that let this backup serve as a base. Restores do not read them. */
  readonly pageHashes?: readonly BackupPart[];
  /** In formats 1 and 4, after 0.6.0: says where each file lies in the parts. */
  readonly index?: readonly BackupPart[];
  /** In format 4: the full backup that holds the unchanged pages. */
  readonly base?: BaseBackupReference;
  /** Stored so that a retried Job reports it too. */
  readonly fullBecause?: FullBackupFallback;
}

export interface BaseBackupReference {
  /** The last segment of the base's path. Both backups are in the same folder, under any store prefix. */
  readonly name: string;
  /** The SHA-256 of the `sha256` values of the base's parts, each followed by a newline. */
  readonly sha256: string;
}

/** One stream of statements in a dump. Its parts concatenate to a single zstd stream. */
export interface DumpFile {
  /**
   * `accounts` come first, because a view may need its definer. `structure` has all tables and views without
   * rows, for views that refer to another database. `grants` apply to tables and routines, which must already
   * exist.
   */
  readonly holds: "accounts" | "structure" | "database" | "grants";
  readonly database?: string;
  readonly parts: readonly string[];
}

/**
 * The `manifest.json` of a dump. It is format 2, so that readers of physical backups reject it. Files are
 * loaded in order.
 */
export interface DumpManifest extends Omit<BackupManifest, "format"> {
  readonly format: 2;
  readonly files: readonly DumpFile[];
  /**
   * The accounts created from the cluster's own Secret. Their old passwords must not give access to another
   * cluster.
   */
  readonly administrators: readonly string[];
  /** The accounts created from the Secret `<cluster>-app`. Absent up to 0.6.0. */
  readonly owners?: readonly string[];
  /**
   * Dropped accounts (user@host) that are still the definer of a view or stored program. MySQL cannot create
   * a view on top of such a view.
   */
  readonly lostDefiners: readonly string[];
  /** Users' accounts (user@host) that had a secondary password, which the dump omits. Absent up to 0.5.0. */
  readonly dualPasswordAccounts?: readonly string[];
  /** Absent up to 0.5.0. */
  readonly checksums?: readonly DumpedTableChecksum[];
  /** The rows that a replica cluster needs of the agents' tables, by table name. Absent up to 0.7.0. */
  readonly agentRows?: Readonly<Record<string, readonly (readonly string[])[]>>;
}

/** The result of workloads/dump/checksums.ts for one table. */
export interface DumpedTableChecksum {
  readonly database: string;
  readonly name: string;
  /** The number of columns. */
  readonly columns: number;
  /** The digest of the columns that are not generated. Absent if MySQL failed to compute it. */
  readonly rows?: string;
  /** The digest of each generated column that the table or an index stores. */
  readonly generated?: Readonly<Record<string, string>>;
}

/** Each backup method has its own folder, so that the formats cannot be confused. */
export const BACKUP_FOLDERS = { clone: "base", dump: "dump", snapshot: "snapshot" } as const;

/** Returns the path below the store's prefix: `<folder>/base/<yyyymmddThhmmssZ>-<UID prefix>`. */
export function buildBackupPath(
  folder: string,
  begunAt: Date,
  uid: string,
  method: keyof typeof BACKUP_FOLDERS = "clone",
): string {
  const time = begunAt.toISOString().replace(/[-:]|\.\d+/g, "");
  return `${folder}/${BACKUP_FOLDERS[method]}/${time}-${uid.slice(0, 8)}`;
}

// Job configuration, passed as a JSON file

/** The commands of `backup.js` whose names do not say what they do. */
export const JOB_COMMAND = { swapDatabases: "exchange", migrate: "move-in" } as const;

/** Locates the user's key, which encrypts the master keys. */
export type KeyringKeySource =
  | {
      /** The Secret's name and key, used in messages. */
      readonly secretName: string;
      readonly key: string;
      /** Folder with `current`, and `former` while it is being replaced. */
      readonly secret: string;
    }
  /** A file from `spec.keyProvider`. While it is being replaced, the previous key is in `<file>.former`. */
  | { readonly file: string };

export type KeyringConfig = KeyringKeySource & {
  /** A memory-backed folder for the plaintext keyring. */
  readonly folder: string;
};

/** The file with an explicit key as 64 hexadecimal digits, or the keyring's key, from which one is derived. */
export type BackupKeySource = string | KeyringKeySource;

export interface CommonJobConfig {
  readonly store: BackupStoreConfig;
  /** Absent if backups are not encrypted. */
  readonly key?: BackupKeySource;
  /** The transfer rate limit. If absent, only the clone's own limit applies. */
  readonly bytesPerSecond?: number;
  /** The number of parts to upload concurrently. Defaults to 1. */
  readonly parallel?: number;
  /** Program and leading arguments of mysqld; default `["mysqld"]`. */
  readonly mysqld?: readonly string[];
  /** Any other known difference between the resulting data and its source fails the Job. */
  readonly acceptDifferences?: readonly AcceptedDifference[];
  /** Set if the cluster is encrypted at rest. */
  readonly encryption?: KeyringConfig;
  /** The executables and leading arguments of the MySQL clients. */
  readonly clients?: { readonly mysql?: readonly string[]; readonly mysqldump?: readonly string[] };
}

export interface BackupJobConfig extends CommonJobConfig {
  readonly cluster: string;
  readonly namespace: string;
  readonly clusterId: string;
  /** Name of the MySQLBackup. */
  readonly backup: string;
  /** The MySQLBackup is in a namespace that the cluster does not trust. */
  readonly isGuest?: true;
  /** The result of `buildBackupPath`. A retried Job uses the same path. */
  readonly path: string;
  readonly source: {
    readonly instance: string;
    readonly host: string;
    readonly port: number;
    /** Preferred if it accepts a login, because it has no connection limit. */
    readonly adminPort?: number;
    /** The source's role, which determines the clone's bandwidth limit (api/mysql/clone.ts). */
    readonly serves: "replica" | "primary";
    /** Where the source and then the primary report their load. Without these, the limit is not raised. */
    readonly statusUrls?: readonly string[];
    /** The certificate must match the host name, because the CA also signs for other servers. */
    readonly isNamed?: true;
  };
  /** Folder with `repl-username` and `repl-password` of Secret `<c>-system`. */
  readonly account: string;
  /** The folder with `ca.crt` from Secret `<c>-agent`. No other key of that Secret is read. */
  readonly tls: string;
  /** An empty folder with enough space for the data. */
  readonly scratch: string;
  /** Backups are compressed by default. */
  readonly compression?: "none";
  /**
   * Requests a differential backup: the path of a full backup in the same store. If that backup is unusable,
   * the Job takes a full backup and reports why.
   */
  readonly base?: string;
  /** The masked fingerprints of the keys that encrypt the members' keyrings, as far as they are known. */
  readonly memberKeys?: readonly string[];
}

/** Why a Job took a full backup although a differential backup was requested. */
export interface FullBackupFallback {
  /**
   * An incompatible base may still be restorable, but has no usable page hashes or another key. An unreadable
   * base is one that the store refuses to return, for example from an archive storage class.
   */
  readonly reason: "BaseMissing" | "BaseDamaged" | "BaseIncompatible" | "BaseUnreadable";
  readonly message: string;
}

export interface DumpJobConfig extends BackupJobConfig {
  /** Defaults to all databases except the system databases. */
  readonly databases?: readonly string[];
}

/** The target of a point-in-time recovery. Exactly one field is set, as in `spec.to` of a MySQLRestore. */
export interface RestoreTarget {
  /** Everything committed up to this time. */
  readonly time?: string;
  /** Everything up to and including this transaction. */
  readonly gtid?: string;
  /** Everything before this transaction. */
  readonly beforeGtid?: string;
  /** Everything that was archived. */
  readonly latest?: boolean;
}

export interface RestoreJobConfig extends CommonJobConfig {
  /**
   * The path of a backup, or of a cluster's folder, in which case the newest backup that `to` allows is used.
   * Defaults to the folder of `clusterId`.
   */
  readonly path?: string;
  readonly clusterId?: string;
  /** How far to replay the archive after the backup. If absent, nothing is replayed. */
  readonly to?: RestoreTarget;
  /** Transactions that the replay leaves out. */
  readonly skipGtids?: GtidText;
  /** Conflicts between skipped and later transactions are warnings instead of errors. */
  readonly acceptSkipConflicts?: boolean;
  /**
   * When the controller asked the archiver for an upload, and what the primary had executed by then, if it was
   * reachable. Otherwise `lastSeen` is what the members last reported. Absent in a restore test, which tests the
   * archive as it is.
   */
  readonly sourcePrimary?: {
    readonly at: string;
    readonly executed?: GtidText;
    readonly lastSeen?: GtidText;
    /** The name of the cluster, if it has left the restored history. */
    readonly abandonedBy?: string;
  };
  /** If false, the scheduled events that were enabled stay enabled. */
  readonly holdEvents?: boolean;
  /** The ID of a MySQLRestore, which names its hold on events. Absent for a new cluster. */
  readonly id?: string;
  /** The names in the source cluster's Secret, if it is at hand. They settle what the data leaves open. */
  readonly sourceApplication?: ApplicationNames;
  /** Set by a Job that only reads the data, and discards it afterwards. */
  readonly isScratch?: true;
  /** The mount path of the data volume to restore onto. */
  readonly data: string;
  /** Restores into POD_PATHS.prepared, alongside the live data, instead of into the data directory. */
  readonly beside?: boolean;
  /**
   * The mount path of a volume created from the snapshot. If it is the data volume itself, nothing is copied.
   */
  readonly snapshot?: string;
  /**
   * The data is for a member that rejoins its cluster, so it does not bootstrap a new one and keeps the
   * restored accounts.
   */
  readonly joins?: boolean;
  /**
   * The target cluster's data options. A dump initialises a new cluster's data directory with them, and they
   * stand in for those of a backup that has no record.
   */
  readonly options?: Readonly<Record<string, string>>;
  /**
   * The new cluster replicates from the backup's source, so it keeps the source's accounts. A dump's restore
   * also marks the source's GTIDs as executed.
   */
  readonly follows?: boolean;
}

/**
 * How a Job connects to the primary. `login` is the mounted Secret of an account that the controller created
 * for it.
 */
interface PrimaryAccessConfig extends Pick<CommonJobConfig, "clients"> {
  readonly login: string;
  /** The restore's ID, used in the names of its staging databases (api/wire/stagingDatabases.ts). */
  readonly id: string;
}

/**
 * The configuration of the `databases` command, which restores selected databases alongside the live ones.
 * `data` is an empty folder with enough space for the whole backup.
 */
export interface DatabaseRestoreConfig extends RestoreJobConfig, PrimaryAccessConfig {
  readonly id: string;
  readonly databases: readonly string[];
  /** The member whose volume has the least free space. */
  readonly room?: { readonly instance: string; readonly freeBytes: number };
}

/** The serialised values of `DatabaseSwapConfig.step`. */
export const SWAP_STEP = {
  swapIn: "take",
  /** Swaps the previous databases back and drops the restored ones. */
  revert: "revert",
  /** Drops the previous databases. */
  accept: "accept",
  /** Drops restored databases that were never swapped in. */
  abandon: "giveUp",
} as const;

export interface DatabaseSwapConfig extends PrimaryAccessConfig {
  readonly step: (typeof SWAP_STEP)[keyof typeof SWAP_STEP];
}

export type DatabaseSwapResult =
  | {
      /** A message for each view, trigger, routine or event that MySQL failed to recreate. */
      readonly refused: readonly string[];
      /** After `giveUp`: the restored data is in use, so both sets of data were kept. */
      readonly live?: true;
    }
  | { readonly error: string };

/** Where a Job finds user-supplied SQL. */
export interface InitSqlSource {
  /** The name used in messages, such as `ConfigMap schema`. */
  readonly title: string;
  /** A mounted folder whose files are run in name order. */
  readonly folder?: string;
  /** An object of the store, below its prefix. */
  readonly path?: string;
  /** If true, messages never quote the SQL. */
  readonly isSecret?: boolean;
}

/** The configuration of the `init` command, which creates a new cluster's data from SQL. */
export interface InitJobConfig extends Omit<CommonJobConfig, "store" | "key"> {
  /** Absent if no SQL source is in a store. */
  readonly store?: BackupStoreConfig;
  /** Where the data volume of the first instance is mounted. */
  readonly data: string;
  /** The cluster's options for initialising the data directory. */
  readonly options: Readonly<Record<string, string>>;
  /** The database and account named in Secret `<c>-app`. */
  readonly database: string;
  readonly owner: string;
  /** The database's character set and collation. They default to the server's. */
  readonly charset?: string;
  readonly collation?: string;
  readonly sql: readonly InitSqlSource[];
}

/**
 * Keeps the newest `last` backups and all that are younger than `forMs`. An empty policy keeps everything.
 */
export interface BackupRetentionPolicy {
  readonly last?: number;
  readonly forMs?: number;
  /** Keeps the newest backup of each of the last N days, weeks or months that have a backup. */
  readonly daily?: number;
  readonly weekly?: number;
  readonly monthly?: number;
}

// Job results

/** The termination message, as JSON. */
export type BackupJobResult =
  | {
      readonly path: string;
      /** Absent if too long for a termination message. The manifest always has it. */
      readonly gtids?: GtidText;
      readonly version: string;
      readonly dataBytes: number;
      readonly storedBytes: number;
      /** When the backup started (RFC 3339). */
      readonly begunAt: string;
      readonly dataAt?: string;
      readonly endedAt: string;
      /** For a differential backup: the path of its base, which `storedBytes` does not include. */
      readonly base?: string;
      readonly fullBecause?: FullBackupFallback;
      /** After a point-in-time recovery: the commit time of the last restored transaction. */
      readonly restoredTo?: string;
      /**
       * After a restore: the accounts (user@host) that can log in with their password from the backup. The
       * last entry may be a summary such as "and 7 more".
       */
      readonly accounts?: readonly string[];
      readonly application?: ApplicationNames;
      /** After `databases` with `swapsIn`: the swap is complete, so it needs no Job of its own. */
      readonly isSwappedIn?: boolean;
      /** After a restore: how the data differs from the original, and what else needs the user's attention. */
      readonly warnings?: readonly string[];
    }
  | {
      readonly error: string;
      readonly corruption?: CopyCorruption;
      /** The value of `acceptDifferences` that overcomes the error. */
      readonly differences?: readonly AcceptedDifference[];
    };

/** The account and the database that the Secret `<cluster>-app` names. */
export interface ApplicationNames {
  readonly username: string;
  readonly database: string;
}

/** `managed` leaves out the accounts that were created in SQL. */
export type AccountLockScope = "all" | "managed";

/** What a Job reports about the accounts in the data. */
export type RestoredAccounts = Pick<
  RestoredDataMarker,
  "accounts" | "locks" | "follows" | "awaitsSource" | "application"
>;

// Files for the agent of a restored cluster

/** Takes the place of a backup's path for data that was copied from an external server. */
export const EXTERNAL_SOURCE_PATH = "outside";

/**
 * `restored.json` on the data volume (api/wire/paths.ts), written once mysqld has opened the restored data.
 * The first member then bootstraps the new cluster with the accounts from the current Secrets, and the other
 * members clone it.
 */
export interface RestoredDataMarker {
  readonly format: 1;
  readonly path: string;
  /** The ID of the backup's source cluster. */
  readonly clusterId: string;
  readonly gtids: GtidText;
  /** After a point-in-time recovery: the commit time of the last transaction, if the archive records it. */
  readonly restoredTo?: string;
  /** The serialised request, from which a retried Job recognises that the work is done. */
  readonly asked?: string;
  /** The accounts that can still log in, as user@host, so that a repeated Job reports them too. */
  readonly accounts?: readonly string[];
  /** The accounts that the agent locks before it opens the data. Absent unless they are another cluster's. */
  readonly locks?: AccountLockScope;
  /** The data is for a new replica cluster, which keeps the source's root and application passwords. */
  readonly follows?: true;
  /** The replica cluster's data is older than its source's, so it admits no client until it has caught up. */
  readonly awaitsSource?: true;
  readonly application?: ApplicationNames;
  /** The warnings about the data, for the same purpose. */
  readonly warnings?: readonly string[];
  /** The source's options at the restored point in time. */
  readonly dataOptions?: DataOptions;
  readonly restoredAt: string;
}

// Jobs that inspect or prune a store

/**
 * `delete` removes everything at `path`, including the remains of an interrupted backup. `list` takes no
 * path.
 */
export interface StoreJobConfig {
  readonly store: BackupStoreConfig;
  readonly path?: string;
}

export type StoreDeleteResult =
  | {
      /** Set if nothing was deleted: the paths of up to five differential backups that need this one. */
      readonly neededBy?: readonly string[];
    }
  | { readonly error: string };

export type StoreListResult =
  | {
      /** The number of complete backups. */
      readonly backups: number;
      /** The total size of all objects. */
      readonly bytes: number;
      /** How many of the backups are differential. Absent if none is. */
      readonly differentials?: number;
      /** The paths of up to five full backups that are gone although a differential backup needs them. */
      readonly missingBases?: readonly string[];
    }
  | { readonly error: string };
