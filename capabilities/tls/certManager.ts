/**
 * Requests the certificate for `spec.tls.issuer` through a cert-manager Certificate. The resulting Secret is
 * then treated like a user-supplied one (externalCertificate.ts).
 */
import { splitSubjectAltNames, listServerCertificateNames } from "./names";
import { getErrorMessage } from "../../utils/errorMessage";
import { resourceNames } from "../../api/kinds/names";
import { parseDurationMs } from "../../api/kinds/duration";
import { ObjectApplyError } from "../../lib/kube/apply";
import { isUnknownKindError, isForbiddenError } from "../../lib/kube/errors";
import { deleteIfOwnedByCluster } from "../../lib/kube/foreign";
import { toObjectRef, type KubeObject } from "../../lib/kube/objects";
import type { ReconcileContext } from "../core/reconciler/context";
import type { ObservedClusterState } from "../core/reconciler/observed";
import { buildOwnedMetadata } from "../core/cluster/metadata";

/** A cert-manager Certificate, or the CertificateRequest that cert-manager creates for each attempt. */
export interface CertManagerResource extends KubeObject {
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
const MAX_COMMON_NAME_LENGTH = 64;
/** An ACME issuer takes minutes for its challenges. */
const ISSUANCE_TIMEOUT_MS = 300_000;

/**
 * With `spec.tls.sans`, only those names are requested, because public issuers do not sign cluster-internal
 * names.
 */
export function buildCertManagerCertificate({
  cluster,
  name,
  namespace,
  settings,
}: Pick<ReconcileContext, "cluster" | "name" | "namespace" | "settings">): CertManagerResource {
  const { issuer, sans, duration, renewBefore } = cluster.spec.tls;
  const requested = sans
    ? splitSubjectAltNames(sans)
    : {
        dnsNames: listServerCertificateNames(name, namespace, settings.clusterDomain, cluster.spec),
        ipAddresses: [],
      };
  const commonName = requested.dnsNames.find(({ length }) => length <= MAX_COMMON_NAME_LENGTH);
  const hours = (text: string): string => `${parseDurationMs(text) / 3_600_000}h`;
  return {
    apiVersion: "cert-manager.io/v1",
    kind: "Certificate",
    metadata: buildOwnedMetadata(cluster, resourceNames.issued(name), "certificate"),
    spec: {
      secretName: resourceNames.issued(name),
      issuerRef: {
        name: issuer?.name,
        kind: issuer?.kind ?? "Issuer",
        group: issuer?.group ?? "cert-manager.io",
      },
      // Vault requires a common name, and Java rejects a self-signed certificate without one.
      ...(commonName !== undefined && { commonName }),
      dnsNames: requested.dnsNames,
      ...(requested.ipAddresses.length > 0 && { ipAddresses: requested.ipAddresses }),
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
export async function requestIssuerCertificate(
  context: ReconcileContext,
): Promise<ObservedClusterState["externalCertificate"] | undefined> {
  const wanted = buildCertManagerCertificate(context);
  const { applier, kube, namespace, now } = context;
  const { apiVersion, metadata } = wanted;
  try {
    const [foreign] = await applier.applyAll([wanted]);
    if (foreign)
      return buildIssuerProblem(
        `Certificate ${metadata.name} already exists and does not belong to this cluster. Rename that Certificate.`,
      );
  } catch (error) {
    const isAbsent =
      error instanceof ObjectApplyError && error.failures.some(({ reason }) => isUnknownKindError(reason));
    if (!isAbsent) throw error;
    return buildIssuerProblem(
      `spec.tls.issuer requires cert-manager, which is not installed (${getErrorMessage(error)}). Install it, or use spec.tls.secretName.`,
    );
  }
  const get = (kind: string, name: string): Promise<CertManagerResource | undefined> =>
    kube.get<CertManagerResource>({ apiVersion, kind, namespace, name });
  const stored = await get(wanted.kind, metadata.name);
  const issuing = findIssuerCondition(stored, "Issuing");
  if (issuing === undefined) return undefined;
  const issuer = describeIssuer(context);
  if (issuing.status === "False")
    return buildIssuerProblem(
      `${issuer} failed to issue a certificate: ${formatConditionMessage(issuing)} After fixing the cause, run "kubectl delete certificate ${metadata.name} -n ${namespace}" to retry immediately.`,
    );
  const attempt = await get("CertificateRequest", `${metadata.name}-${(stored?.status?.revision ?? 0) + 1}`);
  const pending = findIssuerCondition(attempt, "Ready");
  if (pending?.message === undefined)
    return { waitsFor: `cert-manager to write the certificate to Secret ${metadata.name}` };
  const sinceMs = Date.parse(issuing.lastTransitionTime ?? "");
  return now.getTime() > sinceMs + ISSUANCE_TIMEOUT_MS
    ? buildIssuerProblem(`${issuer} has not issued a certificate: ${formatConditionMessage(pending)}`)
    : { waitsFor: `${issuer} to issue the certificate: ${formatConditionMessage(pending).slice(0, -1)}` };
}

/**
 * Deletes a Certificate that the spec no longer needs, which cert-manager would otherwise keep renewing. This
 * runs once per spec change, so that idle clusters cause no requests.
 */
export async function deleteUnusedIssuerCertificate(context: ReconcileContext): Promise<void> {
  const { cluster, kube, applier, name } = context;
  if (context.isNew || cluster.status?.observedGeneration === cluster.metadata.generation) return;
  const unwanted = buildCertManagerCertificate(context);
  try {
    await deleteIfOwnedByCluster(kube, toObjectRef(unwanted), name);
  } catch (error) {
    // An installation that uses no issuer may have omitted these permissions.
    if (!isForbiddenError(error)) throw error;
  }
  applier.forget(unwanted);
}

const buildIssuerProblem = (problem: string): ObservedClusterState["externalCertificate"] => ({
  problem,
  isIssuerProblem: true,
});

const findIssuerCondition = (
  object: CertManagerResource | undefined,
  type: string,
): IssuerCondition | undefined => object?.status?.conditions?.find((one) => one.type === type);

const describeIssuer = ({ cluster }: ReconcileContext): string => {
  const { kind = "Issuer", name = "" } = cluster.spec.tls.issuer ?? {};
  return `cert-manager's ${kind} ${name}`;
};

const formatConditionMessage = ({ message = "no reason was given" }: IssuerCondition): string =>
  `${message.replace(/\s+/g, " ").replace(/\.$/, "")}.`;
