/** Emulates a Service on loopback. A new connection goes to the current endpoint and stays there. */
import { once } from "node:events";
import { connect, createServer, type AddressInfo, type Server, type Socket } from "node:net";

export interface ServiceEndpoint {
  readonly host: string;
  readonly port: number;
}

export class LoopbackService {
  private readonly sockets = new Set<Socket>();
  private readonly server: Server;

  private constructor(private readonly resolveEndpoint: () => Promise<ServiceEndpoint | undefined>) {
    this.server = createServer((client) => void this.forward(client));
  }

  /** Listens on a free port of `host`. */
  static async open(
    endpoint: () => Promise<ServiceEndpoint | undefined>,
    host = "127.0.0.1",
  ): Promise<LoopbackService> {
    const service = new LoopbackService(endpoint);
    service.server.listen({ host, port: 0 });
    await once(service.server, "listening");
    return service;
  }

  get port(): number {
    return (this.server.address() as AddressInfo).port;
  }

  close(): void {
    this.server.close();
    for (const socket of this.sockets) socket.destroy();
  }

  private async forward(client: Socket): Promise<void> {
    this.trackSocket(client);
    const to = await this.resolveEndpoint();
    if (to === undefined) return void client.resetAndDestroy();
    const upstream = connect(to);
    this.trackSocket(upstream);
    client.on("close", () => upstream.destroy());
    // As with a real Service, the client is reset immediately if the endpoint refuses the connection.
    upstream.on("close", (failed) => (failed ? client.resetAndDestroy() : client.destroy()));
    client.pipe(upstream);
    upstream.pipe(client);
  }

  private trackSocket(socket: Socket): void {
    this.sockets.add(socket);
    socket.setNoDelay(true);
    socket.on("error", () => undefined);
    socket.on("close", () => this.sockets.delete(socket));
  }
}
