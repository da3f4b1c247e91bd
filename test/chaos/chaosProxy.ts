/** An HTTPS proxy that injects network and overload faults between the controller and the API server. */
import { readFileSync } from "node:fs";
import { Agent, createServer, request, type Server } from "node:https";
import type { IncomingMessage, ServerResponse } from "node:http";
import type { AddressInfo, Socket } from "node:net";
import { getPkiFilePaths } from "../../sandbox/pki";
import type { TestApiServer } from "../kit/apiserver/start";

export type ApiRequestFault =
  | { readonly status: number; readonly retryAfterSeconds?: number }
  | { readonly delayMs: number }
  /** Closes the connection without a response. */
  | { readonly cut: true };

export interface ProxiedRequest {
  readonly receivedAt: number;
  readonly method: string;
  readonly path: string;
  readonly isWatch: boolean;
  /** True if the request came from the controller's Kubernetes client rather than Pepr's. */
  readonly isFromController: boolean;
  readonly fault?: ApiRequestFault;
}

export class ChaosProxy {
  /** Chooses the fault for a request, or returns undefined to forward it unchanged. */
  chooseFault: (request: Omit<ProxiedRequest, "fault">) => ApiRequestFault | undefined = () => undefined;
  readonly requests: ProxiedRequest[] = [];
  refusedConnections = 0;
  private isOffline = false;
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
    server.on("request", (incoming: IncomingMessage, response: ServerResponse) =>
      this.handle(incoming, response),
    );
    server.on("connection", (socket: Socket) => this.handleConnection(socket));
    server.on("tlsClientError", () => undefined); // The proxy causes these errors itself.
  }

  /** Listens on a free loopback port with the API server's own certificate. */
  static async start(api: TestApiServer): Promise<ChaosProxy> {
    const files = getPkiFilePaths(api.directory);
    const read = (file: string): string => readFileSync(file, "utf8");
    const server = createServer({ cert: read(files.cert("apiserver")), key: read(files.key("apiserver")) });
    await new Promise<void>((resolve) => server.listen(0, "127.0.0.1", resolve));
    return new ChaosProxy(server, new URL(api.url), read(files.cert("ca")));
  }

  get url(): string {
    return `https://127.0.0.1:${(this.server.address() as AddressInfo).port}`;
  }

  /** Simulates an API server outage: refuses new connections and closes existing ones. */
  setOffline(isOffline: boolean): void {
    this.isOffline = isOffline;
    if (isOffline) this.sockets.forEach((socket) => socket.destroy());
  }

  /** Drops every open watch and returns their number. */
  dropWatches(): number {
    const count = this.watches.size;
    this.watches.forEach((_, response) => response.destroy());
    return count;
  }

  get controllerWatchCount(): number {
    return [...this.watches.values()].filter((isFromController) => isFromController).length;
  }

  /** Returns the requests of the controller's client since a time (epoch ms). */
  listControllerRequests(since: number): ProxiedRequest[] {
    return this.requests.filter(
      ({ receivedAt, isFromController }) => isFromController && receivedAt >= since,
    );
  }

  close(): void {
    this.sockets.forEach((socket) => socket.destroy());
    this.server.close();
    this.upstream.destroy();
  }

  private handleConnection(socket: Socket): void {
    if (this.isOffline) {
      this.refusedConnections += 1;
      socket.destroy();
      return;
    }
    this.sockets.add(socket);
    socket.on("error", () => undefined);
    socket.on("close", () => this.sockets.delete(socket));
  }

  private handle(incoming: IncomingMessage, response: ServerResponse): void {
    const { method = "", url = "" } = incoming;
    const seen = {
      receivedAt: Date.now(),
      method,
      path: url,
      isWatch: /[?&]watch=(true|1)/.test(url),
      isFromController: incoming.headers["user-agent"] === "porpoise",
    };
    const fault = this.chooseFault(seen);
    this.requests.push({ ...seen, ...(fault && { fault }) });
    incoming.on("error", () => response.destroy());
    if (fault && "cut" in fault) response.destroy();
    else if (fault && "status" in fault) sendErrorStatus(incoming, response, fault);
    else setTimeout(() => this.forward(incoming, response, seen), fault?.delayMs ?? 0);
  }

  private forward(
    incoming: IncomingMessage,
    response: ServerResponse,
    { isWatch, isFromController }: Pick<ProxiedRequest, "isWatch" | "isFromController">,
  ): void {
    const { hostname, port } = this.target;
    const headers = { ...incoming.headers, host: this.target.host };
    const options = {
      hostname,
      port,
      path: incoming.url,
      method: incoming.method,
      headers,
      agent: this.upstream,
    };
    const forwarded = request(options, (upstreamResponse) => {
      response.writeHead(upstreamResponse.statusCode ?? 502, upstreamResponse.headers);
      response.flushHeaders();
      upstreamResponse.on("error", () => response.destroy());
      upstreamResponse.pipe(response);
    });
    forwarded.on("error", () => response.destroy());
    if (isWatch) this.watches.set(response, isFromController);
    response.on("close", () => {
      this.watches.delete(response);
      forwarded.destroy();
    });
    incoming.pipe(forwarded);
  }
}

/** Responds with a Status object, as the API server does. */
function sendErrorStatus(
  incoming: IncomingMessage,
  response: ServerResponse,
  { status, retryAfterSeconds }: Extract<ApiRequestFault, { status: number }>,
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
  incoming.resume();
  incoming.on("end", () => {
    response.writeHead(status, { "content-type": "application/json", ...retry });
    response.end(JSON.stringify(body));
  });
}
