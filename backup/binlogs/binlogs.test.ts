/**
 * Tests the path from network packets to a segment, using a binary log from mysqld 9.7.4 and generated input.
 */
import { mkdtempSync, readdirSync, readFileSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterEach, beforeEach, describe, expect, test } from "vitest";
import { EVENT, eventHeader, HEADER_BYTES, previousGtids } from "../../api/mysql/binlog";
import { formatGtidSet, parseGtidSet } from "../../api/mysql/gtid";
import { random, type Random } from "../../testkit/random";
import { dumpCommand, encodeGtidSet, isSameFormat, pieceHead } from "./encode";
import { EventReader, ReplicationRefused, type Sent } from "./events";
import { gtidsOf, pieceOf, Spool, timeOf, writeWhole, type Transaction } from "./spool";

const SERVER = "03e720b1-e5ba-11f1-ab5e-02fc00000001";
const FOREIGN = "aaaaaaaa-aaaa-aaaa-aaaa-aaaaaaaaaaaa";
const FILE = readFileSync(join(__dirname, "../../agent/binlog/testdata/tagged.000001"));

const events = ((): readonly Buffer[] => {
  const found: Buffer[] = [];
  for (let at = 4; at < FILE.length; at += found.at(-1)?.length ?? 0)
    found.push(FILE.subarray(at, at + eventHeader(FILE.subarray(at)).length));
  return found;
})();
const [description = Buffer.alloc(0), previous = Buffer.alloc(0), ...others] = events;
/** Omits the last event, which is the rotation to the next file. */
const transactions = others.slice(0, -1);

const PACKET_MAX = 0xffffff;

/**
 * Splits a payload as a server does: at 16 MiB, with an empty packet after a final packet of exactly that
 * size.
 */
function packets(payload: Buffer): Buffer {
  const found: Buffer[] = [];
  for (let at = 0; at <= payload.length; at += PACKET_MAX) {
    const body = payload.subarray(at, at + PACKET_MAX);
    const head = Buffer.alloc(4);
    head.writeUIntLE(body.length, 0, 3);
    found.push(head, body);
  }
  return Buffer.concat(found);
}
const sending = (event: Buffer): Buffer => packets(Buffer.concat([Buffer.of(0), event]));

function readIn(stream: Buffer, next: Random, chunkMax: number): Sent[] {
  const reader = new EventReader();
  const sent: Sent[] = [];
  for (let at = 0; at < stream.length;) {
    const to = at + 1 + Math.floor(next() * chunkMax);
    sent.push(...reader.read(stream.subarray(at, to)));
    at = to;
  }
  return sent;
}
const bytesOf = (sent: readonly Sent[]): Buffer =>
  Buffer.concat(sent.map((one) => (one.type === undefined ? one.bytes : one.event)));

describe("binary log event reader", () => {
  test("returns all transactions, with complete format and GTID events, however the stream is split", () => {
    const stream = Buffer.concat(events.map(sending));
    for (let seed = 1; seed <= 100; seed += 1) {
      const next = random(seed);
      const sent = readIn(stream, next, 1 + Math.floor(next() ** 3 * 2_000));
      expect(bytesOf(sent).equals(Buffer.concat([description, ...transactions])), `seed ${seed}`).toBe(true);
      expect(sent.flatMap(({ type }) => type ?? [])).toEqual([EVENT.formatDescription, 33, 33, 33, 42, 33]);
    }
  });

  test.each([PACKET_MAX - 1, PACKET_MAX, 2 * PACKET_MAX + 5])(
    "streams a payload of %i bytes that spans several packets",
    (length) => {
      const event = Buffer.alloc(length - 1, 7);
      event.writeUInt8(30, 4);
      event.writeUInt32LE(event.length, 9);
      const sent = readIn(Buffer.concat([sending(event), sending(description)]), random(1), 4_000_000);
      expect(sent.at(-1)?.type).toBe(EVENT.formatDescription);
      expect(bytesOf(sent).equals(Buffer.concat([event, description]))).toBe(true);
    },
  );

  test("throws the server's error with its number and message", () => {
    const error = Buffer.concat([Buffer.from([0xff, 0xd4, 0x04]), Buffer.from("#HY000purged")]);
    for (const chunk of [1, 3, 100])
      expect(() => readIn(packets(error), () => 0.99, chunk)).toThrow(new ReplicationRefused(1236, "purged"));
  });

  test("throws when the server ends the binary log stream", () => {
    expect(() => new EventReader().read(packets(Buffer.of(0xfe, 0, 0, 0, 0)))).toThrow(
      /ended the binary log stream/,
    );
  });
});

