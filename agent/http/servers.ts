/**
 * Listens on the agent's two ports. The API port requires mutual TLS, so a client without a certificate from
 * the cluster's CA never reaches the HTTP layer.
 */
import * as http from "node:http";
import * as https from "node:https";
import type { Server, Socket } from "node:net";
import type { TLSSocket } from "node:tls";
import type { Express } from "express";
import { identityProblem, type CertificateSource, type Peers } from "../peers";
import { WIRE_FROM, WIRE_PROTOCOL } from "../peers/wire";
import type { IsAgent } from "./apps";
import { boundStrangers } from "./strangers";

export interface Listening {
  readonly port: number;
  /** Closes the listener and its connections. */
  close(): Promise<void>;
}

export interface ListenOptions {
  /** Defaults to all addresses. */
  readonly host?: string;
  /** 0 selects any free port. */
  readonly port: number;
}

/** Authenticates and accepts upgraded connections from peers (peers/wire.ts). */
export interface Wires {
  readonly isAgent: IsAgent;
  readonly peers: Pick<Peers, "accept">;
}

/** The timeout for request headers and idle connections on the unauthenticated port. */
const PLAIN_MS = 5_000;
const HANDSHAKE_MS = 5_000;

/**
 * A follower's connections are idle between elections, so this must exceed the peers' ping interval of 5 s.
 */
const KEEP_ALIVE_MS = 60_000;

/** Serves port 9443. Renewed certificates apply to new connections. */
export async function listenSecure(
  app: Express,
  certificates: CertificateSource,
  { wires, ...options }: ListenOptions & { readonly wires?: Wires },
): Promise<Listening> {
  const tls = { ...certificates.current(), minVersion: "TLSv1.2" } as const;
  const strict = { requestCert: true, rejectUnauthorized: true, handshakeTimeout: HANDSHAKE_MS };
  const server = https.createServer({ ...tls, ...strict }, app);
  boundStrangers(server, { authenticatedEvent: "secureConnection" });
  certificates.onChange((next) => server.setSecureContext({ ...next, minVersion: "TLSv1.2" }));
  server.on("secureConnection", (socket) => socket.setNoDelay(true));
  if (wires) acceptWires(server, wires);
  return listen(server, options, KEEP_ALIVE_MS);
}

function acceptWires(server: https.Server, { isAgent, peers }: Wires): void {
  server.on("upgrade", (request: http.IncomingMessage, socket: Socket) => {
    const { upgrade, [WIRE_FROM]: from } = request.headers;
    socket.setTimeout(KEEP_ALIVE_MS, () => socket.destroy());
    if (upgrade === WIRE_PROTOCOL && typeof from === "string" && isAgent(request)) peers.accept(from, socket);
    else socket.on("error", () => undefined).end("HTTP/1.1 403 Forbidden\r\nConnection: close\r\n\r\n");
  });
}

/** Serves port 8080. */
export function listenPlain(app: Express, options: ListenOptions): Promise<Listening> {
  const server = http.createServer({ connectionsCheckingInterval: 1_000, requestTimeout: 2 * PLAIN_MS }, app);
  boundStrangers(server, {});
  return listen(server, options, PLAIN_MS);
}

/** Checks, once per connection, that the client certificate has one of `hosts` as a SAN. */
export function agentChecker(hosts: () => readonly string[]): IsAgent {
  const known = new WeakMap<TLSSocket, boolean>();
  return (request) => {
    const socket = request.socket as TLSSocket;
    const cached = known.get(socket);
    if (cached !== undefined) return cached;
    const fits = socket.authorized && identityProblem(hosts(), socket.getPeerCertificate()) === undefined;
    known.set(socket, fits);
    return fits;
  };
}

function listen(
  server: (http.Server | https.Server) & Server,
  { host, port }: ListenOptions,
  idleMs: number,
): Promise<Listening> {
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
