/** Reads the transactions of a piece as it comes from the store: only their heads, whatever their length. */
import { eventHeader, HEADER_BYTES, HEADS, MAGIC, transactionHead } from "../../api/mysql/binlog";
import { EMPTY, parseGtidSet, unionGtid, type GtidSet } from "../../api/mysql/gtid";
import { ByteReader } from "../binlogs/byteReader";
import type { Committed, Scanned } from "./history";

export interface Placed extends Committed {
  /** Where it begins, and the first byte behind it. */
  readonly offset: number;
  readonly end: number;
}

/** @throws Error when this is no binary log */
export async function* transactionsOf(source: AsyncIterable<Buffer>): AsyncGenerator<Placed> {
  const bytes = new ByteReader(source);
  try {
    const magic = await bytes.take(MAGIC.length);
    if (magic?.equals(MAGIC) !== true) throw new Error("it is no binary log");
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

/** So many names are folded into the set at once: one by one it would be copied for each. */
const FOLDED = 1_000;

/** The transactions before the first one that `isBeyond` tells. */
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
