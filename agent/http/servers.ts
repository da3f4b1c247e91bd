/**
 * Listens on the agent's two ports. The API port requires mutual TLS, so a client without a certificate from
 * the cluster's CA never reaches the HTTP layer.
 */
import * as http from "node:http";
import * as https from "node:https";
import type { Server, Socket } from "node:net";
import type { TLSSocket } from "node:tls";
import type { Express } from "express";
import { checkPeerIdentity, type CertificateSource, type PeerNetwork } from "../peers";
import { CALLER_INSTANCE_HEADER, FRAME_CHANNEL_PROTOCOL } from "../peers/frameChannel";
import type { AgentIdentityCheck } from "./apps";
import { limitUnauthenticatedConnections } from "./connectionLimits";

export interface HttpListener {
  readonly port: number;
  close(): Promise<void>;
}

export interface HttpListenOptions {
  /** Defaults to all addresses. */
  readonly host?: string;
  /** 0 selects any free port. */
  readonly port: number;
}

/** Authenticates and accepts upgraded connections from peers (peers/frameChannel.ts). */
export interface PeerConnectionHandlers {
  readonly isAgent: AgentIdentityCheck;
  readonly peers: Pick<PeerNetwork, "accept">;
}

/** The timeout for request headers and idle connections on the unauthenticated port. */
const PLAIN_TIMEOUT_MS = 5_000;
const TLS_HANDSHAKE_TIMEOUT_MS = 5_000;

/**
 * A follower's connections are idle between elections, so this must exceed the peers' ping interval of 5 s.
 */
const KEEP_ALIVE_MS = 60_000;

/** Serves port 9443. Renewed certificates apply to new connections. */
export async function listenWithMutualTls(
  app: Express,
  certificates: CertificateSource,
  { peerHandlers, ...options }: HttpListenOptions & { readonly peerHandlers?: PeerConnectionHandlers },
): Promise<HttpListener> {
  const tls = { ...certificates.current(), minVersion: "TLSv1.2" } as const;
  const strict = { requestCert: true, rejectUnauthorized: true, handshakeTimeout: TLS_HANDSHAKE_TIMEOUT_MS };
  const server = https.createServer({ ...tls, ...strict }, app);
  limitUnauthenticatedConnections(server, { authenticatedEvent: "secureConnection" });
  certificates.onChange((next) => server.setSecureContext({ ...next, minVersion: "TLSv1.2" }));
  server.on("secureConnection", (socket) => socket.setNoDelay(true));
  if (peerHandlers) acceptPeerConnections(server, peerHandlers);
  return listen(server, options, KEEP_ALIVE_MS);
}

function acceptPeerConnections(server: https.Server, { isAgent, peers }: PeerConnectionHandlers): void {
  server.on("upgrade", (request: http.IncomingMessage, socket: Socket) => {
    const { upgrade, [CALLER_INSTANCE_HEADER]: from } = request.headers;
    socket.setTimeout(KEEP_ALIVE_MS, () => socket.destroy());
    if (upgrade === FRAME_CHANNEL_PROTOCOL && typeof from === "string" && isAgent(request))
      peers.accept(from, socket);
    else socket.on("error", () => undefined).end("HTTP/1.1 403 Forbidden\r\nConnection: close\r\n\r\n");
  });
}

/** Serves port 8080. */
export function listenWithoutTls(app: Express, options: HttpListenOptions): Promise<HttpListener> {
  const server = http.createServer(
    { connectionsCheckingInterval: 1_000, requestTimeout: 2 * PLAIN_TIMEOUT_MS },
    app,
  );
  limitUnauthenticatedConnections(server, {});
  return listen(server, options, PLAIN_TIMEOUT_MS);
}

/** Checks, once per connection, that the client certificate has one of `hosts` as a SAN. */
export function createAgentIdentityCheck(hosts: () => readonly string[]): AgentIdentityCheck {
  const known = new WeakMap<TLSSocket, boolean>();
  return (request) => {
    const socket = request.socket as TLSSocket;
    const cached = known.get(socket);
    if (cached !== undefined) return cached;
    const isTrusted =
      socket.authorized && checkPeerIdentity(hosts(), socket.getPeerCertificate()) === undefined;
    known.set(socket, isTrusted);
    return isTrusted;
  };
}

function listen(
  server: (http.Server | https.Server) & Server,
  { host, port }: HttpListenOptions,
  idleMs: number,
): Promise<HttpListener> {
  server.keepAliveTimeout = idleMs;
  server.headersTimeout = idleMs + 5_000;
  return new Promise((resolve, reject) => {
    server.once("error", reject);
    server.listen({ host, port }, () => {
      server.removeListener("error", reject);
      const address = server.address();
      const actual = typeof address === "object" && address !== null ? address.port : port;
      resolve({ port: actual, close: () => closeServer(server) });
    });
  });
}

function closeServer(server: http.Server | https.Server): Promise<void> {
  return new Promise((resolve) => {
    server.close(() => resolve());
    server.closeAllConnections();
  });
}
