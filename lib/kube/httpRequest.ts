/**
 * Sends one request to the API server and buffers the response. Time and size are limited, because responses
 * contain tenants' data.
 */
import http, { type IncomingMessage } from "node:http";
import https from "node:https";

export interface KubeHttpResponse {
  readonly status: number;
  readonly body: string;
  readonly retryAfterMs?: number;
  /** Admission warnings, in order. */
  readonly warnings: readonly string[];
}

/** The defaults suit the controller. */
export interface KubeRequestLimits {
  readonly maxBytes?: number;
  /** 0 disables the timeout. */
  readonly timeoutMs?: number;
}

/** Allows for a slow webhook (10 s). Waiting longer is pointless, because the work queue retries. */
const CALL_TIMEOUT_MS = 15_000;
/** No object is this large, and a list that is gets fetched in smaller pages (lists.ts). */
const MAX_RESPONSE_BYTES = 8 * 2 ** 20;

export class ResponseTooLargeError extends Error {
  constructor(maxBytes: number) {
    super(`the response is larger than ${maxBytes / 2 ** 20} MiB`);
    this.name = "ResponseTooLargeError";
  }
}

/** @throws ResponseTooLargeError, or a connection error. */
export function sendKubeRequest(
  url: URL,
  payload: string | undefined,
  options: https.RequestOptions,
  { maxBytes = MAX_RESPONSE_BYTES, timeoutMs = CALL_TIMEOUT_MS }: KubeRequestLimits = {},
): Promise<KubeHttpResponse> {
  return new Promise((resolve, reject) => {
    const request = selectHttpRequestFunction(url)(url, options, (response) => {
      const chunks: Buffer[] = [];
      let size = 0;
      response.on("data", (chunk: Buffer) => {
        chunks.push(chunk);
        size += chunk.length;
        if (size <= maxBytes) return;
        reject(new ResponseTooLargeError(maxBytes));
        request.destroy();
      });
      response.on("error", reject);
      response.on("end", () =>
        resolve({
          status: response.statusCode ?? 0,
          body: Buffer.concat(chunks).toString(),
          retryAfterMs: parseRetryAfterMs(response),
          warnings: parseWarnings(response),
        }),
      );
    });
    const timedOut = (): unknown => request.destroy(new Error("timed out"));
    const limit = timeoutMs === 0 ? undefined : setTimeout(timedOut, timeoutMs);
    request.on("close", () => clearTimeout(limit));
    request.on("error", reject);
    request.end(payload);
  });
}

/** `kubectl proxy` and some local gateways use plain HTTP. */
export const selectHttpRequestFunction = ({ protocol }: URL): typeof https.request =>
  protocol === "http:" ? http.request : https.request;

/** Each header has the form `299 - "text"`, with quotes and backslashes escaped. */
function parseWarnings({ headersDistinct }: IncomingMessage): readonly string[] {
  const quoted = (headersDistinct["warning"] ?? []).flatMap((line) => [
    // Node reads headers as Latin-1.
    ...Buffer.from(line, "latin1")
      .toString()
      .matchAll(/\b299 \S+ "((?:[^"\\]|\\.)*)"/g),
  ]);
  return quoted.map(([, text = ""]) => text.replace(/\\(.)/g, "$1"));
}

/** Kubernetes sends Retry-After, in seconds, with 429 and 503. */
function parseRetryAfterMs({ statusCode, headers }: IncomingMessage): number | undefined {
  const seconds = Number(headers["retry-after"]);
  const isRetryable = statusCode === 429 || statusCode === 503;
  return isRetryable && seconds > 0 ? seconds * 1_000 : undefined;
}
