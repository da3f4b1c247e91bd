/**
 * Finds transactions that change nothing in InnoDB, such as DROP USER IF EXISTS for an unknown user. Until
 * the next rotation, mysqld records their GTIDs only in the binary log, so a data directory without its logs
 * omits them (docs/adr/0019). The source member still has the logs, and InnoDB commits in log order, so
 * everything before the data's last transaction belongs to the data.
 */
import {
  BINLOG_EVENT,
  parseBinlogEventHeader,
  EVENT_HEADER_BYTES,
  parseTransactionHeader,
} from "../../api/mysql/binlog";
import {
  containsGtidSet,
  EMPTY_GTID_SET,
  formatGtidSet,
  hasGtid,
  parseGtidSet,
  subtractGtidSet,
  unionGtidSets,
  type GtidSet,
} from "../../api/mysql/gtid";
import { ByteReader } from "./byteReader";
import { BinlogStream, withBinlogFileIndex, type BinlogFileIndex, type BinlogSourceEndpoint } from "./source";

/**
 * Completes `recorded`, the GTIDs that InnoDB has recorded, with the no-op transactions that belong to the same
 * data.
 * @throws Error if the member's binary logs are not sufficient to determine them
 */
export async function addNoOpTransactionGtids(
  endpoint: BinlogSourceEndpoint,
  recorded: GtidSet,
): Promise<GtidSet> {
  const before = await withBinlogFileIndex(endpoint, (logs) => findGtidsBeforeLastBinlog(logs, recorded));
  const known = unionGtidSets(recorded, before);
  const ends = selectLastGtidPerSource(subtractGtidSet(recorded, before));
  if (ends.size === 0) return known;
  const dump = await BinlogStream.begin(endpoint, subtractGtidSet(known, ends));
  try {
    return unionGtidSets(known, await findNoOpTransactions(ends, streamTransactionBytes(dump)));
  } finally {
    dump.close();
  }
}

/**
 * Returns the GTIDs logged before the file that contains the last transaction of `recorded`, and those of `recorded`
 * that no file contains. The server would end a stream that asked for one of these.
 */
export async function findGtidsBeforeLastBinlog(logs: BinlogFileIndex, recorded: GtidSet): Promise<GtidSet> {
  const { firstFileNumber, purgedGtids } = logs;
  if (containsGtidSet(purgedGtids, recorded)) {
    if (containsGtidSet(recorded, purgedGtids)) return purgedGtids;
    const rest = formatGtidSet(subtractGtidSet(purgedGtids, recorded));
    throw new Error(
      `the binary logs from the time of the snapshot have been purged, and the snapshot does not record the GTIDs ${rest}. Take another backup`,
    );
  }
  const logged = subtractGtidSet(recorded, purgedGtids);
  // An exponential search works because the previous GTIDs grow from one file to the next.
  let found = {
    number: firstFileNumber,
    before: (await logs.readPreviousGtids(firstFileNumber)) ?? EMPTY_GTID_SET,
  };
  for (let step = 1; step >= 1;) {
    const number = found.number + step;
    const before = await logs.readPreviousGtids(number);
    const isEarlierFile = before !== undefined && !containsGtidSet(before, logged);
    if (isEarlierFile) found = { number, before };
    step = isEarlierFile ? 2 * step : Math.floor(step / 2);
  }
  return unionGtidSets(found.before, subtractGtidSet(recorded, logged));
}

/** Returns the highest GTID of each source. One of them is the set's last transaction in log order. */
export const selectLastGtidPerSource = (set: GtidSet): GtidSet =>
  new Map(
    [...set].map(([source, intervals]) => [source, intervals.slice(-1).map(([, last]) => [last, last])]),
  );

const READ_POLL_MS = 500;
const STALL_TIMEOUT_MS = 60_000;

/** Yields the bytes of transactions, without format description events. */
export async function* streamTransactionBytes(dump: BinlogStream): AsyncGenerator<Buffer> {
  for (let since = performance.now(); ;) {
    const chunks = await dump.read(READ_POLL_MS);
    for (const one of chunks)
      if (one.type !== BINLOG_EVENT.formatDescription) yield one.type === undefined ? one.bytes : one.event;
    const now = performance.now();
    if (chunks.length > 0) since = now;
    if (now - since > STALL_TIMEOUT_MS)
      throw new Error(
        `timed out after ${STALL_TIMEOUT_MS / 1_000} s waiting for the server to send executed transactions from its binary log`,
      );
  }
}

/**
 * Returns the GTIDs of the other transactions that precede the last of `ends`.
 * @throws Error if one of them changes rows, because the data then does not match the log
 */
export async function findNoOpTransactions(
  ends: GtidSet,
  transactions: AsyncIterable<Buffer>,
): Promise<GtidSet> {
  const bytes = new ByteReader(transactions);
  const found: string[] = [];
  try {
    for (let left = ends; left.size > 0;) {
      const { offset } = bytes;
      const header = await bytes.take(EVENT_HEADER_BYTES);
      const { type, length } = parseBinlogEventHeader(header ?? Buffer.alloc(EVENT_HEADER_BYTES));
      const body = await bytes.take(length - EVENT_HEADER_BYTES);
      const { gtid, bytes: size } = parseTransactionHeader(type, body ?? Buffer.alloc(0));
      const end = offset + size;
      if (hasGtid(left, gtid)) left = subtractGtidSet(left, parseGtidSet(gtid));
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
    const { type, length } = parseBinlogEventHeader(
      (await bytes.take(EVENT_HEADER_BYTES)) ?? Buffer.alloc(EVENT_HEADER_BYTES),
    );
    if (type !== BINLOG_EVENT.query) return false;
    await bytes.skipTo(offset + length);
  }
  return true;
}
