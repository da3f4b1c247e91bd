/**
 * Turns rows of MySQL's text protocol into batches to load and checksums. This code sees every byte of a
 * migration, so it works on the received buffers and allocates nothing for each row.
 */
import type { RowPacket } from "../../lib/mysqlProtocol/mysql2Client";
import { formatCount } from "../../utils/formatCount";

/**
 * `number`: valid SQL as it is. `bytes`: needs quoting. `literal`: SQL that the server has formatted, which
 * is NULL only if it is too long.
 */
export type FieldFormat = "number" | "bytes" | "literal";

const NULL_MARKER = 0xfb;

function findValueStart(buffer: Buffer, field: number): number {
  const marker = buffer[field] ?? 0;
  return field + (marker <= NULL_MARKER ? 1 : marker === 0xfc ? 3 : marker === 0xfd ? 4 : 9);
}

function findFieldEnd({ buffer, end }: RowPacket, field: number): number {
  const marker = buffer[field] ?? 0;
  const start = findValueStart(buffer, field);
  let length = marker < NULL_MARKER ? marker : 0;
  for (let at = start - 1; at > field; at -= 1) length = length * 256 + (buffer[at] ?? 0);
  if (start + length > end) throw new Error("the server sent an incomplete row");
  return start + length;
}

/** The last fields of each row, which hold generated columns. */
export interface GeneratedFields {
  readonly firstField: number;
  readonly names: readonly string[];
}

/**
 * The sum of a 64-bit hash of each row, so it depends neither on the order of the rows nor on how they are
 * divided into ranges. It detects accidents, and is not cryptographic. Dumps store its digests.
 */
export class TableChecksum {
  rows = 0;
  /** Two halves for the ordinary columns together, and two for each generated column. */
  private readonly sums: Int32Array;
  private viewedBuffer: Buffer | undefined;
  private view: DataView = new DataView(new ArrayBuffer(0));

  /** @param skippedFields the number of leading fields to leave out */
  constructor(
    private readonly skippedFields = 0,
    private readonly generated: GeneratedFields = { firstField: 0, names: [] },
  ) {
    this.sums = new Int32Array(2 + 2 * generated.names.length);
  }

  add(row: RowPacket): void {
    const { buffer } = row;
    if (buffer !== this.viewedBuffer) {
      this.viewedBuffer = buffer;
      this.view = new DataView(buffer.buffer, buffer.byteOffset, buffer.length);
    }
    const { firstField, names } = this.generated;
    let end = names.length === 0 ? row.end : skipFields(row, firstField);
    const rowHash = this.addHash(0, skipFields(row, this.skippedFields), end, 0);
    for (let sum = 1; sum <= names.length; sum += 1) {
      const start = end;
      end = findFieldEnd(row, start);
      // The seed ties the value to its row.
      this.addHash(sum, start, end, rowHash);
    }
    this.rows += 1;
  }

  /** Covers the number of rows and their ordinary columns. */
  get digest(): string {
    return `${this.rows}:${this.formatSum(0)}`;
  }

  get generatedDigests(): Readonly<Record<string, string>> {
    return Object.fromEntries(this.generated.names.map((name, at) => [name, this.formatSum(at + 1)]));
  }

  toString(): string {
    return `${formatCount(this.rows, "row")} with checksum ${this.formatSum(0)}`;
  }

  private addHash(sum: number, start: number, end: number, seed: number): number {
    const { view, sums } = this;
    let high = (end - start) ^ seed;
    let low = ~high;
    for (let at = start; at < end; at += 4) {
      const word =
        at + 4 <= end ? view.getInt32(at, true) : (this.viewedBuffer as Buffer).readUIntLE(at, end - at);
      high = scramble(high ^ word);
      low = scramble(low + high);
    }
    sums[2 * sum] = (sums[2 * sum] ?? 0) + scramble(high ^ low);
    sums[2 * sum + 1] = (sums[2 * sum + 1] ?? 0) + scramble(low);
    return low;
  }

  private formatSum(sum: number): string {
    const halves = [...this.sums.subarray(2 * sum, 2 * sum + 2)];
    return halves.map((half) => (half >>> 0).toString(16).padStart(8, "0")).join("");
  }
}

function skipFields(row: RowPacket, count: number): number {
  let at = row.offset;
  for (let field = 0; field < count; field += 1) at = findFieldEnd(row, at);
  return at;
}

/** A permutation of 32-bit values. The odd multiplier is close to 2^32 divided by the golden ratio. */
function scramble(value: number): number {
  const product = Math.imul(value, 0x9e3779b1 | 0);
  return product ^ (product >>> 15);
}

/** Parsing an INSERT takes many times its size in memory. The last row may exceed this size. */
const BATCH_BYTES = 256 * 1_024;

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
  ) {}

  get isFull(): boolean {
    return this.length >= BATCH_BYTES;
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
    const larger = Buffer.allocUnsafe(Math.max(this.length, BATCH_BYTES) + bytes + BATCH_BYTES / 8);
    this.batch.copy(larger, 0, 0, this.length);
    return (this.batch = larger);
  }
}

/** Avoids the call overhead of `Buffer.copy` for a few bytes. @returns the position after them */
function append(out: Buffer, to: number, bytes: Buffer): number {
  for (let at = 0; at < bytes.length; at += 1) out[to + at] = bytes[at] as number;
  return to + bytes.length;
}
