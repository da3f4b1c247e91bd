/**
 * Which certificates identify an agent: those of the cluster's CA whose SAN names a pod of this cluster in
 * this namespace. The CA may be the user's, and sign for clusters of the same name elsewhere. The TLS layer
 * has checked it already.
 */
import { X509Certificate } from "node:crypto";
import { checkServerIdentity, type PeerCertificate } from "node:tls";
import { AUTHORITY } from "../../api/kinds/names";

/** Asked at every look at mysqld; to read a certificate costs more than the look. */
const known = new WeakMap<Buffer, boolean>();

/** Whether it was made for this cluster, and signs for nothing else (capabilities/tls). */
export function isOwnAuthority(ca: Buffer): boolean {
  const isOwn = known.get(ca) ?? new X509Certificate(ca).subject.startsWith(`CN=${AUTHORITY}`);
  known.set(ca, isOwn);
  return isOwn;
}

/** Undefined when the certificate names one of `hosts`, else why not. */
export function identityProblem(hosts: readonly string[], certificate: PeerCertificate): Error | undefined {
  if (!certificate.subject) return new Error("no certificate shown");
  const problems = hosts.map((host) => checkServerIdentity(host, certificate));
  return problems.includes(undefined) ? undefined : problems[0];
}
