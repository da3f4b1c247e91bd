/**
 * Rotates the certificates or the CA. The operation annotates the Secret `<cluster>-ca`, and capabilities/tls
 * does the rotation. It succeeds when all members have loaded the new certificates.
 */
import { formatRfc3339 } from "../../lib/kube/time";
import {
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
  readonly certificates?: ObservedClusterState["rotation"];
}

interface RenewCertificates {
  readonly do: "renewCertificates";
  readonly what: "ca" | "certificates";
  readonly asked: string;
}

/** A key in `status.before`. */
const REQUESTED_AT_KEY = "asked";

const getRotationTarget = ({ operation }: OperationSituation): "ca" | "certificates" =>
  operation.spec.rotate?.what === "ca" ? "ca" : "certificates";
const nameRotationStep = (situation: OperationSituation): string =>
  `replace the ${getRotationTarget(situation) === "ca" ? "CA" : "certificates"}`;

export const certificateRotationProcedure: OperationProcedure<Facts, RenewCertificates> = {
  read: async ({ observed: { rotation } }) => (rotation ? { certificates: rotation } : {}),
  begin: (situation) => ({
    steps: [{ name: nameRotationStep(situation), phase: "Pending" }],
    before: { [REQUESTED_AT_KEY]: formatRfc3339(situation.now) },
  }),
  next: decide,
  canEndImmediately: () => true,
  cancel: ({ operation }) => ({
    steps: operation.status?.steps ?? [],
    end: buildCancelledOutcome("Cancelled. A rotation that has already started will still complete."),
  }),
  act: (context, _, effect) => requestRotation(context, effect),
};

function decide(situation: OperationSituation & Facts): OperationDecision<RenewCertificates> {
  const { certificates } = situation;
  const what = getRotationTarget(situation);
  const requestedAt = getPreOperationValue(situation, REQUESTED_AT_KEY) ?? "";
  const name = nameRotationStep(situation);
  const steps = [{ name, phase: "Running" }] as const;
  if (!certificates) return { steps, waitsFor: "an instance to respond" };
  if (!certificates.isOurs)
    return {
      steps,
      end: buildFailedOutcome(
        "The cluster's CA is not managed by Porpoise. To rotate it, update its Secret.",
      ),
    };
  const { made, waitsFor = "new certificates" } = certificates;
  const isNew = made[what] >= Date.parse(requestedAt);
  if (!isNew && certificates.asked[what] < Date.parse(requestedAt))
    return { steps, waitsFor, effect: { do: "renewCertificates", what, asked: requestedAt } };
  if (!isNew || certificates.waitsFor !== undefined) return { steps, waitsFor };
  const result =
    what === "ca"
      ? "Rotated the CA and all certificates. The previous CA remains trusted for one more day."
      : "All instances have new certificates.";
  return { steps: [{ name, phase: "Succeeded" }], end: buildSucceededOutcome(result) };
}

async function requestRotation(
  { kube, namespace, name }: ReconcileContext,
  { what, asked: requestedAt }: RenewCertificates,
): Promise<undefined> {
  const ca = { apiVersion: "v1", kind: "Secret", namespace, name: resourceNames.caSecret(name) };
  const key = what === "ca" ? ANNOTATION.rotate : ANNOTATION.rotateCertificates;
  await kube.patch(ca, { metadata: { annotations: { [key]: requestedAt } } });
}
