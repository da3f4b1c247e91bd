/** Builds `status.replicaOf` and the conditions of a replica cluster. Pure. */
import { readForcedDemotion } from "../../../api/kinds/deposed";
import {
  replicatesFromArchive,
  replicatesFromRemoteCluster,
  isExternalSourceName,
  replicatesFromExternalServer,
} from "../../../api/kinds/externalSource";
import { getReplicaClusterDelayMs } from "../../../api/kinds/siteDelay";
import { countGtids, parseGtidSet, subtractGtidSet } from "../../../api/mysql/gtid";
import { SITE_PHASE, type SiteReplicationStatus } from "../../../api/wire/site";
import { formatCount } from "../../../utils/formatCount";
import {
  describeBlockingSession,
  describeNewerSource,
  formatCloneAgainAdvice,
  getSourceSeries,
} from "../../core/lookups/siteAdvice";
import { getMaxReplicaLagMs } from "../../core/cluster/cluster";
import {
  falseCondition,
  stalledCondition,
  type ClusterStatusContext,
  type ConditionFinding,
  type ClusterStatus,
} from "../../core/reconciler/statusFacts";
import { describeStaleReads } from "../../core/status/staleReads";

type ReplicaOfStatus = NonNullable<ClusterStatus["replicaOf"]>;

/** Omits `replicaOf` if the cluster is not a replica and is not configured to become one. */
export function buildReplicaClusterStatus(facts: ClusterStatusContext): Partial<ClusterStatus> {
  const { cluster, members } = facts;
  const localStatus = members.leader?.site;
  const follows =
    localStatus === undefined ? mayStillBeReplica(facts) : localStatus.phase !== SITE_PHASE.writer;
  if (cluster.spec.replicaOf === undefined && !follows && !readForcedDemotion(cluster)) return {};
  const missing = countMissingTransactions(facts);
  const source = getSourceName(facts);
  const { sourceMismatch } = facts.observed.secretProblems ?? {};
  const message = hasJustTakenOver(facts)
    ? `This cluster was promoted by force and ${describeWriterRole(facts)}.`
    : buildMessage(facts, missing);
  return {
    replicaOf: {
      state: determineState(facts, missing),
      ...(source !== undefined && { source }),
      ...reportLag(localStatus),
      ...reportDiscardedTransactions(facts),
      ...(sourceMismatch !== undefined && { secrets: sourceMismatch }),
      ...(message !== undefined && { message: message.slice(0, 1_000) }),
    },
  };
}

/**
 * Used while no primary reports the site's role. This status keeps the link running (sourceCluster.ts).
 * Without the link, the row that names this cluster as the writer would never arrive, and neither cluster
 * would accept writes.
 */
const mayStillBeReplica = ({ cluster, members, observed }: ClusterStatusContext): boolean =>
  cluster.status?.replicaOf !== undefined &&
  (members.leader === undefined || observed.sourceCluster !== undefined);

const getSourceName = ({ cluster, observed }: ClusterStatusContext): string | undefined =>
  observed.sourceCluster?.name ?? cluster.status?.replicaOf?.source;

const reportLag = (localStatus: SiteReplicationStatus | undefined): Pick<ReplicaOfStatus, "lag"> =>
  localStatus?.lagMs === undefined ? {} : { lag: `${localStatus.lagMs}ms` };

/**
 * Keeps the last value while there is no primary to report it, and while the data from before a clone is
 * retained.
 */
function reportDiscardedTransactions({
  cluster,
  members: { leader },
  observed,
}: ClusterStatusContext): Pick<ReplicaOfStatus, "givenUp"> {
  const { givenUp: before } = cluster.status?.replicaOf ?? {};
  const { phase, problem, givenUp: reported } = leader?.site ?? {};
  const duringClone = phase === SITE_PHASE.rejoining && problem !== undefined ? problem : before;
  const givenUp = observed.inPlaceRestore?.isFromSource ? duringClone : leader ? reported : before;
  return givenUp === undefined ? {} : { givenUp: givenUp.slice(0, 1_000) };
}

function determineState(facts: ClusterStatusContext, missing: number): ReplicaOfStatus["state"] {
  const { members, observed } = facts;
  const localStatus = members.leader?.site;
  if (localStatus === undefined) return "Waiting";
  if (observed.hasSwitchedSites) return "HandingOver";
  if (observed.siteProblem !== undefined && localStatus.phase !== SITE_PHASE.writer) return "Stalled";
  if (localStatus.phase === SITE_PHASE.unconfirmed) return "Waiting";
  if (localStatus.phase === SITE_PHASE.rejoining)
    return localStatus.problem === undefined ? "Returning" : "Stalled";
  if (localStatus.phase === SITE_PHASE.writer) return "Writing";
  if (localStatus.phase !== SITE_PHASE.replica) return "HandingOver";
  return describeLinkStart(facts) === undefined
    ? determineReplicaState(facts, localStatus, missing)
    : "Waiting";
}

