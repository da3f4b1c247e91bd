/**
 * What the controller hands to the Jobs of a backup and a restore, what these answer, and what they store:
 * the contract between `capabilities/backup`, `backup/` and the agent of a restored cluster.
 */
import type { GtidText } from "../mysql/gtid";
import type { CommitStamp } from "./timeline";

/**
 * A place for backups, as the controller hands it to a Job: in a JSON file, with paths of the Job's pod.
 * `credentials` is a folder with a file for each key of the user's Secret; without it the cloud's own
 * identity of the pod counts.
 */
export type StoreConfig = S3Config | GcsConfig | AzureConfig | DirectoryConfig;

export interface S3Config {
  readonly kind: "s3";
  readonly bucket: string;
  /** The folder that all keys are below; "" for none. */
  readonly prefix: string;
  readonly region?: string;
  /** Absent: Amazon's own. */
  readonly endpoint?: string;
  readonly pathStyle?: boolean;
  /** PEM file with the CA of the endpoint. */
  readonly ca?: string;
  readonly credentials?: string;
}

export interface GcsConfig {
  readonly kind: "gcs";
  readonly bucket: string;
  readonly prefix: string;
  readonly endpoint?: string;
  readonly credentials?: string;
}

export interface AzureConfig {
  readonly kind: "azure";
  readonly container: string;
  readonly prefix: string;
  /** As https://shop.blob.core.windows.net; absent: from the credentials' name of the account. */
  readonly endpoint?: string;
  readonly credentials?: string;
}

/** A mounted volume, NFS included. */
export interface DirectoryConfig {
  readonly kind: "directory";
  readonly path: string;
}

// ------------------------------------------------------------ what a backup is

/** One object of a backup, as it is stored. */
export interface BackupPart {
  readonly name: string;
  readonly bytes: number;
  readonly sha256: string;
  /** Of an encrypted part: 32 hexadecimal digits. */
  readonly iv?: string;
}

/**
 * `manifest.json`, stored last, so that a backup without it is none. Format 1 is of a copy. Format 3 is of a
 * snapshot: it has no parts, and a release that knows only copies refuses it.
 */
export interface Manifest {
  readonly format: 1 | 3;
  readonly clusterId: string;
  readonly cluster: string;
  readonly namespace: string;
  /** Name of the MySQLBackup. */
  readonly backup: string;
  /** All that it holds. */
  readonly gtids: GtidText;
  /** Identifies its history. Absent before 0.4.0, and when the source's binary log could not be read. */
  readonly lastTransaction?: CommitStamp;
  /** MySQL's, as 9.7.4. */
  readonly version: string;
  /** The instance that it was read from. */
  readonly source: string;
  readonly begunAt: string;
  readonly endedAt: string;
  /** Unpacked. */
  readonly dataBytes: number;
  readonly storedBytes: number;
  readonly parts: readonly BackupPart[];
  /**
   * What mysqld must be started with to read these data, where it is not MySQL's default
   * (`lower_case_table_names` …).
   */
  readonly options: Readonly<Record<string, string>>;
  /** `keyId` tells one key from another; `mac` proves the rest of the manifest, and with it every part. */
  readonly encrypted?: { readonly cipher: "aes-256-ctr"; readonly keyId: string; readonly mac: string };
  /** Of an encrypted backup: where it was stored. */
  readonly path?: string;
  /**
   * Of a cluster with `spec.encryption`: by which key its data can be opened, without telling anything of it.
   */
  readonly closedBy?: { readonly salt: string; readonly keyId: string };
  /** Of format 3: the VolumeSnapshot that has the data, in the cluster's namespace. */
  readonly snapshot?: string;
}

/** One stream of statements in a dump: its parts follow each other, and joined they are one zstd stream. */
export interface DumpFile {
  /**
   * `accounts`: they come first, since a view may need its definer. `structure`: all tables and views without
   * rows, for views that need another database. `grants`: on tables and routines, which must be there.
   */
  readonly holds: "accounts" | "structure" | "database" | "grants";
  readonly database?: string;
  /** Names of its parts. */
  readonly parts: readonly string[];
}

/**
 * `manifest.json` of a dump: format 2, so that what reads copies refuses it. Its files are loaded in their
 * order.
 */
export interface DumpManifest extends Omit<Manifest, "format"> {
  readonly format: 2;
  readonly files: readonly DumpFile[];
  /**
   * Accounts that the cluster's own Secret made: they must not open another cluster by their former
   * passwords.
   */
  readonly administrators: readonly string[];
  /**
   * Accounts, as user@host, that are gone and that views or programs have as definer: MySQL takes no view on
   * such a view.
   */
  readonly lostDefiners: readonly string[];
}

