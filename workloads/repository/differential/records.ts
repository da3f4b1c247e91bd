/**
 * The framing of page hashes and changes (docs/design/differential-format.md). A record is a JSON object
 * after its length as four big-endian bytes. Some records are followed by raw bytes.
 */
import type { ByteReader } from "../../binlog/byteReader";
import { isCount, isNonEmptyString } from "../catalog/manifest";
import { tryParseJson } from "../../../utils/tryParseJson";
import { isJsonObject } from "../../../utils/isJsonObject";

export type StreamRecord =
  | { readonly type: "directory"; readonly name: string }
  | { readonly type: "file"; readonly name: string; readonly bytes: number }
  /** The next bytes of the file equal those of the base's file at the same offset. */
  | { readonly type: "keep"; readonly bytes: number }
  /** The next bytes of the file follow this record. */
  | { readonly type: "data"; readonly bytes: number }
  /** Ends a file with the CRC-32 of its whole content. */
  | { readonly type: "check"; readonly crc32: number }
  | { readonly type: "end" };

const LENGTH_BYTES = 4;
/** Enough for the longest path that Linux allows, even if every character is escaped. */
const MAX_RECORD_BYTES = 2 ** 15;

export class InvalidRecordStreamError extends Error {}

export function encodeRecord(record: StreamRecord): Buffer {
  const json = Buffer.from(JSON.stringify(record));
  const length = Buffer.alloc(LENGTH_BYTES);
  length.writeUInt32BE(json.length);
  return Buffer.concat([length, json]);
}

/** @throws InvalidRecordStreamError unless the next record is valid and has one of the expected types */
export async function readRecord<Type extends StreamRecord["type"]>(
  reader: ByteReader,
  ...expected: readonly Type[]
): Promise<Extract<StreamRecord, { type: Type }>> {
  const { offset } = reader;
  const length = (await readExactly(reader, LENGTH_BYTES)).readUInt32BE();
  const record =
    length > MAX_RECORD_BYTES ? undefined : tryParseJson((await readExactly(reader, length)).toString());
  if (!isRecord(record) || !expected.some((type) => type === record.type))
    throw new InvalidRecordStreamError(`there is no valid ${expected.join(" or ")} record at byte ${offset}`);
  return record as Extract<StreamRecord, { type: Type }>;
}

/** @throws InvalidRecordStreamError if the stream ends first */
export async function readExactly(reader: ByteReader, count: number): Promise<Buffer> {
  const bytes = await reader.take(count);
  if (bytes === undefined)
    throw new InvalidRecordStreamError(`the stream is truncated after byte ${reader.offset}`);
  return bytes;
}

function isRecord(value: unknown): value is StreamRecord {
  if (!isJsonObject(value)) return false;
  const { type, name, bytes, crc32 } = value;
  switch (type) {
    case "directory":
      return isNonEmptyString(name);
    case "file":
      return isNonEmptyString(name) && isCount(bytes);
    case "keep":
    case "data":
      return isCount(bytes) && bytes > 0;
    case "check":
      return isCount(crc32);
    default:
      return type === "end";
  }
}
