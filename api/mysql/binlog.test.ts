/** Tests the error for truncated events. agent/binlog/binlog.test.ts reads files from a real server. */
import { expect, test } from "vitest";
import { EVENT, gtidOf, hasChecksum, previousGtids, transactionHead } from "./binlog";

test.each([
  ["GTID event", () => gtidOf(EVENT.gtid, Buffer.alloc(5))],
  ["tagged GTID event", () => gtidOf(EVENT.taggedGtid, Buffer.alloc(2))],
  ["commit timestamp", () => transactionHead(EVENT.gtid, Buffer.alloc(45))],
  ["PREVIOUS_GTIDS event", () => previousGtids(Buffer.alloc(3))],
  ["format description event", () => hasChecksum(Buffer.alloc(2))],
])("reports a truncated %s", (_, read) => expect(read).toThrow(/^the binary log event is truncated$/));
