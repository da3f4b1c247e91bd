/** A relay with limited bandwidth. */
import type { Socket } from "node:net";
import { Transform } from "node:stream";
import { Relay, type RelayOptions } from "./relay";

export class Link extends Relay {
  /** The rate limit for responses. At 0, the connection stays open but delivers nothing. */
  bytesPerSecond = Infinity;

  static open(options: RelayOptions): Promise<Link> {
    return new Link(options).listen();
  }

  protected passBack(far: Socket, near: Socket): void {
    far.pipe(this.slow()).pipe(near);
  }

  private slow(): Transform {
    const pass = (chunk: Buffer, done: (error: null, chunk: Buffer) => void): void => {
      // Keep polling, because the test may restore the link.
      if (this.bytesPerSecond === 0) setTimeout(() => pass(chunk, done), 20);
      else setTimeout(() => done(null, chunk), (1_000 * chunk.length) / this.bytesPerSecond);
    };
    return new Transform({ transform: (chunk: Buffer, _, done) => pass(chunk, done) });
  }
}
