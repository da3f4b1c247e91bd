/** Reads whole packets from a socket and tracks their sequence IDs. */
import type { Socket } from "node:net";
import type { Duplex } from "node:stream";
import { framePackets, PACKET_HEADER_BYTES, readPayloadLength } from "./packets";

export class ConnectionClosedError extends Error {}

interface ReadLimits {
  /** Throws to reject a packet before its payload is buffered. */
  readonly checkLength?: (payloadLength: number) => void;
  readonly idleTimeoutMs?: number;
}

export class PacketConnection<S extends Duplex = Socket> {
  /** The sequence ID of the next packet to write. Each command restarts at 0. */
  sequenceId = 0;

  /** When TLS starts, `socket` is replaced by the socket that wraps it. */
  constructor(
    public socket: S,
    private readonly limits: ReadLimits = {},
  ) {}

  /** Returns the next payload, and leaves the bytes after it in the socket, where a TLS handshake may follow. */
  async read(): Promise<Buffer> {
    const header = await this.readBytes(PACKET_HEADER_BYTES);
    this.sequenceId = header.readUInt8(3) + 1;
    const length = readPayloadLength(header);
    this.limits.checkLength?.(length);
    return this.readBytes(length);
  }

  /** Returns the next packet of the exchange, for the caller to write. */
  frame(payload: Buffer): Buffer {
    return framePackets(this.sequenceId++, [payload]);
  }

  /** Takes partial data out of the stream: otherwise "readable" fires again at once and starves the event loop. */
  private async readBytes(count: number): Promise<Buffer> {
    const { socket } = this;
    const chunks: Buffer[] = [];
    for (let left = count; left > 0;) {
      const chunk = socket.read(Math.min(left, socket.readableLength)) as Buffer | null;
      if (chunk !== null) {
        chunks.push(chunk);
        left -= chunk.length;
      } else if (socket.readableEnded || socket.destroyed)
        throw new ConnectionClosedError("the connection was closed");
      else await waitForData(socket, this.limits.idleTimeoutMs);
    }
    return Buffer.concat(chunks);
  }
}

/** Resolves when data arrives or the connection closes. @throws Error on timeout. */
function waitForData(socket: Duplex, timeoutMs: number | undefined): Promise<void> {
  return new Promise((resolve, reject) => {
    const events = ["readable", "end", "close"] as const;
    const end = (settle: () => void) => (): void => {
      clearTimeout(timer);
      for (const event of events) socket.off(event, onEvent);
      settle();
    };
    const onEvent = end(resolve);
    const onTimeout = end(() => reject(new Error("timed out waiting for the client to send data")));
    const timer = timeoutMs === undefined ? undefined : setTimeout(onTimeout, timeoutMs);
    for (const event of events) socket.on(event, onEvent);
  });
}
