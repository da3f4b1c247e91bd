/** A TCP relay between two members. It forwards requests unchanged, and a subclass controls the responses. */
import { once } from "node:events";
import { connect, createServer, type AddressInfo, type Socket } from "node:net";

export interface MemberRelayOptions {
  /** The destination. The relay listens on the same host, so that the certificate stays valid. */
  readonly destination: { readonly host: string; readonly port: number };
  /** The source address, by which members identify each other. */
  readonly sourceAddress: string;
}

export abstract class MemberRelay {
  private readonly server = createServer((client) => this.relayConnection(client));
  private readonly sockets = new Set<Socket>();

  protected constructor(private readonly options: MemberRelayOptions) {}

  protected abstract forwardResponses(upstream: Socket, client: Socket): void;

  protected async listen(): Promise<this> {
    this.server.listen({ host: this.options.destination.host, port: 0 });
    await once(this.server, "listening");
    return this;
  }

  /** The address to connect to in place of the destination. */
  get address(): { readonly host: string; readonly port: number } {
    return { host: this.options.destination.host, port: (this.server.address() as AddressInfo).port };
  }

  /** Closes the current connections but keeps accepting new ones. */
  reset(): void {
    for (const end of this.sockets) end.destroy();
  }

  close(): void {
    this.server.close();
    this.reset();
  }

  private relayConnection(client: Socket): void {
    const { destination, sourceAddress } = this.options;
    const upstream = connect({ ...destination, localAddress: sourceAddress });
    client.pipe(upstream);
    this.forwardResponses(upstream, client);
    for (const [end, other] of [
      [client, upstream],
      [upstream, client],
    ] as const) {
      this.sockets.add(end);
      end.on("error", () => undefined);
      end.on("close", () => {
        this.sockets.delete(end);
        other.destroy();
      });
    }
  }
}