/** Of a MySQLBackup: each method has a folder of its own, so that nobody takes one for the other. */
export const BACKUP_FOLDERS = { clone: "base", dump: "dump", snapshot: "snapshot" } as const;

/**
 * Where a backup lies below its store's prefix: `<clusterId>/base/<yyyymmddThhmmssZ>-<first 8 of the
 * MySQLBackup's UID>`.
 */
export function backupPath(
  clusterId: string,
  begunAt: Date,
  uid: string,
  method: keyof typeof BACKUP_FOLDERS = "clone",
): string {
  const time = begunAt.toISOString().replace(/[-:]|\.\d+/g, "");
  return `${clusterId}/${BACKUP_FOLDERS[method]}/${time}-${uid.slice(0, 8)}`;
}

// ------------------------------------------------------------ what a Job is told: a JSON file

/** The user's key for the master keys of the data. */
export interface JobEncryption {
  /** For messages. */
  readonly secretName: string;
  readonly key: string;
  /** Folder with `current`, and `former` while it is being replaced. */
  readonly secret: string;
  /** A folder in memory. */
  readonly folder: string;
}

/** What all of them take. */
export interface JobConfig {
  readonly store: StoreConfig;
  /** File with the key: 64 hexadecimal digits. Absent = not encrypted. */
  readonly key?: string;
  /** The most it reads or sends; absent = no limit but that of the clone. */
  readonly bytesPerSecond?: number;
  /** Parts that are sent at once; default 1. */
  readonly parallel?: number;
  /** Program and leading arguments of mysqld; default `["mysqld"]`. */
  readonly mysqld?: readonly string[];
  /** Of an encrypted cluster. */
  readonly encryption?: JobEncryption;
  /** The same of MySQL's clients. */
  readonly clients?: { readonly mysql?: readonly string[]; readonly mysqldump?: readonly string[] };
}

export interface BackupConfig extends JobConfig {
  readonly cluster: string;
  readonly namespace: string;
  readonly clusterId: string;
  /** Name of the MySQLBackup. */
  readonly backup: string;
  /** As `backupPath` makes it; a Job that is tried again keeps it. */
  readonly path: string;
  readonly source: {
    readonly instance: string;
    readonly host: string;
    readonly port: number;
    /** Whose clients wait for the copy's reads: sets the limit of the clone (api/mysql/clone.ts). */
    readonly serves: "replica" | "primary";
    /** Its certificate has to have the host's name: the authority signs for others, too. */
    readonly isNamed?: true;
  };
  /** Folder with `repl-username` and `repl-password` of Secret `<c>-system`. */
  readonly account: string;
  /** Folder with the `ca.crt` of Secret `<c>-agent`; nothing else of it is read. */
  readonly tls: string;
  /** An empty folder with room for the data. */
  readonly scratch: string;
  /** Absent: packed. */
  readonly compression?: "none";
}

/** For `dump`. */
export interface DumpConfig extends BackupConfig {
  /** Absent: all but the server's own. */
  readonly databases?: readonly string[];
}

/** How far a restore goes beyond its backup: one of them, as in `spec.to` of a MySQLRestore. */
export interface RestoreTarget {
  /** Everything committed up to this moment. */
  readonly time?: string;
  /** Everything up to this transaction, it included. */
  readonly gtid?: string;
  /** Everything before this transaction. */
  readonly beforeGtid?: string;
  /** Everything that was archived. */
  readonly latest?: boolean;
}

export interface RestoreConfig extends JobConfig {
  /**
   * The backup, or the folder of a cluster; absent = that of `clusterId`. Of a cluster's it is the newest
   * that `to` allows.
   */
  readonly path?: string;
  readonly clusterId?: string;
  /** How far the archive is replayed after it; absent = not at all. */
  readonly to?: RestoreTarget;
  /** Transactions that the replay leaves out. */
  readonly skipGtids?: GtidText;
  /** Where the data volume of the instance is mounted that begins with these data. */
  readonly data: string;
  /**
   * The folder of that volume for the data, beside those in use (POD_PATHS.prepared); absent = the data
   * directory itself.
   */
  readonly beside?: boolean;
  /**
   * Of a snapshot: where a volume is mounted that was made of it. It may be the data volume itself: then
   * nothing is copied.
   */
  readonly snapshot?: string;
  /**
   * They are of a member that joins its cluster again: it founds none, and keeps the accounts that it finds.
   */
  readonly joins?: boolean;
  /**
   * Of a dump: what mysqld makes the data with, as the new cluster will have it. Absent = as the old one had
   * it.
   */
  readonly options?: Readonly<Record<string, string>>;
  /** Of a dump: the new cluster follows the one that it was made of, so it counts that one's GTIDs as its own. */
  readonly follows?: boolean;
}

