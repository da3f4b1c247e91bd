const [SECOND, MINUTE, HOUR, DAY] = [1_000, 60_000, 3_600_000, 86_400_000] as const;

/** Uses a second unit where one would be too imprecise: "9s", "3m20s", "5h", "2d4h", "80d". */
export function formatShortDuration(milliseconds: number): string {
  const ms = Math.max(0, milliseconds);
  if (ms < 2 * MINUTE) return `${Math.floor(ms / SECOND)}s`;
  if (ms < 10 * MINUTE) return formatTwoUnits(ms, [MINUTE, "m"], [SECOND, "s"]);
  if (ms < 2 * HOUR) return `${Math.floor(ms / MINUTE)}m`;
  if (ms < 10 * HOUR) return formatTwoUnits(ms, [HOUR, "h"], [MINUTE, "m"]);
  if (ms < 2 * DAY) return `${Math.floor(ms / HOUR)}h`;
  return ms < 10 * DAY ? formatTwoUnits(ms, [DAY, "d"], [HOUR, "h"]) : `${Math.floor(ms / DAY)}d`;
}

type Unit = readonly [ms: number, letter: string];

function formatTwoUnits(ms: number, [large, first]: Unit, [small, second]: Unit): string {
  const rest = Math.floor((ms % large) / small);
  return `${Math.floor(ms / large)}${first}${rest === 0 ? "" : `${rest}${second}`}`;
}

/** Returns, for example, "2026-11-21 02:31:10Z (9h28m ago)". An invalid timestamp is returned unchanged. */
export function formatTimestampWithAge(text: string | undefined, nowMs: number): string | undefined {
  const ms = Date.parse(text ?? "");
  if (text === undefined || Number.isNaN(ms)) return text;
  return `${formatUtcTimestamp(ms)} (${formatRelativeTime(ms, nowMs)})`;
}

export const formatRelativeTime = (ms: number, nowMs: number): string =>
  ms > nowMs ? `in ${formatShortDuration(ms - nowMs)}` : `${formatShortDuration(nowMs - ms)} ago`;

/** Returns, for example, "2026-11-21 02:31:10Z". */
export const formatUtcTimestamp = (ms: number): string =>
  new Date(ms).toISOString().replace("T", " ").replace(/\.\d+/, "");

/** Returns the time since a timestamp, such as "9h28m", or undefined if it is missing or invalid. */
export function formatAge(text: string | null | undefined, nowMs: number): string | undefined {
  const ms = Date.parse(text ?? "");
  return Number.isNaN(ms) ? undefined : formatShortDuration(nowMs - ms);
}
