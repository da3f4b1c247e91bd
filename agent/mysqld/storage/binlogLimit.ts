/** Purges the oldest binary logs while their total size exceeds `spec.logs.binary.maxSize`. */
import { stat } from "node:fs/promises";
import { basename, join } from "node:path";
import { quoteString } from "../../../api/mysql/quote";
import { containsGtidSet, parseGtidSet, type GtidText } from "../../../api/mysql/gtid";
import type { BinlogSizeLimit } from "../../../api/wire/intent";
import { getErrorMessage } from "../../../utils/errorMessage";
import { readBinlogIndex } from "../../binlog/tail";
import { stripGtidWhitespace, type MysqldServer } from "../server";

/** A member that restarts or was just cloned needs recent logs. This is also the shortest expiry period. */
const MIN_AGE_MS = 600_000;

export interface BinlogFile {
  readonly name: string;
  readonly bytes: number;
  /** The time since the last write. */
  readonly ageMs: number;
}

/** Returns how many of the oldest files exceed the limit and are old enough. The current file always stays. */
export function countExcessBinlogs(files: readonly BinlogFile[], maxBytes: number): number {
  let totalBytes = files.reduce((sum, { bytes }) => sum + bytes, 0);
  let count = 0;
  for (const { bytes, ageMs } of files.slice(0, -1)) {
    if (totalBytes <= maxBytes || ageMs < MIN_AGE_MS) break;
    totalBytes -= bytes;
    count += 1;
  }
  return count;
}

/** The last archived transaction must stay too, because a restarted archiver checks it to detect a fork. */
export function canArchiveSpare(purged: GtidText, archived: GtidText): boolean {
  const [purgedSet, archivedSet] = [parseGtidSet(purged), parseGtidSet(archived)];
  return containsGtidSet(archivedSet, purgedSet) && !containsGtidSet(purgedSet, archivedSet);
}

/** Runs for as long as the agent does. */
export function enforceBinlogSizeLimit(server: MysqldServer, isResponsive: () => boolean): void {
  const schedule = (): void => void setTimeout(() => void poll(), server.limits.secretPollMs).unref();
  const poll = async (): Promise<void> => {
    const limit = server.options.getBinlogLimit?.();
    if (limit && isResponsive())
      await purgeExcessBinlogs(server, limit).catch((error: unknown) =>
        server.options.log("failed to purge binary logs by size", { error: getErrorMessage(error) }),
      );
    schedule();
  };
  schedule();
}

/** The statements have no timeout, because a failover would wait for one that was killed. */
async function purgeExcessBinlogs(
  server: MysqldServer,
  { maxBytes, archived }: BinlogSizeLimit,
): Promise<void> {
  const files = await listBinlogFiles(server.options.paths.datadir);
  const session = server.session("purge");
  // One file at a time, because a purge blocks log rotation and connecting replicas.
  for (const { name } of files.slice(1, 1 + countExcessBinlogs(files, maxBytes))) {
    if (archived !== undefined) {
      const header = await session.query(`SHOW BINLOG EVENTS IN ${quoteString(name)} LIMIT 2`);
      const previous = header.find((event) => event["Event_type"] === "Previous_gtids");
      if (!previous || !canArchiveSpare(stripGtidWhitespace(previous["Info"]), archived)) return;
    }
    const [result] = await session.query(`PURGE BINARY LOGS TO ${quoteString(name)}`);
    if (Number(result?.["warningStatus"]) > 0) return; // A replica or another client is reading the file.
  }
}

/** SHOW BINARY LOGS has no times, and takes a lock that commits need. */
async function listBinlogFiles(datadir: string): Promise<BinlogFile[]> {
  const files: BinlogFile[] = [];
  for (const path of await readBinlogIndex(join(datadir, "binlog.index"))) {
    const { size, mtimeMs } = await stat(path);
    files.push({ name: basename(path), bytes: size, ageMs: Date.now() - mtimeMs });
  }
  return files;
}
