/**
 * Rotates the encryption master keys. The operation annotates the cluster with the time of the request, which
 * is sent to every agent. mysqld creates new keys at its next start, so a rolling restart completes the
 * rotation.
 */
import { ANNOTATION } from "../../api/kinds/labels";
import { toObjectRef } from "../../lib/kube/objects";
import { formatRfc3339 } from "../../lib/kube/time";
import {
  listDataInstances,
  REQUESTED_AT_KEY,
  getPreOperationValue,
  buildSucceededOutcome,
  type OperationDecision,
  type OperationProcedure,
  type OperationSituation,
} from "./decision";
import { restartProcedure } from "./restart";
import { joinInstanceNames } from "../core/reconciler/statusFacts";

interface RenewKeys {
  readonly action: "renewKeys";
  readonly requestedAt: string;
}

export const masterKeyRotationProcedure: OperationProcedure<object, RenewKeys> = {
  begin(situation) {
    const startDecision = restartProcedure.begin(asRestart(situation));
    if ("waitsFor" in startDecision) return startDecision;
    return {
      ...startDecision,
      before: { ...startDecision.before, [REQUESTED_AT_KEY]: formatRfc3339(situation.now) },
    };
  },
  decideNext: decide,
  canEndImmediately: () => true, // Members with old and new keys can run together.
  cancel: (situation) => restartProcedure.cancel(asRestart(situation)),
  async applyEffect({ kube, cluster }, _, { requestedAt }) {
    await kube.patch(toObjectRef(cluster), {
      metadata: { annotations: { [ANNOTATION.rotate]: requestedAt } },
    });
    return undefined;
  },
};

function decide(situation: OperationSituation): OperationDecision<RenewKeys> {
  const requestedAt = getPreOperationValue(situation, REQUESTED_AT_KEY) ?? "";
  const { steps = [] } = situation.operation.status ?? {};
  const { annotations } = situation.cluster.metadata;
  if ((annotations?.[ANNOTATION.rotate] ?? "") < requestedAt)
    return {
      steps,
      effect: { action: "renewKeys", requestedAt },
      waitsFor: "the agents to receive the rotation request",
    };
  const members = listDataInstances(situation);
  // A pod that restarts before its agent has received the request would keep its old keys.
  const unaware = members.filter(({ member }) => (member?.keyring?.asked ?? "") < requestedAt);
  if (unaware.length > 0)
    return { steps, waitsFor: `${joinInstanceNames(unaware)} to receive the rotation request` };
  const decision = restartProcedure.decideNext(asRestart(situation));
  if (decision.finalOutcome === undefined) return decision;
  const unrotated = members.filter(({ member }) => (member?.keyring?.rotation ?? "") < requestedAt);
  if (unrotated.length > 0)
    return { steps: decision.steps, waitsFor: `new master keys on ${joinInstanceNames(unrotated)}` };
  return {
    ...decision,
    finalOutcome: buildSucceededOutcome(`Rotated the master keys on ${joinInstanceNames(members)}.`),
  };
}

/** Presents the operation as a restart of every member that holds data, with only a restart's keys. */
function asRestart(situation: OperationSituation): OperationSituation {
  const { operation } = situation;
  const { [REQUESTED_AT_KEY]: _, ...before } = operation.status?.before ?? {};
  const instances = listDataInstances(situation).map(({ name }) => name);
  return {
    ...situation,
    operation: {
      ...operation,
      spec: { ...operation.spec, restart: { instances } },
      ...(operation.status && { status: { ...operation.status, before } }),
    },
  };
}
