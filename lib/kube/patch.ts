/** Computes JSON merge patches between two statuses. */
import { isJsonObject } from "../../utils/isJsonObject";

/** Removed fields become null, and lists are replaced. Returns undefined if nothing has changed. */
export function computeMergePatch(before: unknown, after: unknown): object | undefined {
  const from = fields(before);
  const to = fields(after);
  const changes: Record<string, unknown> = {};
  for (const key of new Set([...Object.keys(from), ...Object.keys(to)])) {
    const old = from[key];
    const value = to[key];
    if (isSame(old, value)) continue;
    if (value === undefined) changes[key] = null;
    else if (isJsonObject(old) && isJsonObject(value)) {
      const inner = computeMergePatch(old, value);
      if (inner) changes[key] = inner;
    } else changes[key] = value;
  }
  return Object.keys(changes).length === 0 ? undefined : changes;
}

/** Ignores key order and undefined fields, neither of which the API server preserves. */
function isSame(a: unknown, b: unknown): boolean {
  if (Array.isArray(a) && Array.isArray(b))
    return a.length === b.length && a.every((item, index) => isSame(item, b[index]));
  if (!isJsonObject(a) || !isJsonObject(b)) return JSON.stringify(a) === JSON.stringify(b);
  return [...new Set([...Object.keys(a), ...Object.keys(b)])].every((key) => isSame(a[key], b[key]));
}

function fields(value: unknown): Record<string, unknown> {
  return isJsonObject(value) ? value : {};
}
