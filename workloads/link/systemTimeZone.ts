/**
 * A statement's event records the session's time zone by name. SYSTEM means another zone in the cluster than on
 * the source, so DDL that fills a new DATETIME column would store different values. Pure.
 */
import { EVENT_HEADER_BYTES } from "../../api/mysql/binlog";
import { EVENT_CHECKSUM_BYTES } from "../../api/mysql/events";
import { buildBinlogEvent, readEventHeaderFields } from "./events";

const LENGTH_OFFSET = 11;
const VARIABLES_OFFSET = 13;
const TIME_ZONE_CODE = 5;

const encodeZone = (name: string): Buffer =>
  Buffer.concat([Buffer.of(TIME_ZONE_CODE, name.length), Buffer.from(name, "latin1")]);
/** These eight bytes are not a valid value of any status variable that precedes the time zone. */
const SYSTEM_ZONE = encodeZone("SYSTEM");

export function replaceSystemTimeZone(queryEvent: Buffer, zone: string): Buffer {
  const body = queryEvent.subarray(EVENT_HEADER_BYTES, -EVENT_CHECKSUM_BYTES);
  const length = body.readUInt16LE(LENGTH_OFFSET);
  const at = body.subarray(0, VARIABLES_OFFSET + length).indexOf(SYSTEM_ZONE, VARIABLES_OFFSET);
  if (at < 0 || zone === "SYSTEM") return queryEvent;
  const changed = Buffer.concat([
    body.subarray(0, at),
    encodeZone(zone),
    body.subarray(at + SYSTEM_ZONE.length),
  ]);
  changed.writeUInt16LE(length + changed.length - body.length, LENGTH_OFFSET);
  return buildBinlogEvent(readEventHeaderFields(queryEvent), changed);
}
