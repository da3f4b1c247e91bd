/**
 * The promote operation. A planned promotion moves spec.replicaOf to the source cluster, which triggers a
 * switchover between the sites (capabilities/failover/sites). The operation waits for the switchover, and reverts both
 * specs if the source remains the writer.
 */
import { formatQualifiedName, findSwitchoverDenial } from "../../api/kinds/access";
import type { MySQLCluster } from "../../api/kinds/mysqlcluster";
import { replicatesFromRemoteCluster, replicatesFromExternalServer } from "../../api/kinds/externalSource";
import type { ReconcileContext } from "../core/reconciler/context";
import { buildClusterRef, parseNamespacedClusterName } from "../core/lookups/siteClients";
import { resolveClusterReference } from "../core/lookups/sourceCluster";
import {
  getPreOperationValue,
  buildCancelledOutcome,
  findRecordedStep,
  buildSucceededOutcome,
  type OperationDecision,
  type OperationProcedure,
  type OperationSituation,
} from "./decision";
import { remotePromotionProcedure, isRemotePromotion } from "./remotePromotion";
import { migrationCutoverProcedure, isMigrationCutover } from "./cutOver";
import type { OperationStatus, OperationStepState } from "./status";
import { isPromotionCheck, promotionCheckProcedure } from "./promotionCheck";
import { isForcedPromotion, forcedPromotionProcedure } from "./forcedPromotion";

const SWAP_ROLES_STEP = "move spec.replicaOf";
const OPEN_STEP = "take the writes";

interface MoveReplicaOf {
  readonly do: "move";
  /** The cluster that becomes the replica. */
  readonly follower: "source" | "this";
}

interface Facts {
  /** The source's status message about the switchover. */
  readonly told?: string;
  /** What the operation has to wait for before it may change the source's spec. */
  readonly obstacle?: string;
}

const buildSteps = (
  move: OperationStepState["phase"],
  open: OperationStepState["phase"],
): readonly OperationStepState[] => [
  { name: SWAP_ROLES_STEP, phase: move },
  { name: OPEN_STEP, phase: open },
];

const getSourceName = (situation: OperationSituation): string =>
  getPreOperationValue(situation, "source") ?? situation.cluster.status?.replicaOf?.source ?? "";

/**
 * Reads the source's status, because only the source's reconciliation measures how far this cluster is
 * behind.
 */
async function read({ kube }: ReconcileContext, situation: OperationSituation): Promise<Facts> {
  const place = parseNamespacedClusterName(getSourceName(situation));
  const source = place && (await kube.get<MySQLCluster>(buildClusterRef(place)));
  if (!source) return { obstacle: `cluster ${getSourceName(situation)}, which does not exist` };
  const obstacle = findBlocker(situation.cluster, source);
  if (obstacle !== undefined) return { obstacle };
  const { state, message } = source.status?.replicaOf ?? {};
  return state === "Writing" && message !== undefined ? { told: message.replace(/\.$/, "") } : {};
}

/** The controller's own patches bypass admission, so it checks consent itself in every run. */
function findBlocker(own: MySQLCluster, source: MySQLCluster): string | undefined {
  const name = formatQualifiedName(source);
  const denial = findSwitchoverDenial(own, source);
  if (denial) return denial.waitsFor;
  if (refersToThirdCluster(own, source))
    return `spec.replicaOf to refer to ${name}, the source in status.replicaOf`;
  return refersToThirdCluster(source, own)
    ? `${name} to become the writer (its spec.replicaOf refers to a third cluster)`
    : undefined;
}

function refersToThirdCluster(cluster: MySQLCluster, expected: MySQLCluster): boolean {
  const { replicaOf } = cluster.spec;
  const named = resolveClusterReference(cluster, replicaOf) ?? {};
  return (
    replicaOf !== undefined && formatQualifiedName({ metadata: named }) !== formatQualifiedName(expected)
  );
}

const acceptsWrites = ({ members: { leader } }: OperationSituation): boolean =>
  leader?.site?.phase === "writes";
const isMoved = ({ cluster }: OperationSituation): boolean => cluster.spec.replicaOf === undefined;

