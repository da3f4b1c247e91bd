/**
 * Kubernetes drops some empty values when it stores a pod. They are dropped from the user's settings too, or
 * they would look like drift and be reapplied forever (lib/kube/apply.ts).
 */

/** Kubernetes omits these fields when they have these values. */
const OMITTED_VALUES: Readonly<Record<string, unknown>> = {
  readOnly: false,
  stdin: false,
  stdinOnce: false,
  tty: false,
  hostPort: 0,
  initialDelaySeconds: 0,
};

/** In YAML, a key without a value is null. */
const isOmitted = (key: string, value: unknown): boolean =>
  value === null || value === undefined || (key in OMITTED_VALUES && OMITTED_VALUES[key] === value);

/** The cast to `T` is unchecked. Kubernetes validates the value. */
export const omitUnstoredFields = <T>(value: unknown): T => prune(value) as T;

function prune(value: unknown): unknown {
  if (Array.isArray(value)) return value.map(prune);
  if (typeof value !== "object" || value === null) return value;
  const entries = Object.entries(value).filter(([key, inner]) => !isOmitted(key, inner));
  return Object.fromEntries(entries.map(([key, inner]) => [key, prune(inner)]));
}
