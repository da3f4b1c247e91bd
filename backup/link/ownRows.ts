/**
 * Some transactions apply only to the cluster that wrote them: the agents' bookkeeping rows and changes to
 * their accounts. A replica cluster has its own, so it receives these as empty transactions, which keeps the
 * GTID sets equal. Pure.
 */
import { eventHeader, EVENT } from "../../api/mysql/binlog";
import {
  isAboutOwnAccounts,
  OF_ONE_CLUSTER,
  tableOf,
  textOf,
  type OwnAccounts,
} from "../../api/mysql/events";
import { statement } from "./events";

/** The agents never write a larger transaction. */
export const LOOKED_AT_BYTES = 65_536;

/** Takes all events of a transaction and returns what a replica cluster should receive. */
export function forOthers(transaction: Buffer, accounts: OwnAccounts): Buffer {
  const events = eventsOf(transaction);
  return isOwn(events, accounts) ? withoutContent(events) : transaction;
}

function eventsOf(transaction: Buffer): readonly Buffer[] {
  const events: Buffer[] = [];
  for (let at = 0; at < transaction.length;) {
    const { length } = eventHeader(transaction.subarray(at));
    events.push(transaction.subarray(at, at + length));
    at += length;
  }
  return events;
}

const typeOf = (event: Buffer): number => event.readUInt8(4);

function isOwn(events: readonly Buffer[], accounts: OwnAccounts): boolean {
  const tables = events.filter((event) => typeOf(event) === EVENT.tableMap).map(tableOf);
  if (tables.length > 0) return tables.every((table) => OF_ONE_CLUSTER.has(table));
  const statements = events.filter((event) => typeOf(event) === EVENT.query).map(textOf);
  return statements.some((text) => isAboutOwnAccounts(text, accounts));
}

/** The empty transaction keeps the original GTID. */
function withoutContent(events: readonly Buffer[]): Buffer {
  const [gtid = Buffer.alloc(0)] = events;
  if (![EVENT.gtid, EVENT.taggedGtid].some((type) => type === typeOf(gtid)))
    throw new Error("the source sent a transaction without a GTID");
  const last = events.at(-1) ?? gtid;
  const head = { serverId: gtid.readUInt32LE(5), seconds: gtid.readUInt32LE(0) };
  const position = last.readUInt32LE(13);
  return Buffer.concat([
    gtid,
    statement({ ...head, position }, "BEGIN"),
    statement({ ...head, position }, "COMMIT"),
  ]);
}
