/**
 * Measures the progress of a clone on its recipient.
 *
 * The transferred bytes are not enough. They stand still while mysqld drops the old tables, creates the new
 * files and flushes them, which takes minutes with many tables. File operations therefore count too.
 */
import { readFile } from "node:fs/promises";
import { formatApproximateDuration } from "../../../api/kinds/duration";
import type { MemberCloneStatus } from "../../../api/wire/memberStatus";
import type { MysqlSession } from "../connections/session";

/** Without the Performance Schema, every column is NULL. */
const PROGRESS_QUERY = `SELECT MAX(IF(state = 'In Progress', stage, NULL)) stage, SUM(data) copied, SUM(estimate) total,
  (SELECT SUM(count_star) FROM performance_schema.file_summary_by_event_name WHERE event_name IN
    ('wait/io/file/innodb/innodb_clone_file', 'wait/io/file/innodb/innodb_data_file')) operations
  FROM performance_schema.clone_progress`;
const QUERY_TIMEOUT_MS = 2_000;
/** Even an idle mysqld writes a little. */
const MIN_WRITTEN_BYTES = 2 ** 20;
/** A shorter transfer gives no useful rate. */
const MIN_ESTIMATE_MS = 2_000;

/** A value that could not be read is absent. */
export interface CloneSample extends Omit<MemberCloneStatus, "remainingSeconds"> {
  /** Monotonic milliseconds. */
  readonly sampledAt: number;
  readonly fileOperations?: number;
  /** Everything that the mysqld process has written. */
  readonly writtenBytes?: number;
}

export interface CloneProgress {
  readonly lastProgress: CloneSample;
  /** The first sample in which data had arrived. */
  readonly transferStart?: CloneSample;
}

/** Never rejects. */
export async function readCloneSample(session: MysqlSession, pid: number | undefined): Promise<CloneSample> {
  const row = await session.row(PROGRESS_QUERY, QUERY_TIMEOUT_MS).catch(() => undefined);
  const io = await readFile(`/proc/${pid}/io`, "utf8").catch(() => "");
  const written = /^wchar: (\d+)$/m.exec(io)?.[1];
  return {
    sampledAt: performance.now(),
    ...(written !== undefined && { writtenBytes: Number(written) }),
    // Until a stage has started, the table may still describe the previous clone.
    ...(typeof row?.["stage"] === "string" && {
      stage: row["stage"],
      copiedBytes: Number(row["copied"]),
      totalBytes: Number(row["total"]),
      fileOperations: Number(row["operations"]),
    }),
  };
}

export function updateCloneProgress(progress: CloneProgress | undefined, sample: CloneSample): CloneProgress {
  if (progress === undefined) return { lastProgress: sample };
  const { lastProgress, transferStart } = progress;
  const next = { ...lastProgress, ...sample };
  const hasAdvanced =
    next.stage !== lastProgress.stage ||
    next.copiedBytes !== lastProgress.copiedBytes ||
    next.fileOperations !== lastProgress.fileOperations ||
    (next.writtenBytes ?? 0) - (lastProgress.writtenBytes ?? 0) >= MIN_WRITTEN_BYTES;
  if (!hasAdvanced) return progress;
  return { lastProgress: next, transferStart: next.copiedBytes ? (transferStart ?? next) : undefined };
}

/** The remaining time assumes the average rate so far, and covers only the transfer. */
export function buildCloneStatus({
  lastProgress,
  transferStart = lastProgress,
}: CloneProgress): MemberCloneStatus {
  const { stage, copiedBytes, totalBytes } = lastProgress;
  if (copiedBytes === undefined || totalBytes === undefined) return {};
  const elapsedMs = lastProgress.sampledAt - transferStart.sampledAt;
  const bytesPerSecond = (1_000 * (copiedBytes - (transferStart.copiedBytes ?? 0))) / elapsedMs;
  const canEstimate = elapsedMs >= MIN_ESTIMATE_MS && bytesPerSecond > 0 && totalBytes > copiedBytes;
  const remainingSeconds = canEstimate ? Math.ceil((totalBytes - copiedBytes) / bytesPerSecond) : undefined;
  return { stage, copiedBytes, totalBytes, remainingSeconds };
}

/** Returns a suffix for the member's phase. It is coarse, because each change costs a status write. */
export function describeCloneProgress(clone: MemberCloneStatus = {}): string {
  const { stage, copiedBytes = 0, totalBytes = 0, remainingSeconds } = clone;
  if (stage === "DROP DATA") return "; dropping the old data";
  if (totalBytes === 0) return "";
  const percent = Math.min(100, Math.floor((100 * copiedBytes) / totalBytes));
  const left =
    remainingSeconds === undefined ? "" : `, about ${formatApproximateDuration(remainingSeconds)} left`;
  return `; ${percent}% copied${left}`;
}
