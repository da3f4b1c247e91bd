/**
 * Detects a replica cluster that has transactions which its source has lost. MySQL keeps replicating
 * regardless.
 */
import { countGtids, filterGtidSet, parseGtidSet, subtractGtidSet } from "../../../api/mysql/gtid";
import type { MemberStatus } from "../../../api/wire/memberStatus";
import { formatCount } from "../../../utils/formatCount";
import { formatCloneAgainAdvice } from "../../core/lookups/siteAdvice";
import type { ReconcileContext } from "../../core/reconciler/context";
import type { ObservedClusterState } from "../../core/reconciler/observed";
import { abbreviateGtidSet, READ_SITE_STATE, type SitePrimaryClient } from "../../core/lookups/siteClients";
import { findPeerSiteLeader } from "./peer";
import { SITE_PHASE } from "../../../api/wire/site";

/** A primary commits a heartbeat row every five seconds. */
const MAX_SOURCE_SILENCE_MS = 10_000;

/**
 * Describes the divergence, or returns undefined if there is none. The source is read after
 * the replica, so a transaction that was committed in between cannot look like a lost one.
 */
export async function findSiteDivergence(
  replicaGtids: string,
  source: SitePrimaryClient,
): Promise<string | undefined> {
  const { gtids, clusterUuids = [] } = await source.order(READ_SITE_STATE);
  const extra = subtractGtidSet(parseGtidSet(replicaGtids), parseGtidSet(gtids));
  const lost = filterGtidSet(extra, (uuid) => clusterUuids.includes(uuid));
  if (lost.size === 0) return undefined;
  return `the replica cluster has ${formatCount(countGtids(lost), "transaction")} that its source has lost (${abbreviateGtidSet(lost)})`;
}

export async function checkSiteDivergence(
  context: ReconcileContext,
  leader: MemberStatus,
): Promise<Partial<ObservedClusterState>> {
  const { name, site, executed } = leader;
  if (site?.phase !== SITE_PHASE.replica || executed === undefined) return {};
  // A broken channel is reported already, and asking a lost site would only delay its replacement.
  if (site.problem !== undefined || site.archive || (site.silentMs ?? 0) > MAX_SOURCE_SILENCE_MS) return {};
  const source = await findPeerSiteLeader(context, name);
  const divergence = source && (await findSiteDivergence(executed, source).catch(() => undefined));
  return divergence === undefined
    ? {}
    : {
        siteProblem: `The clusters have diverged: ${divergence}. Save the rows that you need, then ${formatCloneAgainAdvice(context)}.`,
      };
}
