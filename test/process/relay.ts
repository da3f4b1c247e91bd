/** A TCP relay between two members. It forwards requests unchanged, and a subclass controls the responses. */
import { once } from "node:events";
import { connect, createServer, type AddressInfo, type Socket } from "node:net";

export interface RelayOptions {
  /** The destination. The relay listens on the same host, so that the certificate stays valid. */
  readonly to: { readonly host: string; readonly port: number };
  /** The source address, by which members identify each other. */
  readonly from: string;
}

export abstract class Relay {
  private readonly server = createServer((near) => this.carry(near));
  private readonly ends = new Set<Socket>();

  protected constructor(private readonly options: RelayOptions) {}

  protected abstract passBack(far: Socket, near: Socket): void;

  protected async listen(): Promise<this> {
    this.server.listen({ host: this.options.to.host, port: 0 });
    await once(this.server, "listening");
    return this;
  }

  /** The address to connect to in place of the destination. */
  get address(): { readonly host: string; readonly port: number } {
    return { host: this.options.to.host, port: (this.server.address() as AddressInfo).port };
  }

  /** Closes the current connections but keeps accepting new ones. */
  reset(): void {
    for (const end of this.ends) end.destroy();
  }

  close(): void {
    this.server.close();
    this.reset();
  }

  private carry(near: Socket): void {
    const { to, from } = this.options;
    const far = connect({ ...to, localAddress: from });
    near.pipe(far);
    this.passBack(far, near);
    for (const [end, other] of [
      [near, far],
      [far, near],
    ] as const) {
      this.ends.add(end);
      end.on("error", () => undefined);
      end.on("close", () => {
        this.ends.delete(end);
        other.destroy();
      });
    }
  }
}
