/** Tests the error for truncated events. agent/binlog/binlog.test.ts reads files from a real server. */
import { expect, test } from "vitest";
import {
  BINLOG_EVENT,
  parseGtidEvent,
  hasEventChecksums,
  parsePreviousGtidsEvent,
  parseTransactionHeader,
} from "./binlog";

test.each([
  ["GTID event", () => parseGtidEvent(BINLOG_EVENT.gtid, Buffer.alloc(5))],
  ["tagged GTID event", () => parseGtidEvent(BINLOG_EVENT.taggedGtid, Buffer.alloc(2))],
  ["commit timestamp", () => parseTransactionHeader(BINLOG_EVENT.gtid, Buffer.alloc(45))],
  ["PREVIOUS_GTIDS event", () => parsePreviousGtidsEvent(Buffer.alloc(3))],
  ["format description event", () => hasEventChecksums(Buffer.alloc(2))],
])("reports a truncated %s", (_, read) => expect(read).toThrow(/^the binary log event is truncated$/));
