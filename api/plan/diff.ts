/** Compares two specs field by field. Equivalent quantities, such as 1024Mi and 1Gi, are equal. */
import { canonicalQuantity } from "../kinds/quantity";
import { sortedJson } from "../kinds/sortedJson";
import { isMap } from "../kinds/isMap";

export interface FieldChange {
  /** Dotted path relative to the spec, for example "config.max_connections". */
  readonly field: string;
  readonly path: readonly string[];
  /** Undefined if the field was not set. */
  readonly before: unknown;
  readonly after: unknown;
}

/**
 * Returns every leaf that differs, in schema order. A list counts as one leaf because its items have no
 * names. An empty map has no leaves, so only `hasSpecValueChanged` detects that one was added or removed.
 */
export function changedFields(before: object, after: object, path: readonly string[] = []): FieldChange[] {
  const [a, b] = [before as Record<string, unknown>, after as Record<string, unknown>];
  return [...new Set([...Object.keys(a), ...Object.keys(b)])].flatMap((key): FieldChange[] => {
    const here = [...path, key];
    if (isMap(a[key]) || isMap(b[key]))
      return changedFields(isMap(a[key]) ? a[key] : {}, isMap(b[key]) ? b[key] : {}, here);
    if (canonicalText(a[key], here) === canonicalText(b[key], here)) return [];
    return [{ field: here.join("."), path: here, before: a[key], after: b[key] }];
  });
}

/** Detects any difference, including an added or removed empty map, which `listChangedFields` misses. */
export const hasChanged = (before: unknown, after: unknown): boolean =>
  canonicalText(before) !== canonicalText(after);

/** Path suffixes of the fields that hold quantities. "*" matches any name. */
const QUANTITIES: readonly (readonly string[])[] = [
  ["resources", "requests", "*"],
  ["resources", "limits", "*"],
  ["storage", "size"],
  ["extra", "[]", "size"],
  ["scratch", "size"],
  ["backup", "rateLimit"],
];

const isQuantity = (path: readonly string[]): boolean =>
  QUANTITIES.some((end) =>
    end.every((part, at) => part === "*" || part === path[path.length - end.length + at]),
  );

/**
 * Serialises a value so that key order and the notation of quantities make no difference. Returns undefined
 * for undefined. `path` is the value's location in the spec.
 */
export const canonicalText = (value: unknown, path: readonly string[] = []): string | undefined =>
  sortedJson(value, inOneWord, path);

function inOneWord(value: unknown, path: readonly string[]): unknown {
  const isText = typeof value === "string" || typeof value === "number";
  return isText && isQuantity(path) ? canonicalQuantity(value) : value;
}
