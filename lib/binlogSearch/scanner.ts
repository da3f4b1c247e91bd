/**
 * Finds the transactions of one binary log that match a filter. Memory use does not depend on the size of the
 * log, a transaction or a row. A transaction that is excluded by its time or GTID is skipped by its length,
 * and rows are counted only for the tables and kinds that match.
 */
import {
  BINLOG_EVENT,
  BINLOG_MAGIC,
  EVENT_HEADER_BYTES,
  GTID_EVENT_TYPES,
  hasEventChecksums,
  parseTransactionHeader,
  type TransactionHeader,
} from "../../api/mysql/binlog";
import { parseTableMapColumns } from "../../api/mysql/columns";
import { EVENT_CHECKSUM_BYTES, readMappedTable } from "../../api/mysql/events";
import type { ChangeKind, FoundTransaction, TransactionFilter } from "../../api/wire/transactionSearch";
import { ByteWindow } from "./byteWindow";
import { matchesKindFilter, matchesTableFilter, matchesTimeFilter, TransactionChanges } from "./changes";
import { ROW_EVENT_KINDS, RowCounter } from "./countRows";
import { readPayloadEvents } from "./payload";
import { describeQueryEvent } from "./statements";

export interface BinlogSearch {
  readonly filter: TransactionFilter;
  readonly includesGtid: (gtid: string) => boolean;
  readonly onMatch: (transaction: FoundTransaction) => void;
}

/** Only the start of a longer statement or table map is read. It covers the types of 4,096 columns. */
const MAX_BUFFERED_EVENT_BYTES = 2 ** 18;
const TABLE_ID_BYTES = 6;
/** Table IDs are not reused, so the cache is emptied between transactions when it has this many. */
const MAX_CACHED_TABLES = 1_000;

interface MappedTable {
  /** The event without its header. Another server, or the same one after a restart, may reuse the ID. */
  readonly body: Buffer;
  readonly database: string;
  readonly name: string;
  /** Absent if the filter excludes the table. */
  readonly counter?: RowCounter;
}

/**
 * The log may end within a transaction that the search excludes, as the log of a running server does.
 * @throws Error if the log is malformed
 */
export async function searchBinlog(source: AsyncIterable<Buffer>, search: BinlogSearch): Promise<void> {
  const chunks = source[Symbol.asyncIterator]();
  try {
    const window = new ByteWindow(chunks);
    if (!(await window.fill(BINLOG_MAGIC.length)) || !window.peek(BINLOG_MAGIC.length).equals(BINLOG_MAGIC))
      throw new Error("the data is not a binary log");
    window.position += BINLOG_MAGIC.length;
    await new BinlogScanner(search).scan(window);
  } catch (cause) {
    throw cause instanceof RangeError ? new Error("a binary log event is malformed", { cause }) : cause;
  } finally {
    await chunks.return?.();
  }
}

/** The header must be buffered. */
function readEventLength({ buffer, position }: ByteWindow, checksumBytes: number): number {
  const length = buffer.readUInt32LE(position + 9);
  if (length < EVENT_HEADER_BYTES + checksumBytes) throw new Error(`invalid event length ${length}`);
  return length;
}

class BinlogScanner {
  private readonly tables = new Map<number, MappedTable>();
  private checksumBytes = 0;

  constructor(private readonly search: BinlogSearch) {}

  async scan(window: ByteWindow): Promise<void> {
    while (window.has(EVENT_HEADER_BYTES) || (await window.fill(EVENT_HEADER_BYTES))) {
      const { offset } = window;
      const type = window.buffer[window.position + 4] ?? 0;
      const length = readEventLength(window, 0);
      if (type !== BINLOG_EVENT.formatDescription && !GTID_EVENT_TYPES.has(type)) {
        window.position += length;
        continue;
      }
      if (length > MAX_BUFFERED_EVENT_BYTES) throw new Error(`invalid event length ${length}`);
      if (!window.has(length) && !(await window.fill(length))) return;
      const body = window.buffer.subarray(window.position + EVENT_HEADER_BYTES, window.position + length);
      window.position += length;
      if (type === BINLOG_EVENT.formatDescription) {
        this.checksumBytes = hasEventChecksums(body) ? EVENT_CHECKSUM_BYTES : 0;
        continue;
      }
      const header = parseTransactionHeader(type, body);
      if (header.bytes < length) throw new Error(`transaction ${header.gtid} has an invalid length`);
      const { filter, includesGtid } = this.search;
      if (matchesTimeFilter(filter, header.committedMicros) && includesGtid(header.gtid))
        await this.readTransaction(window, header, offset + header.bytes);
      window.skipTo(offset + header.bytes);
    }
  }

