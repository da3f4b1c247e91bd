/** Checks that a Secret's certificate and private key belong together. */
import { createPrivateKey, hash, X509Certificate } from "node:crypto";
import type { CertificateKeyPair } from "../core/cluster/secrets/certificates";

const MAX_CACHED_PAIRS = 10_000;
/** The digests of matching pairs, so that an idle cluster's keys are not parsed in every reconcile. */
const matchingPairs = new Set<string>();

export function isMatchingKeyPair({ certificate, key }: CertificateKeyPair): boolean {
  const digest = hash("sha256", `${certificate}\0${key}`);
  if (matchingPairs.has(digest)) return true;
  try {
    if (!new X509Certificate(certificate).checkPrivateKey(createPrivateKey(key))) return false;
  } catch {
    return false;
  }
  if (matchingPairs.size >= MAX_CACHED_PAIRS) matchingPairs.clear();
  matchingPairs.add(digest);
  return true;
}
