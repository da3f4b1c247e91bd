/**
 * Identifies the certificate and CA in use. Agents report the digest, and the controller compares it with the
 * Secrets.
 */
import { createHash } from "node:crypto";

export const digestActiveCertificate = (certificate: string | Buffer, authority: string | Buffer): string =>
  createHash("sha256").update(certificate).update("\0").update(authority).digest("hex").slice(0, 16);
