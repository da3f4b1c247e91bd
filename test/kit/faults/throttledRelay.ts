/** A relay with limited bandwidth. */
import type { Socket } from "node:net";
import { Transform } from "node:stream";
import { MemberRelay, type MemberRelayOptions } from "./relay";

export class ThrottledRelay extends MemberRelay {
  /** The rate limit for responses. At 0, the connection stays open but delivers nothing. */
  bytesPerSecond = Infinity;

  static open(options: MemberRelayOptions): Promise<ThrottledRelay> {
    return new ThrottledRelay(options).listen();
  }

  protected forwardResponses(upstream: Socket, client: Socket): void {
    upstream.pipe(this.createThrottle()).pipe(client);
  }

  private createThrottle(): Transform {
    const pass = (chunk: Buffer, done: (error: null, chunk: Buffer) => void): void => {
      // Keep polling, because the test may restore the link.
      if (this.bytesPerSecond === 0) setTimeout(() => pass(chunk, done), 20);
      else setTimeout(() => done(null, chunk), (1_000 * chunk.length) / this.bytesPerSecond);
    };
    return new Transform({ transform: (chunk: Buffer, _, done) => pass(chunk, done) });
  }
}
