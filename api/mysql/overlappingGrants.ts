/**
 * Handles grants whose database patterns overlap. Of the patterns that match a database, MySQL uses only the
 * one with the longest literal prefix. Each pattern is therefore also granted the privileges that the others
 * would add. Pure.
 */
import { matchesLikePattern, measureLiteralPrefix, likePatternIncludes } from "./like";
import { formatExactDatabaseScope, extractDatabasePattern } from "./scopes";

/** The keys are scopes as written in GRANT and REVOKE. */
export type PrivilegesByScope = ReadonlyMap<string, ReadonlySet<string>>;

interface GrantPattern {
  readonly scope: string;
  readonly pattern: string;
  readonly privileges: ReadonlySet<string>;
  /** The length of the literal prefix, or Infinity for an exact name. */
  readonly prefixLength: number;
}

const listPatterns = (privileges: PrivilegesByScope): GrantPattern[] =>
  [...privileges].flatMap(([scope, privileges]) => {
    const pattern = extractDatabasePattern(scope);
    return pattern === undefined
      ? []
      : [{ scope, pattern, privileges, prefixLength: measureLiteralPrefix(pattern) ?? Infinity }];
  });

const unionPrivileges = (all: readonly GrantPattern[]): ReadonlySet<string> =>
  new Set(all.flatMap(({ privileges }) => [...privileges]));

const PERFORMANCE_SCHEMA = formatExactDatabaseScope("performance_schema");
const PERFORMANCE_SCHEMA_PRIVILEGES = /^(SELECT|INSERT|UPDATE|DELETE|DROP|LOCK TABLES|GRANT OPTION)$/;

/** MySQL rejects other privileges in a grant that names performance_schema exactly. */
const filterGrantable = (scope: string, names: ReadonlySet<string>): ReadonlySet<string> =>
  scope === PERFORMANCE_SCHEMA
    ? new Set([...names].filter((name) => PERFORMANCE_SCHEMA_PRIVILEGES.test(name)))
    : names;

/**
 * Returns equivalent grants that MySQL will apply in full. `databases` must list the existing databases if
 * `hasAmbiguousGrantPatterns` is true: each one for which MySQL might choose the wrong pattern gets an exact
 * grant.
 */
export function mergeOverlappingGrants(
  declared: PrivilegesByScope,
  databases: readonly string[],
): PrivilegesByScope {
  const patterns = listPatterns(declared);
  if (patterns.length < 2) return declared;
  const all = new Map(declared);
  for (const { scope, pattern } of patterns)
    all.set(
      scope,
      filterGrantable(
        scope,
        unionPrivileges(patterns.filter((one) => likePatternIncludes(one.pattern, pattern))),
      ),
    );
  for (const database of databases) {
    const matching = patterns.filter(({ pattern }) => matchesLikePattern(pattern, database));
    const combined = filterGrantable(formatExactDatabaseScope(database), unionPrivileges(matching));
    const fixed = Math.max(...matching.map((one) => one.prefixLength));
    const preferred = matching.filter((one) => one.prefixLength === fixed);
    if (preferred.some(({ scope }) => all.get(scope)?.size !== combined.size))
      all.set(formatExactDatabaseScope(database), combined);
  }
  return all;
}

/**
 * Returns true if two patterns can match the same name, and the one that MySQL prefers is not a subset of the
 * other. The grants then depend on which databases exist.
 */
export function hasAmbiguousGrantPatterns(declared: PrivilegesByScope): boolean {
  const patterns = listPatterns(declared).filter(({ prefixLength }) => prefixLength < Infinity);
  return patterns.some((one, at) => patterns.slice(at + 1).some((other) => !areUnambiguous(one, other)));
}

function areUnambiguous(one: GrantPattern, other: GrantPattern): boolean {
  const [wide, narrow] = one.prefixLength <= other.prefixLength ? [one, other] : [other, one];
  const beginning = getLiteralPrefix(narrow).slice(0, wide.prefixLength);
  if (beginning.join("") !== getLiteralPrefix(wide).join("")) return true; // No name matches both.
  return wide.prefixLength < narrow.prefixLength && likePatternIncludes(wide.pattern, narrow.pattern);
}

const getLiteralPrefix = ({ pattern, prefixLength }: GrantPattern): readonly string[] =>
  [...pattern.replace(/\\([^])/gu, "$1")].slice(0, prefixLength);
