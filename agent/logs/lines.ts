/** Splits a file that is read in chunks into lines. */
import { StringDecoder } from "node:string_decoder";

/** Much longer lines are truncated, because a statement can be a gigabyte long. */
export const LINE_MAX = 256 * 1024;

export class Lines {
  private readonly decoder = new StringDecoder("utf8");
  private rest = "";

  push(piece: Buffer): string[] {
    const lines = (this.rest + this.decoder.write(piece)).split("\n");
    const rest = lines.pop() ?? "";
    // Drop the middle of a long line. The end is kept because it closes the line's quotes.
    this.rest = rest.length > 2 * LINE_MAX ? rest.slice(0, LINE_MAX) + rest.slice(-LINE_MAX / 2) : rest;
    return lines;
  }
}