  private async readTransaction(window: ByteWindow, header: TransactionHeader, end: number): Promise<void> {
    if (this.tables.size > MAX_CACHED_TABLES) this.tables.clear();
    const changes = new TransactionChanges(this.search.filter);
    await this.readEvents(window, end, changes, this.checksumBytes);
    if (!window.has(0)) await window.require(0);
    const summary = changes.summarise();
    if (summary)
      this.search.onMatch({ gtid: header.gtid, committedMicros: header.committedMicros, ...summary });
  }

  private async readEvents(
    window: ByteWindow,
    end: number,
    changes: TransactionChanges,
    checksumBytes: number,
  ): Promise<void> {
    while (window.offset < end) {
      if (!window.has(EVENT_HEADER_BYTES)) await window.require(EVENT_HEADER_BYTES);
      const type = window.buffer[window.position + 4] ?? 0;
      const next = window.offset + readEventLength(window, checksumBytes);
      if (next > end) throw new Error("an event is longer than its transaction");
      const bodyEnd = next - checksumBytes;
      const kind = ROW_EVENT_KINDS.get(type);
      if (kind !== undefined) await this.readRows(window, bodyEnd, kind, changes);
      else if (type === BINLOG_EVENT.payload)
        await readPayloadEvents(window, bodyEnd, (events, size) => this.readEvents(events, size, changes, 0));
      else if (type === BINLOG_EVENT.tableMap || type === BINLOG_EVENT.query) {
        const count = Math.min(bodyEnd - window.offset, MAX_BUFFERED_EVENT_BYTES);
        if (!window.has(count)) await window.require(count);
        this.readBufferedEvent(window.peek(count), changes);
      }
      window.skipTo(next);
    }
  }

  private readBufferedEvent(event: Buffer, changes: TransactionChanges): void {
    if (event[4] === BINLOG_EVENT.tableMap) return this.mapTable(event);
    const statement = describeQueryEvent(event);
    if (statement) changes.addStatement(statement);
  }

  private mapTable(event: Buffer): void {
    const id = event.readUIntLE(EVENT_HEADER_BYTES, TABLE_ID_BYTES);
    if (this.tables.get(id)?.body.compare(event, EVENT_HEADER_BYTES) === 0) return;
    const { db: database, name } = readMappedTable(event);
    const table = { body: Buffer.from(event.subarray(EVENT_HEADER_BYTES)), database, name };
    if (!matchesTableFilter(this.search.filter, { database, table: name }))
      return void this.tables.set(id, table);
    const columns = parseTableMapColumns(event);
    if (columns === undefined) throw new Error(`table ${database}.${name} has a column of an unknown type`);
    this.tables.set(id, { ...table, counter: new RowCounter(columns) });
  }

  private async readRows(
    window: ByteWindow,
    end: number,
    kind: ChangeKind,
    changes: TransactionChanges,
  ): Promise<void> {
    const idEnd = EVENT_HEADER_BYTES + TABLE_ID_BYTES;
    if (!window.has(idEnd)) await window.require(idEnd);
    const id = window.buffer.readUIntLE(window.position + EVENT_HEADER_BYTES, TABLE_ID_BYTES);
    const table = this.tables.get(id);
    if (table === undefined) throw new Error("a row event has no table map");
    const counter = matchesKindFilter(this.search.filter, kind) ? table.counter : undefined;
    changes.addRows(kind, table.database, table.name, counter && (await counter.count(window, end)));
  }
}
