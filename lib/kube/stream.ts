/** Reads streaming responses line by line: watch events and pod logs. */
import type { IncomingMessage } from "node:http";
import type https from "node:https";
import { selectHttpRequestFunction } from "./httpRequest";
import { WatchRejectedError, type KubeWatchEvent, type KubeWatchListener } from "./port";

export interface WatchStreamOptions {
  readonly action: string;
  readonly listener: KubeWatchListener;
  /**
   * The stream ends after this long without an event, so that the caller reopens it and detects a dead
   * connection.
   */
  readonly idleTimeoutMs: number;
}

/** A healthy server sends the response headers immediately, even if it has no events. */
const RESPONSE_TIMEOUT_MS = 30_000;

/**
 * Reads events until the server closes the stream, the stream is idle or the listener's signal is aborted.
 * @throws if the connection breaks.
 */
export function streamWatchEvents(
  url: URL,
  options: https.RequestOptions,
  stream: WatchStreamOptions,
): Promise<void> {
  const { action, listener, idleTimeoutMs } = stream;
  return new Promise((resolve, reject) => {
    const request = selectHttpRequestFunction(url)(url, { ...options, signal: listener.signal });
    const onTimeout = () =>
      request.destroy(new Error(`${action}: no response within ${RESPONSE_TIMEOUT_MS / 1_000} s`));
    let limit = setTimeout(onTimeout, Math.min(RESPONSE_TIMEOUT_MS, idleTimeoutMs));
    request.on("close", () => clearTimeout(limit));
    request.on("error", reject);
    request.on("response", (response) => {
      response.on("error", reject);
      // A connection that breaks in the middle of the response emits only "close".
      response.on("close", () =>
        response.complete ? resolve() : reject(new Error(`${action}: the connection closed unexpectedly`)),
      );
      if (response.statusCode !== 200) {
        reject(new WatchRejectedError(response.statusCode ?? 0, action));
        request.destroy();
        return;
      }
      clearTimeout(limit);
      const onIdle = (): void => {
        resolve();
        request.destroy();
      };
      limit = setTimeout(onIdle, idleTimeoutMs);
      listener.onOpen();
      readLines(response, (line) => {
        limit.refresh();
        try {
          listener.onEvent(JSON.parse(line) as KubeWatchEvent);
        } catch (error) {
          request.destroy(error instanceof Error ? error : new Error(String(error)));
        }
      });
    });
    request.end();
  });
}

/** Receives lines until the server closes the stream or `signal` is aborted. */
export interface TextLineListener {
  onLine(text: string): void;
  readonly signal?: AbortSignal;
}

interface TextStreamOptions {
  readonly listener: TextLineListener;
  readonly createError: (status: number, body: string) => Error;
  /** The request fails after this long without data. 0 disables the limit. */
  readonly idleLimitMs?: number | undefined;
}

/** @throws if the connection breaks, or the error that `createError` builds from an error response. */
export function streamTextLines(
  url: URL,
  options: https.RequestOptions,
  { listener, createError, idleLimitMs = RESPONSE_TIMEOUT_MS }: TextStreamOptions,
): Promise<void> {
  return new Promise((resolve, reject) => {
    const request = selectHttpRequestFunction(url)(url, {
      ...options,
      signal: listener.signal,
      timeout: idleLimitMs,
    });
    if (idleLimitMs > 0)
      request.on("timeout", () =>
        request.destroy(new Error(`no data from ${url.pathname} for ${idleLimitMs / 1_000} s`)),
      );
    const onError = (error: Error): void => (listener.signal?.aborted ? resolve() : reject(error));
    request.on("error", onError);
    request.on("response", (response) => {
      response.on("error", onError);
      const status = response.statusCode ?? 0;
      // The log of an unscheduled pod returns 204.
      if (status === 200 || status === 204) {
        response.on("end", resolve);
        return readLines(response, (line) => listener.onLine(line), { flushAtEnd: true });
      }
      const lines: string[] = [];
      readLines(response, (line) => lines.push(line), { flushAtEnd: true });
      response.on("end", () => reject(createError(status, lines.join("\n"))));
    });
    request.end();
  });
}

/**
 * `flushAtEnd` delivers an unterminated last line. That suits text, but in a watch it would be half an event.
 */
function readLines(
  response: IncomingMessage,
  onLine: (line: string) => void,
  { flushAtEnd = false } = {},
): void {
  let rest = "";
  response.setEncoding("utf8");
  response.on("data", (chunk: string) => {
    const lines = (rest + chunk).split("\n");
    rest = lines.pop() ?? "";
    for (const line of lines) if (line !== "") onLine(line);
  });
  response.on("end", () => {
    if (flushAtEnd && rest !== "") onLine(rest);
  });
}
