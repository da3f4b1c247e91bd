/** Splits a file that is read in chunks into lines. */
import { StringDecoder } from "node:string_decoder";

/** Much longer lines are truncated, because a statement can be a gigabyte long. */
export const MAX_LOG_LINE_LENGTH = 256 * 1024;

export class LineSplitter {
  private readonly decoder = new StringDecoder("utf8");
  private partialLine = "";

  push(chunk: Buffer): string[] {
    const lines = (this.partialLine + this.decoder.write(chunk)).split("\n");
    const rest = lines.pop() ?? "";
    // Drop the middle of a long line. The end is kept because it closes the line's quotes.
    this.partialLine =
      rest.length > 2 * MAX_LOG_LINE_LENGTH
        ? rest.slice(0, MAX_LOG_LINE_LENGTH) + rest.slice(-MAX_LOG_LINE_LENGTH / 2)
        : rest;
    return lines;
  }
}
