/** Emulates a Service on loopback. A new connection goes to the current endpoint and stays there. */
import { once } from "node:events";
import { connect, createServer, type AddressInfo, type Server, type Socket } from "node:net";

export interface Endpoint {
  readonly host: string;
  readonly port: number;
}

export class Service {
  private readonly ends = new Set<Socket>();
  private readonly server: Server;

  private constructor(private readonly endpoint: () => Promise<Endpoint | undefined>) {
    this.server = createServer((near) => void this.carry(near));
  }

  /** Listens on a free port of `host`. */
  static async open(endpoint: () => Promise<Endpoint | undefined>, host = "127.0.0.1"): Promise<Service> {
    const service = new Service(endpoint);
    service.server.listen({ host, port: 0 });
    await once(service.server, "listening");
    return service;
  }

  get port(): number {
    return (this.server.address() as AddressInfo).port;
  }

  close(): void {
    this.server.close();
    for (const end of this.ends) end.destroy();
  }

  private async carry(near: Socket): Promise<void> {
    this.keep(near);
    const to = await this.endpoint();
    if (to === undefined) return void near.resetAndDestroy();
    const far = connect(to);
    this.keep(far);
    near.on("close", () => far.destroy());
    // As with a real Service, the client is reset immediately if the endpoint refuses the connection.
    far.on("close", (failed) => (failed ? near.resetAndDestroy() : near.destroy()));
    near.pipe(far);
    far.pipe(near);
  }

  private keep(end: Socket): void {
    this.ends.add(end);
    end.setNoDelay(true);
    end.on("error", () => undefined);
    end.on("close", () => this.ends.delete(end));
  }
}
