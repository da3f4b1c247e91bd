/** Converts between instants and wall-clock times in a time zone. */

/** An identifier that Intl accepts, such as "Europe/Berlin", "UTC" or "+01:00". */
export type TimeZoneId = string;

export interface CalendarDate {
  readonly year: number;
  /** January is 1. */
  readonly month: number;
  readonly day: number;
}

export interface WallClockTime extends CalendarDate {
  readonly hour: number;
  readonly minute: number;
  readonly second: number;
  readonly ms: number;
}

const DAY_MS = 86_400_000;

/**
 * Parses "Z", "+0100" or "europe/berlin". Returns undefined for unknown zones and for abbreviations such as
 * IST or CST, most of which are ambiguous.
 */
export function parseTimeZone(input: string): TimeZoneId | undefined {
  if (/^(z|utc|gmt|etc\/utc)$/i.test(input)) return "UTC";
  const [, hours, minutes] = /^([+-]\d{2}):?(\d{2})$/.exec(input) ?? [];
  if (hours === undefined && !input.includes("/")) return undefined;
  try {
    const timeZone = hours === undefined ? input : `${hours}:${minutes}`;
    return new Intl.DateTimeFormat("en", { timeZone }).resolvedOptions().timeZone;
  } catch {
    return undefined;
  }
}

export function toWallClockTime(ms: number, zone: TimeZoneId): WallClockTime {
  const shape = { year: "numeric", month: "numeric", day: "numeric" } as const;
  const clock = { hour: "numeric", minute: "numeric", second: "numeric", hourCycle: "h23" } as const;
  const format = new Intl.DateTimeFormat("en", { timeZone: zone, ...shape, ...clock });
  const parts = Object.fromEntries(format.formatToParts(ms).map(({ type, value }) => [type, Number(value)]));
  const { year = 0, month = 0, day = 0, hour = 0, minute = 0, second = 0 } = parts;
  return { year, month, day, hour, minute, second, ms: ((ms % 1_000) + 1_000) % 1_000 };
}

const asUtc = ({ year, month, day, hour, minute, second, ms }: WallClockTime): number =>
  Date.UTC(year, month - 1, day, hour, minute, second, ms);

/** Returns how far the zone is ahead of UTC at the given instant. */
export const getUtcOffsetMs = (ms: number, zone: TimeZoneId): number => asUtc(toWallClockTime(ms, zone)) - ms;

/** Returns two instants if a daylight saving change repeats the time, and none if it skips it. */
export function findInstantsForWallClock(wall: WallClockTime, zone: TimeZoneId): number[] {
  const near = asUtc(wall);
  const offsets = new Set([getUtcOffsetMs(near - DAY_MS, zone), getUtcOffsetMs(near + DAY_MS, zone)]);
  return [...offsets]
    .map((offset) => near - offset)
    .filter((ms) => asUtc(toWallClockTime(ms, zone)) === near)
    .sort((a, b) => a - b);
}
