/** Polls every agent for its status, and sends the intent to those that have an older one. */
import { hideSecretOptionsInStatus } from "../../core/cluster/options/secretOptions";
import { readForcedDemotion } from "../../../api/kinds/deposed";
import { replicatesFromArchive } from "../../../api/kinds/externalSource";
import { getReplicaClusterDelayMs } from "../../../api/kinds/siteDelay";
import { namesClusterId, type ClusterIntent } from "../../../api/wire/intent";
import type { MemberStatus } from "../../../api/wire/memberStatus";
import type { ReconcileContext } from "../../core/reconciler/context";
import {
  AgentCertificateError,
  getAgentAddress,
  type AgentTlsCredentials,
} from "../../../lib/agentClient/client";
import { buildAgentIntent, hasOutdatedIntent, buildMemberOptionsIntent } from "../../core/cluster/intent";
import { buildBinlogPurgeIntent } from "../../core/cluster/binlogPurge";
import { listKnownClusters } from "../../core/lookups/replicaClusters";
import type { ObservedInstance } from "../../core/cluster/instance";
import { isAwaitingFinalArchive } from "../../core/cluster/lifecycle/finalArchive";
import { listRevokedClusterIds } from "../../core/cluster/lifecycle/identity";
import { findStopBlocker } from "../../core/cluster/lifecycle/stopOrder";
import type { ObservedClusterState } from "../../core/reconciler/observed";
import { readKeyFingerprint } from "./keySecret";

/** The cache is cleared at this size, which discards the entries of deleted pods. */
const MAX_CACHED_INTENTS = 10_000;

/** An unresponsive agent is an observation, not an error. */
export async function reconcileMembers(context: ReconcileContext): Promise<Partial<ObservedClusterState>> {
  const { credentials, instances, inPlaceRestore } = context.observed;
  // If the instances could not be observed, they must stay unknown instead of becoming an empty list.
  if (!instances) return {};
  if (!credentials) return { instances: instances.map(markCertificateMismatch) };
  const isStopBlocked = findStopBlocker(instances) !== undefined;
  // The restoring member has to become the primary, so a scale-in takes its vote only after the swap.
  const requiredVoter = inPlaceRestore?.conclusion ? undefined : inPlaceRestore?.preRestoreDataOn;
  const common = {
    ...buildAgentIntent(
      { ...context, pendingClusterId: inPlaceRestore?.pendingClusterId, isStopBlocked, requiredVoter },
      instances,
    ),
    ...buildSiteIntent(context),
    ...buildBinlogPurgeIntent(context.cluster, await listKnownClusters(context), context.now),
  };
  const observe = async (instance: ObservedInstance): Promise<ObservedInstance> => {
    const intent = { ...common, ...buildMemberOptionsIntent(context.cluster, instance) };
    const member = await observeMember(context, credentials, { instance, intent });
    if (member === "untrusted") return markCertificateMismatch(instance);
    return member ? { ...instance, member } : instance;
  };
  const [answers, keyFingerprint] = await Promise.all([
    Promise.all(instances.map(observe)),
    readKeyFingerprint(context),
  ]);
  return { instances: answers, ...(keyFingerprint !== undefined && { keyFingerprint }) };
}

const markCertificateMismatch = (instance: ObservedInstance): ObservedInstance =>
  instance.pod?.phase === "Running" ? { ...instance, certificateMismatch: true } : instance;

/** A new replica cluster must know its role from the start, even if its source has not been resolved. */
function buildSiteIntent({ cluster, observed, initialised }: ReconcileContext): Pick<ClusterIntent, "site"> {
  const { epoch = 0, writer } = readForcedDemotion(cluster) ?? {};
  // Data copied from the source may have no row that names this cluster.
  const copied = observed.inPlaceRestore?.isFromSource && { begins: true };
  if (writer !== undefined)
    return { site: { ...observed.sourceCluster?.intent, deposed: { epoch, writer } } };
  const delayMs = getReplicaClusterDelayMs(cluster.spec);
  const delay = delayMs > 0 ? { delayMs } : {};
  const archiveOnly = replicatesFromArchive(cluster.spec) && { isArchiveOnly: true };
  if (observed.sourceCluster)
    return { site: { ...observed.sourceCluster.intent, ...delay, ...archiveOnly, ...copied } };
  if (copied ?? (cluster.spec.replicaOf && !initialised)) return { site: { begins: true, ...delay } };
  // A reconcile that has not found the link must not remove the delay either.
  return delayMs > 0 ? { site: delay } : {};
}

async function observeMember(
  context: ReconcileContext,
  credentials: AgentTlsCredentials,
  { instance, intent }: { readonly instance: ObservedInstance; readonly intent: ClusterIntent },
): Promise<MemberStatus | "untrusted" | undefined> {
  const { agents, lastIntentByPod } = context;
  const { uid = "" } = instance.pod ?? {};
  const address = getAgentAddress(context, instance);
  if (address === undefined) return undefined;
  const fetchStatus = (): Promise<MemberStatus> =>
    agents
      .status(address, credentials)
      .then((status) => hideSecretOptionsInStatus(status, context.cluster.secretOptions));
  // Retries once, because one timeout on a busy node means little. A dead agent refuses both attempts
  // immediately.
  const member = await fetchStatus()
    .catch(fetchStatus)
    .catch((error: unknown) => (error instanceof AgentCertificateError ? ("untrusted" as const) : undefined));
  if (member === "untrusted") return member;
  // The key includes the bundle, because an updated agent may understand fields that its predecessor dropped.
  const cacheKey = `${uid} ${member?.bundle?.sha256 ?? ""}`;
  if (member === undefined || !shouldSendIntent(member, intent, lastIntentByPod.get(cacheKey))) return member;
  if (isSwapUndecided(context, member, intent)) return member;
  try {
    await agents.putIntent(address, credentials, intent);
    if (lastIntentByPod.size > MAX_CACHED_INTENTS) lastIntentByPod.clear();
    lastIntentByPod.set(cacheKey, JSON.stringify(intent));
  } catch {
    lastIntentByPod.delete(cacheKey); // The next reconcile sends it again. The status is still valid.
  }
  return member;
}

/**
 * A controller that has just started, or has failed to read the MySQLRestore, knows of no swap. Its intent would
 * revoke one, which only a recorded decision may do (backup/restores/commit.ts). The cluster's deletion is one.
 */
const isSwapUndecided = (
  { cluster }: ReconcileContext,
  { pendingClusterId }: MemberStatus,
  intent: ClusterIntent,
): boolean =>
  pendingClusterId !== undefined &&
  !isAwaitingFinalArchive(cluster) &&
  !namesClusterId(intent, pendingClusterId) &&
  !listRevokedClusterIds(cluster).includes(pendingClusterId);

/**
 * True if the agent's intent is outdated or has another epoch, or if this exact intent is not known to have
 * been delivered.
 */
export function shouldSendIntent(
  member: Pick<MemberStatus, "epoch" | "generation">,
  intent: ClusterIntent,
  last: string | undefined,
): boolean {
  const { epoch = intent.epoch } = member;
  return hasOutdatedIntent(member, intent) || epoch !== intent.epoch || last !== JSON.stringify(intent);
}
