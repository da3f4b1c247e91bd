/**
 * A frame channel is a connection to a peer that carries only messages, each at a fraction of the cost of an
 * HTTP request. Every frame gets a response frame with the peer's immediate replies, so a heartbeat and its
 * reply take two packets.
 */
import type { Duplex } from "node:stream";
import { createRequestTimeoutError } from "../../utils/httpRequest";
import { readPeerFrames, type PeerFrame } from "./frames";

/** The value of the `Upgrade` header in the GET request that opens a channel. */
export const FRAME_CHANNEL_PROTOCOL = "porpoise-frames";
/** The header of that request that names the calling instance. */
export const CALLER_INSTANCE_HEADER = "x-instance";

/**
 * A slower response may be waiting for a lost packet, which TCP retransmits after 0.2 s, 0.6 s and so on.
 * Further messages would queue behind it.
 */
const MAX_RESPONSIVE_DELAY_MS = 100;

interface PendingFrame {
  readonly sentAt: number;
  readonly timer: NodeJS.Timeout;
  resolve(response: PeerFrame): void;
  reject(error: Error): void;
}

/** The client side of a frame channel. */
export class FrameChannel {
  private readonly pending: PendingFrame[] = [];

  constructor(
    private readonly socket: Duplex,
    readonly address: string,
  ) {
    readPeerFrames(socket, (response) => {
      const first = this.pending.shift();
      clearTimeout(first?.timer);
      first?.resolve(response);
    });
    socket.on("error", (error) => this.close(error));
    socket.on("end", () => this.close());
    socket.on("close", () => this.close());
  }

  get isOpen(): boolean {
    return !this.socket.destroyed;
  }

  /** Whether a frame that is sent now would not be stuck behind an earlier one. */
  get isResponsive(): boolean {
    return performance.now() - (this.pending[0]?.sentAt ?? Infinity) < MAX_RESPONSIVE_DELAY_MS && this.isOpen;
  }

  /**
   * Sends a frame and returns the response. @throws Error if the channel closes, with the code "ETIMEDOUT"
   * after a timeout.
   */
  send(frame: string, timeoutMs: number): Promise<PeerFrame> {
    return new Promise((resolve, reject) => {
      const timer = setTimeout(
        () => this.close(createRequestTimeoutError(this.address, timeoutMs)),
        timeoutMs,
      );
      this.pending.push({ sentAt: performance.now(), timer, resolve, reject });
      this.socket.write(frame);
    });
  }

  close(error = new Error(`the connection to the agent at ${this.address} was closed`)): void {
    this.socket.destroy();
    for (const { timer, reject } of this.pending.splice(0)) {
      clearTimeout(timer);
      reject(error);
    }
  }
}

/** Runs the server side of a frame channel. The callback returns the serialised response to each frame. */
export function serveFrameChannel(socket: Duplex, response: (frame: PeerFrame) => string): void {
  socket.on("error", () => undefined);
  socket.on("end", () => socket.destroy());
  socket.write(
    `HTTP/1.1 101 Switching Protocols\r\nConnection: Upgrade\r\nUpgrade: ${FRAME_CHANNEL_PROTOCOL}\r\n\r\n`,
  );
  readPeerFrames(socket, (frame) => socket.write(response(frame)));
}
