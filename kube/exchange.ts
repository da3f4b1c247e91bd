/**
 * One request of the API server and its whole answer, with a limit of time and of size: what tenants store
 * comes back in it.
 */
import http, { type IncomingMessage } from "node:http";
import https from "node:https";

export interface Answer {
  readonly status: number;
  readonly body: string;
  readonly retryAfterMs?: number;
  /** What admission said to it, in its order. */
  readonly warnings: readonly string[];
}

/** What an answer may take; without it, what the controller bears. */
export interface Limits {
  readonly mostBytes?: number;
  /** 0 = no limit. */
  readonly timeoutMs?: number;
}

/** Longer than a slow webhook (10 s) is not worth waiting for: the work queue comes again. */
const CALL_TIMEOUT_MS = 15_000;
/** No object is as large; a list that is comes in smaller parts (lists.ts). */
const ANSWER_MAX_BYTES = 8 * 2 ** 20;

/** The answer is larger than one is read. */
export class TooLong extends Error {
  constructor(mostBytes: number) {
    super(`the answer is longer than ${mostBytes / 2 ** 20} MiB`);
    this.name = "TooLong";
  }
}

/** @throws TooLong; any error of the connection */
export function exchange(
  url: URL,
  payload: string | undefined,
  options: https.RequestOptions,
  { mostBytes = ANSWER_MAX_BYTES, timeoutMs = CALL_TIMEOUT_MS }: Limits = {},
): Promise<Answer> {
  return new Promise((resolve, reject) => {
    const request = requestOf(url)(url, options, (response) => {
      const chunks: Buffer[] = [];
      let size = 0;
      response.on("data", (chunk: Buffer) => {
        chunks.push(chunk);
        size += chunk.length;
        if (size <= mostBytes) return;
        reject(new TooLong(mostBytes));
        request.destroy();
      });
      response.on("error", reject);
      response.on("end", () =>
        resolve({
          status: response.statusCode ?? 0,
          body: Buffer.concat(chunks).toString(),
          retryAfterMs: retryAfterMs(response),
          warnings: warningsOf(response),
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

/** `kubectl proxy` and some gateways on the same machine speak without TLS. */
export const requestOf = ({ protocol }: URL): typeof https.request =>
  protocol === "http:" ? http.request : https.request;

/** Each is `299 - "text"`; Kubernetes escapes quotes and backslashes in it. */
function warningsOf({ headersDistinct }: IncomingMessage): readonly string[] {
  const quoted = (headersDistinct["warning"] ?? []).flatMap((line) => [
    // Node reads headers as Latin-1.
    ...Buffer.from(line, "latin1")
      .toString()
      .matchAll(/\b299 \S+ "((?:[^"\\]|\\.)*)"/g),
  ]);
  return quoted.map(([, text = ""]) => text.replace(/\\(.)/g, "$1"));
}

/** Seconds, as Kubernetes sends them with 429 and 503; undefined without. */
function retryAfterMs({ statusCode, headers }: IncomingMessage): number | undefined {
  const seconds = Number(headers["retry-after"]);
  const asksForIt = statusCode === 429 || statusCode === 503;
  return asksForIt && seconds > 0 ? seconds * 1_000 : undefined;
}
