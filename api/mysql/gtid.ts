/**
 * GTID sets as MySQL writes them: `uuid:1-5:7,uuid:tag:1-3`.
 *
 * A set is parsed once into sorted, disjoint, inclusive intervals per source (`uuid` or `uuid:tag`) and is
 * immutable afterwards. Numbers stay below 2^53, far above what a server can write in its lifetime; a larger one
 * is rejected rather than rounded.
 * Source of the grammar: MySQL 9.x Reference Manual, "GTID Sets" (tags since 8.3).
 */

/** A GTID set in canonical text form, as used in messages and in `state.json`. */
export type GtidText = string;

type Interval = readonly [first: number, last: number];
export type GtidSet = ReadonlyMap<string, readonly Interval[]>;

const UUID = /^[0-9a-f]{8}-[0-9a-f]{4}-[0-9a-f]{4}-[0-9a-f]{4}-[0-9a-f]{12}$/;
const TAG = /^[a-z_][a-z0-9_]{0,31}$/;
const INTERVAL = /^(\d+)(?:-(\d+))?$/;

/** Formats the 16-byte UUID of an event or packet. */
export const formatUuid = (bytes: Buffer): string =>
  bytes.toString("hex").replace(/^(.{8})(.{4})(.{4})(.{4})/, "$1-$2-$3-$4-");

export const EMPTY_GTID_SET: GtidSet = new Map();

/**
 * Reads a set as MySQL prints it (line breaks and spaces allowed, any case, any order).
 * @throws Error naming the part that is not a GTID set.
 */
export function parseGtidSet(text: GtidText): GtidSet {
  const known = parseCache.get(text);
  if (known !== undefined) return known;
  const set = parse(text);
  if (parseCache.size >= MAX_CACHED_SETS) parseCache.clear();
  parseCache.set(text, set);
  return set;
}

/** Validates a value from a file or a message. */
export function isGtidSetText(value: unknown): boolean {
  try {
    return typeof value === "string" && parseGtidSet(value) !== undefined;
  } catch {
    return false;
  }
}

/** Parsed sets are cached, because the same few are compared repeatedly and they are immutable. */
const MAX_CACHED_SETS = 64;
const parseCache = new Map<GtidText, GtidSet>();

function parse(text: GtidText): GtidSet {
  const sets = new Map<string, Interval[]>();
  for (const part of text.toLowerCase().replace(/\s/g, "").split(",")) {
    if (part === "") continue;
    for (const [source, interval] of parsePart(part)) {
      const list = sets.get(source);
      if (list === undefined) sets.set(source, [interval]);
      else list.push(interval);
    }
  }
  return normalise(sets);
}

function parsePart(part: string): [string, Interval][] {
  const [uuid = "", ...items] = part.split(":");
  if (!UUID.test(uuid) || items.length === 0) throw new Error(`not a GTID set: "${part}"`);
  let source = uuid;
  return items.flatMap((item): [string, Interval][] => {
    const match = INTERVAL.exec(item);
    if (match === null && TAG.test(item)) {
      source = `${uuid}:${item}`;
      return [];
    }
    const first = Number(match?.[1]);
    const last = Number(match?.[2] ?? match?.[1]);
    if (match === null || first < 1 || !Number.isSafeInteger(last))
      throw new Error(`not a GTID interval: "${item}" in "${part}"`);
    return last < first ? [] : [[source, [first, last]]];
  });
}

function normalise(sets: ReadonlyMap<string, readonly Interval[]>): GtidSet {
  const out = new Map<string, readonly Interval[]>();
  for (const [source, list] of [...sets].sort(([a], [b]) => (a < b ? -1 : 1))) {
    const merged = mergeIntervals(list);
    if (merged.length > 0) out.set(source, merged);
  }
  return out;
}

function mergeIntervals(list: readonly Interval[]): Interval[] {
  const out: Interval[] = [];
  for (const [first, last] of [...list].sort((a, b) => a[0] - b[0])) {
    const previous = out.at(-1);
    if (previous !== undefined && first <= previous[1] + 1)
      out[out.length - 1] = [previous[0], Math.max(previous[1], last)];
    else out.push([first, last]);
  }
  return out;
}

/** Canonical text: sources sorted, intervals merged. Equal sets give equal text. */
export function formatGtidSet(set: GtidSet): GtidText {
  return [...set]
    .map(([source, list]) => [source, ...list.map(([a, b]) => (a === b ? `${a}` : `${a}-${b}`))].join(":"))
    .join(",");
}

export function unionGtidSets(a: GtidSet, b: GtidSet): GtidSet {
  const sets = new Map<string, readonly Interval[]>(a);
  for (const [source, list] of b) sets.set(source, [...(sets.get(source) ?? []), ...list]);
  return normalise(sets);
}

/** Returns the transactions that are in `a` but not in `b`. */
export function subtractGtidSet(a: GtidSet, b: GtidSet): GtidSet {
  const out = new Map<string, readonly Interval[]>();
  for (const [source, list] of a) {
    const rest = list.flatMap((interval) => subtractIntervals(interval, b.get(source) ?? []));
    if (rest.length > 0) out.set(source, rest);
  }
  return out;
}

function subtractIntervals([first, last]: Interval, minus: readonly Interval[]): Interval[] {
  const out: Interval[] = [];
  let from = first;
  for (const [a, b] of minus) {
    if (b < from) continue;
    if (a > last) break;
    if (a > from) out.push([from, a - 1]);
    from = b + 1;
  }
  if (from <= last) out.push([from, last]);
  return out;
}

/** Returns true if `b` is a subset of `a`. */
export function containsGtidSet(a: GtidSet, b: GtidSet): boolean {
  return subtractGtidSet(b, a).size === 0;
}

/**
 * Tests for a single GTID in canonical form. It skips parsing, because scans call it hundreds of thousands of
 * times.
 */
export function hasGtid(a: GtidSet, gtid: GtidText): boolean {
  const colon = gtid.lastIndexOf(":");
  const number = Number(gtid.slice(colon + 1));
  return a.get(gtid.slice(0, colon))?.some(([first, last]) => first <= number && number <= last) ?? false;
}

/** The members of the set whose source (uuid, with any tag) satisfies the predicate. */
export function filterGtidSet(set: GtidSet, keep: (uuid: string) => boolean): GtidSet {
  return new Map([...set].filter(([source]) => keep(source.slice(0, 36))));
}

export function countGtids(set: GtidSet): number {
  return [...set.values()].flat().reduce((sum, [a, b]) => sum + b - a + 1, 0);
}

/** Returns up to `limit` individual GTIDs from the start of the set. */
export function listFirstGtids(set: GtidSet, limit: number): GtidText[] {
  const names: GtidText[] = [];
  for (const [source, list] of set)
    for (const [first, last] of list)
      for (let number = first; number <= last && names.length < limit; number += 1)
        names.push(`${source}:${number}`);
  return names;
}

/** Returns the source's highest transaction number, or 0 if the set has none. */
export function getLastGtidNumber(set: GtidSet, source: string): number {
  return set.get(source.toLowerCase())?.at(-1)?.[1] ?? 0;
}
