/**
 * Forced promotion of a replica cluster whose source is lost. The first step reports the possible data loss,
 * and the promotion follows only with `acceptDataLoss: true`. The source is deposed before this cluster opens
 * for writes, so that it stays read-only if it comes back (failover/sites/rejoin.ts).
 */
import { findAccessDenial, findSwitchoverDenial } from "../../api/kinds/access";
import { readForcedDemotion, formatForcedDemotion } from "../../api/kinds/deposed";
import { getErrorMessage } from "../../utils/errorMessage";
import { ANNOTATION } from "../../api/kinds/labels";
import { replicatesFromArchive, replicatesFromRemoteCluster } from "../../api/kinds/externalSource";
import { formatForcedTakeover, readForcedTakeover } from "../../api/kinds/siteRole";
import { formatCount } from "../../utils/formatCount";
import { listWritablePrimaries } from "../core/cluster/members/leadership";
import type { ReconcileContext } from "../core/reconciler/context";
import {
  isReplicaPhase,
  buildClusterRef,
  createOwnPrimaryClient,
  parseNamespacedClusterName,
} from "../core/lookups/siteClients";
import {
  buildRefusedOutcome,
  getSourceClusterName,
  getPreOperationValue,
  buildCancelledOutcome,
  findRecordedStep,
  buildSucceededOutcome,
  type OperationDecision,
  type OperationProcedure,
  type OperationSituation,
} from "./decision";
import {
  probeRemoteSourceCluster,
  probeLocalSourceCluster,
  describePossibleDataLoss,
  findForcedPromotionRejection,
  type SourceClusterState,
} from "./lostSite";
import { addBlockingSession, describePromotedCluster } from "./promoteMessages";
import type { StepPhase, OperationStatus, OperationStepState } from "./status";
import { findCompetingWriter } from "./thirdWriter";
import { SITE_PHASE, WRITER_ACTION } from "../../api/wire/site";

const ASSESS_LOSS_STEP = "ask what may be lost";
const TAKEOVER_STEP = "depose the other, and take the writes";

/** A primary commits a heartbeat row every five seconds, even when it is idle. */
const MIN_SOURCE_SILENCE_MS = 12_000;
/** A source that is still sending transactions after this long is not lost. */
const MAX_SILENCE_WAIT_MS = 60_000;

interface Facts {
  readonly sourceState: SourceClusterState;
  /** Which third cluster may be the writer, with the remedy. */
  readonly thirdWriter: string | undefined;
}
type Effect = "takeOver" | "swapRoles";
type PromotionSituation = OperationSituation & Facts;

const buildSteps = (assess: StepPhase, take: StepPhase, loss?: string): readonly OperationStepState[] => [
  { name: ASSESS_LOSS_STEP, phase: assess, ...(loss !== undefined && { message: loss }) },
  { name: TAKEOVER_STEP, phase: take },
];

export const isForcedPromotion = ({ steps: known = [] }: OperationStatus): boolean =>
  known.some(({ name }) => name === ASSESS_LOSS_STEP);

const getFormerWriterId = (situation: OperationSituation): string =>
  getPreOperationValue(situation, "writer") ?? "";
const getTakeoverEpoch = (situation: OperationSituation): number =>
  Number(getPreOperationValue(situation, "epoch"));
const hasTakeoverStarted = (situation: OperationSituation): boolean =>
  findRecordedStep(situation, TAKEOVER_STEP)?.phase !== "Pending";

