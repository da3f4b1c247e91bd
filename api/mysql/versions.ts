/** Parses and compares MySQL version numbers. series.ts defines the series and their order. */
import { MYSQL_SERIES, findMysqlSeries } from "./series";

/** Oldest first. */
export const SUPPORTED_MYSQL_SERIES: readonly string[] = MYSQL_SERIES.filter(
  ({ supported }) => supported,
).map(({ name }) => name);

/** Returns "9.7.4" for "9.7", or undefined if this release ships no image for the series. */
export const getShippedPatchVersion = (series: string): string | undefined =>
  findMysqlSeries(series)?.shippedVersion;

export interface MysqlVersion {
  /** "9.7" */
  readonly series: string;
  /** The 4 in "9.7.4". Undefined if only the series was given. */
  readonly patch?: number;
}

/** Parses "9.7", the number 9.7, or "9.7.4". Returns undefined for anything else. */
export function parseMysqlVersion(text: string | number): MysqlVersion | undefined {
  const match = /^(\d+\.\d+)(?:\.(\d+))?$/.exec(String(text));
  if (match?.[1] === undefined) return undefined;
  return { series: match[1], ...(match[2] !== undefined && { patch: Number(match[2]) }) };
}

/**
 * Returns "9.7.4" for a server version such as "9.7.4-2" or "9.7.4-log", or undefined if it has no patch
 * number.
 */
export function extractPatchVersion(reported: string | undefined): string | undefined {
  return /^\d+\.\d+\.\d+/.exec(reported ?? "")?.[0];
}

/** Returns "9.7" for "9.7" and "9.7.4". Any other text is returned unchanged. */
export function getMysqlSeriesName(version: string | number): string {
  return parseMysqlVersion(version)?.series ?? String(version);
}

/** Below zero when `a` is the older series. */
export function compareSeries(a: string, b: string): number {
  const [aMajor = 0, aMinor = 0] = a.split(".").map(Number);
  const [bMajor = 0, bMinor = 0] = b.split(".").map(Number);
  return aMajor - bMajor || aMinor - bMinor;
}

/** Compares versions as servers report them, such as "9.7.4-2". Returns false if either is unknown. */
export function isOlderMysqlVersion(reported: string | undefined, other: string | undefined): boolean {
  const [a, b] = [reported, other].map((text) => parseMysqlVersion(extractPatchVersion(text) ?? ""));
  if (a === undefined || b === undefined) return false;
  return (compareSeries(a.series, b.series) || (a.patch ?? 0) - (b.patch ?? 0)) < 0;
}
