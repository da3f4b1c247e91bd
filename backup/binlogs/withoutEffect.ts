/**
 * Finds transactions that change nothing in InnoDB, such as DROP USER IF EXISTS for an unknown user. Until
 * the next rotation, mysqld records their GTIDs only in the binary log, so a data directory without its logs
 * omits them (docs/adr/0019). The source member still has the logs, and InnoDB commits in log order, so
 * everything before the data's last transaction belongs to the data.
 */
import { EVENT, eventHeader, HEADER_BYTES, transactionHead } from "../../api/mysql/binlog";
import {
  containsGtid,
  EMPTY,
  formatGtidSet,
  hasGtid,
  parseGtidSet,
  subtractGtid,
  unionGtid,
  type GtidSet,
} from "../../api/mysql/gtid";
import { ByteReader } from "./byteReader";
import { Dump, readLogs, type Logs, type Where } from "./source";

/**
 * Completes `held`, the GTIDs that InnoDB has recorded, with the no-op transactions that belong to the same
 * data.
 * @throws Error if the member's binary logs are not sufficient to determine them
 */
export async function withIneffective(where: Where, held: GtidSet): Promise<GtidSet> {
  const before = await readLogs(where, (logs) => beforeLastLog(logs, held));
  const known = unionGtid(held, before);
  const ends = lastOfEach(subtractGtid(held, before));
  if (ends.size === 0) return known;
  const dump = await Dump.begin(where, subtractGtid(known, ends));
  try {
    return unionGtid(known, await ineffectiveBefore(ends, transactionsFrom(dump)));
  } finally {
    dump.close();
  }
}

/** Returns the GTIDs logged before the file that contains the last transaction of `held`. */
export async function beforeLastLog(logs: Logs, held: GtidSet): Promise<GtidSet> {
  const { first } = logs;
  const purged = (await logs.before(first)) ?? EMPTY;
  if (containsGtid(purged, held)) {
    if (containsGtid(held, purged)) return purged;
    const rest = formatGtidSet(subtractGtid(purged, held));
    throw new Error(
      `the binary logs from the time of the snapshot have been purged, and the snapshot does not record the GTIDs ${rest}. Take another backup`,
    );
  }
  // An exponential search works because the previous GTIDs grow from one file to the next.
  let found = { number: first, before: purged };
  for (let step = 1; step >= 1;) {
    const number = found.number + step;
    const before = await logs.before(number);
    const isThere = before !== undefined && !containsGtid(before, held);
    if (isThere) found = { number, before };
    step = isThere ? 2 * step : Math.floor(step / 2);
  }
  return found.before;
}

/** Returns the highest GTID of each source. One of them is the set's last transaction in log order. */
export const lastOfEach = (set: GtidSet): GtidSet =>
  new Map(
    [...set].map(([source, intervals]) => [source, intervals.slice(-1).map(([, last]) => [last, last])]),
  );

const LOOK_MS = 500;
const SILENT_MS = 60_000;

/** Yields the bytes of transactions, without format description events. */
export async function* transactionsFrom(dump: Dump): AsyncGenerator<Buffer> {
  for (let since = performance.now(); ;) {
    const sent = await dump.read(LOOK_MS);
    for (const one of sent)
      if (one.type !== EVENT.formatDescription) yield one.type === undefined ? one.bytes : one.event;
    const now = performance.now();
    if (sent.length > 0) since = now;
    if (now - since > SILENT_MS)
      throw new Error(
        `timed out after ${SILENT_MS / 1_000} s waiting for the server to send executed transactions from its binary log`,
      );
  }
}

/**
 * Returns the GTIDs of the other transactions that precede the last of `ends`.
 * @throws Error if one of them changes rows, because the data then does not match the log
 */
export async function ineffectiveBefore(
  ends: GtidSet,
  transactions: AsyncIterable<Buffer>,
): Promise<GtidSet> {
  const bytes = new ByteReader(transactions);
  const found: string[] = [];
  try {
    for (let left = ends; left.size > 0;) {
      const { offset } = bytes;
      const header = await bytes.take(HEADER_BYTES);
      const { type, length } = eventHeader(header ?? Buffer.alloc(HEADER_BYTES));
      const body = await bytes.take(length - HEADER_BYTES);
      const { gtid, bytes: size } = transactionHead(type, body ?? Buffer.alloc(0));
      const end = offset + size;
      if (hasGtid(left, gtid)) left = subtractGtid(left, parseGtidSet(gtid));
      else if (await hasOnlyStatements(bytes, end)) found.push(gtid);
      else
        throw new Error(
          `the snapshot is missing transaction ${gtid}, although it contains later ones. Take another backup`,
        );
      await bytes.skipTo(end);
    }
  } finally {
    await bytes.close();
  }
  return parseGtidSet(found.join(","));
}

async function hasOnlyStatements(bytes: ByteReader, end: number): Promise<boolean> {
  while (bytes.offset < end) {
    const { offset } = bytes;
    const { type, length } = eventHeader((await bytes.take(HEADER_BYTES)) ?? Buffer.alloc(HEADER_BYTES));
    if (type !== EVENT.query) return false;
    await bytes.skipTo(offset + length);
  }
  return true;
}
