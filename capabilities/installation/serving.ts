/**
 * Extends Pepr's HTTPS server (pepr.md, HTTPS server) when it is created (runtime-patches.ts):
 *
 * - Idle connections stay open for 90 s. Node's 5 s is shorter than the API server's timeout, which caused
 * sporadic EOF errors.
 * - A renewed certificate is served as soon as the kubelet updates the files. Pepr reads them only once.
 * - A terminating pod keeps responding until it has left the Service. Pepr closes the port on SIGTERM, which
 * would fail the admission requests that still arrive.
 */
import { readFileSync } from "node:fs";
import type { Server, ServerOptions } from "node:https";
import { createSecureContext } from "node:tls";
import { errorText } from "../../api/kinds/errorText";

/** The files of the mounted Secret. */
export interface Files {
  readonly certificate: string;
  readonly key: string;
}

/** Uses the same variables and defaults as Pepr. */
export function filesOf(environment: Readonly<Record<string, string | undefined>>): Files {
  return {
    certificate: environment["SSL_CERT_PATH"] ?? "/etc/certs/tls.crt",
    key: environment["SSL_KEY_PATH"] ?? "/etc/certs/tls.key",
  };
}

/** Defaults to Pepr's port. */
export const webhookPort = (environment: Readonly<Record<string, string | undefined>>): number =>
  Number(environment["PORPOISE_WEBHOOK_PORT"] ?? 3000);

export interface ServingOptions {
  readonly files: Files;
  /**
   * The poll interval for the files. The kubelet swaps a symlink, which file watches miss on some file
   * systems.
   */
  readonly lookMs: number;
  /** The time from SIGTERM until new connections are refused. */
  readonly drainMs: number;
  /** Receives each newly loaded certificate, or the error that prevents loading it. */
  readonly told: (event: { readonly certificate: string } | { readonly error: string }) => void;
}

/** A Service normally drops a terminating pod within two seconds, but a loaded sandbox takes longer. */
export const DRAIN_MS = 8_000;
export const LOOK_MS = 5_000;
/** No request outlasts the webhook timeout of 10 s. */
const LAST_ANSWERS_MS = 10_000;

/** The server state that the health checks read. */
export interface Serving {
  readonly server: Server;
  /** Returns the current serving certificate, as PEM. */
  certificate(): string;
  draining(): boolean;
}

/** `serverOptions` are the options that `server` was created with. */
export function improve(server: Server, made: ServerOptions, options: ServingOptions): Serving {
  server.keepAliveTimeout = 90_000;
  server.headersTimeout = 95_000;
  const certificate = followFiles(server, made, options);
  return { server, certificate, draining: drainFirst(server, options.drainMs) };
}

function followFiles(server: Server, made: ServerOptions, { files, lookMs, told }: ServingOptions) {
  let served = { cert: String(made.cert ?? ""), key: String(made.key ?? "") };
  let complaint = "";
  const timer = setInterval(() => {
    try {
      const found = { cert: readFileSync(files.certificate, "utf8"), key: readFileSync(files.key, "utf8") };
      if (found.cert === served.cert && found.key === served.key) return;
      // This throws if the Secret changed between the two reads. The next poll then succeeds.
      createSecureContext(found);
      server.setSecureContext(found);
      served = found;
      complaint = "";
      told({ certificate: served.cert });
    } catch (error) {
      const text = errorText(error);
      if (text !== complaint) told({ error: text });
      complaint = text;
    }
  }, lookMs);
  timer.unref();
  server.on("close", () => clearInterval(timer));
  return () => served.cert;
}

/** Delays the first close() by `drainMs`. Responses during that time close their connections. */
function drainFirst(server: Server, drainMs: number): () => boolean {
  const close = server.close.bind(server);
  let draining = false;
  server.prependListener("request", (_request, response) => {
    if (draining) response.shouldKeepAlive = false;
  });
  server.close = (callback) => {
    if (!server.listening) return close(callback); // Pepr is retrying a port that is in use.
    if (draining) return server;
    draining = true;
    setTimeout(() => {
      close(callback);
      setTimeout(() => server.closeAllConnections(), LAST_ANSWERS_MS).unref();
    }, drainMs);
    return server;
  };
  return () => draining;
}
