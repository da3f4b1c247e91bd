/**
 * A frame channel is a connection to a peer that carries only messages, each at a fraction of the cost of an
 * HTTP request. Every frame gets a response frame with the peer's immediate replies, so a heartbeat and its
 * reply take two packets.
 */
import type { Duplex } from "node:stream";
import { timedOut } from "../../api/wire/exchange";
import { readFrames, type Frame } from "./frames";

/** The value of the `Upgrade` header in the GET request that opens a channel. */
export const WIRE_PROTOCOL = "porpoise-frames";
/** The header of that request that names the calling instance. */
export const WIRE_FROM = "x-instance";

/**
 * A slower response may be waiting for a lost packet, which TCP retransmits after 0.2 s, 0.6 s and so on.
 * Further messages would queue behind it.
 */
const PROMPT_MS = 100;

interface Asked {
  readonly at: number;
  readonly timer: NodeJS.Timeout;
  resolve(answer: Frame): void;
  reject(error: Error): void;
}

/** The client side of a frame channel. */
export class Wire {
  private readonly asked: Asked[] = [];

  constructor(
    private readonly socket: Duplex,
    readonly address: string,
  ) {
    readFrames(socket, (answer) => {
      const first = this.asked.shift();
      clearTimeout(first?.timer);
      first?.resolve(answer);
    });
    socket.on("error", (error) => this.close(error));
    socket.on("end", () => this.close());
    socket.on("close", () => this.close());
  }

  get isOpen(): boolean {
    return !this.socket.destroyed;
  }

  /** Whether a frame that is sent now would not be stuck behind an earlier one. */
  get isPrompt(): boolean {
    return performance.now() - (this.asked[0]?.at ?? Infinity) < PROMPT_MS && this.isOpen;
  }

  /**
   * Sends a frame and returns the response. @throws Error if the channel closes, with the code "ETIMEDOUT"
   * after a timeout.
   */
  ask(frame: string, timeoutMs: number): Promise<Frame> {
    return new Promise((resolve, reject) => {
      const timer = setTimeout(() => this.close(timedOut(this.address, timeoutMs)), timeoutMs);
      this.asked.push({ at: performance.now(), timer, resolve, reject });
      this.socket.write(frame);
    });
  }

  close(error = new Error(`the connection to the agent at ${this.address} was closed`)): void {
    this.socket.destroy();
    for (const { timer, reject } of this.asked.splice(0)) {
      clearTimeout(timer);
      reject(error);
    }
  }
}

/** Runs the server side of a frame channel. The callback returns the serialised response to each frame. */
export function answerWire(socket: Duplex, answer: (frame: Frame) => string): void {
  socket.on("error", () => undefined);
  socket.on("end", () => socket.destroy());
  socket.write(
    `HTTP/1.1 101 Switching Protocols\r\nConnection: Upgrade\r\nUpgrade: ${WIRE_PROTOCOL}\r\n\r\n`,
  );
  readFrames(socket, (frame) => socket.write(answer(frame)));
}
