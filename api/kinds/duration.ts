/** A duration is one or more integers, each followed by ms, s, m, h or d: 10s, 1h30m, 5 m. */

import { formatCount } from "../../utils/formatCount";

const UNIT_MS: Readonly<Record<string, number>> = { ms: 1, s: 1000, m: 60_000, h: 3_600_000, d: 86_400_000 };

const PART = /(\d+) ?(ms|s|m|h|d) ?/g;

/**
 * Parses "150ms", "10s" or "1h30m". Zero needs no unit.
 * @throws Error for any other text, which the schema also rejects.
 */
export function parseDurationMs(text: string | number): number {
  const written = String(text);
  if (written === "0") return 0;
  const parts = [...written.matchAll(PART)];
  if (parts.length === 0 || parts.map(([part]) => part).join("") !== written)
    throw new Error(`invalid duration "${text}": use an integer followed by ms, s, m, h or d`);
  const ms = parts.reduce((sum, [, number, unit = ""]) => sum + Number(number) * (UNIT_MS[unit] ?? 0), 0);
  if (!Number.isSafeInteger(ms)) throw new Error(`duration "${text}" is too long`);
  return ms;
}

/** Formats an estimate: "40 s", "12 min", "5 h". */
export function formatApproximateDuration(seconds: number): string {
  if (seconds < 90) return `${Math.max(1, Math.round(seconds))} s`;
  return seconds < 5_400 ? `${Math.round(seconds / 60)} min` : `${Math.round(seconds / 3_600)} h`;
}

const SPELLED_UNITS = [
  ["day", 86_400_000, Infinity],
  ["hour", 3_600_000, 24],
  ["minute", 60_000, 60],
  ["second", 1_000, 60],
] as const;

/** Spells out the two largest units of a duration of at least one second: "6 minutes", "6 days 22 hours". */
export const spellDuration = (milliseconds: number): string =>
  SPELLED_UNITS.flatMap(([unit, size, perNextUnit]) => {
    const count = Math.floor(milliseconds / size) % perNextUnit;
    return count === 0 ? [] : [formatCount(count, unit)];
  })
    .slice(0, 2)
    .join(" ");

/** Uses the largest unit that gives an integer: "150ms", "10s", "2m". Negative values become zero. */
export function formatDuration(milliseconds: number): string {
  const whole = Math.max(0, Math.round(milliseconds));
  if (whole === 0) return "0s";
  const [unit, size] = Object.entries(UNIT_MS)
    .reverse()
    .find(([, candidate]) => whole % candidate === 0) ?? ["ms", 1];
  return `${whole / size}${unit}`;
}
