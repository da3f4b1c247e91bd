/** What an agent reads of a pod. Pure. */

export interface StoredPod {
  readonly metadata?: { readonly deletionGracePeriodSeconds?: number };
  readonly status?: {
    readonly podIPs?: readonly { readonly ip: string }[];
    readonly conditions?: readonly Readonly<Partial<Record<"type" | "status" | "reason", string>>>[];
  };
}

/** With less, mysqld needs every second to stop. */
const UNHURRIED_S = 60;

/** Evicted through the API. A node that is shut down or short of memory gives another reason, and no time. */
export function isDrained({ metadata, status }: StoredPod): boolean {
  const disruption = status?.conditions?.find(({ type }) => type === "DisruptionTarget");
  const isEvicted = disruption?.status === "True" && disruption.reason === "EvictionByEvictionAPI";
  return isEvicted && (metadata?.deletionGracePeriodSeconds ?? 0) >= UNHURRIED_S;
}
