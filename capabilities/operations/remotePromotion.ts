/**
 * Planned promotion of a replica cluster whose source is in another Kubernetes cluster. This cluster's
 * primary requests a switchover, and the source's controller performs it (failover/sites/remoteSite.ts).
 * Neither spec changes.
 */
import { getErrorMessage } from "../../utils/errorMessage";
import { WRITER_ACTION, PROMOTION_REQUEST_TTL_MS } from "../../api/wire/site";
import { createOwnPrimaryClient } from "../core/lookups/siteClients";
import {
  acceptsWrites,
  getPreOperationValue,
  getSourceClusterName,
  buildCancelledOutcome,
  buildSucceededOutcome,
  type OperationProcedure,
} from "./decision";
import { addBlockingSession, describePromotedCluster } from "./promoteMessages";
import { findReplicationWait } from "./promotionWaits";
import type { StepPhase, OperationStatus, OperationStepState } from "./status";

/** The key in `status.before` for the remote cluster's name. */
const SOURCE_KEY = "far";

/** The commit point is a row that the source writes, and that may not have arrived yet. */
const WITHDRAWN =
  "The switchover request was withdrawn. If the source has already handed over, this cluster still becomes the writer without losing data, so check status.replicaOf.state on both clusters.";

const buildStep = (phase: StepPhase): readonly OperationStepState[] => [
  { name: "ask for the writes", phase },
];

export const isRemotePromotion = ({ before }: OperationStatus): boolean => before?.[SOURCE_KEY] !== undefined;

export const remotePromotionProcedure: OperationProcedure<object, "request" | "stop"> = {
  begin(situation) {
    const waitsFor = findReplicationWait(situation);
    if (waitsFor !== undefined) return { waitsFor };
    return { steps: buildStep("Pending"), before: { [SOURCE_KEY]: getSourceClusterName(situation) } };
  },
  decideNext(situation) {
    const { name, namespace } = situation.cluster.metadata;
    const source = getPreOperationValue(situation, SOURCE_KEY);
    if (acceptsWrites(situation))
      return {
        steps: buildStep("Succeeded"),
        finalOutcome: buildSucceededOutcome(
          `Promoted ${namespace}/${name}: ${describePromotedCluster(situation)}, and ${source} replicates from it.`,
        ),
      };
    const hint =
      "On that cluster, spec.replicaOf must refer to this cluster, and status.replicaOf shows the progress";
    return {
      steps: buildStep("Running"),
      effect: "request",
      waitsFor: addBlockingSession(`${source} to switch over. ${hint}`, situation),
    };
  },
  canEndImmediately: () => true, // The request expires automatically.
  cancel: (situation) =>
    acceptsWrites(situation)
      ? remotePromotionProcedure.decideNext(situation)
      : {
          steps: buildStep("Skipped"),
          effect: "stop",
          finalOutcome: buildCancelledOutcome(`Cancelled. ${WITHDRAWN}`),
        },
  onTimeout: (_, outcome) => ({
    effect: "stop",
    finalOutcome: { ...outcome, result: `${outcome.result} ${WITHDRAWN}` },
  }),
  async applyEffect(context, situation, effect) {
    const { leader } = situation.members;
    const primary = leader && createOwnPrimaryClient(context, leader.name);
    try {
      await primary?.order({
        do: WRITER_ACTION.requestWriterRole,
        forMs: effect === "request" ? PROMOTION_REQUEST_TTL_MS : 0,
      });
      return undefined;
    } catch (error) {
      return effect === "request"
        ? {
            steps: buildStep("Running"),
            waitsFor: addBlockingSession(
              `the primary to accept the request: ${getErrorMessage(error)}`,
              situation,
            ),
          }
        : undefined;
    }
  },
};