const plannedPromotionProcedure: OperationProcedure<Facts, MoveReplicaOf> = {
  read,
  begin(situation) {
    const { cluster, members } = situation;
    const { replicaOf } = cluster.spec;
    const source = cluster.status?.replicaOf?.source;
    if (replicaOf === undefined || source === undefined)
      return { waitsFor: "spec.replicaOf to be set (this is not a replica cluster)" };
    const { state = "", message = state } = cluster.status?.replicaOf ?? {};
    // The status may be stale. A cluster that still accepts writes has to become a replica first.
    const isFollower = members.leader?.site?.phase === "follows";
    if (state !== "Following" || !isFollower)
      return { waitsFor: `this cluster to replicate from ${source}: ${message.replace(/\.$/, "")}` };
    if (situation.obstacle !== undefined) return { waitsFor: situation.obstacle };
    return { steps: buildSteps("Pending", "Pending"), before: { source } };
  },
  next(situation) {
    if (situation.obstacle !== undefined && !(isMoved(situation) && acceptsWrites(situation)))
      return { steps: situation.operation.status?.steps ?? [], waitsFor: situation.obstacle };
    if (!isMoved(situation))
      return { steps: buildSteps("Running", "Pending"), effect: { do: "move", follower: "source" } };
    const source = getSourceName(situation);
    if (!acceptsWrites(situation)) {
      const why = situation.told === undefined ? "" : `. ${situation.told}`;
      return { steps: buildSteps("Succeeded", "Running"), waitsFor: `${source} to switch over${why}` };
    }
    const { name, namespace } = situation.cluster.metadata;
    const end = buildSucceededOutcome(
      `Promoted ${namespace}/${name}: it now accepts writes, and ${source} replicates from it.`,
    );
    return { steps: buildSteps("Succeeded", "Succeeded"), end };
  },
  canEndImmediately: ({ steps: known = [] }) => known.every(({ phase }) => phase === "Pending"),
  cancel(situation) {
    if (acceptsWrites(situation)) return plannedPromotionProcedure.next(situation);
    const { steps: known = [] } = situation.operation.status ?? {};
    return {
      steps: known,
      ...planRevert(situation),
      end: buildCancelledOutcome("Cancelled. This cluster is still a replica."),
    };
  },
  giveUp: (situation) => (acceptsWrites(situation) ? {} : planRevert(situation)),
  act: moveReplicaOf,
};

/** The kind of promotion is recorded when the operation starts, and never changes. */
function findRecordedProcedure(record: OperationStatus): OperationProcedure {
  if (isMigrationCutover(record)) return migrationCutoverProcedure;
  if (isPromotionCheck(record)) return promotionCheckProcedure;
  if (isForcedPromotion(record)) return forcedPromotionProcedure;
  return isRemotePromotion(record) ? remotePromotionProcedure : plannedPromotionProcedure;
}

function selectProcedure({ operation: { spec, status }, cluster }: OperationSituation): OperationProcedure {
  if (status?.phase === "Running") return findRecordedProcedure(status);
  if (replicatesFromExternalServer(cluster.spec)) return migrationCutoverProcedure;
  if (spec.promote?.checkOnly === true) return promotionCheckProcedure;
  if (spec.promote?.mode === "forced") return forcedPromotionProcedure;
  return replicatesFromRemoteCluster(cluster.spec) ? remotePromotionProcedure : plannedPromotionProcedure;
}

export const promoteProcedure: OperationProcedure = {
  read: async (context, situation) => (await selectProcedure(situation).read?.(context, situation)) ?? {},
  begin: (situation) => selectProcedure(situation).begin(situation),
  next: (situation) => selectProcedure(situation).next(situation),
  canEndImmediately: (record) => findRecordedProcedure(record).canEndImmediately(record),
  cancel: (situation) => selectProcedure(situation).cancel(situation),
  giveUp: (situation, end) => selectProcedure(situation).giveUp?.(situation, end) ?? {},
  act: async (context, situation, effect) => selectProcedure(situation).act?.(context, situation, effect),
};

/** No switchover starts once both specs are restored. */
function planRevert(situation: OperationSituation): Pick<OperationDecision<MoveReplicaOf>, "effect"> {
  const isBegun = findRecordedStep(situation, SWAP_ROLES_STEP)?.phase !== "Pending";
  return isBegun ? { effect: { do: "move", follower: "this" } } : {};
}

/** Patches the future replica first. Nothing happens until the other cluster's replicaOf is removed. */
async function moveReplicaOf(
  { kube, cluster }: ReconcileContext,
  situation: OperationSituation & Facts,
  { follower }: MoveReplicaOf,
): Promise<undefined> {
  const source = parseNamespacedClusterName(getSourceName(situation));
  if (!source) return;
  const own = cluster.metadata;
  const patchOwn = (replicaOf: object | null) => kube.patch(buildClusterRef(own), { spec: { replicaOf } });
  const patchSource = (replicaOf: object | null) =>
    kube.patch(buildClusterRef(source), { spec: { replicaOf } });
  if (follower === "source") {
    await patchSource({ cluster: own.name, namespace: own.namespace });
    await patchOwn(null);
    return;
  }
  // Restoring this cluster's own spec is enough to stop the switchover, and needs nobody's consent.
  if (isMoved(situation)) await patchOwn({ cluster: source.name, namespace: source.namespace });
  if (situation.obstacle === undefined) await patchSource(null);
}