/** A switchover can finish before the former writer's link has started, so connection errors are expected. */
function describeLinkStart({ members, observed }: ClusterStatusContext): string | undefined {
  const { phase, problem, hasApplierError } = members.leader?.site ?? {};
  if (observed.sourceCluster?.isLinkStarting !== true || phase !== SITE_PHASE.replica) return undefined;
  return problem === undefined || hasApplierError === true
    ? undefined
    : `Waiting for the replication link to start. Last attempt: ${problem}.`;
}

/** The reconcile that completes a forced promotion still sees the spec that names the lost source. */
function hasJustTakenOver({ cluster, members }: ClusterStatusContext): boolean {
  const { phase, epoch, taken } = members.leader?.site ?? {};
  const { state = "Writing" } = cluster.status?.replicaOf ?? {};
  return phase === SITE_PHASE.writer && taken?.epoch === epoch && state !== "Writing";
}

function determineReplicaState(
  { cluster, observed }: ClusterStatusContext,
  localStatus: SiteReplicationStatus,
  missing: number,
): ReplicaOfStatus["state"] {
  // The cluster is about to become the writer. No watch event signals that, and this state is polled.
  if (cluster.spec.replicaOf === undefined) return "Waiting";
  if (observed.sourceCluster?.waitsFor !== undefined && localStatus.problem === undefined) return "Waiting";
  if (localStatus.isCurrent === true && missing === 0) return "Following";
  return localStatus.problem === undefined ? "CatchingUp" : "Stalled";
}

/** Compares this cluster with the GTID set that the source last reported. */
function countMissingTransactions({ cluster, members, observed }: ClusterStatusContext): number {
  const { sourceCluster } = observed;
  const { executed, site: localStatus } = members.leader ?? {};
  if (localStatus?.archive) return 0;
  if (
    sourceCluster?.executedGtids === undefined ||
    executed === undefined ||
    getReplicaClusterDelayMs(cluster.spec) > 0
  )
    return 0;
  return countGtids(subtractGtidSet(parseGtidSet(sourceCluster.executedGtids), parseGtidSet(executed)));
}

function buildMessage(facts: ClusterStatusContext, missing: number): string | undefined {
  const { cluster, members, observed } = facts;
  const { phase, problem } = members.leader?.site ?? {};
  const reported =
    describeBlocker(observed) ?? describeLinkStart(facts) ?? problem ?? describeLockWait(facts);
  if (reported !== undefined) return reported;
  if (phase === SITE_PHASE.rejoining)
    return `Discarding the transactions that ${getSourceName(facts)} does not have, in order to rejoin as its replica.`;
  if (phase === undefined && readForcedDemotion(cluster))
    return `${getSourceName(facts)} was promoted by force. This cluster will become its replica once it has a primary again.`;
  if (phase === SITE_PHASE.writer) return describeWriter(facts);
  return phase === SITE_PHASE.replica ? describeReplica(facts, missing) : undefined;
}

function describeBlocker({
  sourceCluster,
  bootstrapProgress,
  siteProblem,
  siteSwitchoverWait,
}: ClusterStatusContext["observed"]): string | undefined {
  if (sourceCluster?.waitsFor !== undefined)
    return `Waiting for ${sourceCluster.waitsFor}. ${siteSwitchoverWait ?? ""}`.trim();
  return bootstrapProgress?.message ?? siteProblem ?? siteSwitchoverWait;
}

const describeWriterRole = ({ cluster }: ClusterStatusContext): string =>
  cluster.spec.readOnly ? "is the source cluster" : "accepts writes";

function describeLockWait({ cluster, members }: ClusterStatusContext): string | undefined {
  const blocker = describeBlockingSession(cluster.metadata, members.leader);
  return blocker && `${blocker}.`;
}

function describeWriter(facts: ClusterStatusContext): string | undefined {
  const { spec } = facts.cluster;
  if (replicatesFromExternalServer(spec) || replicatesFromArchive(spec))
    return "This cluster has been promoted. Remove spec.replicaOf.";
  if (!replicatesFromRemoteCluster(spec)) return undefined;
  const { problem } = facts.members.leader?.site?.far ?? {};
  const unknown = problem === undefined ? "" : ` The state of that cluster is unknown: ${problem}.`;
  return `This cluster ${describeWriterRole(facts)} until ${getSourceName(facts)} is promoted.${unknown}`;
}

function describeReplica(facts: ClusterStatusContext, missing: number): string | undefined {
  const { cluster } = facts;
  const { archive } = facts.members.leader?.site ?? {};
  if (archive?.until !== undefined)
    return `Replicating from the binary log archive. This cluster has the transactions committed up to ${archive.until}.`;
  if (archive) return "Replicating from the binary log archive.";
  if (missing > 0) return `This cluster is ${formatCount(missing, "transaction")} behind its source.`;
  if (cluster.spec.replicaOf !== undefined) return undefined;
  const other = getSourceName(facts) ?? "the other cluster";
  if (isExternalSourceName(getSourceName(facts)))
    return `Removing spec.replicaOf does not cut over from ${other}. Restore the field, then run a promote operation.`;
  return `To complete the promotion, set spec.replicaOf of ${other} to this cluster.`;
}

