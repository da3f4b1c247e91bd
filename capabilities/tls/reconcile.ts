/**
 * Manages the cluster's CA and the two certificates that it signs: mysqld's (`<cluster>-tls`) and the agents'
 * (`<cluster>-agent`), which the controller also uses as a client. They are renewed according to `spec.tls`.
 * The kubelet delivers the new files, and the agents reload them.
 */
import { parseDurationMs } from "../../api/kinds/duration";
import { usesExternalCertificate } from "../../api/plan/effectiveOptions";
import { ANNOTATION } from "../../api/kinds/labels";
import { CA_COMMON_NAME_PREFIX, resourceNames } from "../../api/kinds/names";
import type { ReconcileContext } from "../core/reconciler/context";
import { findForeignObject, type ForeignObject } from "../../lib/kube/foreign";
import {
  ensureSecret,
  buildSecret,
  decodeSecretValue,
  awaitAllOrAggregateErrors,
} from "../core/cluster/secrets/secrets";
import { formatRfc3339 } from "../../lib/kube/time";
import {
  addKeyIdentifiersToCa,
  issueCertificate,
  createCertificateAuthority,
  inspectCertificate,
  type CertificateKeyPair,
  type CertificateInfo,
  type LeafCertificateRequest,
} from "../core/cluster/secrets/certificates";
import { CLIENT_CA_BUNDLE_KEY, hasExternalCertificate } from "../core/cluster/secrets/clientCaBundle";
import { getRotationRequestMs, getCertificateIssuedMs, readCaTrustBundle } from "./authority";
import { joinPemCertificates, splitPemCertificates } from "./validateExternalCert";
import { listAgentCertificateNames, splitSubjectAltNames, listServerCertificateNames } from "./names";
import {
  CA_VALIDITY_DAYS,
  MEMBER_CERTIFICATE_BACKDATE_MS,
  MISSING_KEY_IDENTIFIERS,
  findCertificateRenewalReason,
  computeValidityFromDays,
  computeValidityFromMs,
} from "../core/cluster/secrets/certificateRenewal";
import type { Secret } from "../../lib/kube/objects";
import { type ObservedClusterState, appendNameConflicts } from "../core/reconciler/observed";
import { isMatchingKeyPair } from "./keyPair";

const LOOPBACK = "127.0.0.1";

type CertificateStatus = NonNullable<ObservedClusterState["tls"]["serverCertificate"]>;

interface LeafSpec {
  readonly secret: string;
  readonly commonName: string;
  readonly dnsNames: readonly string[];
  readonly ipAddresses: readonly string[];
  readonly usages: LeafCertificateRequest["usages"];
}

/** Returns the certificates' state and the controller's credentials for the agents. */
export async function reconcileTls(context: ReconcileContext): Promise<Partial<ObservedClusterState>> {
  const { name, namespace, settings, cluster } = context;
  const authority = await ensureAuthority(context);
  if (!isMatchingKeyPair(authority) && issuesAgentCertificate(context, authority))
    return keepCertificates(context);
  const own = splitSubjectAltNames(cluster.spec.tls.sans);
  const server: LeafSpec = {
    secret: resourceNames.tlsSecret(name),
    commonName: `${name}.${namespace}`.slice(0, 64),
    dnsNames: [
      ...listServerCertificateNames(name, namespace, settings.clusterDomain, cluster.spec),
      ...own.dnsNames,
    ],
    ipAddresses: [LOOPBACK, ...own.ipAddresses],
    usages: ["server"],
  };
  const agent: LeafSpec = {
    secret: resourceNames.agentSecret(name),
    commonName: `agent.${name}.porpoise`,
    dnsNames: listAgentCertificateNames(name, namespace, settings.clusterDomain),
    ipAddresses: [],
    usages: ["server", "client"],
  };
  const [serverState, agentState] = await awaitAllOrAggregateErrors([
    ensureServerCertificate(context, authority, server),
    ensureLeaf(context, authority, agent),
  ]);
  const leaves = [serverState, agentState];
  const foreign = leaves.flatMap(({ foreignObject }) => foreignObject ?? []);
  const notAfter = new Date(Math.min(...leaves.map((leaf) => leaf.notAfter.getTime())));
  const serverCertificate = await readCertificateStatus(serverState.pair, authority);
  const renewalMessages = [authority, ...leaves].flatMap((one) => one.renewalMessage ?? []);
  const tls = { notAfter, renewalMessages, ...(serverCertificate && { serverCertificate }) };
  const credentials = { ...agentState.pair, authority: authority.trustBundle };
  return {
    ...(foreign.length === 0 && { tls }),
    ...(agentState.isValid && { credentials }),
    ...appendNameConflicts(context, foreign),
  };
}

/** A user who supplies the CA and every certificate does not have to supply the CA's key. */
const issuesAgentCertificate = ({ secrets, name }: ReconcileContext, { isManaged }: Authority): boolean =>
  isManaged || secrets.has(resourceNames.agentSecret(name));

