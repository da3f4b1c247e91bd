/**
 * The storage format of the binary log archive, shared by the archiver, point-in-time recovery and the
 * controller.
 *
 * The archive is one history across failovers: the cluster's committed transactions in the order of the
 * primary's binary log. It consists of segments in `<clusterId>/log/`, numbered consecutively from 1. Each
 * segment is a standalone binary log with a header and complete transactions. Its data is stored first, then
 * `<number>.json`, which is never overwritten. If two archivers race, the loser finds that file and resumes
 * from it.
 *
 * When the history forks, the numbering continues and the segments name a new timeline (docs/adr/0044).
 */
import type { ArchiveGap } from "./archiveState";
import type { BackupKeySource, BackupManifest, BackupStoreConfig } from "./backups";
import type { CommitStamp, ArchiveTimeline } from "./timeline";
import type { GtidText } from "../mysql/gtid";
import type { DataOptions } from "../mysql/dataOptions";

/** The component label of the archiver's pod. */
export const ARCHIVER_COMPONENT = "archive";

export const ARCHIVE_FOLDER = "log";

export const ARCHIVE_CHECKPOINT_FILE = "reached.json";

/**
 * The controller changes this annotation on the archiver's pod to have everything uploaded at once. The pod
 * reads it from a downward API volume.
 */
export const UPLOAD_REQUEST = {
  annotation: "porpoise.dev/upload-request",
  directory: "/etc/porpoise/upload",
  file: "request",
} as const;

/** Pads the number, as in `0000000042`, so that names sort in segment order. */
export const formatSegmentNumber = (number: number): string => String(number).padStart(10, "0");

/** `<number>.json`, format 1. */
export interface ArchiveSegment {
  readonly format: 1;
  readonly number: number;
  /** The name of the data object in the same folder, such as `0000000042-5f3a1c.binlog.zst`. */
  readonly data: string;
  /** The stored size. */
  readonly bytes: number;
  readonly sha256: string;
  /** The initialisation vector of encrypted data, as 32 hexadecimal digits. */
  readonly iv?: string;
  /**
   * All transactions that precede this segment, including those from before archiving began. It is the union
   * of the previous segment's `before`, `lost` and `gtids`. It is smaller only in the first segment of a
   * timeline, which has `lost`.
   */
  readonly before: GtidText;
  /** The segment's transactions. Empty only if the segment just records a gap. */
  readonly gtids: GtidText;
  /**
   * The transactions missing immediately before this segment. Only a backup that contains all of them bridges
   * the gap.
   */
  readonly lost?: GtidText;
  /**
   * The gaps among the stored segments, including this segment's, and every fork so far. Oldest first, and absent
   * if there are none.
   */
  readonly gaps?: readonly ArchiveGap[];
  /** Absent in timeline 1. */
  readonly timeline?: ArchiveTimeline;
  /** The last transaction of `before` and `lost`. Absent when it is unknown, and in segments before 0.4.0. */
  readonly previous?: CommitStamp;
  /**
   * The commit times of the first and last transaction, such as 2026-11-21T02:30:00.123456Z. An empty segment
   * uses its creation time.
   */
  readonly firstCommit: string;
  readonly lastCommit: string;
  /** The UUID and version of the server that wrote the log. */
  readonly serverUuid: string;
  readonly version: string;
  /** The options under which the transactions were committed. Absent up to 0.5.0. */
  readonly dataOptions?: DataOptions;
  /** Set if the cluster has `spec.encryption`, so that no unencrypted cluster replicates it. Absent up to 0.7.0. */
  readonly isSourceEncrypted?: true;
  /** This field and `path` have the same meaning as in a backup manifest. */
  readonly encrypted?: BackupManifest["encrypted"];
  readonly path?: string;
}

/**
 * `reached.json`, format 1. It records that at time `at` the primary had committed exactly `gtids`, and that
 * the segments up to `number` contain them (0 means that there is no segment yet and a backup contains them).
 * It is rewritten after commits and periodically while idle, so that a point in an idle period can also be
 * restored. If the store forbids overwriting, each checkpoint is named `reached-<at>.json`.
 */
export interface ArchiveCheckpoint {
  readonly format: 1;
  readonly at: string;
  readonly gtids: GtidText;
  readonly number: number;
  /** In an encrypted archive, this field and `path` have the same meaning as in a backup manifest. */
  readonly encrypted?: BackupManifest["encrypted"];
  readonly path?: string;
}

interface ServerAddress {
  readonly host: string;
  readonly port: number;
}

/** The configuration of `backup.js archive`, which runs until it is terminated. */
export interface ArchiverConfig {
  readonly store: BackupStoreConfig;
  /** Absent if the archive is not encrypted. */
  readonly key?: BackupKeySource;
  /** The cluster's folder in the store, which differs from its ID if the cluster is a copy. */
  readonly clusterId: string;
  /** The primary's Service. */
  readonly source: ServerAddress & {
    /** The host resolves to all members, and the writable one is used. */
    readonly isEveryone?: true;
    /** The certificate must match the host name, because the CA also signs for other servers. */
    readonly isNamed?: true;
    /**
     * The host is one member of a cluster that is closed for its deletion. It is read although it is
     * read-only, because no later primary can discard its transactions.
     */
    readonly isClosed?: true;
  };
  /**
   * Hosts that resolve to all members. They are searched for binary logs that a recently cloned primary does
   * not have. If absent, only the primary is read.
   */
  readonly members?: readonly ServerAddress[];
  /** Folder with `repl-username` and `repl-password` of Secret `<c>-system`. */
  readonly account: string;
  /** The folder with `ca.crt` from Secret `<c>-agent`. No other key of that Secret is read. */
  readonly tls: string;
  /** An empty folder for segments that have not been uploaded yet. */
  readonly scratch: string;
  readonly intervalMs: number;
  /** Replaces the file of UPLOAD_REQUEST outside a pod. */
  readonly uploadRequestFile?: string;
  /** The recovery window. Segments that no point in the window needs are deleted. */
  readonly keepMs: number;
}
