import { expect, test } from "vitest";
import { BINLOG_EVENT, EVENT_HEADER_BYTES } from "../../api/mysql/binlog";
import { buildBinlogEvent, readEventHeaderFields } from "./events";
import { replaceSystemTimeZone } from "./systemTimeZone";

function buildEvent(zone: string): Buffer {
  const variables = Buffer.concat([
    Buffer.of(0, 0, 0, 0, 0, 5, zone.length),
    Buffer.from(zone),
    Buffer.of(16, 1),
  ]);
  const body = Buffer.concat([
    Buffer.alloc(11),
    Buffer.of(variables.length, 0),
    variables,
    Buffer.from("\0DO '\x05\x06SYSTEM'"),
  ]);
  return buildBinlogEvent(
    { ...readEventHeaderFields(Buffer.alloc(EVENT_HEADER_BYTES)), type: BINLOG_EVENT.query },
    body,
  );
}

test.each([
  ["SYSTEM", "Europe/Berlin"],
  ["+05:00", "+05:00"],
])("a statement logged with the time zone %s runs in %s, with its text unchanged", (logged, applied) => {
  expect(replaceSystemTimeZone(buildEvent(logged), "Europe/Berlin")).toEqual(buildEvent(applied));
});
