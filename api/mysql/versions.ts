/** Parses and compares MySQL version numbers. series.ts defines the series and their order. */
import { SERIES, seriesNamed } from "./series";

/** Oldest first. */
export const KNOWN_SERIES: readonly string[] = SERIES.filter(({ supported }) => supported).map(
  ({ name }) => name,
);

/** Returns "9.7.4" for "9.7", or undefined if this release ships no image for the series. */
export const shippedPatch = (series: string): string | undefined => seriesNamed(series)?.shipped;

export interface Version {
  /** "9.7" */
  readonly series: string;
  /** The 4 in "9.7.4". Undefined if only the series was given. */
  readonly patch?: number;
}

/** Parses "9.7", the number 9.7, or "9.7.4". Returns undefined for anything else. */
export function parseVersion(text: string | number): Version | undefined {
  const match = /^(\d+\.\d+)(?:\.(\d+))?$/.exec(String(text));
  if (match?.[1] === undefined) return undefined;
  return { series: match[1], ...(match[2] !== undefined && { patch: Number(match[2]) }) };
}

/**
 * Returns "9.7.4" for a server version such as "9.7.4-2" or "9.7.4-log", or undefined if it has no patch
 * number.
 */
export function patchOf(said: string | undefined): string | undefined {
  return /^\d+\.\d+\.\d+/.exec(said ?? "")?.[0];
}

/** Returns "9.7" for "9.7" and "9.7.4". Any other text is returned unchanged. */
export function seriesOf(version: string | number): string {
  return parseVersion(version)?.series ?? String(version);
}

/** Below zero when `a` is the older series. */
export function compareSeries(a: string, b: string): number {
  const [aMajor = 0, aMinor = 0] = a.split(".").map(Number);
  const [bMajor = 0, bMinor = 0] = b.split(".").map(Number);
  return aMajor - bMajor || aMinor - bMinor;
}
