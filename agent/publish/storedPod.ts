/** What an agent reads of a pod. Pure. */

export interface StoredPod {
  readonly metadata?: { readonly deletionGracePeriodSeconds?: number };
  readonly spec?: { readonly containers?: readonly unknown[] };
  readonly status?: {
    readonly podIPs?: readonly { readonly ip: string }[];
    readonly conditions?: readonly Readonly<Partial<Record<"type" | "status" | "reason", string>>>[];
  };
}

/**
 * The grace period, in ms, of a pod that is evicted through the API, as in a drain; else 0. A node that is
 * shut down or short of memory gives another reason, and no time. Side-cars have been told to end already,
 * and clients may come through one of them.
 */
export function drainGraceMs({ metadata, spec, status }: StoredPod): number {
  const disruption = status?.conditions?.find(({ type }) => type === "DisruptionTarget");
  const isEvicted = disruption?.status === "True" && disruption.reason === "EvictionByEvictionAPI";
  return isEvicted && spec?.containers?.length === 1
    ? 1_000 * (metadata?.deletionGracePeriodSeconds ?? 0)
    : 0;
}