export const forcedPromotionProcedure: OperationProcedure<Facts, Effect> = {
  async readFacts(context, situation) {
    const sourceRef = parseNamespacedClusterName(getSourceClusterName(situation));
    const sourceState = sourceRef
      ? await probeLocalSourceCluster(context, sourceRef)
      : await probeRemoteSourceCluster(context, situation.members.leader);
    return { sourceState, thirdWriter: await findCompetingWriter(context, sourceState) };
  },
  begin(situation) {
    const { cluster, members, sourceState } = situation;
    const { phase, epoch = 0, writer } = members.leader?.site ?? {};
    const source = getSourceClusterName(situation);
    if (!members.leader) return { waitsFor: "this cluster to have a primary" };
    if (!isReplicaPhase(phase) || writer === undefined || source === "")
      return {
        waitsFor:
          "this cluster to become a replica (it is the writer, its role is not confirmed, or it has never replicated)",
      };
    const known = [cluster, sourceState.cluster].map((one) => (one && readForcedDemotion(one)?.epoch) ?? 0);
    const sourceEpochs = [
      ...sourceState.memberStatuses.map(({ site }) => site),
      sourceState.remoteResponse?.status,
    ].map((site) => site?.epoch ?? 0);
    const next = Math.max(epoch, ...known, ...sourceEpochs) + 1;
    return { steps: buildSteps("Pending", "Pending"), before: { source, writer, epoch: String(next) } };
  },
  decideNext: (situation) =>
    hasTakeoverStarted(situation) ? decideTakeover(situation) : assessDataLoss(situation),
  canEndImmediately: ({ steps: known = [] }) =>
    known.every(({ name, phase }) => name === ASSESS_LOSS_STEP || phase === "Pending"),
  cancel: (situation) =>
    hasTakeoverStarted(situation)
      ? decideTakeover(situation)
      : {
          steps: buildSteps("Skipped", "Skipped"),
          finalOutcome: buildCancelledOutcome("Cancelled. No data was discarded."),
        },
  onTimeout(situation, outcome) {
    if (!hasTakeoverStarted(situation)) return {};
    const result = `${outcome.result} The takeover has begun and is not undone, so ${getSourceClusterName(situation)} may stay read-only. Unless this cluster accepts writes, repeat the forced promotion.`;
    return { finalOutcome: { ...outcome, result } };
  },
  applyEffect: (context, situation, effect) =>
    effect === "takeOver" ? executeTakeover(context, situation) : swapReplicaOf(context, situation),
};

function assessDataLoss(situation: PromotionSituation): OperationDecision<Effect> {
  const { cluster, members, operation, sourceState, now } = situation;
  const { name } = cluster.metadata;
  const source = getSourceClusterName(situation);
  const reject = (reason: string, loss?: string): OperationDecision<Effect> => ({
    steps: buildSteps(loss === undefined ? "Skipped" : "Succeeded", "Skipped", loss),
    finalOutcome: buildRefusedOutcome(reason),
  });
  const rejection =
    findForcedPromotionRejection(sourceState, {
      localCluster: cluster,
      writer: getFormerWriterId(situation),
    }) ?? situation.thirdWriter;
  if (rejection !== undefined) return reject(rejection);
  const { leader } = members;
  if (!leader?.site)
    return { steps: buildSteps("Running", "Pending"), waitsFor: "this cluster to have a primary" };
  // The replication link may reach a source that the controller cannot reach.
  if (
    (leader.site.silentMs ?? Infinity) < MIN_SOURCE_SILENCE_MS &&
    listWritablePrimaries(sourceState.memberStatuses).length === 0
  ) {
    // Transactions keep arriving from an archive even after its cluster is lost.
    const hasTimedOut =
      !leader.site.archive &&
      now.getTime() - Date.parse(operation.status?.startTime ?? "") > MAX_SILENCE_WAIT_MS;
    return hasTimedOut
      ? reject(
          `Transactions are still arriving from ${source}, so it is still running. Stop it before you force a promotion.`,
        )
      : {
          steps: buildSteps("Running", "Pending"),
          waitsFor: `${MIN_SOURCE_SILENCE_MS / 1_000} s without any transaction from ${source}, to confirm that it is down`,
        };
  }
  const loss = describePossibleDataLoss(leader, sourceState, now);
  if (operation.spec.promote?.acceptDataLoss === true)
    return { steps: buildSteps("Succeeded", "Running", loss), effect: "takeOver" };
  const remedy = `Bring ${source} back, or retry with acceptDataLoss: true.`;
  return reject(`${name} can be promoted. Possible data loss: ${loss} ${remedy}`, loss);
}

const getRecordedLoss = (situation: OperationSituation): string | undefined =>
  findRecordedStep(situation, ASSESS_LOSS_STEP)?.message;

