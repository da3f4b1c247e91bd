/** Builds the archive's fields of status.backup. Pure. */
import type { Facts, Status } from "../../run/status/facts";
import type { FoundArchive } from "../../run/observedBackups";
import { lagMs, reachedMs } from "./lag";
import { withWindow } from "./state";
import { rfc3339 } from "../../../kube/time";

type BackupStatus = NonNullable<Status["backup"]>;

/** How often restorableTo advances on an idle cluster. Each update costs a status write. */
const QUIET_MS = 300_000;
const MINUTE_MS = 60_000;
const HOUR_MS = 3_600_000;

export function status({ cluster, observed, now }: Facts): Partial<Status> {
  const { archive } = observed;
  // With archiving disabled nothing checks the store, so no recovery window is reported.
  if (!archive) return {};
  const before = cluster.status?.backup ?? {};
  const { by: keepingLogs } = archive.logs;
  return { backup: { ...momentsOf(archive, before, now), ...(keepingLogs.length > 0 && { keepingLogs }) } };
}

function momentsOf(archive: FoundArchive, before: BackupStatus, now: Date): BackupStatus {
  const { state } = archive;
  // Archived logs remain restorable while the archiver is not reporting.
  const { from = undefined, to = undefined } = withWindow(state) ?? {
    from: before.restorableFrom,
    to: before.restorableTo,
  };
  const shown = {
    ...(from !== undefined && { restorableFrom: inSeconds(from, "up") }),
    ...(to !== undefined && { restorableTo: inSeconds(to, "down") }),
  };
  if (archive.rests) return shown;
  const behindMs = lagMs(archive, before, now);
  const isKnown = reachedMs(archive, before) !== undefined;
  const lag = isKnown ? { archiveLag: lagText(behindMs) } : {};
  const { restorableTo: told, archiveLag } = before;
  const isUsual = behindMs < Math.max(MINUTE_MS, 2 * archive.intervalMs);
  return isUsual && isNoNews(shown, before, archive)
    ? { ...shown, ...(told !== undefined && { restorableTo: told }), archiveLag }
    : { ...shown, ...lag };
}

/**
 * Returns whether nothing was committed since the reported time, so that a later time would restore the same
 * data.
 */
function isNoNews(
  { restorableFrom, restorableTo = "" }: BackupStatus,
  before: BackupStatus,
  { state }: FoundArchive,
): boolean {
  const { restorableTo: told = "", archiveLag } = before;
  if (archiveLag === undefined || restorableFrom !== before.restorableFrom) return false;
  if (told === "" || restorableTo === "") return told === restorableTo;
  const movedMs = Date.parse(restorableTo) - Date.parse(told);
  const { lastCommit } = state ?? {};
  const isQuiet = lastCommit !== undefined && Date.parse(lastCommit) <= Date.parse(told);
  return movedMs >= 0 && movedMs < QUIET_MS && (isQuiet || movedMs === 0);
}

/** Rounds to a whole second. Callers round inwards, so that the window never exceeds what can be restored. */
function inSeconds(moment: string, way: "up" | "down"): string {
  const seconds = Date.parse(moment) / 1_000;
  return rfc3339(new Date(1_000 * (way === "up" ? Math.ceil(seconds) : Math.floor(seconds))));
}

/**
 * Formats a lag as "12s", "7m", "30m" or "5h". Longer lags are coarser, because each new value costs a status
 * write.
 */
export function lagText(ms: number): string {
  if (ms < MINUTE_MS) return `${Math.floor(ms / 1_000)}s`;
  if (ms >= HOUR_MS) return `${Math.floor(ms / HOUR_MS)}h`;
  const minutes = Math.floor(ms / MINUTE_MS);
  return `${minutes < 10 ? minutes : 10 * Math.floor(minutes / 10)}m`;
}
