/** An HTTPS proxy that injects network and overload faults between the controller and the API server. */
import { readFileSync } from "node:fs";
import { Agent, createServer, request, type Server } from "node:https";
import type { IncomingMessage, ServerResponse } from "node:http";
import type { AddressInfo, Socket } from "node:net";
import { pkiIn } from "../../sandbox/pki";
import type { ApiServer } from "../../testkit/apiserver/start";

export type Fault =
  | { readonly status: number; readonly retryAfterSeconds?: number }
  | { readonly delayMs: number }
  /** Closes the connection without a response. */
  | { readonly cut: true };

export interface Asked {
  readonly at: number;
  readonly method: string;
  readonly path: string;
  readonly watch: boolean;
  /** True if the request came from the controller's Kubernetes client rather than Pepr's. */
  readonly ours: boolean;
  readonly fault?: Fault;
}

export class ChaosProxy {
  /** Chooses the fault for a request, or returns undefined to forward it unchanged. */
  fault: (asked: Omit<Asked, "fault">) => Fault | undefined = () => undefined;
  readonly asked: Asked[] = [];
  /** The number of connections refused during simulated outages. */
  refused = 0;
  private away = false;
  private readonly sockets = new Set<Socket>();
  /** Maps each open watch to whether it belongs to the controller's client. */
  private readonly watches = new Map<ServerResponse, boolean>();
  private readonly upstream: Agent;

  private constructor(
    private readonly server: Server,
    private readonly target: URL,
    ca: string,
  ) {
    this.upstream = new Agent({ ca, keepAlive: true });
    server.on("request", (asking: IncomingMessage, answer: ServerResponse) => this.handle(asking, answer));
    server.on("connection", (socket: Socket) => this.connected(socket));
    server.on("tlsClientError", () => undefined); // The proxy causes these errors itself.
  }

  /** Listens on a free loopback port with the API server's own certificate. */
  static async start(api: ApiServer): Promise<ChaosProxy> {
    const files = pkiIn(api.directory);
    const read = (file: string): string => readFileSync(file, "utf8");
    const server = createServer({ cert: read(files.cert("apiserver")), key: read(files.key("apiserver")) });
    await new Promise<void>((resolve) => server.listen(0, "127.0.0.1", resolve));
    return new ChaosProxy(server, new URL(api.url), read(files.cert("ca")));
  }

  get url(): string {
    return `https://127.0.0.1:${(this.server.address() as AddressInfo).port}`;
  }

  /** Simulates an API server outage: refuses new connections and closes existing ones. */
  setAway(away: boolean): void {
    this.away = away;
    if (away) this.sockets.forEach((socket) => socket.destroy());
  }

  /** Drops every open watch and returns their number. */
  dropWatches(): number {
    const count = this.watches.size;
    this.watches.forEach((_, answer) => answer.destroy());
    return count;
  }

  /** The number of watches that the controller's client has open. */
  get watching(): number {
    return [...this.watches.values()].filter((ours) => ours).length;
  }

  /** Returns the requests of the controller's client since a time (epoch ms). */
  ours(since: number): Asked[] {
    return this.asked.filter(({ at, ours }) => ours && at >= since);
  }

  close(): void {
    this.sockets.forEach((socket) => socket.destroy());
    this.server.close();
    this.upstream.destroy();
  }

  private connected(socket: Socket): void {
    if (this.away) {
      this.refused += 1;
      socket.destroy();
      return;
    }
    this.sockets.add(socket);
    socket.on("error", () => undefined);
    socket.on("close", () => this.sockets.delete(socket));
  }

  private handle(asking: IncomingMessage, answer: ServerResponse): void {
    const { method = "", url = "" } = asking;
    const seen = {
      at: Date.now(),
      method,
      path: url,
      watch: /[?&]watch=(true|1)/.test(url),
      ours: asking.headers["user-agent"] === "porpoise",
    };
    const fault = this.fault(seen);
    this.asked.push({ ...seen, ...(fault && { fault }) });
    asking.on("error", () => answer.destroy());
    if (fault && "cut" in fault) answer.destroy();
    else if (fault && "status" in fault) refuse(asking, answer, fault);
    else setTimeout(() => this.pass(asking, answer, seen), fault?.delayMs ?? 0);
  }

  private pass(
    asking: IncomingMessage,
    answer: ServerResponse,
    { watch, ours }: Pick<Asked, "watch" | "ours">,
  ): void {
    const { hostname, port } = this.target;
    const headers = { ...asking.headers, host: this.target.host };
    const options = {
      hostname,
      port,
      path: asking.url,
      method: asking.method,
      headers,
      agent: this.upstream,
    };
    const passed = request(options, (back) => {
      answer.writeHead(back.statusCode ?? 502, back.headers);
      answer.flushHeaders();
      back.on("error", () => answer.destroy());
      back.pipe(answer);
    });
    passed.on("error", () => answer.destroy());
    if (watch) this.watches.set(answer, ours);
    answer.on("close", () => {
      this.watches.delete(answer);
      passed.destroy();
    });
    asking.pipe(passed);
  }
}

/** Responds with a Status object, as the API server does. */
function refuse(
  asking: IncomingMessage,
  answer: ServerResponse,
  { status, retryAfterSeconds }: Extract<Fault, { status: number }>,
): void {
  const reason = { 409: "Conflict", 429: "TooManyRequests", 500: "InternalError" }[status] ?? "Unknown";
  const body = {
    kind: "Status",
    apiVersion: "v1",
    status: "Failure",
    code: status,
    reason,
    message: "chaos",
  };
  const retry = retryAfterSeconds === undefined ? {} : { "retry-after": String(retryAfterSeconds) };
  asking.resume();
  asking.on("end", () => {
    answer.writeHead(status, { "content-type": "application/json", ...retry });
    answer.end(JSON.stringify(body));
  });
}
