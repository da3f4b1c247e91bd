/**
 * Counts the rows of a row event and reads their keys. Other values are skipped, so a row of any size needs no
 * memory.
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

export interface RowKeyListener {
  /** The positions of the key's columns, from 0. */
  readonly positions: readonly number[];
  /** Receives the key of each row image as Latin-1 text, or undefined if the log lacks a part of it. */
  onKey(key: string | undefined): void;
}

/** InnoDB indexes at most 3,072 bytes of a value. */
const MAX_KEY_VALUE_BYTES = MAX_LENGTH_BYTES + 3_072;

/** The minimal image after an update lacks unchanged columns, which keep their values from the image before. */
class RowKey {
  readonly values: Map<MappedColumn | undefined, string | undefined>;

  constructor(
    columns: readonly MappedColumn[],
    private readonly listener: RowKeyListener,
  ) {
    this.values = new Map(listener.positions.map((position) => [columns[position], undefined]));
  }

  report(): void {
    const values = [...this.values.values()];
    this.listener.onKey(values.includes(undefined) ? undefined : values.join(""));
  }
}

interface RowImage {
  readonly image: readonly MappedColumn[];
  /** The stream offset after the event's last row. */
  readonly end: number;
  readonly key: RowKey | undefined;
}

/** Returns the number of bytes to buffer at the start of each value. */
const getLookAheadBytes = (key: RowKey | undefined): number => (key ? MAX_KEY_VALUE_BYTES : MAX_LENGTH_BYTES);

export class RowReader {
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
  async count(window: ByteWindow, end: number, listener?: RowKeyListener): Promise<number> {
    const prefixBytes = Math.min(end - window.offset, MAX_PREFIX_BYTES);
    if (!window.has(prefixBytes)) await window.require(prefixBytes);
    const isPartial = window.buffer[window.position + 4] === BINLOG_EVENT.partialUpdate;
    const images = readImageColumns(window, prefixBytes, this.columns);
    const key = listener && new RowKey(this.columns, listener);
    let rows = 0;
    // A minimal image can be empty, but every event has at least one row.
    do {
      const start = window.offset;
      for (const image of images) {
        if (isPartial && image === images[1]) await this.skipValueOptions(window);
        const nullBytes = getBitmapBytes(image.length);
        if (!window.has(nullBytes)) await window.require(nullBytes);
        this.readNullBitmap(window, nullBytes);
        const row = { image, end, key };
        for (let next = this.readValues(window, row, 0); next < image.length;) {
          await window.require(Math.min(getLookAheadBytes(key), end - window.offset));
          next = this.readValues(window, row, next);
        }
        key?.report();
      }
      if (window.offset > end || (window.offset === start && start < end)) throw createMismatchError();
      rows += 1;
    } while (window.offset < end);
    return rows;
  }

  private readNullBitmap(window: ByteWindow, bytes: number): void {
    for (let at = 0; at < bytes; at += 1) this.nullBitmap[at] = window.buffer[window.position++] ?? 0;
  }

  /** Reads values for as long as enough bytes are buffered. @returns the index of the next column */
  private readValues(window: ByteWindow, { image, end, key }: RowImage, from: number): number {
    const lookAhead = getLookAheadBytes(key);
    for (let index = from; index < image.length; index += 1) {
      if (isSet(this.nullBitmap, 0, index)) continue;
      const left = end - window.offset;
      if (left < 0) throw createMismatchError();
      if (!window.has(Math.min(lookAhead, left))) return index;
      const column = image[index] as MappedColumn;
      const length = column.readLength(window.buffer, window.position);
      if (key?.values.has(column))
        key.values.set(column, window.peek(Math.min(length, lookAhead, left)).toString("latin1"));
      window.position += length;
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
