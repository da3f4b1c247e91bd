/** Hashes rows of MySQL's text protocol in the received buffers, without allocating anything for each row. */
import type { RowPacket } from "../../lib/mysqlProtocol/mysql2Client";
import { formatCount } from "../../utils/formatCount";

export const NULL_MARKER = 0xfb;

export function findValueStart(buffer: Buffer, field: number): number {
  const marker = buffer[field] ?? 0;
  return field + (marker <= NULL_MARKER ? 1 : marker === 0xfc ? 3 : marker === 0xfd ? 4 : 9);
}

export function findFieldEnd({ buffer, end }: RowPacket, field: number): number {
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
