/**
 * The HTTPS client for one peer. It presents the agents' certificate and requires the peer to present one
 * too.
 */
import * as https from "node:https";
import { createHttpsClient, type HttpsClient } from "../runtime/httpsClient";
import type { CertificateSource } from "./certificates";
import { checkPeerIdentity } from "./identity";

export interface PeerClientOptions {
  readonly port: number;
  readonly certificates: CertificateSource;
  /** The peer's certificate must have one of these subject alternative names. */
  readonly subjectAltNames: readonly string[];
}

/** Call `reset` on the client after the certificates are renewed. */
export function createPeerClient({ port, certificates, subjectAltNames }: PeerClientOptions): HttpsClient {
  const createHttpsAgent = (): https.Agent => {
    const { cert, key, ca } = certificates.current();
    return new https.Agent({
      keepAlive: true,
      maxSockets: 8,
      scheduling: "lifo",
      cert,
      key,
      ca,
      minVersion: "TLSv1.3",
      servername: subjectAltNames[0],
      checkServerIdentity: (_host, certificate) => checkPeerIdentity(subjectAltNames, certificate),
    });
  };
  return createHttpsClient({ port, createHttpsAgent, resetOnFailure: false });
}
