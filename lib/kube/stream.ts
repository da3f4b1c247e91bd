/** Reads streaming responses line by line: watch events and pod logs. */
import type { IncomingMessage } from "node:http";
import type https from "node:https";
import { selectHttpRequestFunction } from "./httpRequest";
import { WatchRejectedError, type KubeWatchEvent, type KubeWatchListener } from "./port";

export interface WatchStreamOptions {
  readonly what: string;
  readonly heard: KubeWatchListener;
  /**
   * The stream ends after this long without an event, so that the caller reopens it and detects a dead
   * connection.
   */
  readonly silenceMs: number;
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
  const { what, heard, silenceMs } = stream;
  return new Promise((resolve, reject) => {
    const request = selectHttpRequestFunction(url)(url, { ...options, signal: heard.signal });
    const onTimeout = () =>
      request.destroy(new Error(`${what}: no response within ${RESPONSE_TIMEOUT_MS / 1_000} s`));
    let limit = setTimeout(onTimeout, Math.min(RESPONSE_TIMEOUT_MS, silenceMs));
    request.on("close", () => clearTimeout(limit));
    request.on("error", reject);
    request.on("response", (response) => {
      response.on("error", reject);
      // A connection that breaks in the middle of the response emits only "close".
      response.on("close", () =>
        response.complete ? resolve() : reject(new Error(`${what}: the connection closed unexpectedly`)),
      );
      if (response.statusCode !== 200) {
        reject(new WatchRejectedError(response.statusCode ?? 0, what));
        request.destroy();
        return;
      }
      clearTimeout(limit);
      const onIdle = (): void => {
        resolve();
        request.destroy();
      };
      limit = setTimeout(onIdle, silenceMs);
      heard.open();
      readLines(response, (line) => {
        limit.refresh();
        try {
          heard.event(JSON.parse(line) as KubeWatchEvent);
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
  line(text: string): void;
  readonly signal?: AbortSignal;
}

interface TextStreamOptions {
  readonly heard: TextLineListener;
  readonly refused: (status: number, body: string) => Error;
  /** The request fails after this long without data. 0 disables the limit. */
  readonly idleLimitMs?: number | undefined;
}

/** @throws if the connection breaks, or the error that `refused` builds from an error response. */
export function streamTextLines(
  url: URL,
  options: https.RequestOptions,
  { heard, refused, idleLimitMs = RESPONSE_TIMEOUT_MS }: TextStreamOptions,
): Promise<void> {
  return new Promise((resolve, reject) => {
    const request = selectHttpRequestFunction(url)(url, {
      ...options,
      signal: heard.signal,
      timeout: idleLimitMs,
    });
    if (idleLimitMs > 0)
      request.on("timeout", () =>
        request.destroy(new Error(`no data from ${url.pathname} for ${idleLimitMs / 1_000} s`)),
      );
    const ended = (error: Error): void => (heard.signal?.aborted ? resolve() : reject(error));
    request.on("error", ended);
    request.on("response", (response) => {
      response.on("error", ended);
      const status = response.statusCode ?? 0;
      // The log of an unscheduled pod returns 204.
      if (status === 200 || status === 204) {
        response.on("end", resolve);
        return readLines(response, (line) => heard.line(line), { flushAtEnd: true });
      }
      const lines: string[] = [];
      readLines(response, (line) => lines.push(line), { flushAtEnd: true });
      response.on("end", () => reject(refused(status, lines.join("\n"))));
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
