/** Compares two specs field by field. Equivalent quantities, such as 1024Mi and 1Gi, are equal. */
import { canonicaliseQuantity } from "../kinds/quantity";
import { toCanonicalJson } from "../kinds/sortedJson";
import { isJsonObject } from "../../utils/isJsonObject";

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
export function listChangedFields(
  before: object,
  after: object,
  path: readonly string[] = [],
): FieldChange[] {
  const [a, b] = [before as Record<string, unknown>, after as Record<string, unknown>];
  return [...new Set([...Object.keys(a), ...Object.keys(b)])].flatMap((key): FieldChange[] => {
    const here = [...path, key];
    if (isJsonObject(a[key]) || isJsonObject(b[key]))
      return listChangedFields(isJsonObject(a[key]) ? a[key] : {}, isJsonObject(b[key]) ? b[key] : {}, here);
    if (toCanonicalSpecJson(a[key], here) === toCanonicalSpecJson(b[key], here)) return [];
    return [{ field: here.join("."), path: here, before: a[key], after: b[key] }];
  });
}

/** Detects any difference, including an added or removed empty map, which `listChangedFields` misses. */
export const hasSpecValueChanged = (before: unknown, after: unknown): boolean =>
  toCanonicalSpecJson(before) !== toCanonicalSpecJson(after);

/** Path suffixes of the fields that hold quantities. "*" matches any name. */
const QUANTITY_PATH_SUFFIXES: readonly (readonly string[])[] = [
  ["resources", "requests", "*"],
  ["resources", "limits", "*"],
  ["storage", "size"],
  ["extra", "[]", "size"],
  ["scratch", "size"],
  ["backup", "rateLimit"],
];

const isQuantity = (path: readonly string[]): boolean =>
  QUANTITY_PATH_SUFFIXES.some((end) =>
    end.every((part, at) => part === "*" || part === path[path.length - end.length + at]),
  );

/**
 * Serialises a value so that key order and the notation of quantities make no difference. Returns undefined
 * for undefined. `path` is the value's location in the spec.
 */
export const toCanonicalSpecJson = (value: unknown, path: readonly string[] = []): string | undefined =>
  toCanonicalJson(value, normalizeIfQuantity, path);

function normalizeIfQuantity(value: unknown, path: readonly string[]): unknown {
  const isText = typeof value === "string" || typeof value === "number";
  return isText && isQuantity(path) ? canonicaliseQuantity(value) : value;
}
