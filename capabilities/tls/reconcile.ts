/**
 * Manages the cluster's CA and the two certificates that it signs: mysqld's (`<cluster>-tls`) and the agents'
 * (`<cluster>-agent`), which the controller also uses as a client. They are renewed according to `spec.tls`.
 * The kubelet delivers the new files, and the agents reload them.
 */
import { parseDurationMs } from "../../api/kinds/duration";
import { isCertified } from "../../api/plan/effectiveOptions";
import { ANNOTATION } from "../../api/kinds/labels";
import { AUTHORITY, names } from "../../api/kinds/names";
import { type Context } from "../run/context";
import { foreignObjectAt, type ForeignObject } from "../../kube/foreign";
import { ensureSecret, secretObject, valueOf, together } from "../cluster/secrets";
import { rfc3339 } from "../../kube/time";
import {
  identifiedAuthority,
  issue,
  makeAuthority,
  readCertificate,
  type KeyPair,
  type CertificateFacts,
  type LeafRequest,
} from "../cluster/certificates";
import { CLIENTS_KEY, isOthers } from "../cluster/authorities";
import { askedMs, madeMs, trustedIn } from "./authority";
import { bundleOf, certificatesIn } from "./given";
import { agentNames, ownNames, serverNames } from "./names";
import {
  AUTHORITY_DAYS,
  MEMBERS_BACKDATE_MS,
  UNIDENTIFIED,
  renewalReason,
  validFor,
  validForMs,
} from "../cluster/certificateRenewal";
import type { Secret } from "../../kube/objects";
import { type Observed, withForeign } from "../run/observed";

const LOOPBACK = "127.0.0.1";

type Usages = LeafRequest["usages"];
type Shown = NonNullable<Observed["tls"]["shown"]>;

interface Leaf {
  readonly secret: string;
  readonly commonName: string;
  readonly dnsNames: readonly string[];
  readonly ipAddresses: readonly string[];
  readonly usages: Usages;
}

/**
 * Issues and renews the certificates. Returns their state and the controller's credentials for the agents.
 */
export async function reconcileTls(context: Context): Promise<Partial<Observed>> {
  const { name, namespace, settings, cluster } = context;
  const authority = await ensureAuthority(context);
  const own = ownNames(cluster.spec.tls.sans);
  const server: Leaf = {
    secret: names.tlsSecret(name),
    commonName: `${name}.${namespace}`.slice(0, 64),
    dnsNames: [...serverNames(name, namespace, settings.clusterDomain, cluster.spec), ...own.dnsNames],
    ipAddresses: [LOOPBACK, ...own.ipAddresses],
    usages: ["server"],
  };
  const agent: Leaf = {
    secret: names.agentSecret(name),
    commonName: `agent.${name}.porpoise`,
    dnsNames: agentNames(name, namespace, settings.clusterDomain),
    ipAddresses: [],
    usages: ["server", "client"],
  };
  const [serverEnd, agentEnd] = await together([
    ensureServer(context, authority, server),
    ensureLeaf(context, authority, agent),
  ]);
  const ends = [serverEnd, agentEnd];
  const foreign = ends.flatMap(({ foreignObject }) => foreignObject ?? []);
  const notAfter = new Date(Math.min(...ends.map((end) => end.notAfter.getTime())));
  const shown = await shownBy(serverEnd.pair, authority);
  const renewed = [authority, ...ends].flatMap((one) => one.renewed ?? []);
  const tls = { notAfter, renewed, ...(shown && { shown }) };
  const credentials = { ...agentEnd.pair, authority: authority.trusted };
  return {
    ...(foreign.length === 0 && { tls }),
    ...(agentEnd.isGood && { credentials }),
    ...withForeign(context, foreign),
  };
}

/** Summarises mysqld's certificate for `status.tls`. */
async function shownBy(server: KeyPair, authority: KeyPair): Promise<Shown | undefined> {
  const facts = await readCertificate(server.certificate, authority.certificate);
  return facts && { issuer: facts.issuer.slice(0, 512), notAfter: rfc3339(facts.notAfter) };
}

interface Authority extends KeyPair {
  /** The trust bundle, which holds two CAs during a rotation. */
  readonly trusted: string;
  /** True if Porpoise created the CA for this cluster. A user's CA may also sign unrelated certificates. */
  readonly isOwn: boolean;
  /** The event message, if the certificate was renewed in this reconcile. */
  readonly renewed?: string;
}

async function ensureAuthority(context: Context): Promise<Authority> {
  const { name, namespace, now } = context;
  const secret = await ensureSecret(context, names.caSecret(name), async () => {
    const { notBefore, notAfter } = validFor(AUTHORITY_DAYS, now, MEMBERS_BACKDATE_MS);
    const made = await makeAuthority(`${AUTHORITY}${namespace}/${name}`.slice(0, 64), notBefore, notAfter);
    return certificateData(made, made.certificate);
  });
  const stored = pairOf(secret);
  const isOwn =
    foreignObjectAt(secret, secretObject(context, secret.metadata.name, {}), "every pod") === undefined;
  const facts = await readCertificate(stored.certificate, stored.certificate);
  const next = isOwn && facts?.identified === false ? await identifiedAuthority(stored) : undefined;
  if (next === undefined)
    return { ...stored, isOwn, trusted: isOwn ? trustedIn(secret) : stored.certificate };
  await context.kube.apply(
    secretObject(context, secret.metadata.name, certificateData(next, next.certificate)),
  );
  return {
    ...next,
    isOwn,
    trusted: next.certificate,
    renewed: describeRenewal(secret.metadata.name, UNIDENTIFIED),
  };
}