/**
 * A damaged CA must not replace certificates that still work. It is not regenerated either, because clients
 * trust it and the user may have a copy.
 */
async function keepCertificates({ secrets, name }: ReconcileContext): Promise<Partial<ObservedClusterState>> {
  const authorityProblem = `Secret ${resourceNames.caSecret(name)} does not hold a certificate in tls.crt with its private key in tls.key, so no certificate can be issued. Restore the Secret, or delete it to create a new CA.`;
  const agent = secrets.get(resourceNames.agentSecret(name));
  const credentials = agent && { ...readKeyPair(agent), authority: decodeSecretValue(agent, "ca.crt") };
  const info = credentials && (await inspectCertificate(credentials.certificate, credentials.authority));
  if (!credentials || !info || !isMatchingKeyPair(credentials)) throw new Error(authorityProblem);
  return { credentials, tls: { notAfter: info.notAfter, renewalMessages: [], authorityProblem } };
}

/** Summarises mysqld's certificate for `status.tls`. */
async function readCertificateStatus(
  server: CertificateKeyPair,
  authority: CertificateKeyPair,
): Promise<CertificateStatus | undefined> {
  const info = await inspectCertificate(server.certificate, authority.certificate);
  return info && { issuer: info.issuer.slice(0, 512), notAfter: formatRfc3339(info.notAfter) };
}

interface Authority extends CertificateKeyPair {
  /** The trust bundle, which holds two CAs during a rotation. */
  readonly trustBundle: string;
  /** True if Porpoise created the CA for this cluster. A user's CA may also sign unrelated certificates. */
  readonly isManaged: boolean;
  /** The event message, if the certificate was renewed in this reconcile. */
  readonly renewalMessage?: string;
}

async function ensureAuthority(context: ReconcileContext): Promise<Authority> {
  const { name, namespace, now } = context;
  const secret = await ensureSecret(context, resourceNames.caSecret(name), async () => {
    const validity = computeValidityFromDays(CA_VALIDITY_DAYS, now, MEMBER_CERTIFICATE_BACKDATE_MS);
    const commonName = `${CA_COMMON_NAME_PREFIX}${namespace}/${name}`.slice(0, 64);
    const made = await createCertificateAuthority(commonName, validity.notBefore, validity.notAfter);
    return buildTlsSecretValues(made, made.certificate);
  });
  const stored = readKeyPair(secret);
  const isManaged =
    findForeignObject(secret, buildSecret(context, secret.metadata.name, {}), "every pod") === undefined;
  const info = await inspectCertificate(stored.certificate, stored.certificate);
  const next =
    isManaged && info?.hasKeyIdentifiers === false ? await addKeyIdentifiersToCa(stored) : undefined;
  if (next === undefined)
    return { ...stored, isManaged, trustBundle: isManaged ? readCaTrustBundle(secret) : stored.certificate };
  await context.kube.apply(
    buildSecret(context, secret.metadata.name, buildTlsSecretValues(next, next.certificate)),
  );
  const renewalMessage = describeRenewal(secret.metadata.name, MISSING_KEY_IDENTIFIERS);
  return { ...next, isManaged, trustBundle: next.certificate, renewalMessage };
}

interface LeafState {
  readonly pair: CertificateKeyPair;
  readonly notAfter: Date;
  /** True if the CA signed the certificate and it has not expired. */
  readonly isValid: boolean;
  /** The event message, if the certificate was renewed in this reconcile. */
  readonly renewalMessage?: string;
  /**
   * Set if the certificate needs renewal but Porpoise does not manage its Secret, which another server may
   * use.
   */
  readonly foreignObject?: ForeignObject;
}

/** An external certificate is renewed by its issuer and copied here by externalCertificate.ts. */
async function ensureServerCertificate(
  context: ReconcileContext,
  authority: Authority,
  leaf: LeafSpec,
): Promise<LeafState> {
  const stored = context.secrets.get(leaf.secret);
  if (!stored || !hasExternalCertificate(stored) || !usesExternalCertificate(context.cluster.spec))
    return ensureLeaf(context, authority, leaf);
  const pair = readKeyPair(stored);
  const info = await inspectCertificate(pair.certificate, authority.certificate);
  return info ? { pair, notAfter: info.notAfter, isValid: true } : ensureLeaf(context, authority, leaf);
}

