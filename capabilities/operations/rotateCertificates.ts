/**
 * Rotates the certificates or the CA. The operation annotates the Secret `<cluster>-ca`, and capabilities/tls
 * does the rotation. It succeeds when all members have loaded the new certificates.
 */
import { formatRfc3339 } from "../../lib/kube/time";
import {
  REQUESTED_AT_KEY,
  getPreOperationValue,
  buildCancelledOutcome,
  buildFailedOutcome,
  buildSucceededOutcome,
  type OperationDecision,
  type OperationProcedure,
  type OperationSituation,
} from "./decision";
import { ANNOTATION } from "../../api/kinds/labels";
import { resourceNames } from "../../api/kinds/names";
import type { ReconcileContext } from "../core/reconciler/context";
import type { ObservedClusterState } from "../core/reconciler/observed";

interface Facts {
  /** The rotation state of the cluster's CA. Absent if no instance has responded. */
  readonly rotation?: ObservedClusterState["certificateRotation"];
}

interface RenewCertificates {
  readonly action: "renewCertificates";
  readonly target: "ca" | "certificates";
  readonly requestedAt: string;
}

const getRotationTarget = ({ operation }: OperationSituation): "ca" | "certificates" =>
  operation.spec.rotate?.what === "ca" ? "ca" : "certificates";
const nameRotationStep = (situation: OperationSituation): string =>
  `replace the ${getRotationTarget(situation) === "ca" ? "CA" : "certificates"}`;

export const certificateRotationProcedure: OperationProcedure<Facts, RenewCertificates> = {
  readFacts: async ({ observed: { certificateRotation } }) =>
    certificateRotation ? { rotation: certificateRotation } : {},
  begin: (situation) => ({
    steps: [{ name: nameRotationStep(situation), phase: "Pending" }],
    before: { [REQUESTED_AT_KEY]: formatRfc3339(situation.now) },
  }),
  decideNext: decide,
  canEndImmediately: () => true,
  cancel: ({ operation }) => ({
    steps: operation.status?.steps ?? [],
    finalOutcome: buildCancelledOutcome(
      "Cancelled. A rotation that has already started will still complete.",
    ),
  }),
  applyEffect: (context, _, effect) => requestRotation(context, effect),
};

function decide(situation: OperationSituation & Facts): OperationDecision<RenewCertificates> {
  const { rotation } = situation;
  const target = getRotationTarget(situation);
  const requestedAt = getPreOperationValue(situation, REQUESTED_AT_KEY) ?? "";
  const name = nameRotationStep(situation);
  const steps = [{ name, phase: "Running" }] as const;
  if (!rotation) return { steps, waitsFor: "an instance to respond" };
  if (!rotation.isManagedCa)
    return {
      steps,
      finalOutcome: buildFailedOutcome(
        "The cluster's CA is not managed by Porpoise. To rotate it, update its Secret.",
      ),
    };
  const { issuedAtMs, waitsFor = "new certificates" } = rotation;
  const isNew = issuedAtMs[target] >= Date.parse(requestedAt);
  if (!isNew && rotation.requestedAtMs[target] < Date.parse(requestedAt))
    return { steps, waitsFor, effect: { action: "renewCertificates", target, requestedAt } };
  if (!isNew || rotation.waitsFor !== undefined) return { steps, waitsFor };
  const result =
    target === "ca"
      ? "Rotated the CA and all certificates. The previous CA remains trusted for one more day."
      : "All instances have new certificates.";
  return { steps: [{ name, phase: "Succeeded" }], finalOutcome: buildSucceededOutcome(result) };
}

async function requestRotation(
  { kube, namespace, name }: ReconcileContext,
  { target, requestedAt }: RenewCertificates,
): Promise<undefined> {
  const ca = { apiVersion: "v1", kind: "Secret", namespace, name: resourceNames.caSecret(name) };
  const key = target === "ca" ? ANNOTATION.rotate : ANNOTATION.rotateCertificates;
  await kube.patch(ca, { metadata: { annotations: { [key]: requestedAt } } });
}
