/**
 * Requests the certificate for `spec.tls.issuer` through a cert-manager Certificate. The resulting Secret is
 * then treated like a user-supplied one (externalCertificate.ts).
 */
import { ownNames, serverNames } from "./names";
import { errorText } from "../../api/kinds/errorText";
import { clusterLabels } from "../../api/kinds/labels";
import { names } from "../../api/kinds/names";
import { parseDurationMs } from "../../api/kinds/duration";
import { ApplyError } from "../../kube/apply";
import { isAbsentKind, isRefusal } from "../../kube/errors";
import { deleteOwn } from "../../kube/foreign";
import { ownerOf, refOf, type KubeObject } from "../../kube/objects";
import type { Context } from "../run/context";
import type { Observed } from "../run/observed";

/** A cert-manager Certificate, or the CertificateRequest that cert-manager creates for each attempt. */
export interface IssuedCertificate extends KubeObject {
  readonly spec: object;
  readonly status?: {
    /** The revision of the certificate in the Secret. An attempt in progress has the next revision. */
    readonly revision?: number;
    readonly conditions?: readonly IssuerCondition[];
  };
}

interface IssuerCondition {
  readonly type: string;
  readonly status: string;
  readonly message?: string;
  readonly lastTransitionTime?: string;
}

/** The X.509 limit. */
const COMMON_NAME_MAX = 64;
/** An ACME issuer takes minutes for its challenges. */
const PATIENCE_MS = 300_000;

/**
 * With `spec.tls.sans`, only those names are requested, because public issuers do not sign cluster-internal
 * names.
 */
export function certificateOf({
  cluster,
  name,
  namespace,
  settings,
}: Pick<Context, "cluster" | "name" | "namespace" | "settings">): IssuedCertificate {
  const { issuer, sans, duration, renewBefore } = cluster.spec.tls;
  const asked = sans
    ? ownNames(sans)
    : { dnsNames: serverNames(name, namespace, settings.clusterDomain, cluster.spec), ipAddresses: [] };
  const commonName = asked.dnsNames.find(({ length }) => length <= COMMON_NAME_MAX);
  const hours = (text: string): string => `${parseDurationMs(text) / 3_600_000}h`;
  return {
    apiVersion: "cert-manager.io/v1",
    kind: "Certificate",
    metadata: {
      name: names.issued(name),
      namespace,
      labels: clusterLabels(name, "certificate"),
      ownerReferences: [ownerOf(cluster)],
    },
    spec: {
      secretName: names.issued(name),
      issuerRef: {
        name: issuer?.name,
        kind: issuer?.kind ?? "Issuer",
        group: issuer?.group ?? "cert-manager.io",
      },
      // Vault requires a common name, and Java rejects a self-signed certificate without one.
      ...(commonName !== undefined && { commonName }),
      dnsNames: asked.dnsNames,
      ...(asked.ipAddresses.length > 0 && { ipAddresses: asked.ipAddresses }),
      duration: hours(duration),
      renewBefore: hours(renewBefore),
      privateKey: { algorithm: "ECDSA", size: 256, rotationPolicy: "Always" },
      usages: ["digital signature", "server auth"],
    },
  };
}

/**
 * Applies the Certificate. Returns its failure or progress with cert-manager's message, or undefined if no
 * issuance is pending.
 */
export async function askIssuer(context: Context): Promise<Observed["certified"] | undefined> {
  const wanted = certificateOf(context);
  const { applier, kube, namespace, now } = context;
  const { apiVersion, metadata } = wanted;
  try {
    const [foreign] = await applier.all([wanted]);
    if (foreign)
      return refusal(
        `Certificate ${metadata.name} already exists and does not belong to this cluster. Rename that Certificate.`,
      );
  } catch (error) {
    const isAbsent = error instanceof ApplyError && error.failures.some(({ reason }) => isAbsentKind(reason));
    if (!isAbsent) throw error;
    return refusal(
      `spec.tls.issuer requires cert-manager, which is not installed (${errorText(error)}). Install it, or use spec.tls.secretName.`,
    );
  }
  const get = (kind: string, name: string): Promise<IssuedCertificate | undefined> =>
    kube.get<IssuedCertificate>({ apiVersion, kind, namespace, name });
  const stored = await get(wanted.kind, metadata.name);
  const issuing = conditionOf(stored, "Issuing");
  if (issuing === undefined) return undefined;
  const issuer = issuerOf(context);
  if (issuing.status === "False")
    return refusal(
      `${issuer} failed to issue a certificate: ${sentence(issuing)} After fixing the cause, run "kubectl delete certificate ${metadata.name} -n ${namespace}" to retry immediately.`,
    );
  const attempt = await get("CertificateRequest", `${metadata.name}-${(stored?.status?.revision ?? 0) + 1}`);
  const pending = conditionOf(attempt, "Ready");
  if (pending?.message === undefined)
    return { waitsFor: `cert-manager to write the certificate to Secret ${metadata.name}` };
  const sinceMs = Date.parse(issuing.lastTransitionTime ?? "");
  return now.getTime() > sinceMs + PATIENCE_MS
    ? refusal(`${issuer} has not issued a certificate: ${sentence(pending)}`)
    : { waitsFor: `${issuer} to issue the certificate: ${sentence(pending).slice(0, -1)}` };
}

/**
 * Deletes a Certificate that the spec no longer needs, which cert-manager would otherwise keep renewing. This
 * runs once per spec change, so that idle clusters cause no requests.
 */
export async function withdraw(context: Context): Promise<void> {
  const { cluster, kube, applier, name } = context;
  if (cluster.status?.observedGeneration === cluster.metadata.generation) return;
  const unwanted = certificateOf(context);
  try {
    await deleteOwn(kube, refOf(unwanted), name);
  } catch (error) {
    // An installation that uses no issuer may have omitted these permissions.
    if (!isRefusal(error)) throw error;
  }
  applier.forget(unwanted);
}

const refusal = (problem: string): Observed["certified"] => ({ problem, isOfIssuer: true });

const conditionOf = (object: IssuedCertificate | undefined, type: string): IssuerCondition | undefined =>
  object?.status?.conditions?.find((one) => one.type === type);

const issuerOf = ({ cluster }: Context): string => {
  const { kind = "Issuer", name = "" } = cluster.spec.tls.issuer ?? {};
  return `cert-manager's ${kind} ${name}`;
};

const sentence = ({ message = "no reason was given" }: IssuerCondition): string =>
  `${message.replace(/\s+/g, " ").replace(/\.$/, "")}.`;
