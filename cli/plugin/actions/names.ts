/** Returns a UTC timestamp such as "20261121120000", so that names sort chronologically. */
export const formatNameTimestamp = (nowMs: number): string =>
  new Date(nowMs).toISOString().replace(/\D/g, "").slice(0, 14);

export const formatKubectlDelete = (kind: string, { name, namespace }: NamespacedName): string =>
  `kubectl delete ${kind.toLowerCase()} ${name} -n ${namespace}`;

export interface NamespacedName {
  readonly name: string;
  readonly namespace: string;
}
