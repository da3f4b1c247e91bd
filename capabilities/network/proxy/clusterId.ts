/**
 * Chooses the cluster ID in the proxies' pod template. A proxy follows its cluster to any later ID, so a new ID in
 * the template only prevents a starting proxy from trusting a primary of the former one. Such a primary can
 * survive a quorum recovery, but not an in-place restore, which therefore needs no new pods. Pure.
 */
import { ANNOTATION } from "../../../api/kinds/labels";
import type { ReconcileContext } from "../../core/reconciler/context";
import type { ProxyWorkload } from "../../core/lookups/proxies";

export function chooseProxyClusterId(
  { clusterId, formerClusterIds, observed }: ReconcileContext,
  stored: ProxyWorkload | undefined,
): string {
  if (!stored) return clusterId;
  const restoredIds = [
    observed.inPlaceRestore?.clusterId,
    stored.metadata.annotations?.[ANNOTATION.restoredClusterId],
  ];
  if (!restoredIds.includes(clusterId)) return clusterId;
  const config = stored.spec?.template.metadata?.annotations?.[ANNOTATION.job] ?? "";
  return formerClusterIds.find((id) => config.includes(id)) ?? clusterId;
}

/** Makes the choice outlast the MySQLRestore. */
export function withRestoredClusterId(workload: ProxyWorkload, clusterId: string): ProxyWorkload {
  const annotations = { ...workload.metadata.annotations, [ANNOTATION.restoredClusterId]: clusterId };
  return { ...workload, metadata: { ...workload.metadata, annotations } };
}
