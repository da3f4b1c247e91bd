/**
 * Separates the applications' statements from those of agents, exporters, proxies and replicas. MySQL keeps no
 * digests per account, and disabling instrumentation for Porpoise's accounts would also hide their locks.
 * Their sessions never select a user database, which distinguishes them.
 */

export const SYSTEM_DATABASE = /^(mysql|sys|information_schema|performance_schema|porpoise)$/i;
/** Matches the first part of `a` . `b`. A digest does not quote a name that is also a keyword. */
const QUALIFIER = /(?:`([^`]+)`|(?<!@@)\b(\w+)) \. /g;
const OBJECT_POSITION =
  /\b(FROM|JOIN|INTO|INSERT|REPLACE|IGNORE|UPDATE|TABLES?|TRUNCATE|EXISTS|VIEW|CALL|INDEX \S+ ON) (\( )*$/;

/** `text` is a DIGEST_TEXT, which may be truncated, and `database` is the session's default database. */
export function isUserStatement(database: string | undefined, text: string): boolean {
  if (database !== undefined && !SYSTEM_DATABASE.test(database)) return true;
  const names = [...text.matchAll(QUALIFIER)].map((match) => ({
    isSystem: SYSTEM_DATABASE.test(match[1] ?? match[2] ?? ""),
    isDatabase: OBJECT_POSITION.test(text.slice(0, match.index)),
  }));
  // Other qualifiers are table aliases, which are all that remains of a long statement that was truncated.
  return names.some(({ isSystem }) => isSystem)
    ? names.some(({ isSystem, isDatabase }) => isDatabase && !isSystem)
    : names.length > 0 && !/^(SET|SHOW|GRANT|REVOKE)\b/.test(text);
}
