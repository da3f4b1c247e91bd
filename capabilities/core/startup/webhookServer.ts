/**
 * Extends Pepr's HTTPS server (pepr.md, HTTPS server) when it is created (capabilities/core/startup/runtimePatches.ts):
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
import { getErrorMessage } from "../../../utils/errorMessage";

export interface TlsFilePaths {
  readonly certificate: string;
  readonly key: string;
}

/** Uses the same variables and defaults as Pepr. */
export function getWebhookTlsPaths(environment: Readonly<Record<string, string | undefined>>): TlsFilePaths {
  return {
    certificate: environment["SSL_CERT_PATH"] ?? "/etc/certs/tls.crt",
    key: environment["SSL_KEY_PATH"] ?? "/etc/certs/tls.key",
  };
}

/** Defaults to Pepr's port. */
export const getWebhookPort = (environment: Readonly<Record<string, string | undefined>>): number =>
  Number(environment["PORPOISE_WEBHOOK_PORT"] ?? 3000);

export interface WebhookServerOptions {
  readonly tlsFiles: TlsFilePaths;
  /**
   * The poll interval for the files. The kubelet swaps a symlink, which file watches miss on some file
   * systems.
   */
  readonly pollIntervalMs: number;
  /** The time from SIGTERM until new connections are refused. */
  readonly drainMs: number;
  /** Receives each newly loaded certificate, or the error that prevents loading it. */
  readonly onReload: (event: { readonly certificate: string } | { readonly error: string }) => void;
}

/** A Service normally drops a terminating pod within two seconds, but a loaded sandbox takes longer. */
export const WEBHOOK_DRAIN_MS = 8_000;
export const CERTIFICATE_POLL_MS = 5_000;
/** No request outlasts the webhook timeout of 10 s. */
const MAX_REQUEST_MS = 10_000;

export interface WebhookServerHandle {
  readonly server: Server;
  /** Returns the current serving certificate, as PEM. */
  certificate(): string;
  draining(): boolean;
}

/** `serverOptions` are the options that `server` was created with. */
export function extendWebhookServer(
  server: Server,
  serverOptions: ServerOptions,
  options: WebhookServerOptions,
): WebhookServerHandle {
  server.keepAliveTimeout = 90_000;
  server.headersTimeout = 95_000;
  const certificate = reloadCertificateOnChange(server, serverOptions, options);
  return { server, certificate, draining: drainBeforeClose(server, options.drainMs) };
}

function reloadCertificateOnChange(
  server: Server,
  serverOptions: ServerOptions,
  { tlsFiles, pollIntervalMs, onReload }: WebhookServerOptions,
) {
  let served = { cert: String(serverOptions.cert ?? ""), key: String(serverOptions.key ?? "") };
  let lastError = "";
  const timer = setInterval(() => {
    try {
      const found = {
        cert: readFileSync(tlsFiles.certificate, "utf8"),
        key: readFileSync(tlsFiles.key, "utf8"),
      };
      if (found.cert === served.cert && found.key === served.key) return;
      // This throws if the Secret changed between the two reads. The next poll then succeeds.
      createSecureContext(found);
      server.setSecureContext(found);
      served = found;
      lastError = "";
      onReload({ certificate: served.cert });
    } catch (error) {
      const text = getErrorMessage(error);
      if (text !== lastError) onReload({ error: text });
      lastError = text;
    }
  }, pollIntervalMs);
  timer.unref();
  server.on("close", () => clearInterval(timer));
  return () => served.cert;
}

/** Delays the first close() by `drainMs`. Responses during that time close their connections. */
function drainBeforeClose(server: Server, drainMs: number): () => boolean {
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
      setTimeout(() => server.closeAllConnections(), MAX_REQUEST_MS).unref();
    }, drainMs);
    return server;
  };
  return () => draining;
}
