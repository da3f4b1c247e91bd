/**
 * Handles grants whose database patterns overlap. Of the patterns that match a database, MySQL uses only the
 * one with the longest literal prefix. Each pattern is therefore also granted the privileges that the others
 * would add. Pure.
 */
import { fits, fixedLength, includes } from "./like";
import { exactScope, patternIn } from "./scopes";

/** The keys are scopes as written in GRANT and REVOKE. */
export type Privileges = ReadonlyMap<string, ReadonlySet<string>>;

interface Pattern {
  readonly place: string;
  readonly pattern: string;
  readonly names: ReadonlySet<string>;
  /** The length of the literal prefix, or Infinity for an exact name. */
  readonly fixed: number;
}

const patternsIn = (privileges: Privileges): Pattern[] =>
  [...privileges].flatMap(([place, names]) => {
    const pattern = patternIn(place);
    return pattern === undefined ? [] : [{ place, pattern, names, fixed: fixedLength(pattern) ?? Infinity }];
  });

const together = (all: readonly Pattern[]): ReadonlySet<string> =>
  new Set(all.flatMap(({ names }) => [...names]));

const DIAGNOSIS = exactScope("performance_schema");
const IN_DIAGNOSIS = /^(SELECT|INSERT|UPDATE|DELETE|DROP|LOCK TABLES|GRANT OPTION)$/;

/** MySQL rejects other privileges in a grant that names performance_schema exactly. */
const possible = (place: string, names: ReadonlySet<string>): ReadonlySet<string> =>
  place === DIAGNOSIS ? new Set([...names].filter((name) => IN_DIAGNOSIS.test(name))) : names;

/**
 * Returns equivalent grants that MySQL will apply in full. `databases` must list the existing databases if
 * `hasAmbiguousGrantPatterns` is true: each one for which MySQL might choose the wrong pattern gets an exact
 * grant.
 */
export function addedUp(written: Privileges, databases: readonly string[]): Privileges {
  const patterns = patternsIn(written);
  if (patterns.length < 2) return written;
  const all = new Map(written);
  for (const { place, pattern } of patterns)
    all.set(place, possible(place, together(patterns.filter((one) => includes(one.pattern, pattern)))));
  for (const database of databases) {
    const fitting = patterns.filter(({ pattern }) => fits(pattern, database));
    const whole = possible(exactScope(database), together(fitting));
    const fixed = Math.max(...fitting.map((one) => one.fixed));
    const taken = fitting.filter((one) => one.fixed === fixed);
    if (taken.some(({ place }) => all.get(place)?.size !== whole.size)) all.set(exactScope(database), whole);
  }
  return all;
}

/**
 * Returns true if two patterns can match the same name, and the one that MySQL prefers is not a subset of the
 * other. The grants then depend on which databases exist.
 */
export function needsNames(written: Privileges): boolean {
  const patterns = patternsIn(written).filter(({ fixed }) => fixed < Infinity);
  return patterns.some((one, at) => patterns.slice(at + 1).some((other) => !areClear(one, other)));
}

function areClear(one: Pattern, other: Pattern): boolean {
  const [wide, narrow] = one.fixed <= other.fixed ? [one, other] : [other, one];
  const beginning = beginningOf(narrow).slice(0, wide.fixed);
  if (beginning.join("") !== beginningOf(wide).join("")) return true; // No name matches both.
  return wide.fixed < narrow.fixed && includes(wide.pattern, narrow.pattern);
}

const beginningOf = ({ pattern, fixed }: Pattern): readonly string[] =>
  [...pattern.replace(/\\([^])/gu, "$1")].slice(0, fixed);
