/** The TLS settings of connections to an external server, and the remedies for failed handshakes. */
import { constants } from "node:crypto";
import { readFile } from "node:fs/promises";
import type { SslOptions } from "mysql2/promise";
import type { ExternalServerConfig } from "../../api/wire/externalServer";

/**
 * Community builds before MySQL 5.7.28 use yaSSL, which stops at TLS 1.1 and lacks secure renegotiation.
 * OpenSSL accepts the signatures of those protocol versions only at security level 0.
 */
const LEGACY_TLS_OPTIONS = {
  minVersion: "TLSv1",
  ciphers: "HIGH:!aNULL:@SECLEVEL=0",
  secureOptions: constants.SSL_OP_LEGACY_SERVER_CONNECT,
} as const;

/** ER_SECURE_TRANSPORT_REQUIRED and ER_ACCESS_DENIED_ERROR, which an account with REQUIRE SSL also gets. */
const TLS_REQUIRED_ERRNO = 3159;
const ACCESS_DENIED_ERRNO = 1045;

/** Returns undefined for an unencrypted connection. No mode falls back to one. */
export async function buildSourceTlsOptions({
  tlsMode,
  verify,
  ca,
}: ExternalServerConfig): Promise<SslOptions | undefined> {
  if (tlsMode === "disabled") return undefined;
  return {
    rejectUnauthorized: verify !== "none",
    verifyIdentity: verify === "identity",
    ...(ca !== undefined && { ca: await readFile(ca) }),
    ...(tlsMode === "legacy" && LEGACY_TLS_OPTIONS),
  };
}

/** Returns the cause and remedy of a connection error that `tls.mode` can explain, without a full stop. */
export function explainSourceTlsError(
  error: unknown,
  { tlsMode }: Pick<ExternalServerConfig, "tlsMode">,
): string | undefined {
  if (!(error instanceof Error)) return undefined;
  // OpenSSL sets `library` for protocol errors, but not for an untrusted certificate.
  const { code, errno, library, reason } = error as NodeJS.ErrnoException & {
    library?: string;
    reason?: string;
  };
  if (code === "HANDSHAKE_NO_SSL_SUPPORT")
    return "the source does not support TLS. On a trusted network or through a tunnel, set tls.mode: disabled. Otherwise enable TLS on the source, and enable its binary log in the same restart";
  if (code === "HANDSHAKE_SSL_ERROR" && library !== undefined)
    return tlsMode === "legacy"
      ? `the TLS handshake failed (${reason}). Check the source's TLS settings or, on a trusted network, set tls.mode: disabled`
      : `the TLS handshake failed (${reason}). If the source supports only TLS 1.0 or 1.1, as MySQL before 5.7.28 often does, set tls.mode: legacy`;
  if (tlsMode !== "disabled") return undefined;
  if (errno === TLS_REQUIRED_ERRNO) return "the source requires TLS. Remove tls.mode: disabled";
  return errno === ACCESS_DENIED_ERRNO
    ? `${error.message}. Check the password and, because tls.mode is disabled, that the account does not require TLS`
    : undefined;
}
