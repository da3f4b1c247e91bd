/** Manages the cluster's CA in `<cluster>-ca`: its trust bundle and the steps of a rotation (rotation.ts). */
import { inForceDigest } from "../../api/plan/inForce";
import { ANNOTATION } from "../../api/kinds/labels";
import { AUTHORITY, names } from "../../api/kinds/names";
import { isOthers } from "../cluster/authorities";
import { MEMBERS_BACKDATE_MS, AUTHORITY_DAYS, validFor } from "../cluster/certificateRenewal";
import { makeAuthority, readCertificate, type KeyPair } from "../cluster/certificates";
import type { ObservedInstance } from "../cluster/instance";
import { secretObject, valueOf } from "../cluster/secrets";
import { foreignObjectAt } from "../../kube/foreign";
import type { Secret } from "../../kube/objects";
import { rfc3339 } from "../../kube/time";
import type { Context } from "../run/context";
import type { Observed } from "../run/observed";
import { bundleOf, certificatesIn } from "./given";
import { rotationStep, type Rotation, type RotationStep } from "./rotation";

const NEVER = { ca: 0, certificates: 0 };
const NEXT = { certificate: "next.crt", key: "next.key" } as const;

/** Returns all trusted CAs during a rotation, and otherwise the CA certificate byte for byte. */
export function trustedIn(secret: Secret): string {
  const all = valueOf(secret, "ca.crt");
  return certificatesIn(all).length > 1 ? all : valueOf(secret, "tls.crt");
}

/** Returns when a rotation was last requested, in Unix milliseconds, or 0 if it never was. */
export const askedMs = (ca: Secret | undefined, key: "rotate" | "rotateCertificates"): number =>
  Date.parse(ca?.metadata.annotations?.[ANNOTATION[key]] ?? "") || 0;

/** Returns when Porpoise issued a certificate, allowing for its backdated validity. */
export const madeMs = ({ notBefore }: { readonly notBefore: Date }): number =>
  notBefore.getTime() + MEMBERS_BACKDATE_MS;

/** Takes the next rotation step and returns the progress for the operation that requested it. */
export async function reconcileRotation(context: Context): Promise<Partial<Observed>> {
  const { secrets, name, now, kube } = context;
  const ca = secrets.get(names.caSecret(name));
  const pem = valueOf(ca, "tls.crt");
  const facts = ca && (await readCertificate(pem, pem));
  const isOurs =
    ca && foreignObjectAt(ca, secretObject(context, ca.metadata.name, {}), "every pod") === undefined;
  if (!ca || !facts || !isOurs) return { rotation: { isOurs: false, made: NEVER, asked: NEVER } };
  const behind = behindIn(context, ca);
  const rotation: Rotation = {
    isDue: askedMs(ca, "rotate") > madeMs(facts),
    isAnnounced: valueOf(ca, NEXT.certificate) !== "",
    hasFormer: certificatesIn(valueOf(ca, "ca.crt")).length > 1,
    changedMs: Date.parse(ca.metadata.annotations?.[ANNOTATION.changed] ?? "") || 0,
    ...(behind !== undefined && { behind }),
  };
  const step = rotationStep(rotation, now.getTime());
  const values = await valuesAfter(context, ca, step);
  if (values)
    await kube.apply(secretObject(context, ca.metadata.name, values, { [ANNOTATION.changed]: rfc3339(now) }));
  const waitsFor =
    step.do === "wait"
      ? step.waitsFor
      : values
        ? "all instances to load the updated CA certificates"
        : behind;
  const made = { ca: madeMs(facts), certificates: await leavesMadeMs(context, pem) };
  const asked = { ca: askedMs(ca, "rotate"), certificates: askedMs(ca, "rotateCertificates") };
  return { rotation: { isOurs: true, made, asked, ...(waitsFor !== undefined && { waitsFor }) } };
}

/** Returns the issue time of the oldest certificate that the cluster's CA signs. */
async function leavesMadeMs({ secrets, name }: Context, ca: string): Promise<number> {
  const tls = secrets.get(names.tlsSecret(name));
  const ours = [secrets.get(names.agentSecret(name)), ...(isOthers(tls) ? [] : [tls])];
  const read = await Promise.all(ours.map((one) => readCertificate(valueOf(one, "tls.crt"), ca)));
  return Math.min(...read.map((facts) => (facts ? madeMs(facts) : 0)));
}

async function valuesAfter(
  { namespace, name, now }: Context,
  ca: Secret,
  step: RotationStep,
): Promise<Record<string, string> | undefined> {
  const [certificate, key] = [valueOf(ca, "tls.crt"), valueOf(ca, "tls.key")];
  const pair = (one: KeyPair, trusted: readonly string[]) => ({
    "tls.crt": one.certificate,
    "tls.key": one.key,
    "ca.crt": trusted.length === 1 ? one.certificate : bundleOf(trusted.map((each) => each.trim())),
  });
  if (step.do === "announce") {
    const { notBefore, notAfter } = validFor(AUTHORITY_DAYS, now, MEMBERS_BACKDATE_MS);
    // The new CA needs a distinct name, because some clients look up an issuer by name alone.
    const commonName = `${`${AUTHORITY}${namespace}/${name}`.slice(0, 46)} ${rfc3339(now).slice(0, 16)}Z`;
    const next = await makeAuthority(commonName, notBefore, notAfter);
    const values = pair({ certificate, key }, [certificate, next.certificate]);
    return { ...values, [NEXT.certificate]: next.certificate, [NEXT.key]: next.key };
  }
  const next = { certificate: valueOf(ca, NEXT.certificate), key: valueOf(ca, NEXT.key) };
  if (step.do === "sign") return pair(next, [next.certificate, certificate]);
  return step.do === "forget" ? pair({ certificate, key }, [certificate]) : undefined;
}

/**
 * Describes the Secrets or instances that do not have the current certificates yet, to follow "Waiting for".
 */
function behindIn({ secrets, name, observed }: Context, ca: Secret): string | undefined {
  const [tls, agent] = [secrets.get(names.tlsSecret(name)), secrets.get(names.agentSecret(name))];
  const trusted = certificatesIn(trustedIn(ca));
  const knows = (secret: Secret | undefined): boolean => {
    const known = certificatesIn(valueOf(secret, "ca.crt"));
    return trusted.every((one) => known.includes(one));
  };
  if (!knows(tls) || !knows(agent) || (observed.tls?.renewed ?? []).length > 0)
    return "new certificates to be issued";
  const digest = (secret: Secret | undefined): string =>
    inForceDigest(valueOf(secret, "tls.crt"), valueOf(secret, "ca.crt"));
  const [mysqld, between] = [digest(tls), digest(agent)];
  const isBehind = ({ kind, member }: ObservedInstance): boolean => {
    const {
      agent: own,
      mysqld: shown = kind === "witness" ? mysqld : undefined,
      entrance = between,
    } = member?.certificates ?? {};
    return own !== between || shown !== mysqld || entrance !== between;
  };
  const late = (observed.instances ?? []).filter((one) => one.wanted && isBehind(one)).map((one) => one.name);
  if (observed.instances === undefined) return "the instances to report their certificates";
  return late.length === 0 ? undefined : `${late.join(", ")} to load the updated certificates`;
}
