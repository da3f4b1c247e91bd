/**
 * Sends JSON requests to one server over keep-alive TLS connections. peers/ and publish/ supply the
 * credentials. A request that fails or times out closes its connection, so that a half-open connection is not
 * reused after a network failure.
 */
import type * as https from "node:https";
import { sendHttpsRequest, type HttpsResponse } from "../../utils/httpRequest";

export interface HttpsRequestOptions {
  readonly method: "GET" | "POST" | "PUT" | "PATCH";
  readonly path: string;
  readonly body?: string;
  readonly timeoutMs: number;
  readonly headers?: Readonly<Record<string, string>>;
}

export interface HttpsClient {
  /** @throws Error with a `code`, which is "ETIMEDOUT" for a timeout. */
  request(address: string, options: HttpsRequestOptions): Promise<HttpsResponse>;
  /** Closes all connections. The next request opens a new one. */
  reset(): void;
  close(): void;
}

export interface HttpsClientOptions {
  readonly port: number;
  readonly createHttpsAgent: () => https.Agent;
  /**
   * Whether a failure closes all connections. With a server that gets one request at a time, each dead
   * connection would otherwise cost a timeout. Do not set this for peers: they stall on a busy machine, and
   * new handshakes make that worse.
   */
  readonly resetOnFailure: boolean;
}

const MAX_STALE_RETRIES = 3;

export function createHttpsClient({
  port,
  createHttpsAgent,
  resetOnFailure,
}: HttpsClientOptions): HttpsClient {
  let agent = createHttpsAgent();
  const reset = (): void => {
    agent.destroy();
    agent = createHttpsAgent();
  };
  return {
    async request(address, request) {
      for (let tries = 0; ; tries += 1) {
        const used = agent;
        try {
          return await sendHttpsRequest(used, { ...request, address, port });
        } catch (error) {
          if (resetOnFailure && used === agent) reset();
          // If the server closed an idle connection as the request was written, it received nothing, so the
          // request can be retried on another connection.
          if (!isStaleConnectionError(error) || tries === MAX_STALE_RETRIES) throw error;
        }
      }
    },
    reset,
    close: () => agent.destroy(),
  };
}

function isStaleConnectionError(error: unknown): boolean {
  if (!(error instanceof Error)) return false;
  const { code, reused } = error as Error & { code?: string; reused?: boolean };
  return reused === true && (code === "ECONNRESET" || code === "EPIPE");
}
