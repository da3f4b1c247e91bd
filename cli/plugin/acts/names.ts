/** Helpers for naming the resources that commands create. */

/** Returns a UTC timestamp such as "20261121120000", so that names sort chronologically. */
export const stamp = (nowMs: number): string => new Date(nowMs).toISOString().replace(/\D/g, "").slice(0, 14);

export const deletion = (kind: string, { name, namespace }: Named): string =>
  `kubectl delete ${kind.toLowerCase()} ${name} -n ${namespace}`;

export interface Named {
  readonly name: string;
  readonly namespace: string;
}
