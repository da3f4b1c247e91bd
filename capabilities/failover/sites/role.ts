/** Establishes a cluster's role from the other site's data, and records it for pods that start later. */
import { formatForcedDemotion } from "../../../api/kinds/deposed";
import { getErrorMessage } from "../../../utils/errorMessage";
import { ANNOTATION } from "../../../api/kinds/labels";
import { formatWriterEpoch, readMinimumWriterEpoch, readForcedTakeover } from "../../../api/kinds/siteRole";
import type { MemberStatus } from "../../../api/wire/memberStatus";
import {
  SITE_PHASE,
  WRITER_ACTION,
  detectForcedDemotion,
  type DemotionNotice,
  type SiteReplicationStatus,
} from "../../../api/wire/site";
import { formatCloneAgainAdvice } from "../../core/lookups/siteAdvice";
import type { ReconcileContext } from "../../core/reconciler/context";
import type { ObservedClusterState } from "../../core/reconciler/observed";
import {
  isReplicaPhase,
  READ_SITE_STATE,
  buildClusterRef,
  createOwnPrimaryClient,
} from "../../core/lookups/siteClients";
import { decideSiteRole } from "./decideRole";
import { findPeerSiteLeader } from "./peer";

/** A replica becomes the writer only in a later epoch, even if its volumes are rolled back to an older copy. */
export async function recordSiteRole(
  context: ReconcileContext,
  { phase, epoch, writer }: SiteReplicationStatus,
): Promise<void> {
  const recorded = readMinimumWriterEpoch(context.cluster);
  if (phase === SITE_PHASE.writer && recorded > 0) await annotate(context, ANNOTATION.writerEpoch, null);
  if (!isReplicaPhase(phase) || writer === undefined) return;
  if (recorded === Infinity || recorded <= epoch)
    await annotate(context, ANNOTATION.writerEpoch, formatWriterEpoch(epoch + 1));
  if (epoch > (readForcedTakeover(context.cluster)?.epoch ?? Infinity))
    await annotate(context, ANNOTATION.forcedPromotion, null);
}

/** Opens an unconfirmed leader, deposes it, or reports why it stays read-only. */
export async function establishSiteRole(
  context: ReconcileContext,
  leader: string,
  localStatus: SiteReplicationStatus,
): Promise<Partial<ObservedClusterState>> {
  const { cluster, observed } = context;
  const { name = "the other cluster", intent } = observed.sourceCluster ?? {};
  const role = decideSiteRole({
    localStatus,
    localIds: listOwnIds(context),
    minimumWriterEpoch: readMinimumWriterEpoch(cluster),
    hasReplicaOf: cluster.spec.replicaOf !== undefined,
    peerStatus: await readPeer(context, leader),
    peerId: intent?.clusterId,
  });
  switch (role.kind) {
    case "deposed":
      await depose(context, role.notice);
      return { siteSwitchoverWait: `${name} was promoted by force. This cluster is becoming its replica.` };
    case "outdated":
      return {
        siteProblem: `This cluster is read-only because its data are older than, or unrelated to, those of ${name}. Save the rows that you need, then ${formatCloneAgainAdvice(context)}.`,
      };
    case "unknown":
      return {
        siteSwitchoverWait: `This cluster is read-only until the primary of ${name} confirms which site is the writer. If you are sure that no other site accepts writes, remove spec.replicaOf. To discard the data here instead, delete this cluster and its volumes and create it again.`,
      };
    case "writer":
      try {
        await createOwnPrimaryClient(context, leader)?.order({
          do: WRITER_ACTION.resumeWrites,
          confirmedEpoch: localStatus.epoch,
        });
        return { siteSwitchoverWait: "This cluster is confirmed as the writer and is opening." };
      } catch (error) {
        return {
          siteSwitchoverWait: `This cluster is the writer but could not be opened yet: ${getErrorMessage(error)}.`,
        };
      }
  }
}

/** Deposes a cluster that is already open although the other site's data record a forced promotion. */
export async function deposeWriterIfReplaced(
  context: ReconcileContext,
  { name, site }: MemberStatus,
): Promise<boolean> {
  if (!site) return false;
  const peer = await readPeer(context, name);
  const deposition =
    peer && detectForcedDemotion(peer, { clusterIds: listOwnIds(context), epoch: site.epoch });
  if (deposition) await depose(context, deposition);
  return deposition !== undefined;
}

const listOwnIds = ({ clusterId, formerClusterIds }: ReconcileContext): string[] => [
  clusterId,
  ...formerClusterIds,
];

async function readPeer(
  context: ReconcileContext,
  leader: string,
): Promise<SiteReplicationStatus | undefined> {
  const peer = await findPeerSiteLeader(context, leader);
  const response = await peer?.order(READ_SITE_STATE).catch(() => undefined);
  return response?.status;
}

const depose = (context: ReconcileContext, deposed: DemotionNotice): Promise<void> =>
  annotate(
    context,
    ANNOTATION.deposed,
    formatForcedDemotion({ ...deposed, writerName: context.observed.sourceCluster?.name ?? "" }),
  );

async function annotate(context: ReconcileContext, key: string, value: string | null): Promise<void> {
  await context.kube.patch(buildClusterRef(context), { metadata: { annotations: { [key]: value } } });
}
