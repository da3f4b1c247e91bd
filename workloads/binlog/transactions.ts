/** Reads the transaction headers in a binary log stream and skips the bodies, whatever their size. */
import {
  parseBinlogEventHeader,
  EVENT_HEADER_BYTES,
  GTID_EVENT_TYPES,
  BINLOG_MAGIC,
  parseTransactionHeader,
} from "../../api/mysql/binlog";
import { EMPTY_GTID_SET, parseGtidSet, unionGtidSets, type GtidSet } from "../../api/mysql/gtid";
import { ByteReader } from "./byteReader";
import type { EpochMicroseconds } from "./timestamp";

export interface BinlogTransactionExtent extends ArchivedCommit {
  /** The transaction's first byte. `endOffset` is the byte after its last. */
  readonly offset: number;
  readonly endOffset: number;
}

/** @throws Error if the stream is not a binary log */
export async function* readBinlogTransactions(
  source: AsyncIterable<Buffer>,
): AsyncGenerator<BinlogTransactionExtent> {
  const bytes = new ByteReader(source);
  try {
    const magic = await bytes.take(BINLOG_MAGIC.length);
    if (magic?.equals(BINLOG_MAGIC) !== true) throw new Error("the data is not a binary log");
    for (;;) {
      const { offset } = bytes;
      const header = await bytes.take(EVENT_HEADER_BYTES);
      if (header === undefined) return;
      const { type, length } = parseBinlogEventHeader(header);
      const body = GTID_EVENT_TYPES.has(type) ? await bytes.take(length - EVENT_HEADER_BYTES) : undefined;
      const head = body && parseTransactionHeader(type, body);
      const endOffset = offset + (head?.bytes ?? length);
      if (head) yield { gtid: head.gtid, committedMicros: head.committedMicros, offset, endOffset };
      await bytes.skipTo(endOffset);
    }
  } finally {
    await bytes.close();
  }
}

/** GTIDs are merged in batches, because every merge copies the set. */
const MERGE_BATCH_SIZE = 1_000;

/** Collects the transactions before the first one for which `isPastTarget` returns true. */
export async function scanBinlogSegment(
  source: AsyncIterable<Buffer>,
  isPastTarget: (transaction: ArchivedCommit) => boolean,
): Promise<SegmentScanResult> {
  let gtids: GtidSet = EMPTY_GTID_SET;
  const names: string[] = [];
  const fold = (): GtidSet => (gtids = unionGtidSets(gtids, parseGtidSet(names.splice(0).join(","))));
  let last: BinlogTransactionExtent | undefined;
  for await (const transaction of readBinlogTransactions(source)) {
    const lastCommitField = last && { lastCommit: last.committedMicros };
    if (isPastTarget(transaction))
      return { gtids: fold(), stopOffset: transaction.offset, ...lastCommitField };
    if (names.push(transaction.gtid) >= MERGE_BATCH_SIZE) fold();
    last = transaction;
  }
  return { gtids: fold(), ...(last && { lastCommit: last.committedMicros }) };
}

export interface ArchivedCommit {
  readonly gtid: string;
  readonly committedMicros: EpochMicroseconds;
}

/** The part of a segment before the point at which a scan stopped. */
export interface SegmentScanResult {
  readonly gtids: GtidSet;
  /** The offset in the uncompressed data at which the scan stopped. Absent if it read the whole segment. */
  readonly stopOffset?: number;
  /** The commit time of the last transaction, if there is one. */
  readonly lastCommit?: EpochMicroseconds;
}
