/**
 * Computes the lengths of the values in a row event from its table map, without decoding them. Pure.
 *
 * Source: MySQL internals, "Table_map_event" and "Rows_event", and binary logs of MySQL 9.7.4.
 */
import { EVENT_HEADER_BYTES } from "./binlog";

/** Returns the length in bytes of the value that starts at `at`. It reads at most four bytes. */
export type ColumnLengthReader = (row: Buffer, at: number) => number;

export interface MappedColumn {
  readonly type: number;
  readonly readLength: ColumnLengthReader;
}

export const JSON_COLUMN_TYPE = 245;
/** The hidden column of a multi-valued index. Its values are stored like JSON. */
export const TYPED_ARRAY_COLUMN_TYPE = 20;

const fixed =
  (bytes: number): ColumnLengthReader =>
  () =>
    bytes;
/** A value that is preceded by its length, which takes `bytes` bytes. */
const lengthPrefixed =
  (bytes: number): ColumnLengthReader =>
  (row, at) =>
    bytes + row.readUIntLE(at, bytes);
const upTo = (maxLength: number): ColumnLengthReader => lengthPrefixed(maxLength > 255 ? 2 : 1);

/** Nine digits take four bytes. */
const digitBytes = (digits: number): number => 4 * Math.floor(digits / 9) + Math.ceil((digits % 9) / 2);

const [ENUM, SET] = [247, 248];

interface ColumnType {
  /** The number of metadata bytes that the table map has for such a column. */
  readonly metadataBytes: number;
  createReader(first: number, second: number): ColumnLengthReader;
}

const plain = (bytes: number): ColumnType => ({ metadataBytes: 0, createReader: () => fixed(bytes) });
const FLOATING: ColumnType = { metadataBytes: 1, createReader: fixed };
const LARGE: ColumnType = { metadataBytes: 1, createReader: lengthPrefixed };
const time = (bytes: number): ColumnType => ({
  metadataBytes: 1,
  createReader: (digits) => fixed(bytes + Math.ceil(digits / 2)),
});

const TYPES: readonly (readonly [name: string, type: number, ColumnType])[] = [
  ["TINYINT", 1, plain(1)],
  ["SMALLINT", 2, plain(2)],
  ["INT", 3, plain(4)],
  ["FLOAT", 4, FLOATING],
  ["DOUBLE", 5, FLOATING],
  ["BIGINT", 8, plain(8)],
  ["MEDIUMINT", 9, plain(3)],
  ["DATE", 10, plain(3)],
  ["YEAR", 13, plain(1)],
  ["VARCHAR", 15, { metadataBytes: 2, createReader: (low, high) => upTo(low + 256 * high) }],
  ["BIT", 16, { metadataBytes: 2, createReader: (bits, bytes) => fixed(bytes + Math.sign(bits)) }],
  ["TIMESTAMP", 17, time(4)],
  ["DATETIME", 18, time(5)],
  ["TIME", 19, time(3)],
  ["VECTOR", 242, LARGE],
  ["JSON", JSON_COLUMN_TYPE, LARGE],
  [
    "DECIMAL",
    246,
    { metadataBytes: 2, createReader: (all, scale) => fixed(digitBytes(all - scale) + digitBytes(scale)) },
  ],
  ["BLOB and TEXT", 252, LARGE],
  [
    "CHAR, ENUM and SET",
    254,
    {
      metadataBytes: 2,
      // Two more bits of the length are stored, inverted, in the real type.
      createReader: (real, length) =>
        real === ENUM || real === SET ? fixed(length) : upTo(((~real & 0x30) << 4) + length),
    },
  ],
  ["GEOMETRY", 255, LARGE],
];
const KINDS = new Map(TYPES.map(([, type, kind]) => [type, kind]));

/** The metadata of an array is its element type and that type's metadata, which is longer for VARCHAR. */
const ARRAY_ELEMENT_METADATA_BYTES: Readonly<Record<number, number>> = { 15: 3, 17: 1, 18: 1, 19: 1, 246: 2 };
const typedArray = (elementType: number): ColumnType => ({
  metadataBytes: 1 + (ARRAY_ELEMENT_METADATA_BYTES[elementType] ?? 0),
  createReader: () => lengthPrefixed(4),
});

/** Reads the one-byte and three-byte forms only, which are enough for the columns of any table. */
export function readPackedInteger(bytes: Buffer, at: number): readonly [value: number, end: number] {
  const first = bytes.readUInt8(at);
  return first < 251 ? [first, at + 1] : [bytes.readUInt16LE(at + 1), at + 3];
}

/** `map` is a table map event with its header. Returns undefined if a column has an unknown type. */
export function parseTableMapColumns(map: Buffer): readonly MappedColumn[] | undefined {
  // Skip the table ID and flags, then two names, each with a length byte and a terminating 0.
  const table = EVENT_HEADER_BYTES + 8 + map.readUInt8(EVENT_HEADER_BYTES + 8) + 2;
  const [count, types] = readPackedInteger(map, table + map.readUInt8(table) + 2);
  let [, at] = readPackedInteger(map, types + count);
  const columns: MappedColumn[] = [];
  for (const type of map.subarray(types, types + count)) {
    const kind = type === TYPED_ARRAY_COLUMN_TYPE ? typedArray(map.readUInt8(at)) : KINDS.get(type);
    if (kind === undefined) return undefined;
    columns.push({ type, readLength: kind.createReader(map[at] ?? 0, map[at + 1] ?? 0) });
    at += kind.metadataBytes;
  }
  return columns;
}
