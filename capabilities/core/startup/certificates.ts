/**
 * Decides when to renew the webhook certificate, and which CAs the API server must trust.
 *
 * Each leaf has its own CA, whose key is discarded. No request fails during a renewal, because the API server
 * always trusts every leaf that a pod may serve. The new CA is added first, and then the leaf is stored. The
 * old CA is removed a day later, long after the kubelet has updated every pod.
 */
import { X509Certificate } from "node:crypto";
import { isIP } from "node:net";
import { hasKeyIdentifiers } from "../cluster/secrets/certificates";

const DAY_MS = 86_400_000;
/** Like cluster certificates, it is renewed when a third of its lifetime remains. */
export const WEBHOOK_CERTIFICATE_DAYS = 90;
export const WEBHOOK_RENEW_BEFORE_DAYS = 30;
const OVERLAP_MS = DAY_MS;

export interface WebhookCertificateState {
  /** The Secret's PEM values, if it exists. A Secret from `pepr build` has no `authority`. */
  readonly stored?: { readonly certificate: string; readonly authority?: string };
  /** Each webhook's caBundle as PEM, or "" if it has none. */
  readonly caBundles: readonly string[];
  /** Names and addresses by which the API server calls the webhooks. */
  readonly hosts: readonly string[];
  readonly now: Date;
}

export type WebhookCertificateStep =
  | { readonly action: "nothing" }
  /** `trustedCas` holds the PEM CAs to keep alongside the new one. */
  | { readonly action: "renew"; readonly reason: string; readonly trustedCas: readonly string[] }
  /** Sets this PEM bundle as the caBundle of every webhook. */
  | { readonly action: "trust"; readonly caBundle: string };

/** The goal is a certificate that is far from expiry, and whose CA is the only trusted one. */
export function decideWebhookCertificateStep({
  stored,
  caBundles,
  hosts,
  now,
}: WebhookCertificateState): WebhookCertificateStep {
  const known = parseAuthorities([...caBundles, stored?.authority ?? ""]).filter(({ cert }) =>
    expiresAfter(cert, now, 0),
  );
  const renew = (reason: string): WebhookCertificateStep => ({
    action: "renew",
    reason,
    trustedCas: known.map(({ pem }) => pem),
  });
  if (!stored) return renew("no certificate exists");
  const leaf = tryParseCertificate(stored.certificate);
  if (!leaf) return renew("the certificate cannot be parsed");
  const uncoveredHost = hosts.find((host) => !isValidForHost(leaf, host));
  if (uncoveredHost !== undefined) return renew(`the certificate is not valid for ${uncoveredHost}`);
  const signer = known.find(({ cert }) => isSigned(leaf, cert));
  if (!expiresAfter(leaf, now, WEBHOOK_RENEW_BEFORE_DAYS * DAY_MS))
    return renew(`the certificate's expiry date is ${leaf.validTo}`);
  if (!signer) return renew("the certificate's CA is unknown");
  if (!expiresAfter(signer.cert, now, WEBHOOK_RENEW_BEFORE_DAYS * DAY_MS))
    return renew(`the CA's expiry date is ${signer.cert.validTo}`);
  if (!hasKeyIdentifiers(stored.certificate)) return renew("the certificate has no key identifiers");
  const others = known.filter((one) => one !== signer && (isNew(leaf, now) || isNew(one.cert, now)));
  const wanted = [signer, ...others];
  const isUpToDate = (bundle: string) => haveSameCertificates(parseAuthorities([bundle]), wanted);
  return caBundles.every(isUpToDate)
    ? { action: "nothing" }
    : { action: "trust", caBundle: joinPemCertificates(wanted.map(({ pem }) => pem)) };
}

export function joinPemCertificates(certificates: readonly string[]): string {
  return certificates.map((pem) => `${pem.trim()}\n`).join("");
}

interface Authority {
  readonly pem: string;
  readonly cert: X509Certificate;
}

/** Skips duplicates and certificates that cannot be parsed. */
function parseAuthorities(texts: readonly string[]): Authority[] {
  const found = new Map<string, Authority>();
  for (const pem of texts.join("\n").match(/-----BEGIN CERTIFICATE-----[\s\S]+?-----END CERTIFICATE-----/g) ??
    []) {
    const cert = tryParseCertificate(pem);
    if (cert) found.set(cert.fingerprint256, { pem, cert });
  }
  return [...found.values()];
}

function haveSameCertificates(some: readonly Authority[], others: readonly Authority[]): boolean {
  const prints = new Set(others.map(({ cert }) => cert.fingerprint256));
  return some.length === others.length && some.every(({ cert }) => prints.has(cert.fingerprint256));
}

function tryParseCertificate(pem: string): X509Certificate | undefined {
  try {
    return new X509Certificate(pem);
  } catch {
    return undefined;
  }
}

const isValidForHost = (leaf: X509Certificate, host: string): boolean =>
  (isIP(host) === 0 ? leaf.checkHost(host) : leaf.checkIP(host)) !== undefined;

/** Checks only the signature, because Pepr's leaf names no issuer (pepr.md, Manifests). */
function isSigned(leaf: X509Certificate, authority: X509Certificate): boolean {
  try {
    return leaf.verify(authority.publicKey);
  } catch {
    return false; // The key has a different type.
  }
}

const expiresAfter = ({ validTo }: X509Certificate, now: Date, ms: number): boolean =>
  Date.parse(validTo) - now.getTime() > ms;
const isNew = ({ validFrom }: X509Certificate, now: Date): boolean =>
  now.getTime() - Date.parse(validFrom) < OVERLAP_MS;
