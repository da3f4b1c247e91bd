/**
 * A TCP proxy that makes an object store appear unavailable, unresponsive, slow, full, read-only or failing.
 */
import { once } from "node:events";
import { connect, createServer, type AddressInfo, type Server, type Socket } from "node:net";

export type Trouble = "away" | "silent" | "errors" | "full" | "read-only" | "slow";

const REQUEST = /^(GET|HEAD|PUT|POST|DELETE) \S+ HTTP\/1/;
const WRITES = new Set(["PUT", "POST"]);
const CHANGES = new Set(["PUT", "POST", "DELETE"]);

/** The error responses of S3 servers. `of` selects the HTTP methods that fail. */
const ANSWERS = {
  errors: { status: "503 Service Unavailable", code: "SlowDown", of: (_: string) => true },
  full: {
    status: "507 Insufficient Storage",
    code: "XMinioStorageFull",
    of: (way: string) => WRITES.has(way),
  },
  "read-only": { status: "403 Forbidden", code: "AccessDenied", of: (way: string) => CHANGES.has(way) },
} as const;

const SLOW_BYTES_PER_MS = 1_000;

export class StoreProxy {
  private readonly ends = new Set<Socket>();
  private readonly server: Server;
  private trouble: Trouble | undefined;

  private constructor(private readonly to: number) {
    this.server = createServer((near) => this.carry(near));
  }

  static async open(to: number, host: string): Promise<StoreProxy> {
    const proxy = new StoreProxy(to);
    proxy.server.listen({ host, port: 0 });
    await once(proxy.server, "listening");
    return proxy;
  }

  get port(): number {
    return (this.server.address() as AddressInfo).port;
  }

  /** Sets the fault, or clears it with undefined. Resets open connections where a real store would. */
  has(trouble: Trouble | undefined): void {
    const isOver = trouble === undefined && this.trouble === "silent";
    this.trouble = trouble;
    if (trouble === "away" || isOver) this.reset();
  }

  close(): void {
    this.server.close();
    this.reset();
  }

  private reset(): void {
    for (const end of this.ends) end.resetAndDestroy();
  }

  private carry(near: Socket): void {
    this.keep(near);
    if (this.trouble === "away") return void near.resetAndDestroy();
    const far = connect(this.to, "127.0.0.1");
    this.keep(far);
    near.on("close", () => far.destroy());
    far.on("close", () => near.destroy());
    near.on("data", (chunk) => {
      const answer = this.refusal(chunk);
      if (answer === undefined) return this.pass(chunk, near, far);
      near.removeAllListeners("data");
      near.resume();
      near.end(answer);
    });
    far.on("data", (chunk) => this.pass(chunk, far, near));
  }

  private pass(chunk: Buffer, from: Socket, to: Socket): void {
    if (this.trouble === "silent") return;
    const goesOn = to.write(chunk);
    if (this.trouble === "slow") {
      from.pause();
      setTimeout(() => from.resume(), chunk.length / SLOW_BYTES_PER_MS);
    } else if (!goesOn) {
      from.pause();
      to.once("drain", () => from.resume());
    }
  }

  /** Returns the error response for the request that starts in `chunk`, or undefined to forward it. */
  private refusal(chunk: Buffer): string | undefined {
    const { trouble } = this;
    if (trouble !== "errors" && trouble !== "full" && trouble !== "read-only") return undefined;
    const way = REQUEST.exec(chunk.toString("latin1", 0, 2_000))?.[1];
    const { status, code, of } = ANSWERS[trouble];
    if (way === undefined || !of(way)) return undefined;
    const body = way === "HEAD" ? "" : `<Error><Code>${code}</Code><Message>${code}</Message></Error>`;
    const head = ["Content-Type: application/xml", `Content-Length: ${body.length}`, "Connection: close"];
    return [`HTTP/1.1 ${status}`, ...head, "", body].join("\r\n");
  }

  private keep(end: Socket): void {
    this.ends.add(end);
    end.setNoDelay(true);
    end.on("error", () => undefined);
    end.on("close", () => this.ends.delete(end));
  }
}
