/**
 * Rotates the certificates or the CA. The operation annotates the Secret `<cluster>-ca`, and capabilities/tls
 * does the rotation. It succeeds when all members have loaded the new certificates.
 */
import { rfc3339 } from "../../kube/time";
import {
  beforeOf,
  cancelled,
  failed,
  succeeded,
  type Decision,
  type Procedure,
  type Situation,
} from "./decision";
import { ANNOTATION } from "../../api/kinds/labels";
import { names } from "../../api/kinds/names";
import type { Context } from "../run/context";
import type { Observed } from "../run/observed";

interface Facts {
  /** The rotation state of the cluster's CA. Absent if no instance has responded. */
  readonly certificates?: Observed["rotation"];
}

interface RenewCertificates {
  readonly do: "renewCertificates";
  readonly what: "ca" | "certificates";
  readonly asked: string;
}

/** A key in `status.before`. */
const ASKED = "asked";

const whatOf = ({ operation }: Situation): "ca" | "certificates" =>
  operation.spec.rotate?.what === "ca" ? "ca" : "certificates";
const stepOf = (situation: Situation): string =>
  `replace the ${whatOf(situation) === "ca" ? "CA" : "certificates"}`;

export const rotateCertificates: Procedure<Facts, RenewCertificates> = {
  read: async ({ observed: { rotation } }) => (rotation ? { certificates: rotation } : {}),
  begin: (situation) => ({
    steps: [{ name: stepOf(situation), phase: "Pending" }],
    before: { [ASKED]: rfc3339(situation.now) },
  }),
  next: decide,
  isWhole: () => true,
  cancel: ({ operation }) => ({
    steps: operation.status?.steps ?? [],
    end: cancelled("Cancelled. A rotation that has already started will still complete."),
  }),
  act: (context, _, effect) => askFor(context, effect),
};

function decide(situation: Situation & Facts): Decision<RenewCertificates> {
  const { certificates } = situation;
  const what = whatOf(situation);
  const asked = beforeOf(situation, ASKED) ?? "";
  const name = stepOf(situation);
  const steps = [{ name, phase: "Running" }] as const;
  if (!certificates) return { steps, waitsFor: "an instance to respond" };
  if (!certificates.isOurs)
    return {
      steps,
      end: failed("The cluster's CA is not managed by Porpoise. To rotate it, update its Secret."),
    };
  const { made, waitsFor = "new certificates" } = certificates;
  const isNew = made[what] >= Date.parse(asked);
  if (!isNew && certificates.asked[what] < Date.parse(asked))
    return { steps, waitsFor, effect: { do: "renewCertificates", what, asked } };
  if (!isNew || certificates.waitsFor !== undefined) return { steps, waitsFor };
  const result =
    what === "ca"
      ? "Rotated the CA and all certificates. The previous CA remains trusted for one more day."
      : "All instances have new certificates.";
  return { steps: [{ name, phase: "Succeeded" }], end: succeeded(result) };
}

async function askFor(
  { kube, namespace, name }: Context,
  { what, asked }: RenewCertificates,
): Promise<undefined> {
  const ca = { apiVersion: "v1", kind: "Secret", namespace, name: names.caSecret(name) };
  const key = what === "ca" ? ANNOTATION.rotate : ANNOTATION.rotateCertificates;
  await kube.patch(ca, { metadata: { annotations: { [key]: asked } } });
}