/**
 * How a Job reaches the cluster's primary: a folder with the Secret of the account that the controller made
 * for it.
 */
interface OnPrimary extends Pick<JobConfig, "clients"> {
  readonly login: string;
  /** Names what lies beside the databases in use (api/wire/setAside.ts). */
  readonly id: string;
}

/**
 * For `databases`: some databases of a backup, beside those in use. `data` is an empty folder with room for
 * the whole backup.
 */
export interface DatabasesConfig extends RestoreConfig, OnPrimary {
  readonly databases: readonly string[];
  /** The member whose volume has the least room. */
  readonly room?: { readonly instance: string; readonly freeBytes: number };
}

/**
 * For `exchange`. take: the restored databases are taken into use; revert: those from before are, and the
 * others go; accept: those from before go; giveUp: the restored ones go, which were never in use.
 */
export interface ExchangeConfig extends OnPrimary {
  readonly step: "take" | "revert" | "accept" | "giveUp";
}

/** What `exchange` answers. */
export type ExchangeResult =
  | {
      /** What MySQL refuses to make again, in sentences: views, triggers, routines, events. */
      readonly refused: readonly string[];
    }
  | { readonly error: string };

/** SQL that people have written, as a Job finds it. */
export interface SqlSource {
  /** For messages: `ConfigMap schema`. */
  readonly title: string;
  /** A mounted folder: its files, in the order of their names. */
  readonly folder?: string;
  /** An object of the store, below its prefix. */
  readonly path?: string;
  /** What it says is in no message. */
  readonly isSecret?: boolean;
}

/** For `init`: the data of a new cluster, made from SQL. */
export interface InitConfig extends Omit<JobConfig, "store" | "key"> {
  /** Absent where no SQL lies in one. */
  readonly store?: StoreConfig;
  /** Where the data volume of the first instance is mounted. */
  readonly data: string;
  /** What mysqld makes the data with, as the cluster will have it. */
  readonly options: Readonly<Record<string, string>>;
  /** As Secret `<c>-app` names them. */
  readonly database: string;
  readonly owner: string;
  /** Of the database; absent = the server's. */
  readonly charset?: string;
  readonly collation?: string;
  readonly sql: readonly SqlSource[];
}

/** What keeps the newest `last` backups, and all that are younger than `forMs`; all absent = all. */
export interface Retention {
  readonly last?: number;
  readonly forMs?: number;
  /** The newest one of each of the last so many days, weeks, months that have any. */
  readonly daily?: number;
  readonly weekly?: number;
  readonly monthly?: number;
}

// ------------------------------------------------------------ what a Job answers

/** The termination message, as JSON. */
export type JobResult =
  | {
      readonly path: string;
      /** Absent where it is too long for a message; the manifest has it. */
      readonly gtids?: GtidText;
      readonly version: string;
      readonly dataBytes: number;
      readonly storedBytes: number;
      readonly begunAt: string;
      readonly endedAt: string;
      /** Of a restore beyond the backup: when the last transaction that it holds was committed. */
      readonly restoredTo?: string;
      /**
       * Of a restore: who can log in with the password of the backup, as user@host. The last one may be "and
       * 7 more".
       */
      readonly accounts?: readonly string[];
    }
  | { readonly error: string };

// ------------------------------------------------------------ what the agent of a restored cluster finds

/**
 * `restored.json` on the data volume (api/wire/paths.ts), written when a mysqld has opened the data. The
 * first member of the new cluster then forms it alone, with the accounts of the present Secrets, and the
 * other members clone it.
 */
export interface RestoredData {
  readonly format: 1;
  readonly path: string;
  /** The cluster that the backup was made of. */
  readonly clusterId: string;
  readonly gtids: GtidText;
  /** Of a restore beyond the backup: when its last transaction was committed, where the archive knows it. */
  readonly restoredTo?: string;
  /** What its Job was asked for, as a text: one that is tried again finds it done. */
  readonly asked?: string;
  /** The accounts in the data, as user@host, so that a repeated Job reports them too. */
  readonly accounts?: readonly string[];
  readonly restoredAt: string;
}

// ------------------------------------------------------------ Jobs that only look at a store, or tidy it up

/**
 * For `delete`: all that is at the path, also what a killed backup has left there. For `list`: without a
 * path.
 */
export interface StoreJobConfig {
  readonly store: StoreConfig;
  readonly path?: string;
}

/** What `list` answers. */
export type ListResult =
  | {
      /** Complete ones. */
      readonly backups: number;
      /** Of all objects. */
      readonly bytes: number;
    }
  | { readonly error: string };