interface LeafEnd {
  readonly pair: KeyPair;
  readonly notAfter: Date;
  /** True if the CA signed the certificate and it has not expired. */
  readonly isGood: boolean;
  /** The event message, if the certificate was renewed in this reconcile. */
  readonly renewed?: string;
  /**
   * Set if the certificate needs renewal but Porpoise does not manage its Secret, which another server may
   * use.
   */
  readonly foreignObject?: ForeignObject;
}

/** An external certificate is renewed by its issuer and copied here by externalCertificate.ts. */
async function ensureServer(context: Context, authority: Authority, leaf: Leaf): Promise<LeafEnd> {
  const stored = context.secrets.get(leaf.secret);
  if (!stored || !isOthers(stored) || !isCertified(context.cluster.spec))
    return ensureLeaf(context, authority, leaf);
  const pair = pairOf(stored);
  const facts = await readCertificate(pair.certificate, authority.certificate);
  return facts ? { pair, notAfter: facts.notAfter, isGood: true } : ensureLeaf(context, authority, leaf);
}

async function ensureLeaf(context: Context, authority: Authority, leaf: Leaf): Promise<LeafEnd> {
  const { now } = context;
  const { duration } = context.cluster.spec.tls;
  const validity = validForMs(parseDurationMs(duration), now, MEMBERS_BACKDATE_MS);
  const make = async () =>
    certificateData(await issue(authority, { ...leaf, ...validity }), authority.trusted);
  const stored = await ensureSecret(context, leaf.secret, make);
  const pair = pairOf(stored);
  const facts = await readCertificate(pair.certificate, authority.certificate);
  const found = foreignObjectAt(stored, secretObject(context, leaf.secret, {}), "every pod");
  const reason = toRenew(dueOf(context, leaf, facts), found);
  if (reason === undefined && facts) {
    if (!found && !isTold(stored, authority)) await replace(context, stored, { pair, authority });
    return { pair, notAfter: facts.notAfter, isGood: true };
  }
  // If the cluster's own CA signed the certificate, this is Porpoise's Secret, restored without its label.
  const isOurs = found?.cluster === undefined && authority.isOwn && facts?.trusted === true;
  const foreignObject = isOurs ? undefined : found;
  if (foreignObject) return { pair, ...stateOf(facts, now), foreignObject };
  const renewed = await issue(authority, { ...leaf, ...validity });
  await replace(context, stored, { pair: renewed, authority });
  return {
    pair: renewed,
    notAfter: validity.notAfter,
    isGood: true,
    renewed: describeRenewal(leaf.secret, reason),
  };
}

const stateOf = (facts: CertificateFacts | undefined, now: Date): Pick<LeafEnd, "notAfter" | "isGood"> => ({
  notAfter: facts?.notAfter ?? now,
  isGood: facts?.trusted === true && facts.notAfter > now,
});

type RenewalCause = ReturnType<typeof renewalReason> | "requested";

function describeRenewal(secret: string, cause: RenewalCause = "missing"): string {
  const explanations = {
    missing: "it was missing or unreadable",
    untrusted: "it was not signed by the current CA",
    expiring: "it was approaching its expiry date",
    names: "it did not cover all required host names",
    [UNIDENTIFIED]: "it had no key identifiers",
    requested: "a rotation was requested",
  };
  return `Renewed the certificate in Secret ${secret} because ${explanations[cause]}.`;
}

function dueOf(
  { cluster, now, secrets, name }: Context,
  leaf: Leaf,
  facts: CertificateFacts | undefined,
): RenewalCause {
  // The loopback address is optional, because a user-supplied certificate may not have it.
  const wanted = [...leaf.dnsNames, ...leaf.ipAddresses.filter((ip) => ip !== LOOPBACK)];
  const { renewBefore } = cluster.spec.tls;
  const due = renewalReason(facts, wanted, { now, renewBeforeMs: parseDurationMs(renewBefore) });
  const askedFor = askedMs(secrets.get(names.caSecret(name)), "rotateCertificates");
  return due ?? (facts && askedFor > madeMs(facts) ? "requested" : undefined);
}

/**
 * Checks that ca.crt holds the trust bundle. While an external certificate is involved, it may also hold that
 * certificate's CAs.
 */
function isTold(stored: Secret, { trusted }: Authority): boolean {
  const known = valueOf(stored, "ca.crt");
  if (valueOf(stored, CLIENTS_KEY) === "") return known === trusted;
  return certificatesIn(trusted).every((one) => certificatesIn(known).includes(one));
}

/** When an external certificate is replaced, its CA stays published, because some members still serve it. */
async function replace(
  context: Context,
  stored: Secret,
  { pair, authority }: { readonly pair: KeyPair; readonly authority: Authority },
): Promise<void> {
  const { name } = stored.metadata;
  const values = certificateData(pair, authority.trusted);
  const clients = valueOf(stored, CLIENTS_KEY);
  const known = { [CLIENTS_KEY]: bundleOf(certificatesIn(`${authority.trusted}\n${clients}`)) };
  const changed = { [ANNOTATION.changed]: rfc3339(context.now) };
  await context.kube.apply(
    clients === ""
      ? secretObject(context, name, values)
      : secretObject(context, name, { ...values, ...known }, changed),
  );
}

/**
 * Missing key identifiers and rotation requests are no reason to replace a certificate that a user supplied.
 */
const toRenew = (reason: RenewalCause, found: ForeignObject | undefined): RenewalCause =>
  (reason === UNIDENTIFIED || reason === "requested") && found ? undefined : reason;

function certificateData(pair: KeyPair, trusted: string): Record<string, string> {
  return { "tls.crt": pair.certificate, "tls.key": pair.key, "ca.crt": trusted };
}

function pairOf(secret: Secret): KeyPair {
  return { certificate: valueOf(secret, "tls.crt"), key: valueOf(secret, "tls.key") };
}
