/** A relay that can stop delivering data in the middle of a transaction. */
import type { Socket } from "node:net";
import { Relay, type RelayOptions } from "./relay";

export class Wire extends Relay {
  /** The number of response bytes that may still be delivered. */
  private left = Infinity;

  static open(options: RelayOptions): Promise<Wire> {
    return new Wire(options).listen();
  }

  /** Delivers only the next `bytes` of the responses. */
  allow(bytes: number): void {
    this.left = bytes;
  }

  protected passBack(far: Socket, near: Socket): void {
    far.on("data", (chunk: Buffer) => {
      if (this.left > 0) near.write(chunk.subarray(0, this.left));
      this.left -= chunk.length; // Excess data is read and dropped, so that a closed connection is noticed.
    });
  }
}