function decideTakeover(situation: PromotionSituation): OperationDecision<Effect> {
  const { phase, taken } = situation.members.leader?.site ?? {};
  const loss = getRecordedLoss(situation);
  if (phase !== SITE_PHASE.writer || taken?.epoch !== getTakeoverEpoch(situation))
    return { steps: buildSteps("Succeeded", "Running", loss), effect: "takeOver" };
  const { name, namespace } = situation.cluster.metadata;
  const finalOutcome = buildSucceededOutcome(
    `Promoted ${namespace}/${name}: ${describePromotedCluster(situation)}. Possible data loss: ${loss ?? ""}`,
  );
  return { steps: buildSteps("Succeeded", "Succeeded", loss), effect: "swapRoles", finalOutcome };
}

async function executeTakeover(
  context: ReconcileContext,
  situation: PromotionSituation,
): Promise<OperationDecision<Effect>> {
  const { kube, cluster, clusterId: writer, name, namespace } = context;
  const { sourceState, members } = situation;
  const epoch = getTakeoverEpoch(situation);
  const waitFor = (waitsFor: string): OperationDecision<Effect> => ({
    steps: buildSteps("Succeeded", "Running", getRecordedLoss(situation)),
    waitsFor: addBlockingSession(waitsFor, situation),
  });
  const reject = (reason: string): OperationDecision<Effect> => ({
    steps: buildSteps("Succeeded", "Failed", getRecordedLoss(situation)),
    finalOutcome: buildRefusedOutcome(reason),
  });
  if (situation.thirdWriter !== undefined) return reject(situation.thirdWriter);
  if (sourceState.cluster && (readForcedDemotion(sourceState.cluster)?.epoch ?? 0) < epoch) {
    const denial = findAccessDenial(cluster, "replicate", sourceState.cluster);
    if (denial) return waitFor(denial.waitsFor);
    const annotations = {
      [ANNOTATION.deposed]: formatForcedDemotion({ epoch, writer, writerName: `${namespace}/${name}` }),
    };
    // If two replica clusters are promoted at once, only one of these patches succeeds.
    const { resourceVersion } = sourceState.cluster.metadata;
    await kube.patch(buildClusterRef(sourceState.cluster.metadata), {
      metadata: { resourceVersion, annotations },
    });
  }
  const competingWriter = await recordTakeover(context, situation);
  if (competingWriter !== undefined) return reject(competingWriter);
  const leader = members.leader && createOwnPrimaryClient(context, members.leader.name);
  if (!leader) return waitFor("this cluster to have a primary");
  try {
    const { missing } = await leader.order({ do: WRITER_ACTION.forcePromotion, epoch });
    return waitFor(
      missing === 0
        ? "the primary to open for writes"
        : `the primary to apply ${formatCount(missing, "received transaction")}`,
    );
  } catch (error) {
    return waitFor(`the primary to accept the request: ${getErrorMessage(error)}`);
  }
}

/** Returns a refusal if another cluster is taking over from the same source. */
async function recordTakeover(
  context: ReconcileContext,
  situation: PromotionSituation,
): Promise<string | undefined> {
  const epoch = getTakeoverEpoch(situation);
  if (
    !parseNamespacedClusterName(getSourceClusterName(situation)) ||
    readForcedTakeover(context.cluster)?.epoch === epoch
  )
    return undefined;
  const record = (value: string | null) =>
    context.kube.patch(buildClusterRef(context), {
      metadata: { annotations: { [ANNOTATION.forcedPromotion]: value } },
    });
  await record(formatForcedTakeover({ formerWriterId: getFormerWriterId(situation), epoch }));
  // Each promotion writes its record before it reads the others', so two cannot miss each other.
  const competingWriter = await findCompetingWriter(context, situation.sourceState);
  if (competingWriter !== undefined) await record(null);
  return competingWriter;
}

/**
 * Updates both specs to match the new roles. The former source is patched only if the clusters trust each
 * other, as admission would require.
 */
async function swapReplicaOf(
  { kube, cluster, name, namespace }: ReconcileContext,
  { sourceState }: PromotionSituation,
): Promise<undefined> {
  const former = sourceState.cluster;
  if (former && !findSwitchoverDenial(cluster, former))
    await kube.patch(buildClusterRef(former.metadata), { spec: { replicaOf: { cluster: name, namespace } } });
  // The link to a remote source is kept, to learn which transactions the source discards when it rejoins.
  if (replicatesFromRemoteCluster(cluster.spec) && !replicatesFromArchive(cluster.spec)) return;
  await kube.patch(buildClusterRef(cluster.metadata), { spec: { replicaOf: null } });
}
