/** Certificate lifetimes, and when a certificate must be renewed. */
import type { CertificateInfo } from "./certificates";

const DAY_MS = 86_400_000;

/** The CA lives much longer than its leaf certificates, because rotating it is a separate operation. */
export const CA_VALIDITY_DAYS = 3650;
/** Certificates are backdated to allow for clock skew between nodes. */
const BACKDATE_MS = 5 * 60_000;
/**
 * Agents load a renewed certificate immediately, so one that is not yet valid would block all connections.
 */
export const MEMBER_CERTIFICATE_BACKDATE_MS = DAY_MS;

export interface CertificateValidity {
  readonly notBefore: Date;
  readonly notAfter: Date;
}

export const computeValidityFromDays = (
  days: number,
  now: Date,
  backdateMs = BACKDATE_MS,
): CertificateValidity => computeValidityFromMs(days * DAY_MS, now, backdateMs);

export function computeValidityFromMs(ms: number, now: Date, backdateMs = BACKDATE_MS): CertificateValidity {
  return { notBefore: new Date(now.getTime() - backdateMs), notAfter: new Date(now.getTime() + ms) };
}

/** The renewal reason for a certificate that only strict clients reject. */
export const MISSING_KEY_IDENTIFIERS = "without key identifiers";

/** Returns undefined if the certificate does not need to be renewed. */
export function findCertificateRenewalReason(
  info: CertificateInfo | undefined,
  requiredNames: readonly string[],
  { now, renewBeforeMs }: { readonly now: Date; readonly renewBeforeMs: number },
): "missing" | "untrusted" | "expiring" | "names" | typeof MISSING_KEY_IDENTIFIERS | undefined {
  if (!info) return "missing";
  if (!info.isTrusted) return "untrusted";
  if (info.notAfter.getTime() - now.getTime() < renewBeforeMs) return "expiring";
  const known = new Set(info.subjectAltNames);
  if (!requiredNames.every((name) => known.has(name))) return "names";
  return info.hasKeyIdentifiers ? undefined : MISSING_KEY_IDENTIFIERS;
}
