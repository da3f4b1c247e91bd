/** Finds the start of each transaction in the packets of a binary log dump, without changing a byte. Pure. */
import {
  BINLOG_EVENT,
  EVENT_HEADER_BYTES,
  GTID_EVENT_PREFIX_BYTES,
  GTID_EVENT_TYPES,
  parseGtidEvent,
} from "../../api/mysql/binlog";
import {
  MAX_PACKET_BYTES,
  RESPONSE,
  PACKET_HEADER_BYTES,
  readPayloadLength,
} from "../../lib/mysqlProtocol/packets";

/** A status byte precedes each event. */
const EVENT_BODY_OFFSET = 1 + EVENT_HEADER_BYTES;
const EVENT_TYPE_OFFSET = 1 + 4;
const INSPECTED_BYTES = EVENT_BODY_OFFSET + GTID_EVENT_PREFIX_BYTES;

export interface ScannedDumpChunk {
  readonly bytes: Buffer;
  /** The offsets in `bytes` of the packets that start a transaction. */
  readonly transactionStarts: readonly { readonly offset: number; readonly gtid: string }[];
}

export class DumpScanner {
  /** The beginning of a packet that is still too short to be inspected. Nothing else is retained. */
  private partialPacket: Buffer = Buffer.alloc(0);
  private bytesLeftInPacket = 0;
  /** Whether the next packet continues an event of 16 MiB or more, and so begins with arbitrary data. */
  private isContinued = false;

  /** @throws Error if a transaction has no valid GTID */
  scan(chunk: Buffer): ScannedDumpChunk {
    const bytes = this.partialPacket.length === 0 ? chunk : Buffer.concat([this.partialPacket, chunk]);
    const transactionStarts = [];
    let offset = this.bytesLeftInPacket;
    while (offset + PACKET_HEADER_BYTES <= bytes.length) {
      const length = readPayloadLength(bytes, offset);
      const payloadAt = offset + PACKET_HEADER_BYTES;
      const inspectedEnd = payloadAt + Math.min(length, INSPECTED_BYTES);
      if (inspectedEnd > bytes.length) break;
      const gtid = this.isContinued ? undefined : readGtid(bytes.subarray(payloadAt, inspectedEnd));
      if (gtid !== undefined) transactionStarts.push({ offset, gtid });
      this.isContinued = length === MAX_PACKET_BYTES;
      offset = payloadAt + length;
    }
    this.bytesLeftInPacket = Math.max(0, offset - bytes.length);
    this.partialPacket = bytes.subarray(offset);
    return { bytes: bytes.subarray(0, offset), transactionStarts };
  }
}

function readGtid(payload: Buffer): string | undefined {
  if (payload[0] !== RESPONSE.ok) return undefined;
  const type = payload[EVENT_TYPE_OFFSET] ?? 0;
  if (type === BINLOG_EVENT.anonymous) throw new Error("the primary sent a transaction without a GTID");
  return GTID_EVENT_TYPES.has(type) ? parseGtidEvent(type, payload.subarray(EVENT_BODY_OFFSET)) : undefined;
}
