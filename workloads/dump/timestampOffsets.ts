/** Adds an offset to the TIMESTAMP literals in the INSERT statements of a dump that has none. */
import { UTC } from "../../lib/sqlDump/rowSettings";

const OFFSET = Buffer.from(UTC);
const [QUOTE, BACKTICK, BACKSLASH, OPEN, CLOSE, COMMA, ZERO] = Buffer.from("'`\\(),0");

/** Takes the statements of one table, in chunks that may end anywhere. */
export class TimestampOffsetWriter {
  private openQuote: number | undefined;
  private firstQuotedByte: number | undefined;
  private isEscaped = false;
  private depth = 0;
  private field = 0;

  /** @param timestampFields for each field of a row, whether it is a TIMESTAMP */
  constructor(private readonly timestampFields: readonly boolean[]) {}

  rewrite(chunk: Buffer): Buffer {
    const parts: Buffer[] = [];
    let from = 0;
    for (let at = 0; at < chunk.length; at += 1) {
      if (this.openQuote === undefined) this.readUnquoted(chunk[at]);
      else if (this.readQuoted(chunk[at])) {
        parts.push(chunk.subarray(from, at), OFFSET);
        from = at;
      }
    }
    return Buffer.concat([...parts, chunk.subarray(from)]);
  }

  private readUnquoted(byte: number | undefined): void {
    if (byte === QUOTE || byte === BACKTICK) [this.openQuote, this.firstQuotedByte] = [byte, undefined];
    else if (byte === OPEN) this.depth += 1;
    else if (byte === CLOSE) this.depth -= 1;
    else if (byte === COMMA && this.depth === 1) this.field += 1;
    if (this.depth === 0) this.field = 0;
  }

  /** @returns whether the byte closes a TIMESTAMP other than the zero value, on which MySQL rejects an offset */
  private readQuoted(byte: number | undefined): boolean {
    const isEnd = !this.isEscaped && byte === this.openQuote;
    this.isEscaped = !this.isEscaped && byte === BACKSLASH && this.openQuote === QUOTE;
    this.firstQuotedByte ??= byte;
    if (!isEnd) return false;
    this.openQuote = undefined;
    return byte === QUOTE && this.timestampFields[this.field] === true && this.firstQuotedByte !== ZERO;
  }
}
