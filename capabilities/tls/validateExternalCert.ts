/**
 * Validates an externally signed certificate from a Secret and works out which CAs verify it. Any problem
 * rejects the whole Secret with a remedy, and the previous certificate stays in use.
 */
import { createPrivateKey, X509Certificate, type KeyObject } from "node:crypto";
import { isIP } from "node:net";

export interface ExternalCertificateInput {
  /** The source, for messages, such as "Secret corp". */
  readonly source: string;
  /** The contents of tls.crt: the certificate, followed by all or part of its chain. */
  readonly certificate: string;
  readonly key: string;
  /** The contents of ca.crt, or "" for a public CA. */
  readonly authority: string;
  /** Where the user should add a missing CA certificate. Defaults to "ca.crt". */
  readonly caLocation?: string;
}

export interface CertificateRequirements {
  /** The host names and IP addresses that clients use. */
  readonly names: readonly string[];
  readonly now: Date;
  /** The PEM certificates of the publicly trusted CAs. */
  readonly publicAuthorities: readonly string[];
}

export interface ValidatedCertificate {
  readonly certificate: string;
  readonly key: string;
  /** The PEM CA certificates that clients need, with the certificate's own root first. */
  readonly publishedCas: readonly string[];
  /** The CA certificates that mysqld needs. It rejects a certificate that these do not link to a root. */
  readonly chain: readonly string[];
  readonly notAfter: Date;
}

export interface CertificateProblem {
  /** The problem and its remedy, in complete sentences. */
  readonly problem: string;
}

const SERVER_AUTH_OID = "1.3.6.1.5.5.7.3.1";

export const splitPemCertificates = (pem: string): readonly string[] =>
  (pem.match(/-----BEGIN CERTIFICATE-----[^-]+-----END CERTIFICATE-----/g) ?? []).map((one) =>
    one.replaceAll("\r", ""),
  );

/** Joins certificates into one PEM file without duplicates. */
export const joinPemCertificates = (certificates: readonly string[]): string =>
  `${[...new Set(certificates)].join("\n")}\n`;

export function validateExternalCertificate(
  data: ExternalCertificateInput,
  expected: CertificateRequirements,
): ValidatedCertificate | CertificateProblem {
  const { source, certificate, key, authority, caLocation = "ca.crt" } = data;
  const [leaf, ...others] = parseCertificates(certificate);
  if (leaf === undefined)
    return buildProblem(
      source,
      "tls.crt contains no certificate",
      "Store the PEM certificate there, followed by any intermediate certificates.",
    );
  const problem = checkKey(key, leaf) ?? checkUsageAndNames(leaf, expected);
  if (problem) return buildProblem(source, ...problem);
  const known = parseCertificates(authority);
  const { path, withoutIssuer } = buildChain(leaf, [...others, ...known], expected.publicAuthorities);
  if (withoutIssuer !== undefined)
    return buildProblem(
      source,
      `the certificate chain is missing the issuer of ${formatSubject(withoutIssuer)}`,
      `Add the certificate of ${oneLine(withoutIssuer.issuer)} to ${caLocation}.`,
    );
  const dateProblem = [leaf, ...path]
    .map((one) => checkValidityPeriod(one, expected.now))
    .find((one) => one !== undefined);
  if (dateProblem) return buildProblem(source, ...dateProblem);
  const root = path.at(-1) ?? leaf;
  const clients = [root, ...known].map(toPem);
  return {
    certificate: joinPemCertificates([leaf, ...others].map(toPem)),
    key,
    publishedCas: [...new Set(clients)],
    chain: [...new Set([...path.map(toPem), ...clients])],
    notAfter: [leaf, ...path].map(getExpiry).reduce((a, b) => (a < b ? a : b)),
  };
}

type ProblemWithRemedy = readonly [what: string, remedy: string];

const buildProblem = (from: string, what: string, remedy: string): CertificateProblem => ({
  problem: `${from}: ${what}. ${remedy}`,
});

function parseCertificates(pem: string): X509Certificate[] {
  return splitPemCertificates(pem).flatMap((one) => {
    try {
      return [new X509Certificate(one)];
    } catch {
      return [];
    }
  });
}

function checkKey(pem: string, leaf: X509Certificate): ProblemWithRemedy | undefined {
  let key: KeyObject;
  try {
    key = createPrivateKey(pem);
  } catch {
    return ["tls.key contains no readable private key", "Store the key in PEM format without a passphrase."];
  }
  return leaf.checkPrivateKey(key)
    ? undefined
    : ["tls.key does not match the certificate in tls.crt", "Store a matching certificate and key."];
}

/** Checks that clients would accept the certificate for this server. */
function checkUsageAndNames(
  leaf: X509Certificate,
  { names }: CertificateRequirements,
): ProblemWithRemedy | undefined {
  const { keyUsage } = leaf as { readonly keyUsage?: readonly string[] };
  if (keyUsage !== undefined && !keyUsage.includes(SERVER_AUTH_OID))
    return [
      "the certificate does not allow server authentication",
      "Request a certificate with the serverAuth extended key usage.",
    ];
  const missing = names.filter(
    (name) => (isIP(name) === 0 ? leaf.checkHost(name) : leaf.checkIP(name)) === undefined,
  );
  if (missing.length === 0) return undefined;
  return [
    `the certificate is not valid for ${missing.join(", ")}`,
    "Request a certificate that includes every listed name, or set spec.tls.sans to the names that clients use.",
  ];
}

function checkValidityPeriod(certificate: X509Certificate, now: Date): ProblemWithRemedy | undefined {
  const begin = new Date(certificate.validFrom);
  if (now < begin)
    return [
      `${formatSubject(certificate)} is not valid before ${begin.toISOString()}`,
      "It will be used from that time.",
    ];
  const end = getExpiry(certificate);
  return now < end
    ? undefined
    : [`${formatSubject(certificate)} expired at ${end.toISOString()}`, "Renew it."];
}

/** Follows the issuers up to a root. `withoutIssuer` is the certificate at which the chain breaks. */
function buildChain(
  leaf: X509Certificate,
  others: readonly X509Certificate[],
  publicAuthorities: readonly string[],
): { readonly path: readonly X509Certificate[]; readonly withoutIssuer?: X509Certificate } {
  const path: X509Certificate[] = [];
  for (let current = leaf; !isSelfSigned(current);) {
    const isNext = (one: X509Certificate): boolean => !path.includes(one) && isSignedBy(current, one);
    const signer = others.find(isNext) ?? parseCertificates(publicAuthorities.join("\n")).find(isNext);
    if (signer === undefined) return { path, withoutIssuer: current };
    path.push(signer);
    current = signer;
  }
  return { path };
}

const isSignedBy = (one: X509Certificate, signer: X509Certificate): boolean =>
  one.checkIssued(signer) && one.verify(signer.publicKey);

/**
 * Avoids `checkIssued`, which requires a signing key usage that a self-signed server certificate may not
 * have.
 */
const isSelfSigned = (one: X509Certificate): boolean =>
  one.subject === one.issuer && one.verify(one.publicKey);

const getExpiry = ({ validTo }: X509Certificate): Date => new Date(validTo);
const toPem = (certificate: X509Certificate): string => certificate.toString().trim();
const oneLine = (name: string): string => name.split("\n").join(", ");
const formatSubject = ({ subject }: X509Certificate): string => oneLine(subject || "the certificate");
