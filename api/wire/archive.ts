/**
 * The archive of binary logs, as it lies in a store: the contract between the program that writes it, the one
 * that restores to a moment, and the controller.
 *
 * It is one history, whoever led: what the cluster has committed, in the order of the primary's binary log.
 * It consists of pieces, numbered from 1 without a hole, in `<clusterId>/log/`. A piece is a binary log of
 * its own: its head, then whole transactions. Its data are stored first, then `<number>.json`, which nobody
 * replaces: of two writers one finds it there, and begins anew with what it says.
 *
 * When the history forks, the numbering continues and the pieces name a new timeline (docs/adr/0044).
 */
import type { ArchiveGap } from "./archiveState";
import type { Manifest, StoreConfig } from "./backups";
import type { CommitStamp, Timeline } from "./timeline";
import type { GtidText } from "../mysql/gtid";

export const ARCHIVE_FOLDER = "log";

export const REACHED = "reached.json";

/** `0000000042`: names sort as the pieces follow each other. */
export const pieceNumber = (number: number): string => String(number).padStart(10, "0");

/** `<number>.json`, format 1. */
export interface ArchivedPiece {
  readonly format: 1;
  readonly number: number;
  /** Name of its data beside it, as `0000000042-5f3a1c.binlog.zst`. */
  readonly data: string;
  /** As stored. */
  readonly bytes: number;
  readonly sha256: string;
  /** Of encrypted data: 32 hexadecimal digits. */
  readonly iv?: string;
  /**
   * All that the archive knew of before this piece: what it began after, too. It is `before`, `lost` and
   * `gtids` of the piece before it; less only in the first piece of a timeline, which has `lost`.
   */
  readonly before: GtidText;
  /** What it holds; "" only where there is nothing to tell but a hole. */
  readonly gtids: GtidText;
  /**
   * The hole right before its first transaction: only a backup that holds all of it leads across. Absent =
   * none.
   */
  readonly lost?: GtidText;
  /** All holes up to here, this piece's own included, the oldest first. Absent = none. */
  readonly gaps?: readonly ArchiveGap[];
  /** Absent in timeline 1. */
  readonly timeline?: Timeline;
  /** The last transaction of `before` and `lost`. Absent when it is unknown, and in pieces before 0.4.0. */
  readonly previous?: CommitStamp;
  /**
   * When its first and last transaction were committed, as 2026-11-21T02:30:00.123456Z; without any, when it
   * was made.
   */
  readonly firstCommit: string;
  readonly lastCommit: string;
  /** Of the server that wrote it. */
  readonly serverUuid: string;
  readonly version: string;
  /** Both as in a backup's manifest. */
  readonly encrypted?: Manifest["encrypted"];
  readonly path?: string;
}

/**
 * `reached.json`, format 1, replaced when something was committed, and now and then while nothing is: at `at`
 * the primary had committed `gtids` and no more, and the pieces up to `number` have them (0: there is no
 * piece yet, and a backup has them all). So a moment in a quiet hour can be restored, too. Where a policy of
 * the store forbids to replace it, each has a name of its own: `reached-<at>.json`.
 */
export interface ArchiveReached {
  readonly format: 1;
  readonly at: string;
  readonly gtids: GtidText;
  readonly number: number;
  /** Of an encrypted archive: both as in a backup's manifest. */
  readonly encrypted?: Manifest["encrypted"];
  readonly path?: string;
}

interface ServerAddress {
  readonly host: string;
  readonly port: number;
}

/** What `backup.js archive` is told. It runs until it is ended. */
export interface ArchiveConfig {
  readonly store: StoreConfig;
  /** File with the key: 64 hexadecimal digits. Absent = not encrypted. */
  readonly key?: string;
  readonly clusterId: string;
  /** Whoever leads: the Service of the primary. */
  readonly source: ServerAddress & {
    /** The host is all members: the one that is open for writes is read. */
    readonly isEveryone?: true;
    /** Its certificate has to have the host's name: the authority signs for others, too. */
    readonly isNamed?: true;
  };
  /**
   * Names with the addresses of all members: they are asked for binary logs that the primary does not have,
   * since it was copied a moment ago. Absent = nobody is.
   */
  readonly members?: readonly ServerAddress[];
  /** Folder with `repl-username` and `repl-password` of Secret `<c>-system`. */
  readonly account: string;
  /** Folder with the `ca.crt` of Secret `<c>-agent`; nothing else of it is read. */
  readonly tls: string;
  /** An empty folder for what is on its way. */
  readonly scratch: string;
  readonly intervalMs: number;
  /** How far back every moment can be restored; what no such moment needs is deleted. */
  readonly keepMs: number;
}
