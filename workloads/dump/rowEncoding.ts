/**
 * Turns rows of MySQL's text protocol into batches to load. This code sees every byte of a
 * migration or a restored table, so it works on the received buffers and allocates nothing for each row.
 */
import type { RowPacket } from "../../lib/mysqlProtocol/mysql2Client";
import type { FieldFormat } from "./rowFields";
import { findFieldEnd, findValueStart, NULL_MARKER } from "./tableChecksum";

/** Parsing an INSERT takes many times its size in memory. The last row may exceed this size. */
const DEFAULT_BATCH_BYTES = 256 * 1_024;

const TAB = 0x09;
const NEWLINE = 0x0a;
const QUOTE = 0x27;
const COMMA = 0x2c;
const BACKSLASH = 0x5c;

export interface RowSyntax {
  /** These precede the first row and every other row. */
  readonly firstRowStart: Buffer;
  readonly rowStart: Buffer;
  readonly rowEnd: Buffer;
  readonly separator: number;
  readonly nullValue: Buffer;
  readonly openingQuote: Buffer;
  readonly closingQuote: Buffer;
}

const NOTHING = Buffer.alloc(0);

/** The default format of LOAD DATA, which cannot hold `literal` fields. */
export const LOAD_DATA_SYNTAX: RowSyntax = {
  firstRowStart: NOTHING,
  rowStart: NOTHING,
  rowEnd: Buffer.of(NEWLINE),
  separator: TAB,
  nullValue: Buffer.from("\\N"),
  openingQuote: NOTHING,
  closingQuote: NOTHING,
};

/** @param head the statement up to and including VALUES */
export const buildInsertSyntax = (head: string): RowSyntax => ({
  firstRowStart: Buffer.from(`${head} (`),
  rowStart: Buffer.from(",("),
  rowEnd: Buffer.from(")"),
  separator: COMMA,
  nullValue: Buffer.from("NULL"),
  openingQuote: Buffer.from("_binary'"),
  closingQuote: Buffer.of(QUOTE),
});

/** In both syntaxes, a backslash before one of these bytes stands for the byte itself. */
const NEEDS_ESCAPE = Uint8Array.from({ length: 256 }, (_, byte) =>
  Number([TAB, NEWLINE, QUOTE, BACKSLASH].includes(byte)),
);

export interface RowBatch {
  readonly bytes: Buffer;
  readonly rows: number;
}

export class RowBatchBuilder {
  private batch: Buffer = NOTHING;
  private length = 0;
  private rows = 0;

  constructor(
    private readonly syntax: RowSyntax,
    private readonly formats: readonly FieldFormat[],
    private readonly batchBytes = DEFAULT_BATCH_BYTES,
  ) {}

  get isFull(): boolean {
    return this.length >= this.batchBytes;
  }

  /** @throws Error for a value that the server could not format */
  add(row: RowPacket): void {
    const { syntax, formats } = this;
    const { buffer } = row;
    const out = this.reserve(syntax.firstRowStart.length + 2 * (row.end - row.offset) + 12 * formats.length);
    let to = append(out, this.length, this.rows === 0 ? syntax.firstRowStart : syntax.rowStart);
    let field = row.offset;
    for (const format of formats) {
      if (field > row.offset) out[to++] = syntax.separator;
      const start = findValueStart(buffer, field);
      const end = findFieldEnd(row, field);
      if (buffer[field] === NULL_MARKER) {
        if (format === "literal")
          throw new Error(
            "a row is longer than the source's max_allowed_packet. Run on the source: SET GLOBAL max_allowed_packet=1073741824",
          );
        to = append(out, to, syntax.nullValue);
      } else if (format === "bytes") to = this.appendQuoted(to, buffer, start, end);
      else for (let at = start; at < end; at += 1) out[to++] = buffer[at] as number;
      field = end;
    }
    this.length = append(out, to, syntax.rowEnd);
    this.rows += 1;
  }

  /** Returns the batch and starts another one. Returns undefined if it has no rows. */
  take(): RowBatch | undefined {
    const taken = { bytes: this.batch.subarray(0, this.length), rows: this.rows };
    this.batch = NOTHING;
    this.length = 0;
    this.rows = 0;
    return taken.rows > 0 ? taken : undefined;
  }

  /** @returns the position after the value */
  private appendQuoted(position: number, buffer: Buffer, start: number, end: number): number {
    const out = this.batch;
    const needsEscape = NEEDS_ESCAPE;
    let to = append(out, position, this.syntax.openingQuote);
    for (let at = start; at < end; at += 1) {
      const byte = buffer[at] as number;
      if (needsEscape[byte] === 1) out[to++] = BACKSLASH;
      out[to++] = byte;
    }
    return append(out, to, this.syntax.closingQuote);
  }

  private reserve(bytes: number): Buffer {
    if (this.length + bytes <= this.batch.length) return this.batch;
    const larger = Buffer.allocUnsafe(Math.max(this.length, this.batchBytes) + bytes + this.batchBytes / 8);
    this.batch.copy(larger, 0, 0, this.length);
    return (this.batch = larger);
  }
}

/** Avoids the call overhead of `Buffer.copy` for a few bytes. @returns the position after them */
function append(out: Buffer, to: number, bytes: Buffer): number {
  for (let at = 0; at < bytes.length; at += 1) out[to + at] = bytes[at] as number;
  return to + bytes.length;
}