/**
 * A healthy archive can appear this far behind, because it rarely records its position while the source is
 * idle.
 */
const ARCHIVE_LAG_TOLERANCE_MS = 300_000;

const withOwnRemedy = (finding: ConditionFinding): ConditionFinding => ({
  ...finding,
  remedy: "follow the instructions in the message",
});

export function buildReplicaClusterConditions(facts: ClusterStatusContext): readonly ConditionFinding[] {
  const localStatus = facts.members.leader?.site;
  const { siteProblem } = facts.observed;
  if (siteProblem !== undefined && localStatus && localStatus.phase !== SITE_PHASE.writer)
    return [withOwnRemedy(falseCondition("Replicating", "Broken", siteProblem))];
  if (localStatus?.phase !== SITE_PHASE.replica && localStatus?.phase !== SITE_PHASE.rejoining) return [];
  const source = getSourceName(facts) ?? "the other cluster";
  return localStatus.problem === undefined
    ? reportLagging(facts, localStatus, source)
    : reportProblem(facts, localStatus, source);
}

function reportLagging(
  facts: ClusterStatusContext,
  localStatus: SiteReplicationStatus,
  source: string,
): readonly ConditionFinding[] {
  const lockWait = describeLockWait(facts);
  if (lockWait !== undefined) return [withOwnRemedy(falseCondition("Replicating", "Lagging", lockWait))];
  const { lagMs = 0 } = localStatus;
  return lagMs >
    getMaxReplicaLagMs(facts.cluster) +
      getReplicaClusterDelayMs(facts.cluster.spec) +
      (localStatus.archive ? ARCHIVE_LAG_TOLERANCE_MS : 0)
    ? [
        falseCondition(
          "Replicating",
          "Lagging",
          `Replication is ${Math.round(lagMs / 1_000)} s behind ${source}.${describeStaleReads(facts.members.statuses)}`,
        ),
      ]
    : [];
}

function reportProblem(
  facts: ClusterStatusContext,
  localStatus: SiteReplicationStatus,
  source: string,
): readonly ConditionFinding[] {
  const linkStart = describeLinkStart(facts);
  if (linkStart !== undefined) return [falseCondition("Replicating", "Restarting", linkStart)];
  const cause = `${localStatus.problem}. ${describeRemedy(facts, localStatus, source)}`.trim();
  const broken = withOwnRemedy(
    falseCondition(
      "Replicating",
      "Broken",
      `Not replicating from ${source}: ${cause}${describeStaleReads(facts.members.statuses)}`,
    ),
  );
  return localStatus.hasApplierError === true
    ? [broken, withOwnRemedy(stalledCondition("Broken", `Replication from ${source} has stopped: ${cause}`))]
    : [broken];
}

function describeRemedy(
  facts: ClusterStatusContext,
  { phase, hasApplierError, failedGtid, isSourcePurged }: SiteReplicationStatus,
  source: string,
): string {
  const { metadata } = facts.cluster;
  const target = `${metadata.name} -n ${metadata.namespace}`;
  const upgrade = describeNewerSource(facts.cluster, getSourceSeries(facts));
  if (upgrade !== undefined && (hasApplierError === true || isSourcePurged === true))
    return `${upgrade} first.`;
  if (hasApplierError === true) {
    const alternative =
      failedGtid !== undefined && isExternalSourceName(source)
        ? `run "kubectl porpoise skip ${target} ${failedGtid}", which leaves its changes out unless you add --replace-with=SQL`
        : describeNewCopy(facts, source);
    return `The primary's log has the full error. Remove the cause (the transaction is retried at least once a minute), or ${alternative}.`;
  }
  if (isSourcePurged === true)
    return `If this lasts for more than a minute, ${describeNewCopy(facts, source)}.`;
  // These waits have their own remedies, such as the clone that ends a rejoin.
  const wait = describeBlocker(facts.observed) ?? describeLockWait(facts);
  if (phase === SITE_PHASE.rejoining) return wait ?? "";
  return `${wait ?? "Replication resumes when the source is available."} If the source is lost, run "kubectl porpoise promote ${target} --forced" to see what a promotion would lose.`;
}

/** Neither an external server nor an archive can be cloned in place. */
function describeNewCopy({ cluster: { metadata, spec } }: ClusterStatusContext, source: string): string {
  if (!isExternalSourceName(source) && !replicatesFromArchive(spec)) return formatCloneAgainAdvice(metadata);
  const { name, namespace } = metadata;
  const rename = JSON.stringify([
    { op: "replace", path: "/metadata", value: { name: `${name}-new`, namespace } },
    { op: "remove", path: "/status" },
  ]);
  const command = `kubectl patch mysql ${name} -n ${namespace} --dry-run=client -o json --type=json -p '${rename}' | kubectl create -f -`;
  return `copy the source into a new cluster (${command}), and then delete this cluster`;
}
