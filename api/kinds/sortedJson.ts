/** Maps equivalent scalar values to one form. `path` holds the value's keys, with "[]" for a list item. */
type Normaliser = (value: unknown, path: readonly string[]) => unknown;

const identity: Normaliser = (value) => value;

/**
 * Serialises a value with sorted keys, or returns undefined for undefined. The output must never change,
 * because the MACs of stored backups and the detection of outdated pods depend on it.
 */
export const toCanonicalJson = (
  value: unknown,
  normalise = identity,
  path: readonly string[] = [],
): string | undefined => JSON.stringify(sortKeys(value, normalise, path));

function sortKeys(value: unknown, normalise: Normaliser, path: readonly string[]): unknown {
  if (Array.isArray(value)) return value.map((item) => sortKeys(item, normalise, [...path, "[]"]));
  if (typeof value !== "object" || value === null) return normalise(value, path);
  const entries = Object.entries(value).sort(([a], [b]) => (a < b ? -1 : 1));
  return Object.fromEntries(entries.map(([key, one]) => [key, sortKeys(one, normalise, [...path, key])]));
}
