/**
 * Inverts a row event: inserts become deletes and vice versa, updates swap their before and after images, and
 * the rows are reversed.
 */
import { crc32 } from "node:zlib";
import { BINLOG_EVENT } from "../../../api/mysql/binlog";
import {
  EVENT_CHECKSUM_BYTES,
  readMappedTableName,
  ROW_EVENT_HEADER_BYTES,
  ROW_FLAG,
  ROW_FLAGS_AT,
} from "../../../api/mysql/events";
import {
  parseTableMapColumns,
  readPackedInteger,
  TYPED_ARRAY_COLUMN_TYPE,
  type MappedColumn,
} from "../../../api/mysql/columns";

/** The transactions cannot be rolled back, and nothing was changed. The message is a complete clause. */
export class RollbackImpossibleError extends Error {}

const EXTRA_AT = ROW_EVENT_HEADER_BYTES;

const INVERSE_TYPE: Readonly<Record<number, number>> = {
  [BINLOG_EVENT.insert]: BINLOG_EVENT.delete,
  [BINLOG_EVENT.update]: BINLOG_EVENT.update,
  [BINLOG_EVENT.delete]: BINLOG_EVENT.insert,
};

export const isRowEventType = (type: number): boolean => type in INVERSE_TYPE;

/**
 * The result is a complete statement with foreign key checks off, since cascaded rows have their own events.
 * @throws RollbackImpossibleError
 */
export function invertRowEvent(event: Buffer, map: Buffer): Buffer {
  const type = event.readUInt8(4);
  const columns = parseTableMapColumns(map);
  if (columns === undefined || columns.some((column) => column.type === TYPED_ARRAY_COLUMN_TYPE))
    throw new RollbackImpossibleError(`${readMappedTableName(map)} has a column of an unknown type`);
  const widthAt = EXTRA_AT + event.readUInt16LE(EXTRA_AT);
  const [width, presentAt] = readPackedInteger(event, widthAt);
  const bitmap = Math.ceil(width / 8);
  const present = type === BINLOG_EVENT.update ? [presentAt, presentAt + bitmap] : [presentAt];
  const hasAllColumns = present.every((at) => columns.every((_, column) => isSet(event, at, column)));
  if (width !== columns.length || !hasAllColumns)
    throw new RollbackImpossibleError(
      `rows of ${readMappedTableName(map)} were logged without all their columns (binlog_row_image)`,
    );
  const rowsAt = presentAt + present.length * bitmap;
  const images = splitRowImages(event.subarray(rowsAt, -EVENT_CHECKSUM_BYTES), columns);
  // An update's images are before/after pairs, so reversing the list also swaps each pair. The extra data is
  // dropped because it names the partitions for the original direction.
  const parts = [
    event.subarray(0, EXTRA_AT),
    Buffer.of(2, 0),
    event.subarray(widthAt, rowsAt),
    ...images.reverse(),
  ];
  const opposite = Buffer.concat([...parts, Buffer.alloc(EVENT_CHECKSUM_BYTES)]);
  opposite.writeUInt8(INVERSE_TYPE[type] ?? type, 4);
  opposite.writeUInt32LE(opposite.length, 9);
  const flags = event.readUInt16LE(ROW_FLAGS_AT) & ~ROW_FLAG.noUniqueKeys;
  opposite.writeUInt16LE(flags | ROW_FLAG.endsStatement | ROW_FLAG.noForeignKeys, ROW_FLAGS_AT);
  const end = opposite.length - EVENT_CHECKSUM_BYTES;
  opposite.writeUInt32LE(crc32(opposite.subarray(0, end)), end);
  return opposite;
}

const isSet = (bytes: Buffer, at: number, bit: number): boolean =>
  ((bytes.readUInt8(at + (bit >> 3)) >> (bit & 7)) & 1) === 1;

/** Each image has a NULL bitmap followed by the non-NULL values. */
function splitRowImages(rows: Buffer, columns: readonly MappedColumn[]): Buffer[] {
  const images: Buffer[] = [];
  for (let from = 0; from < rows.length;) {
    let at = from + Math.ceil(columns.length / 8);
    for (const [column, { readLength }] of columns.entries())
      if (!isSet(rows, from, column)) at += readLength(rows, at);
    if (at > rows.length)
      throw new RollbackImpossibleError("a row in the binary log is longer than its event");
    images.push(rows.subarray(from, at));
    from = at;
  }
  return images;
}
