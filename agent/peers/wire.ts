/**
 * A connection to a peer that carries messages alone, and costs a fraction of a request for each: every frame
 * gets one in answer, which brings what the peer has to say at once. So a heartbeat and its reply are two
 * packets.
 */
import type { Duplex } from "node:stream";
import { timedOut } from "../../api/wire/exchange";
import { readFrames, type Frame } from "./frames";

/** `Upgrade` of a GET of the path for messages. */
export const WIRE_PROTOCOL = "porpoise-frames";
/** Header of that request: who asks. */
export const WIRE_FROM = "x-instance";

/**
 * An answer that takes longer may wait for a packet that was lost, which TCP sends again after 0.2 s, 0.6 s
 * and later still. Further messages would wait behind it.
 */
const PROMPT_MS = 100;

interface Asked {
  readonly at: number;
  readonly timer: NodeJS.Timeout;
  resolve(answer: Frame): void;
  reject(error: Error): void;
}

/** The end that has connected. */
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

  /** Nothing holds up a frame that is sent now. */
  get isPrompt(): boolean {
    return performance.now() - (this.asked[0]?.at ?? Infinity) < PROMPT_MS && this.isOpen;
  }

  /** The answer. @throws Error when the wire has ended: with the code "ETIMEDOUT" where one came too late */
  ask(frame: string, timeoutMs: number): Promise<Frame> {
    return new Promise((resolve, reject) => {
      const timer = setTimeout(() => this.close(timedOut(this.address, timeoutMs)), timeoutMs);
      this.asked.push({ at: performance.now(), timer, resolve, reject });
      this.socket.write(frame);
    });
  }

  close(error = new Error(`the wire to ${this.address} was closed`)): void {
    this.socket.destroy();
    for (const { timer, reject } of this.asked.splice(0)) {
      clearTimeout(timer);
      reject(error);
    }
  }
}

/** The other end: `answer` makes the text of a frame. */
export function answerWire(socket: Duplex, answer: (frame: Frame) => string): void {
  socket.on("error", () => undefined);
  socket.on("end", () => socket.destroy());
  socket.write(
    `HTTP/1.1 101 Switching Protocols\r\nConnection: Upgrade\r\nUpgrade: ${WIRE_PROTOCOL}\r\n\r\n`,
  );
  readFrames(socket, (frame) => socket.write(answer(frame)));
}