async function ensureLeaf(
  context: ReconcileContext,
  authority: Authority,
  leaf: LeafSpec,
): Promise<LeafState> {
  const { now } = context;
  const { duration } = context.cluster.spec.tls;
  const validity = computeValidityFromMs(parseDurationMs(duration), now, MEMBER_CERTIFICATE_BACKDATE_MS);
  const make = async () =>
    buildTlsSecretValues(await issueCertificate(authority, { ...leaf, ...validity }), authority.trustBundle);
  const stored = await ensureSecret(context, leaf.secret, make);
  const pair = readKeyPair(stored);
  const info = await inspectCertificate(pair.certificate, authority.certificate);
  const found = findForeignObject(stored, buildSecret(context, leaf.secret, {}), "every pod");
  const reason = isMatchingKeyPair(pair)
    ? filterRenewalCause(findRenewalCause(context, leaf, info), found)
    : "missing";
  if (reason === undefined && info) {
    if (!found && !hasCurrentTrustBundle(stored, authority))
      await replaceCertificate(context, stored, { pair, authority });
    return { pair, notAfter: info.notAfter, isValid: true };
  }
  // If the cluster's own CA signed the certificate, this is Porpoise's Secret, restored without its label.
  const isManaged = found?.cluster === undefined && authority.isManaged && info?.isTrusted === true;
  const foreignObject = isManaged ? undefined : found;
  if (foreignObject) return { pair, ...getValidity(info, now), foreignObject };
  const renewed = await issueCertificate(authority, { ...leaf, ...validity });
  await replaceCertificate(context, stored, { pair: renewed, authority });
  const renewalMessage = describeRenewal(leaf.secret, reason);
  return { pair: renewed, notAfter: validity.notAfter, isValid: true, renewalMessage };
}

const getValidity = (
  info: CertificateInfo | undefined,
  now: Date,
): Pick<LeafState, "notAfter" | "isValid"> => ({
  notAfter: info?.notAfter ?? now,
  isValid: info?.isTrusted === true && info.notAfter > now,
});

type RenewalCause = ReturnType<typeof findCertificateRenewalReason> | "requested";

function describeRenewal(secret: string, cause: RenewalCause = "missing"): string {
  const explanations = {
    missing: "it was missing or unreadable",
    untrusted: "it was not signed by the current CA",
    expiring: "it was approaching its expiry date",
    names: "it did not cover all required host names",
    [MISSING_KEY_IDENTIFIERS]: "it had no key identifiers",
    requested: "a rotation was requested",
  };
  return `Renewed the certificate in Secret ${secret} because ${explanations[cause]}.`;
}

function findRenewalCause(
  { cluster, now, secrets, name }: ReconcileContext,
  leaf: LeafSpec,
  info: CertificateInfo | undefined,
): RenewalCause {
  // The loopback address is optional, because a user-supplied certificate may not have it.
  const wanted = [...leaf.dnsNames, ...leaf.ipAddresses.filter((ip) => ip !== LOOPBACK)];
  const { renewBefore } = cluster.spec.tls;
  const due = findCertificateRenewalReason(info, wanted, {
    now,
    renewBeforeMs: parseDurationMs(renewBefore),
  });
  const requestedMs = getRotationRequestMs(secrets.get(resourceNames.caSecret(name)), "rotateCertificates");
  return due ?? (info && requestedMs > getCertificateIssuedMs(info) ? "requested" : undefined);
}

/**
 * Checks that ca.crt holds the trust bundle. While an external certificate is involved, it may also hold that
 * certificate's CAs.
 */
function hasCurrentTrustBundle(stored: Secret, { trustBundle }: Authority): boolean {
  const known = decodeSecretValue(stored, "ca.crt");
  if (decodeSecretValue(stored, CLIENT_CA_BUNDLE_KEY) === "") return known === trustBundle;
  return splitPemCertificates(trustBundle).every((one) => splitPemCertificates(known).includes(one));
}

/** When an external certificate is replaced, its CA stays published, because some members still serve it. */
async function replaceCertificate(
  context: ReconcileContext,
  stored: Secret,
  { pair, authority }: { readonly pair: CertificateKeyPair; readonly authority: Authority },
): Promise<void> {
  const { name } = stored.metadata;
  const values = buildTlsSecretValues(pair, authority.trustBundle);
  const clients = decodeSecretValue(stored, CLIENT_CA_BUNDLE_KEY);
  const known = {
    [CLIENT_CA_BUNDLE_KEY]: joinPemCertificates(splitPemCertificates(`${authority.trustBundle}\n${clients}`)),
  };
  const changed = { [ANNOTATION.changed]: formatRfc3339(context.now) };
  await context.kube.apply(
    clients === ""
      ? buildSecret(context, name, values)
      : buildSecret(context, name, { ...values, ...known }, changed),
  );
}

/** Missing key identifiers and rotation requests are no reason to replace a user's certificate. */
const filterRenewalCause = (reason: RenewalCause, found: ForeignObject | undefined): RenewalCause =>
  (reason === MISSING_KEY_IDENTIFIERS || reason === "requested") && found ? undefined : reason;

function buildTlsSecretValues(pair: CertificateKeyPair, trusted: string): Record<string, string> {
  return { "tls.crt": pair.certificate, "tls.key": pair.key, "ca.crt": trusted };
}

function readKeyPair(secret: Secret): CertificateKeyPair {
  return { certificate: decodeSecretValue(secret, "tls.crt"), key: decodeSecretValue(secret, "tls.key") };
}
