/**
 * Counts the rows of a row event by skipping their values, so a row of any size needs no memory.
 *
 * Source: MySQL internals, "Rows_event", and binary logs of MySQL 9.7.4.
 */
import { BINLOG_EVENT, EVENT_HEADER_BYTES } from "../../api/mysql/binlog";
import { JSON_COLUMN_TYPE, readPackedInteger, type MappedColumn } from "../../api/mysql/columns";
import type { ChangeKind } from "../../api/wire/transactionSearch";
import type { ByteWindow } from "./byteWindow";

/** MySQL 8.0 writes these types with log_bin_use_v1_row_events. They have no extra data. */
const VERSION_1 = { insert: 23, update: 24, delete: 25 } as const;

export const ROW_EVENT_KINDS: ReadonlyMap<number, ChangeKind> = new Map([
  [BINLOG_EVENT.insert, "insert"],
  [BINLOG_EVENT.update, "update"],
  [BINLOG_EVENT.partialUpdate, "update"],
  [BINLOG_EVENT.delete, "delete"],
  [VERSION_1.insert, "insert"],
  [VERSION_1.update, "update"],
  [VERSION_1.delete, "delete"],
]);

/** The table ID and the flags follow the header. */
const EXTRA_DATA_AT = EVENT_HEADER_BYTES + 8;
/** Enough for the extra data and the two bitmaps of a table with the maximum of 4,096 columns. */
const MAX_PREFIX_BYTES = 2_048;
const MAX_LENGTH_BYTES = 4;
/** The value option that announces a bitmap of the JSON columns that are logged as differences. */
const PARTIAL_JSON = 1;

const isSet = (bytes: Buffer, at: number, bit: number): boolean =>
  (((bytes[at + (bit >> 3)] ?? 0) >> (bit & 7)) & 1) === 1;
const getBitmapBytes = (bits: number): number => (bits + 7) >> 3;

const createMismatchError = (): Error => new Error("a row event does not match the columns of its table");

/** Consumes the event's header, and returns the columns in each of a row's one or two images. */
function readImageColumns(window: ByteWindow, length: number, columns: readonly MappedColumn[]) {
  const prefix = window.peek(length);
  const type = prefix.readUInt8(4);
  const extraBytes = type <= VERSION_1.delete ? 0 : prefix.readUInt16LE(EXTRA_DATA_AT);
  const [width, bitmapsAt] = readPackedInteger(prefix, EXTRA_DATA_AT + extraBytes);
  const bitmapBytes = getBitmapBytes(width);
  const bitmaps = ROW_EVENT_KINDS.get(type) === "update" ? [bitmapsAt, bitmapsAt + bitmapBytes] : [bitmapsAt];
  const rowsAt = bitmapsAt + bitmaps.length * bitmapBytes;
  if (width !== columns.length || rowsAt > length) throw createMismatchError();
  window.position += rowsAt;
  return bitmaps.map((at) => columns.filter((_, column) => isSet(prefix, at, column)));
}

export class RowCounter {
  /** A copy of the NULL bitmap of the current image, because the window moves on. */
  private readonly nullBitmap: Buffer;
  private readonly jsonColumns: number;

  constructor(private readonly columns: readonly MappedColumn[]) {
    this.nullBitmap = Buffer.alloc(getBitmapBytes(columns.length));
    this.jsonColumns = columns.filter(({ type }) => type === JSON_COLUMN_TYPE).length;
  }

  /**
   * The window is at the event's header, and `end` is the stream offset after its last row.
   * @throws Error if the event is malformed
   */
  async count(window: ByteWindow, end: number): Promise<number> {
    const prefixBytes = Math.min(end - window.offset, MAX_PREFIX_BYTES);
    if (!window.has(prefixBytes)) await window.require(prefixBytes);
    const isPartial = window.buffer[window.position + 4] === BINLOG_EVENT.partialUpdate;
    const images = readImageColumns(window, prefixBytes, this.columns);
    let rows = 0;
    // A minimal image can be empty, but every event has at least one row.
    do {
      const start = window.offset;
      for (const image of images) {
        if (isPartial && image === images[1]) await this.skipValueOptions(window);
        const nullBytes = getBitmapBytes(image.length);
        if (!window.has(nullBytes)) await window.require(nullBytes);
        for (let at = 0; at < nullBytes; at += 1) this.nullBitmap[at] = window.buffer[window.position++] ?? 0;
        for (let next = this.skipValues(window, image, 0, end); next < image.length;) {
          await window.require(Math.min(MAX_LENGTH_BYTES, end - window.offset));
          next = this.skipValues(window, image, next, end);
        }
      }
      if (window.offset > end || (window.offset === start && start < end)) throw createMismatchError();
      rows += 1;
    } while (window.offset < end);
    return rows;
  }

  /** Skips values for as long as their lengths are buffered. @returns the index of the next column */
  private skipValues(window: ByteWindow, image: readonly MappedColumn[], from: number, end: number): number {
    for (let index = from; index < image.length; index += 1) {
      if (isSet(this.nullBitmap, 0, index)) continue;
      const left = end - window.offset;
      if (left < 0) throw createMismatchError();
      if (!window.has(Math.min(MAX_LENGTH_BYTES, left))) return index;
      window.position += (image[index] as MappedColumn).readLength(window.buffer, window.position);
    }
    return image.length;
  }

  /** A difference has a length prefix like a complete document, so the bitmap is not needed. */
  private async skipValueOptions(window: ByteWindow): Promise<void> {
    await window.require(1);
    const options = window.buffer[window.position++] ?? 0;
    if ((options & PARTIAL_JSON) !== 0) window.position += getBitmapBytes(this.jsonColumns);
  }
}