describe("binary log encoding", () => {
  const sets = ["", `${SERVER}:1-3:7`, `${SERVER}:1-3,${SERVER}:foo:1:5-9,${FOREIGN}:7`];
  test.each(sets)("round-trips the GTID set %j through PREVIOUS_GTIDS", (text) => {
    const set = parseGtidSet(text);
    expect(formatGtidSet(previousGtids(encodeGtidSet(set)))).toBe(formatGtidSet(set));
  });

  test("encodes a GTID set to the same bytes as mysqld", () => {
    expect(encodeGtidSet(new Map())).toEqual(previous.subarray(HEADER_BYTES, -4));
    const second = readFileSync(join(__dirname, "../../agent/binlog/testdata/tagged.000002"));
    const at = 4 + eventHeader(second.subarray(4)).length;
    const body = second.subarray(at + HEADER_BYTES, at + eventHeader(second.subarray(at)).length - 4);
    expect(encodeGtidSet(previousGtids(body))).toEqual(body);
  });

  test("encodes a dump request with the complete GTID set and no file name", () => {
    const command = dumpCommand(parseGtidSet(`${SERVER}:1-3`), 7);
    expect([command.readUInt8(0), command.readUInt32LE(3), command.readUInt32LE(7)]).toEqual([0x1e, 7, 0]);
    expect(command.readUInt32LE(19)).toBe(command.length - 23);
  });

  test("writes a segment header that marks the log as closed and lists the previous GTIDs", () => {
    const head = pieceHead(description, parseGtidSet(`${SERVER}:1-3`));
    const own = head.subarray(4, 4 + description.length);
    expect(isSameFormat(own, description)).toBe(true);
    expect(own.readUInt16LE(17)).toBe(0);
    const set = head.subarray(4 + description.length + HEADER_BYTES, -4);
    expect(formatGtidSet(previousGtids(set))).toBe(`${SERVER}:1-3`);
  });
});

describe("transaction spool", () => {
  let folder = "";
  beforeEach(() => void (folder = mkdtempSync(join(tmpdir(), "spool-"))));
  afterEach(() => rmSync(folder, { recursive: true }));
  const stream = Buffer.concat(events.map(sending));
  test("detects a full disk from a short write that reports no error", async () => {
    const taking = (bytesWritten: number) => ({
      writev: () => Promise.resolve({ bytesWritten, buffers: [] }),
    });
    const data = [Buffer.alloc(60), Buffer.alloc(40)];
    await expect(writeWhole(taking(99), data)).rejects.toThrow(
      "the disk is full: wrote only 99 of 100 bytes",
    );
    await writeWhole(taking(100), data);
  });

  const content = async (spool: Spool, end: number): Promise<Buffer> => {
    const chunks: Buffer[] = [];
    for await (const chunk of spool.read(end)) chunks.push(chunk);
    return Buffer.concat(chunks);
  };

  test("yields complete transactions in order, wherever segments are cut", async () => {
    for (let seed = 1; seed <= 25; seed += 1) {
      const next = random(seed);
      const spool = await Spool.open(folder);
      const reader = new EventReader();
      const pieces: Buffer[] = [];
      const gtids: string[] = [];
      const cut = async (count: number): Promise<void> => {
        const piece = spool.transactions.slice(0, count);
        pieces.push(await content(spool, piece.at(-1)?.end ?? 0));
        gtids.push(...piece.map(({ gtid }) => gtid));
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
    const spool = await Spool.open(folder);
    await spool.append(new EventReader().read(stream));
    const [file] = readdirSync(folder);
    const onDisk = readFileSync(join(folder, file ?? ""));
    expect(onDisk).toHaveLength(spool.bytes);
    for (const one of transactions) expect(onDisk.includes(one.subarray(0, 16))).toBe(false);
    await spool.close();
  });

  test("rejects events outside a transaction and nested transactions", async () => {
    const spool = await Spool.open(folder);
    const begin = { type: 33, event: transactions[0] ?? Buffer.alloc(0) };
    await spool.append([{ type: EVENT.formatDescription, event: description }]);
    await expect(spool.append([{ bytes: Buffer.alloc(5) }])).rejects.toThrow("outside a transaction");
    await spool.append([begin]);
    await expect(spool.append([begin])).rejects.toThrow("starts inside another transaction");
    await spool.close();
  });

  const transaction = (gtid: string, format = description): Transaction => ({
    gtid: `${SERVER}:${gtid}`,
    end: 0,
    committed: 0,
    description: format,
  });
  const cases: readonly [string, readonly Transaction[], string, number][] = [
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
    expect(pieceOf(all, parseGtidSet(`${SERVER}:${committed}`))).toEqual(all.slice(0, count));
  });

  test("builds the GTID set of transactions in any order", () => {
    for (let seed = 1; seed <= 200; seed += 1) {
      const next = random(seed);
      const names = Array.from(
        { length: 30 },
        () => `${next() < 0.7 ? SERVER : `${SERVER}:foo`}:${1 + Math.floor(next() * 40)}`,
      );
      const all = names.map((gtid) => ({ gtid, end: 0, committed: 0, description }));
      expect(gtidsOf(all)).toEqual(parseGtidSet(names.join(",")));
    }
  });

  test("formats a commit time with microseconds", () => {
    expect(timeOf(1_795_272_254_000_549)).toBe("2026-11-21T14:44:14.000549Z");
  });
});
