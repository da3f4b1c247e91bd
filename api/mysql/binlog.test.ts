/** Tests the error for truncated events. agent/binlog/binlog.test.ts reads files from a real server. */
import { expect, test } from "vitest";
import { EVENT, gtidOf, hasChecksum, previousGtids, transactionHead } from "./binlog";

test.each([
  ["a GTID", () => gtidOf(EVENT.gtid, Buffer.alloc(5))],
  ["a tagged one", () => gtidOf(EVENT.taggedGtid, Buffer.alloc(2))],
  ["the times of a transaction", () => transactionHead(EVENT.gtid, Buffer.alloc(45))],
  ["the sets of other logs", () => previousGtids(Buffer.alloc(3))],
  ["a description", () => hasChecksum(Buffer.alloc(2))],
])("%s that ends too early", (_, read) => expect(read).toThrow(/^event ends too early$/));
