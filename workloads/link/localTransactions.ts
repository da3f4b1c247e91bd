/**
 * Some transactions apply only to the cluster that wrote them: the agents' bookkeeping rows and changes to
 * their accounts. A replica cluster has its own, so it receives these as empty transactions, which keeps the
 * GTID sets equal. Pure.
 */
import { parseBinlogEventHeader, BINLOG_EVENT } from "../../api/mysql/binlog";
import {
  isInternalAccountStatement,
  CLUSTER_LOCAL_TABLES,
  EVENT_CHECKSUM_BYTES,
  readMappedTableName,
  readQueryText,
  type InternalAccountNames,
} from "../../api/mysql/events";
import { unpackSmallPayload } from "../../lib/binlogSearch/payload";
import { buildQueryEvent } from "./events";

/** The agents never write a larger transaction. */
export const MAX_INSPECTED_TRANSACTION_BYTES = 65_536;

/** Takes all events of a transaction and returns what a replica cluster should receive. */
export function emptyIfClusterLocal(transaction: Buffer, accounts: InternalAccountNames): Buffer {
  const events = splitEvents(transaction);
  return isClusterLocal(events.flatMap(unpackEvent), accounts) ? buildEmptyTransaction(events) : transaction;
}

function splitEvents(transaction: Buffer): readonly Buffer[] {
  const events: Buffer[] = [];
  for (let at = 0; at < transaction.length;) {
    const { length } = parseBinlogEventHeader(transaction.subarray(at));
    events.push(transaction.subarray(at, at + length));
    at += length;
  }
  return events;
}

const readEventType = (event: Buffer): number => event.readUInt8(4);

/** With `binlog_transaction_compression`, the agents' rows are inside a payload event like any others. */
function unpackEvent(event: Buffer): readonly Buffer[] {
  if (readEventType(event) !== BINLOG_EVENT.payload) return [event];
  const inner = unpackSmallPayload(event.subarray(0, -EVENT_CHECKSUM_BYTES), MAX_INSPECTED_TRANSACTION_BYTES);
  return inner ? splitEvents(inner) : [event];
}

function isClusterLocal(events: readonly Buffer[], accounts: InternalAccountNames): boolean {
  const tables = events
    .filter((event) => readEventType(event) === BINLOG_EVENT.tableMap)
    .map(readMappedTableName);
  if (tables.length > 0) return tables.every((table) => CLUSTER_LOCAL_TABLES.has(table));
  const statements = events.filter((event) => readEventType(event) === BINLOG_EVENT.query).map(readQueryText);
  return statements.some((text) => isInternalAccountStatement(text, accounts));
}

/** The empty transaction keeps the original GTID. */
function buildEmptyTransaction(events: readonly Buffer[]): Buffer {
  const [gtid = Buffer.alloc(0)] = events;
  if (![BINLOG_EVENT.gtid, BINLOG_EVENT.taggedGtid].some((type) => type === readEventType(gtid)))
    throw new Error("the source sent a transaction without a GTID");
  const last = events.at(-1) ?? gtid;
  const head = { serverId: gtid.readUInt32LE(5), timestampSeconds: gtid.readUInt32LE(0) };
  const position = last.readUInt32LE(13);
  return Buffer.concat([
    gtid,
    buildQueryEvent({ ...head, position }, "BEGIN"),
    buildQueryEvent({ ...head, position }, "COMMIT"),
  ]);
}
