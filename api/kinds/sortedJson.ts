/** Maps equivalent scalar values to one form. `path` holds the value's keys, with "[]" for a list item. */
type Written = (value: unknown, path: readonly string[]) => unknown;

const asItIs: Written = (value) => value;

/**
 * Serialises a value with sorted keys, or returns undefined for undefined. The output must never change,
 * because the MACs of stored backups and the detection of outdated pods depend on it.
 */
export const sortedJson = (
  value: unknown,
  written = asItIs,
  path: readonly string[] = [],
): string | undefined => JSON.stringify(sorted(value, written, path));

function sorted(value: unknown, written: Written, path: readonly string[]): unknown {
  if (Array.isArray(value)) return value.map((item) => sorted(item, written, [...path, "[]"]));
  if (typeof value !== "object" || value === null) return written(value, path);
  const entries = Object.entries(value).sort(([a], [b]) => (a < b ? -1 : 1));
  return Object.fromEntries(entries.map(([key, one]) => [key, sorted(one, written, [...path, key])]));
}
