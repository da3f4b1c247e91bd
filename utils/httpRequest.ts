/**
 * Sends one HTTPS request. It is used for requests to agents, and for the agents' requests to the API server.
 */
import type { IncomingHttpHeaders } from "node:http";
import * as https from "node:https";
import type { Duplex } from "node:stream";

export interface HttpsResponse {
  readonly status: number;
  readonly body: string;
  readonly headers: IncomingHttpHeaders;
  /** The upgraded connection after status 101. The caller owns it. */
  readonly socket?: Duplex;
}

export interface HttpsRequestOptions {
  readonly address: string;
  readonly port: number;
  readonly method: string;
  readonly path: string;
  /** JSON, unless `headers` say otherwise. */
  readonly body?: string | Buffer;
  readonly timeoutMs: number;
  readonly headers?: Readonly<Record<string, string>>;
  /** The name expected in the server's certificate. Defaults to the setting of `agent`. */
  readonly servername?: string;
  /** The maximum size of the response. */
  readonly maxBytes?: number;
}

const MAX_RESPONSE_BYTES = 4 << 20;

/**
 * Any failure closes the connection.
 * @throws Error with a `code` ("ETIMEDOUT" on timeout), and `reused` set if the connection had been used
 * before.
 */
export function sendHttpsRequest(agent: https.Agent, options: HttpsRequestOptions): Promise<HttpsResponse> {
  const { address, port, method, path, body, timeoutMs, servername, maxBytes = MAX_RESPONSE_BYTES } = options;
  return new Promise((resolve, reject) => {
    const headers = { ...(body === undefined ? {} : jsonHeaders(body)), ...options.headers };
    const request = https.request({ agent, host: address, port, method, path, headers, servername });
    const fail = (error: Error): void => {
      clearTimeout(timer);
      request.destroy();
      reject(Object.assign(error, { reused: request.reusedSocket }));
    };
    const timer = setTimeout(() => fail(createRequestTimeoutError(address, timeoutMs)), timeoutMs);
    request.on("error", fail);
    request.on("socket", (socket) => socket.setNoDelay(true));
    request.on("upgrade", ({ headers: responseHeaders }, socket) => {
      clearTimeout(timer);
      if (!("upgrade" in headers)) socket.destroy();
      resolve({
        status: 101,
        headers: responseHeaders,
        body: "",
        socket: socket.on("error", () => undefined),
      });
    });
    request.on("response", (response) => {
      const chunks: Buffer[] = [];
      let size = 0;
      response.on("error", fail);
      response.on("data", (chunk: Buffer) => {
        size += chunk.length;
        if (size > maxBytes) fail(new Error(`the response from ${address} is too large`));
        chunks.push(chunk);
      });
      response.on("end", () => {
        clearTimeout(timer);
        const { statusCode = 0, headers: responseHeaders } = response;
        resolve({
          status: statusCode,
          headers: responseHeaders,
          body: Buffer.concat(chunks).toString("utf8"),
        });
      });
    });
    request.end(body);
  });
}

function jsonHeaders(body: string | Buffer): Record<string, string> {
  return { "content-type": "application/json", "content-length": String(Buffer.byteLength(body)) };
}

export function createRequestTimeoutError(address: string, timeoutMs: number): Error {
  return Object.assign(new Error(`no response from ${address} within ${Math.round(timeoutMs)} ms`), {
    code: "ETIMEDOUT",
  });
}
