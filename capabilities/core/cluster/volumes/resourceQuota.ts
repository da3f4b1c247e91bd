/** The arithmetic of ResourceQuotas, for both pods and volumes. Amounts are in billionths of their unit. Pure. */
import type { V1ResourceQuota } from "@kubernetes/client-node";
import { parseQuantityNanos } from "../../../../api/kinds/quantity";
import type { KubeObject } from "../../../../lib/kube/objects";

export type ResourceQuota = KubeObject & Pick<V1ResourceQuota, "spec" | "status">;

/** Only the API server knows which claims a scoped quota covers. */
export const isScopedQuota = ({ spec }: ResourceQuota): boolean =>
  spec?.scopeSelector !== undefined || (spec?.scopes ?? []).length > 0;

/** Returns what an object counts towards one key of a quota. */
export type QuotaCharge = (key: string, quota: ResourceQuota) => bigint;

interface QuotaShortage {
  readonly quota: string;
  readonly key: string;
  readonly hard: string;
  readonly neededNanos: bigint;
  readonly availableNanos: bigint;
}

/** Finds a limit that a new object exceeds, even after the object that it replaces has released its share. */
export function findQuotaShortage(
  quotas: readonly ResourceQuota[],
  needed: QuotaCharge,
  released: QuotaCharge = () => 0n,
): QuotaShortage | undefined {
  const limits = quotas.flatMap((quota) =>
    Object.entries(quota.status?.hard ?? {}).map(([key, hard]) => {
      const usedNanos = parseQuantityNanos(quota.status?.used?.[key] ?? 0) ?? 0n;
      const availableNanos = (parseQuantityNanos(hard) ?? 0n) - usedNanos + released(key, quota);
      return { quota: quota.metadata.name, key, hard, neededNanos: needed(key, quota), availableNanos };
    }),
  );
  return limits.find(({ neededNanos, availableNanos }) => neededNanos > 0n && neededNanos > availableNanos);
}
