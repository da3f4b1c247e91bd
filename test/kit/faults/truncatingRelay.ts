/** A relay that can stop delivering data in the middle of a transaction. */
import type { Socket } from "node:net";
import { MemberRelay, type MemberRelayOptions } from "./relay";

export class TruncatingRelay extends MemberRelay {
  /** The number of response bytes that may still be delivered. */
  private remainingBytes = Infinity;

  static open(options: MemberRelayOptions): Promise<TruncatingRelay> {
    return new TruncatingRelay(options).listen();
  }

  /** Delivers only the next `bytes` of the responses. */
  allow(bytes: number): void {
    this.remainingBytes = bytes;
  }

  protected forwardResponses(upstream: Socket, client: Socket): void {
    upstream.on("data", (chunk: Buffer) => {
      if (this.remainingBytes > 0) client.write(chunk.subarray(0, this.remainingBytes));
      this.remainingBytes -= chunk.length; // Excess data is read and dropped, so that a closed connection is noticed.
    });
  }
}
