/**
 * Coordinates with a site in another Kubernetes cluster, which has its own controller. Each controller
 * instructs only its own leader, based on what that leader reads from the other site's primary
 * (agent/replicaCluster/remoteCluster.ts).
 */
import { formatForcedDemotion } from "../../../api/kinds/deposed";
import { getErrorMessage } from "../../../utils/errorMessage";
import { ANNOTATION } from "../../../api/kinds/labels";
import {
  SITE_PHASE,
  WRITER_ACTION,
  PROMOTION_REQUEST_TTL_MS,
  type SiteReplicationStatus,
} from "../../../api/wire/site";
import type { ReconcileContext } from "../../core/reconciler/context";
import type { ObservedClusterState } from "../../core/reconciler/observed";
import {
  READ_SITE_STATE,
  buildClusterRef,
  createRemotePrimaryClient,
  createOwnPrimaryClient,
  type SitePrimaryClient,
} from "../../core/lookups/siteClients";
import { listUnreadyInstances, markDiscardedGtidsExecuted } from "./rejoinProtocol";
import { switchOverSites, describeIncompleteSiteSwitchover } from "./siteSwitchover";

/** Runs after the members reconciler. */
export async function reconcileRemoteSite(context: ReconcileContext): Promise<Partial<ObservedClusterState>> {
  const { leader } = context.members;
  const localPrimary = leader && createOwnPrimaryClient(context, leader.name);
  if (!localPrimary || !leader.site) return {};
  const siteSwitchoverWait = await advanceRoleChange(context, localPrimary, leader.site).catch(
    (error: unknown) => `${getErrorMessage(error)}.`,
  );
  return siteSwitchoverWait === undefined ? {} : { siteSwitchoverWait };
}

/** Returns a sentence that explains why the role change is blocked, if it is. */
async function advanceRoleChange(
  context: ReconcileContext,
  localPrimary: SitePrimaryClient,
  site: SiteReplicationStatus,
): Promise<string | undefined> {
  const { cluster, kube, observed } = context;
  const { name: writerName = "" } = observed.sourceCluster ?? {};
  const { phase, epoch, writer = "", far } = site;
  if (phase === SITE_PHASE.replica && cluster.spec.replicaOf === undefined)
    await localPrimary.order({ do: WRITER_ACTION.requestWriterRole, forMs: PROMOTION_REQUEST_TTL_MS });
  if (phase === SITE_PHASE.rejoining) {
    // The leader has discovered that this cluster was deposed. Any later leader must know that before it
    // opens.
    const annotations = { [ANNOTATION.deposed]: formatForcedDemotion({ epoch, writer, writerName }) };
    await kube.patch(buildClusterRef(context), { metadata: { annotations } });
  }
  return phase === SITE_PHASE.writer && cluster.spec.replicaOf
    ? reconcileAsWriter(context, localPrimary, far)
    : undefined;
}

async function reconcileAsWriter(
  context: ReconcileContext,
  localPrimary: SitePrimaryClient,
  far: SiteReplicationStatus["far"],
): Promise<string | undefined> {
  const { name: by = "", intent } = context.observed.sourceCluster ?? {};
  if (far?.phase === SITE_PHASE.rejoining) return assistRejoin(context, localPrimary);
  if (far?.asks !== true) return undefined;
  const to = {
    leader: createRemotePrimaryClient(localPrimary, { needsPromotionRequest: true }),
    clusterId: intent?.clusterId ?? "",
  };
  return describeIncompleteSiteSwitchover(await switchOverSites(localPrimary, to), by);
}

async function assistRejoin(
  { cluster, observed }: ReconcileContext,
  localPrimary: SitePrimaryClient,
): Promise<string | undefined> {
  const { toNote = [] } = await createRemotePrimaryClient(localPrimary).order(READ_SITE_STATE);
  const waitsFor = await markDiscardedGtidsExecuted(toNote, {
    leader: localPrimary,
    unreadyMembers: listUnreadyInstances(cluster.status),
  });
  return waitsFor && `${observed.sourceCluster?.name} is rejoining as a replica. Waiting for ${waitsFor}.`;
}
