/**
 * Tests the path from network packets to a segment, using a binary log from mysqld 9.7.4 and generated input.
 */
import { readdirSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { buffer } from "node:stream/consumers";
import { beforeEach, describe, expect, test } from "vitest";
import {
  BINLOG_EVENT,
  parseBinlogEventHeader,
  EVENT_HEADER_BYTES,
  parsePreviousGtidsEvent,
} from "../../api/mysql/binlog";
import { formatGtidSet, parseGtidSet } from "../../api/mysql/gtid";
import { createSeededRandom, type RandomNumberSource } from "../../test/kit/random";
import { createTemporaryDirectory } from "../../test/kit/temporaryDirectory";
import { buildPacketHeader, MAX_PACKET_BYTES } from "../../lib/mysqlProtocol/packets";
import {
  encodeBinlogDumpGtidCommand,
  encodeGtidSet,
  isSameBinlogFormat,
  encodeSegmentHeader,
} from "./encode";
import { BinlogEventReader, BinlogStreamError, type BinlogEventChunk } from "./events";
import {
  collectTransactionGtids,
  selectSegmentTransactions,
  TransactionSpool,
  formatCommitTime,
  writeAllBuffers,
  type SpooledTransaction,
} from "./spool";

const SERVER = "03e720b1-e5ba-11f1-ab5e-02fc00000001";
const FOREIGN = "aaaaaaaa-aaaa-aaaa-aaaa-aaaaaaaaaaaa";
const FILE = readFileSync(join(__dirname, "../../agent/binlog/testdata/tagged.000001"));

const events = ((): readonly Buffer[] => {
  const found: Buffer[] = [];
  for (let at = 4; at < FILE.length; at += found.at(-1)?.length ?? 0)
    found.push(FILE.subarray(at, at + parseBinlogEventHeader(FILE.subarray(at)).length));
  return found;
})();
const [formatDescription = Buffer.alloc(0), previous = Buffer.alloc(0), ...others] = events;
/** Omits the last event, which is the rotation to the next file. */
const transactions = others.slice(0, -1);

/**
 * Splits a payload as a server does: at 16 MiB, with an empty packet after a final packet of exactly that
 * size.
 */
function toPackets(payload: Buffer): Buffer {
  const found: Buffer[] = [];
  for (let at = 0; at <= payload.length; at += MAX_PACKET_BYTES) {
    const body = payload.subarray(at, at + MAX_PACKET_BYTES);
    found.push(buildPacketHeader(body.length, 0), body);
  }
  return Buffer.concat(found);
}
const toEventPackets = (event: Buffer): Buffer => toPackets(Buffer.concat([Buffer.of(0), event]));

function readInRandomChunks(stream: Buffer, next: RandomNumberSource, chunkMax: number): BinlogEventChunk[] {
  const reader = new BinlogEventReader();
  const received: BinlogEventChunk[] = [];
  for (let at = 0; at < stream.length;) {
    const to = at + 1 + Math.floor(next() * chunkMax);
    received.push(...reader.read(stream.subarray(at, to)));
    at = to;
  }
  return received;
}
const concatChunks = (received: readonly BinlogEventChunk[]): Buffer =>
  Buffer.concat(received.map((one) => (one.type === undefined ? one.bytes : one.event)));

describe("binary log event reader", () => {
  test("returns all transactions, with complete format and GTID events, however the stream is split", () => {
    const stream = Buffer.concat(events.map(toEventPackets));
    for (let seed = 1; seed <= 100; seed += 1) {
      const next = createSeededRandom(seed);
      const received = readInRandomChunks(stream, next, 1 + Math.floor(next() ** 3 * 2_000));
      expect(
        concatChunks(received).equals(Buffer.concat([formatDescription, ...transactions])),
        `seed ${seed}`,
      ).toBe(true);
      expect(received.flatMap(({ type }) => type ?? [])).toEqual([
        BINLOG_EVENT.formatDescription,
        33,
        33,
        33,
        42,
        33,
      ]);
    }
  });

  test.each([MAX_PACKET_BYTES - 1, MAX_PACKET_BYTES, 2 * MAX_PACKET_BYTES + 5])(
    "streams a payload of %i bytes that spans several packets",
    (length) => {
      const event = Buffer.alloc(length - 1, 7);
      event.writeUInt8(30, 4);
      event.writeUInt32LE(event.length, 9);
      const received = readInRandomChunks(
        Buffer.concat([toEventPackets(event), toEventPackets(formatDescription)]),
        createSeededRandom(1),
        4_000_000,
      );
      expect(received.at(-1)?.type).toBe(BINLOG_EVENT.formatDescription);
      expect(concatChunks(received).equals(Buffer.concat([event, formatDescription]))).toBe(true);
    },
  );

  test("throws the server's error with its number and message", () => {
    const error = Buffer.concat([Buffer.from([0xff, 0xd4, 0x04]), Buffer.from("#HY000purged")]);
    for (const chunk of [1, 3, 100])
      expect(() => readInRandomChunks(toPackets(error), () => 0.99, chunk)).toThrow(
        new BinlogStreamError(1236, "purged"),
      );
  });

  test("throws when the server ends the binary log stream", () => {
    expect(() => new BinlogEventReader().read(toPackets(Buffer.of(0xfe, 0, 0, 0, 0)))).toThrow(
      /ended the binary log stream/,
    );
  });
});

describe("binary log encoding", () => {
  const sets = ["", `${SERVER}:1-3:7`, `${SERVER}:1-3,${SERVER}:foo:1:5-9,${FOREIGN}:7`];
  test.each(sets)("round-trips the GTID set %j through PREVIOUS_GTIDS", (text) => {
    const set = parseGtidSet(text);
    expect(formatGtidSet(parsePreviousGtidsEvent(encodeGtidSet(set)))).toBe(formatGtidSet(set));
  });

  test("encodes a GTID set to the same bytes as mysqld", () => {
    expect(encodeGtidSet(new Map())).toEqual(previous.subarray(EVENT_HEADER_BYTES, -4));
    const second = readFileSync(join(__dirname, "../../agent/binlog/testdata/tagged.000002"));
    const at = 4 + parseBinlogEventHeader(second.subarray(4)).length;
    const body = second.subarray(
      at + EVENT_HEADER_BYTES,
      at + parseBinlogEventHeader(second.subarray(at)).length - 4,
    );
    expect(encodeGtidSet(parsePreviousGtidsEvent(body))).toEqual(body);
  });

  test("encodes a dump request with the complete GTID set and no file name", () => {
    const command = encodeBinlogDumpGtidCommand(parseGtidSet(`${SERVER}:1-3`), 7);
    expect([command.readUInt8(0), command.readUInt32LE(3), command.readUInt32LE(7)]).toEqual([0x1e, 7, 0]);
    expect(command.readUInt32LE(19)).toBe(command.length - 23);
  });

  test("writes a segment header that marks the log as closed and lists the previous GTIDs", () => {
    const head = encodeSegmentHeader(formatDescription, parseGtidSet(`${SERVER}:1-3`));
    const own = head.subarray(4, 4 + formatDescription.length);
    expect(isSameBinlogFormat(own, formatDescription)).toBe(true);
    expect(own.readUInt16LE(17)).toBe(0);
    const set = head.subarray(4 + formatDescription.length + EVENT_HEADER_BYTES, -4);
    expect(formatGtidSet(parsePreviousGtidsEvent(set))).toBe(`${SERVER}:1-3`);
  });
});

describe("transaction spool", () => {
  let folder = "";
  beforeEach(() => void (folder = createTemporaryDirectory()));
  const stream = Buffer.concat(events.map(toEventPackets));
  test("detects a full disk from a short write that reports no error", async () => {
    const taking = (bytesWritten: number) => ({
      writev: () => Promise.resolve({ bytesWritten, buffers: [] }),
    });
    const data = [Buffer.alloc(60), Buffer.alloc(40)];
    await expect(writeAllBuffers(taking(99), data)).rejects.toThrow(
      "the disk is full: wrote only 99 of 100 bytes",
    );
    await writeAllBuffers(taking(100), data);
  });

  test("yields complete transactions in order, wherever segments are cut", async () => {
    for (let seed = 1; seed <= 25; seed += 1) {
      const next = createSeededRandom(seed);
      const spool = await TransactionSpool.open(folder);
      const reader = new BinlogEventReader();
      const pieces: Buffer[] = [];
      const gtids: string[] = [];
      const cut = async (count: number): Promise<void> => {
        const batch = spool.transactions.slice(0, count);
        pieces.push(await buffer(spool.read(batch.at(-1)?.endOffset ?? 0)));
        gtids.push(...batch.map(({ gtid }) => gtid));
        await spool.drop(count);
      };
      for (let at = 0; at < stream.length;) {
        const to = at + 1 + Math.floor(next() * 400);
        await spool.append(reader.read(stream.subarray(at, to)));
        at = to;
        if (next() < 0.5) await cut(Math.floor(next() * (spool.transactions.length + 1)));
      }
      await cut(spool.transactions.length);
      await spool.close();
      expect(Buffer.concat(pieces).equals(Buffer.concat(transactions)), `seed ${seed}`).toBe(true);
      expect(gtids).toEqual([1, 2, 3, "foo:1"].map((each) => `${SERVER}:${each}`).concat(`${FOREIGN}:7`));
    }
  });

  test("encrypts the spool file on disk", async () => {
    const spool = await TransactionSpool.open(folder);
    await spool.append(new BinlogEventReader().read(stream));
    const [file] = readdirSync(folder);
    const onDisk = readFileSync(join(folder, file ?? ""));
    expect(onDisk).toHaveLength(spool.bytes);
    for (const one of transactions) expect(onDisk.includes(one.subarray(0, 16))).toBe(false);
    await spool.close();
  });

  test("rejects events outside a transaction and nested transactions", async () => {
    const spool = await TransactionSpool.open(folder);
    const begin = { type: 33, event: transactions[0] ?? Buffer.alloc(0) };
    await spool.append([{ type: BINLOG_EVENT.formatDescription, event: formatDescription }]);
    await expect(spool.append([{ bytes: Buffer.alloc(5) }])).rejects.toThrow("outside a transaction");
    await spool.append([begin]);
    await expect(spool.append([begin])).rejects.toThrow("starts inside another transaction");
    await spool.close();
  });

  const transaction = (gtid: string, format = formatDescription): SpooledTransaction => ({
    gtid: `${SERVER}:${gtid}`,
    endOffset: 0,
    committedMicros: 0,
    formatDescription: format,
  });
  const cases: readonly [string, readonly SpooledTransaction[], string, number][] = [
    ["nothing from an empty spool", [], "1-9", 0],
    ["all committed transactions", [transaction("1"), transaction("2")], "1-9", 2],
    [
      "the transactions before the first uncommitted one",
      [transaction("1"), transaction("2"), transaction("3")],
      "1:3",
      1,
    ],
    ["nothing after an uncommitted transaction", [transaction("2"), transaction("3")], "1:3", 0],
    [
      "the transactions before a format change",
      [transaction("1"), transaction("2", Buffer.alloc(1))],
      "1-9",
      1,
    ],
  ];
  test.each(cases)("selects for a segment %s", (_, all, committed, count) => {
    expect(selectSegmentTransactions(all, parseGtidSet(`${SERVER}:${committed}`))).toEqual(
      all.slice(0, count),
    );
  });

  test("builds the GTID set of transactions in any order", () => {
    for (let seed = 1; seed <= 200; seed += 1) {
      const next = createSeededRandom(seed);
      const names = Array.from(
        { length: 30 },
        () => `${next() < 0.7 ? SERVER : `${SERVER}:foo`}:${1 + Math.floor(next() * 40)}`,
      );
      const all = names.map((gtid) => ({ gtid, endOffset: 0, committedMicros: 0, formatDescription }));
      expect(collectTransactionGtids(all)).toEqual(parseGtidSet(names.join(",")));
    }
  });

  test("formats a commit time with microseconds", () => {
    expect(formatCommitTime(1_795_272_254_000_549)).toBe("2026-11-21T14:44:14.000549Z");
  });
});
