/** A small single-user HTTP server on the loopback interface. */
import { randomBytes } from "node:crypto";
import { createServer, type IncomingMessage, type ServerResponse } from "node:http";
import type { AddressInfo } from "node:net";
import { EXIT, Failure, failureOf } from "../../plugin/frame/failure";
import type { PageFiles, Refused } from "../model/wire";
import { withRemedy } from "../model/refusal";
import { addressOf, admit, type Entrance } from "./entrance";

/** Forbids content from other hosts, inline code and framing. */
const POLICY =
  "default-src 'none'; script-src 'self'; style-src 'self'; img-src 'self' data:; connect-src 'self'; base-uri 'none'; form-action 'none'; frame-ancestors 'none'";

const HEADERS = {
  "content-security-policy": POLICY,
  "cache-control": "no-store",
  "referrer-policy": "no-referrer",
  "x-content-type-options": "nosniff",
  "cross-origin-resource-policy": "same-origin",
  "cross-origin-opener-policy": "same-origin",
};

/** A request body holds only the fields of a form. */
const MOST_BYTES = 256 * 1024;

/** Handles an API request. Returns undefined for an unknown path. */
export type Answering = (path: string, query: URLSearchParams, body?: unknown) => Promise<object> | undefined;

export interface Serving {
  /** The login URL to print for the user. */
  readonly address: string;
  /** The single-use login URL for the command that opens the browser. */
  readonly opening: string;
  close(): Promise<void>;
}

/** @param port 0 selects a free port */
export async function serve(files: PageFiles, answering: Answering, port = 0): Promise<Serving> {
  const [room, key, token, once] = [secret(), secret(), secret(), secret()];
  const entrance = { port, room, key, token, once };
  const house: House = { entrance, files, answering };
  const server = createServer((request, response) => {
    answer({ request, response }, house).catch((error: unknown) =>
      tell(response, statusOf(error), refusedBy(error)),
    );
  });
  await new Promise<void>((listening, failed) => {
    server.once("error", failed).listen(port, "127.0.0.1", listening);
  });
  entrance.port = (server.address() as AddressInfo).port;
  return {
    address: addressOf(entrance, token),
    opening: addressOf(entrance, once),
    close: () =>
      new Promise((closed) => {
        server.close(() => closed());
        server.closeAllConnections();
      }),
  };
}

const secret = (): string => randomBytes(24).toString("base64url");

interface Exchange {
  readonly request: IncomingMessage;
  readonly response: ServerResponse;
}

interface House {
  readonly entrance: { -readonly [part in keyof Entrance]: Entrance[part] };
  readonly files: PageFiles;
  readonly answering: Answering;
}

async function answer({ request, response }: Exchange, house: House): Promise<void> {
  const { method = "GET", url = "/", headers } = request;
  const admission = admit({ method, url, headers }, house.entrance);
  if (admission.is === "out") return send(response, 403, "text/plain", `${admission.why}\n`);
  if (admission.is === "entering") {
    if (admission.isSpent) delete house.entrance.once;
    response.setHeader("set-cookie", admission.cookie);
    response.setHeader("location", admission.location);
    return send(response, 303, "text/plain", "");
  }
  const { path, query } = admission;
  const file = method === "GET" ? house.files[path === "" ? "index.html" : path] : undefined;
  if (file) return send(response, 200, file.type, file.text);
  const body = method === "POST" ? await read(request) : undefined;
  const told = await house.answering(path, query, body);
  if (told === undefined) throw new Failure("page not found", EXIT.absent);
  tell(response, 200, told);
}

async function read(request: IncomingMessage): Promise<unknown> {
  const parts: Buffer[] = [];
  let length = 0;
  for await (const part of request as AsyncIterable<Buffer>) {
    length += part.length;
    if (length > MOST_BYTES) throw new Failure("the request body is too large", EXIT.usage);
    parts.push(part);
  }
  try {
    return JSON.parse(Buffer.concat(parts).toString("utf8")) as unknown;
  } catch {
    throw new Failure("the request body is not valid JSON", EXIT.usage);
  }
}

function statusOf(error: unknown): number {
  const { exit } = failureOf(error);
  if (exit === EXIT.forbidden) return 403;
  if (exit === EXIT.absent) return 404;
  return exit === EXIT.away ? 503 : 400;
}

const refusedBy = (error: unknown): Refused => {
  const { message, exit } = failureOf(error);
  return { refused: withRemedy(message), forbidden: exit === EXIT.forbidden };
};

const tell = (response: ServerResponse, status: number, told: object): void =>
  send(response, status, "application/json", JSON.stringify(told));

function send(response: ServerResponse, status: number, type: string, text: string): void {
  if (response.headersSent) return void response.destroy();
  response.writeHead(status, { ...HEADERS, "content-type": `${type}; charset=utf-8` }).end(text);
}
