/** Rejoins a cluster that a forced promotion deposed, as soon as both clusters have a primary. */
import { readForcedDemotion } from "../../../api/kinds/deposed";
import { getErrorMessage } from "../../../utils/errorMessage";
import { ANNOTATION } from "../../../api/kinds/labels";
import type { MySQLCluster } from "../../../api/kinds/mysqlcluster";
import { MYSQLRESTORE_KIND, type MySQLRestore } from "../../../api/kinds/mysqlrestore";
import { API_VERSION } from "../../../api/kinds/names";
import type { KubeObject } from "../../../lib/kube/objects";
import type { ReconcileContext } from "../../core/reconciler/context";
import type { ObservedClusterState } from "../../core/reconciler/observed";
import {
  buildClusterRef,
  createRemotePrimaryClient,
  createPeerPrimaryClient,
  createOwnPrimaryClient,
  parseNamespacedClusterName,
  type SitePrimaryClient,
} from "../../core/lookups/siteClients";
import { listUnreadyInstances, advanceSiteRejoin, type WriterSite } from "./rejoinProtocol";
import { SITE_PHASE } from "../../../api/wire/site";

export async function rejoinDeposedCluster(
  context: ReconcileContext,
): Promise<Partial<ObservedClusterState>> {
  const { cluster, members, kube, observed } = context;
  const { epoch = 0, writerName = "" } = readForcedDemotion(cluster) ?? {};
  const { leader } = members;
  if (!leader) return {};
  if ((leader.site?.taken?.epoch ?? -1) >= epoch) {
    await kube.patch(buildClusterRef(context), { metadata: { annotations: { [ANNOTATION.deposed]: null } } });
    return {};
  }
  // The ID is unknown if the other cluster does not exist or does not trust this one.
  if (leader.site?.phase !== SITE_PHASE.rejoining || observed.sourceCluster?.intent.clusterId === undefined)
    return {};
  const siteSwitchoverWait = await attemptRejoin(context, createOwnPrimaryClient(context, leader.name), {
    writerName,
    epoch,
  });
  return siteSwitchoverWait === undefined ? {} : { siteSwitchoverWait };
}

/** Returns a status message if the rejoin is not complete. */
async function attemptRejoin(
  context: ReconcileContext,
  localPrimary: SitePrimaryClient | undefined,
  { writerName, epoch }: { readonly writerName: string; readonly epoch: number },
): Promise<string | undefined> {
  const writer = localPrimary && (await findWriterSite(context, localPrimary, writerName));
  if (!localPrimary || !writer) return `Waiting for ${writerName} to have a primary.`;
  try {
    const ids = [context.clusterId, ...context.formerClusterIds];
    const { waitsFor, needsClone } = await advanceSiteRejoin({ leader: localPrimary, ids, epoch }, writer);
    if (needsClone) return await cloneFromWriter(context, epoch);
    return waitsFor && `Rejoining as a replica of ${writerName}. Waiting for ${waitsFor}.`;
  } catch (error) {
    return `Cannot rejoin as a replica of ${writerName} yet: ${getErrorMessage(error)}.`;
  }
}

async function findWriterSite(
  context: ReconcileContext,
  localPrimary: SitePrimaryClient,
  by: string,
): Promise<WriterSite | undefined> {
  const writerRef = parseNamespacedClusterName(by);
  if (!writerRef)
    return { leader: createRemotePrimaryClient(localPrimary), unreadyMembers: [], marksGtidsItself: true };
  const { status } = (await context.kube.get<MySQLCluster>(buildClusterRef(writerRef))) ?? {};
  const leader = await createPeerPrimaryClient(context, writerRef, status?.primary);
  return leader && { leader, unreadyMembers: listUnreadyInstances(status) };
}

/** Uses an in-place restore, which keeps the previous data until the user concludes it. */
async function cloneFromWriter(
  { kube, name: clusterName, namespace, members }: ReconcileContext,
  epoch: number,
): Promise<string> {
  const name = `${clusterName}-return-${epoch}`;
  const kind = { apiVersion: API_VERSION, kind: MYSQLRESTORE_KIND };
  const restore = await kube.get<MySQLRestore & KubeObject>({ ...kind, namespace, name });
  const spec = { cluster: clusterName, followed: true, confirm: clusterName };
  if (!restore) await kube.create({ ...kind, metadata: { name, namespace }, spec } as KubeObject);
  const { phase, conditions = [] } = restore?.status ?? {};
  const progress = conditions.find(({ type }) => type === "Complete")?.message ?? "";
  const state =
    phase === "Failed"
      ? `has failed. Run "kubectl delete mysqlrestore ${name} -n ${namespace}" to retry`
      : "is cloning the promoted cluster";
  const cause = members.leader?.site?.problem ?? "this cluster cannot rejoin with its own data";
  return `MySQLRestore ${name} ${state}. ${progress} Reason for the clone: ${cause}.`;
}
