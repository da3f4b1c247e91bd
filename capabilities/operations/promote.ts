/**
 * The promote operation. A planned promotion moves spec.replicaOf to the source cluster, which triggers a
 * switchover between the sites (capabilities/failover/sites). The operation waits for the switchover, and reverts both
 * specs if the source remains the writer.
 */
import type { MySQLCluster } from "../../api/kinds/mysqlcluster";
import { replicatesFromRemoteCluster, replicatesFromExternalServer } from "../../api/kinds/externalSource";
import { wouldDecryptRows } from "../../api/plan/encryption";
import type { ReconcileContext } from "../core/reconciler/context";
import { buildClusterRef, parseNamespacedClusterName } from "../core/lookups/siteClients";
import {
  acceptsWrites,
  delegateToProcedure,
  getSourceClusterName,
  isEveryStepPending,
  buildCancelledOutcome,
  findRecordedStep,
  buildSucceededOutcome,
  type OperationDecision,
  type OperationProcedure,
  type OperationSituation,
} from "./decision";
import { remotePromotionProcedure, isRemotePromotion } from "./remotePromotion";
import { migrationCutoverProcedure, isMigrationCutover } from "./cutOver";
import { addBlockingSession, describePromotedCluster } from "./promoteMessages";
import type { StepPhase, OperationStatus, OperationStepState } from "./status";
import { isPromotionCheck, promotionCheckProcedure } from "./promotionCheck";
import { isForcedPromotion, forcedPromotionProcedure } from "./forcedPromotion";
import { findReplicationWait, findSourceWait } from "./promotionWaits";

const SWAP_ROLES_STEP = "move spec.replicaOf";
const OPEN_STEP = "take the writes";

interface MoveReplicaOf {
  readonly action: "move";
  readonly newReplica: "source" | "this";
}

interface Facts {
  /** The source's status message about the switchover. */
  readonly sourceMessage?: string;
  /** The source has named this cluster as the writer, which is the commit point. */
  readonly hasHandedOver?: boolean;
  /** The source is not encrypted, so it will not replicate from this cluster. */
  readonly isSourceLeftBehind?: boolean;
  /** What the operation has to wait for before it may change the source's spec. */
  readonly blocker?: string;
}

const buildSteps = (move: StepPhase, open: StepPhase): readonly OperationStepState[] => [
  { name: SWAP_ROLES_STEP, phase: move },
  { name: OPEN_STEP, phase: open },
];

/**
 * Reads the source's status, because only the source's reconciliation measures how far this cluster is
 * behind.
 */
async function readFacts({ kube }: ReconcileContext, situation: OperationSituation): Promise<Facts> {
  const sourceRef = parseNamespacedClusterName(getSourceClusterName(situation));
  const source = sourceRef && (await kube.get<MySQLCluster>(buildClusterRef(sourceRef)));
  const blocker = findSourceWait(situation, source);
  if (!source || blocker !== undefined) return { blocker };
  const { state, message } = source.status?.replicaOf ?? {};
  return {
    ...(wouldDecryptRows(situation.cluster, source) && { isSourceLeftBehind: true }),
    ...(state === "Following" && { hasHandedOver: true }),
    ...(state === "Writing" && message !== undefined && { sourceMessage: message.replace(/\.$/, "") }),
  };
}

const isMoved = ({ cluster }: OperationSituation): boolean => cluster.spec.replicaOf === undefined;

const isCommitted = (situation: OperationSituation & Facts): boolean =>
  acceptsWrites(situation) || (isMoved(situation) && situation.hasHandedOver === true);

const plannedPromotionProcedure: OperationProcedure<Facts, MoveReplicaOf> = {
  readFacts,
  begin(situation) {
    const waitsFor = findReplicationWait(situation) ?? situation.blocker;
    if (waitsFor !== undefined) return { waitsFor };
    return { steps: buildSteps("Pending", "Pending"), before: { source: getSourceClusterName(situation) } };
  },
  decideNext(situation) {
    if (situation.blocker !== undefined && !(isMoved(situation) && acceptsWrites(situation)))
      return { steps: situation.operation.status?.steps ?? [], waitsFor: situation.blocker };
    if (!isMoved(situation))
      return { steps: buildSteps("Running", "Pending"), effect: { action: "move", newReplica: "source" } };
    const source = getSourceClusterName(situation);
    if (!acceptsWrites(situation)) {
      const reason = situation.sourceMessage === undefined ? "" : `. ${situation.sourceMessage}`;
      return {
        steps: buildSteps("Succeeded", "Running"),
        waitsFor: addBlockingSession(`${source} to switch over${reason}`, situation),
      };
    }
    const { name, namespace } = situation.cluster.metadata;
    const fate = situation.isSourceLeftBehind
      ? "is read-only. It is not encrypted and therefore does not replicate, so delete it"
      : "replicates from it";
    const finalOutcome = buildSucceededOutcome(
      `Promoted ${namespace}/${name}: ${describePromotedCluster(situation)}, and ${source} ${fate}.`,
    );
    return { steps: buildSteps("Succeeded", "Succeeded"), finalOutcome };
  },
  canEndImmediately: isEveryStepPending,
  cancel(situation) {
    if (isCommitted(situation)) return plannedPromotionProcedure.decideNext(situation);
    const { steps: recorded = [] } = situation.operation.status ?? {};
    return {
      steps: recorded,
      ...planRevert(situation),
      finalOutcome: buildCancelledOutcome("Cancelled. This cluster is still a replica."),
    };
  },
  onTimeout(situation, outcome) {
    if (!isCommitted(situation)) return planRevert(situation);
    const result = `${outcome.result} The source has handed over, and this cluster opens for writes when it has caught up.`;
    return { finalOutcome: { ...outcome, result } };
  },
  applyEffect: moveReplicaOf,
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
  ...delegateToProcedure(selectProcedure),
  canEndImmediately: (record) => findRecordedProcedure(record).canEndImmediately(record),
};

/** No switchover starts once both specs are restored. */
function planRevert(situation: OperationSituation): Pick<OperationDecision<MoveReplicaOf>, "effect"> {
  const hasStarted = findRecordedStep(situation, SWAP_ROLES_STEP)?.phase !== "Pending";
  return hasStarted ? { effect: { action: "move", newReplica: "this" } } : {};
}

/** Patches the future replica first. Nothing happens until the other cluster's replicaOf is removed. */
async function moveReplicaOf(
  { kube, cluster }: ReconcileContext,
  situation: OperationSituation & Facts,
  { newReplica }: MoveReplicaOf,
): Promise<undefined> {
  const source = parseNamespacedClusterName(getSourceClusterName(situation));
  if (!source) return;
  const local = cluster.metadata;
  const patchOwn = (replicaOf: object | null) => kube.patch(buildClusterRef(local), { spec: { replicaOf } });
  const patchSource = (replicaOf: object | null) =>
    kube.patch(buildClusterRef(source), { spec: { replicaOf } });
  if (newReplica === "source") {
    await patchSource({ cluster: local.name, namespace: local.namespace });
    await patchOwn(null);
    return;
  }
  // Restoring this cluster's own spec is enough to stop the switchover, and needs nobody's consent.
  if (isMoved(situation)) await patchOwn({ cluster: source.name, namespace: source.namespace });
  if (situation.blocker === undefined) await patchSource(null);
}
