/**
 * Kubernetes drops some empty values when it stores a pod. They are dropped from the user's settings too, or
 * they would look like drift and be reapplied forever (kube/apply.ts).
 */

/** Kubernetes omits these fields when they have these values. */
const NOTHING: Readonly<Record<string, unknown>> = {
  readOnly: false,
  stdin: false,
  stdinOnce: false,
  tty: false,
  hostPort: 0,
  initialDelaySeconds: 0,
};

/** In YAML, a key without a value is null. */
const saysNothing = (key: string, value: unknown): boolean =>
  value === null || value === undefined || (key in NOTHING && NOTHING[key] === value);

/** The cast to `T` is unchecked. Kubernetes validates the value. */
export const asStored = <T>(written: unknown): T => plain(written) as T;

function plain(value: unknown): unknown {
  if (Array.isArray(value)) return value.map(plain);
  if (typeof value !== "object" || value === null) return value;
  const said = Object.entries(value).filter(([key, inner]) => !saysNothing(key, inner));
  return Object.fromEntries(said.map(([key, inner]) => [key, plain(inner)]));
}
