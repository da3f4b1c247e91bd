/** Timestamps with the microsecond precision of binary logs. A Date has only milliseconds. */

/** Microseconds since 1970; exact until the year 2255. */
export type EpochMicroseconds = number;

const LATEST_MS = Date.UTC(2255, 0);

const TIME = /^(\d{4}-\d\d-\d\dT\d\d:\d\d)(?::(\d\d)(?:\.(\d+))?)?(Z|[+-]\d\d:\d\d)$/i;

/** Parses a timestamp with a time zone, truncating it to microseconds. @throws Error if it is invalid */
export function parseTimestampMicros(text: string): EpochMicroseconds {
  const found = TIME.exec(text);
  const [, minute = "", seconds = "00", fraction = "", zone = ""] = found ?? [];
  const ms = Date.parse(`${minute}:${seconds}${zone}`.toUpperCase());
  if (found === null || Number.isNaN(ms))
    throw new Error(`${text} is not a valid timestamp with a time zone. Use the form 2026-11-13T02:30:00Z`);
  if (Math.abs(ms) > LATEST_MS) throw new Error(`${text} is out of range. Use a year from 1685 to 2254`);
  return ms * 1_000 + Number(fraction.slice(0, 6).padEnd(6, "0"));
}
