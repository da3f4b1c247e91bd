/** Reads the transaction headers in a binary log stream and skips the bodies, whatever their size. */
import { eventHeader, HEADER_BYTES, HEADS, MAGIC, transactionHead } from "../../api/mysql/binlog";
import { EMPTY, parseGtidSet, unionGtid, type GtidSet } from "../../api/mysql/gtid";
import { ByteReader } from "../binlogs/byteReader";
import type { Committed, Scanned } from "./history";

export interface Placed extends Committed {
  /** The transaction's first byte. `end` is the byte after its last. */
  readonly offset: number;
  readonly end: number;
}

/** @throws Error if the stream is not a binary log */
export async function* transactionsOf(source: AsyncIterable<Buffer>): AsyncGenerator<Placed> {
  const bytes = new ByteReader(source);
  try {
    const magic = await bytes.take(MAGIC.length);
    if (magic?.equals(MAGIC) !== true) throw new Error("the data is not a binary log");
    for (;;) {
      const { offset } = bytes;
      const header = await bytes.take(HEADER_BYTES);
      if (header === undefined) return;
      const { type, length } = eventHeader(header);
      const body = HEADS.has(type) ? await bytes.take(length - HEADER_BYTES) : undefined;
      const head = body && transactionHead(type, body);
      const end = offset + (head?.bytes ?? length);
      if (head) yield { gtid: head.gtid, committed: head.committed, offset, end };
      await bytes.skipTo(end);
    }
  } finally {
    await bytes.close();
  }
}

/** GTIDs are merged in batches, because every merge copies the set. */
const FOLDED = 1_000;

/** Collects the transactions before the first one for which `isBeyond` returns true. */
export async function scanPiece(
  source: AsyncIterable<Buffer>,
  isBeyond: (transaction: Committed) => boolean,
): Promise<Scanned> {
  let gtids: GtidSet = EMPTY;
  const names: string[] = [];
  const fold = (): GtidSet => (gtids = unionGtid(gtids, parseGtidSet(names.splice(0).join(","))));
  let last: Placed | undefined;
  for await (const transaction of transactionsOf(source)) {
    const own = last && { lastCommit: last.committed };
    if (isBeyond(transaction)) return { gtids: fold(), end: transaction.offset, ...own };
    if (names.push(transaction.gtid) >= FOLDED) fold();
    last = transaction;
  }
  return { gtids: fold(), ...(last && { lastCommit: last.committed }) };
}
