/** A loopback TCP proxy that resets connections at a point that the test chooses. */
import { once } from "node:events";
import { connect, createServer, type AddressInfo, type Server, type Socket } from "node:net";

export interface ConnectionResetPlan {
  /** Whether to interrupt the request or the response. */
  readonly of: "request" | "answer";
  /** The number of bytes to let through, counted from the point where `request` matched. */
  readonly after: number;
  /** Affects only connections with a matching request. Defaults to all connections. */
  readonly request?: RegExp;
  readonly times: number;
}

export class FlakyTcpProxy {
  private readonly ends = new Set<Socket>();
  private readonly server: Server;
  private plan: ConnectionResetPlan | undefined;
  /** The number of connections reset under the current plan. */
  broken = 0;

  private constructor(private readonly to: number) {
    this.server = createServer((client) => this.forward(client));
  }

  static async to(port: number): Promise<FlakyTcpProxy> {
    const wire = new FlakyTcpProxy(port);
    wire.server.listen({ host: "127.0.0.1", port: 0 });
    await once(wire.server, "listening");
    return wire;
  }

  get port(): number {
    return (this.server.address() as AddressInfo).port;
  }

  scheduleResets(plan: ConnectionResetPlan): void {
    this.plan = plan;
    this.broken = 0;
  }

  close(): void {
    this.server.close();
    for (const end of this.ends) end.destroy();
  }

  private forward(client: Socket): void {
    const upstream = connect(this.to, "127.0.0.1");
    let seen: number | undefined;
    const passes = (of: ConnectionResetPlan["of"], chunk: Buffer): boolean => {
      const { plan } = this;
      if (plan === undefined || this.broken >= plan.times) return true;
      if (seen === undefined && (of === "answer" || plan.request?.test(chunk.toString("latin1")) === false))
        return true;
      seen ??= 0;
      if (of !== plan.of) return true;
      seen += chunk.length;
      if (seen <= plan.after) return true;
      this.broken++;
      client.resetAndDestroy();
      upstream.destroy();
      return false;
    };
    this.pipe(client, upstream, (chunk) => passes("request", chunk));
    this.pipe(upstream, client, (chunk) => passes("answer", chunk));
  }

  private pipe(from: Socket, to: Socket, passes: (chunk: Buffer) => boolean): void {
    this.ends.add(from);
    from.on("error", () => undefined);
    from.on("close", () => {
      this.ends.delete(from);
      to.destroy();
    });
    from.on("data", (chunk) => {
      if (!passes(chunk) || to.write(chunk)) return;
      from.pause();
      to.once("drain", () => from.resume());
    });
    from.on("end", () => to.end());
  }
}
