/**
 * Plans a certificate change that clients do not notice: publish the new CA, then serve the new certificate,
 * and remove the old CA much later.
 */

/**
 * The time allowed for clients to pick up a new CA. Kubelets deliver a changed Secret within two minutes, and
 * applications reread it periodically.
 */
export const CA_PROPAGATION_MS = 300_000;
/** How long the previous CA stays trusted, for slow clients and for certificates that it signed. */
export const PREVIOUS_CA_RETENTION_MS = 86_400_000;

export interface ServedCertificate {
  readonly certificate: string;
  /** The PEM CA certificates published to clients. */
  readonly publishedCas: readonly string[];
  /** When the certificate or the published CAs last changed, in Unix milliseconds. */
  readonly changedMs: number;
  /** False if the certificate has expired. */
  readonly isValid: boolean;
}

export interface DesiredCertificate {
  readonly certificate: string;
  readonly publishedCas: readonly string[];
}

export type CertificateChangeStep =
  | { readonly do: "nothing" }
  | { readonly do: "wait"; readonly untilMs: number }
  /**
   * The steps publish the new CA, serve the new certificate and forget the old CA, in that order.
   * `publishedCas` lists the active CA first.
   */
  | { readonly do: "publishCa" | "serve" | "forget"; readonly publishedCas: readonly string[] };

export function planCertificateChange(
  served: ServedCertificate,
  next: DesiredCertificate,
  nowMs: number,
): CertificateChangeStep {
  const isKnown = next.publishedCas.every((one) => served.publishedCas.includes(one));
  const all = (first: readonly string[], then: readonly string[]): string[] => [
    ...new Set([...first, ...then]),
  ];
  if (served.certificate !== next.certificate) {
    if (!served.isValid) return { do: "serve", publishedCas: all(next.publishedCas, served.publishedCas) };
    if (!isKnown) return { do: "publishCa", publishedCas: all(served.publishedCas, next.publishedCas) };
    const untilMs = served.changedMs + CA_PROPAGATION_MS;
    return nowMs < untilMs
      ? { do: "wait", untilMs }
      : { do: "serve", publishedCas: all(next.publishedCas, served.publishedCas) };
  }
  if (!isKnown) return { do: "publishCa", publishedCas: all(next.publishedCas, served.publishedCas) };
  const isLonger = served.publishedCas.length > next.publishedCas.length;
  return isLonger && nowMs >= served.changedMs + PREVIOUS_CA_RETENTION_MS
    ? { do: "forget", publishedCas: next.publishedCas }
    : { do: "nothing" };
}
