/**
 * Detects that the store's volume and a member's data volume are bound to different nodes, so that no pod can ever
 * mount both. It compares the volumes' node affinities, because the scheduler's wording varies by release.
 */
import type { V1NodeSelector } from "@kubernetes/client-node";
import { unlessForbidden } from "../../../lib/kube/errors";
import type { KubeObject } from "../../../lib/kube/objects";
import type { ReconcileContext } from "../../core/reconciler/context";
import { listNodes, readVolumeAffinity } from "../../core/restarts/preflight/scheduling";
import { matchesNode } from "../../core/restarts/preflight/selectors";
import type { Job } from "../jobs/jobs";
import type { ResolvedBackupStore } from "../jobs/stores";

interface ClaimedVolume {
  readonly claim: string;
  readonly affinity?: V1NodeSelector | undefined;
}

/** Returns a failure message, or undefined if the pod may still be scheduled or the nodes cannot be read. */
export async function findVolumeNodeConflict(
  context: Pick<ReconcileContext, "kube" | "namespace">,
  job: Job,
  { location }: ResolvedBackupStore,
): Promise<string | undefined> {
  const storeClaim = location.pvc?.claimName;
  const dataClaim = job.spec?.template.spec?.volumes?.find(
    ({ name }) => name === "data",
  )?.persistentVolumeClaim;
  if (storeClaim === undefined || dataClaim === undefined) return undefined;
  const [store, data, nodes = []] = await Promise.all([
    readVolumeAffinity(context, storeClaim),
    readVolumeAffinity(context, dataClaim.claimName),
    unlessForbidden(listNodes(context.kube)),
  ]);
  return describeVolumeNodeConflict(store, data, nodes);
}

/** A volume that no node can attach proves nothing, because its node may be about to return. Pure. */
export function describeVolumeNodeConflict(
  store: ClaimedVolume,
  data: ClaimedVolume,
  nodes: readonly KubeObject[],
): string | undefined {
  const storeNodes = nodes.filter((node) => matchesNode(store.affinity, node));
  const dataNodes = nodes.filter((node) => matchesNode(data.affinity, node));
  if (storeNodes.length === 0 || dataNodes.length === 0) return undefined;
  if (storeNodes.some((node) => dataNodes.includes(node))) return undefined;
  return (
    `No node can attach both the store's volume ${store.claim} and the member's volume ${data.claim}. ` +
    "Copy the backup to a store that every node can reach, or restore it into a new cluster."
  );
}
