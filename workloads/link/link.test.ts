/**
 * Tests what a replica receives from the link, using files written by mysqld 9.7.4 instead of running
 * servers.
 */
import { mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { createServer, type AddressInfo, type Server } from "node:net";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { PassThrough, Writable } from "node:stream";
import { buffer } from "node:stream/consumers";
import { setImmediate } from "node:timers/promises";
import { zstdCompressSync } from "node:zlib";
import { createConnection, type Connection } from "mysql2/promise";
import { afterAll, beforeAll, describe, expect, test } from "vitest";
import {
  BINLOG_EVENT,
  parseBinlogEventHeader,
  parseGtidEvent,
  EVENT_HEADER_BYTES,
} from "../../api/mysql/binlog";
import { createSeededRandom } from "../../test/kit/random";
import { createTestCa, writeCertificates } from "../../test/kit/certificates";
import { BinlogEventReader } from "../binlog/events";
import { MAX_PACKET_BYTES } from "../../lib/mysqlProtocol/packets";
import { buildHeartbeatEvent, buildRotateEvent, buildQueryEvent } from "./events";
import { emptyIfClusterLocal } from "./localTransactions";
import { acceptReplicaConnection } from "./receiver";
import { BinlogPacketWriter } from "./writer";

const FILE = readFileSync(join(__dirname, "../../agent/binlog/testdata/tagged.000001"));
const events = ((): readonly Buffer[] => {
  const found: Buffer[] = [];
  for (let at = 4; at < FILE.length; at += found.at(-1)?.length ?? 0)
    found.push(FILE.subarray(at, at + parseBinlogEventHeader(FILE.subarray(at)).length));
  return found;
})();
const HEAD = { serverId: 7, position: 400, timestampSeconds: 1_700_000_000 };

/** Builds the part of a table map event that the link reads: table ID, flags and names. */
function tableMap(database: string, table: string): Buffer {
  const name = (text: string): Buffer => Buffer.concat([Buffer.of(text.length), Buffer.from(`${text}\0`)]);
  const event = Buffer.from(buildQueryEvent(HEAD, "x".repeat(80)));
  event.writeUInt8(19, 4);
  Buffer.concat([Buffer.alloc(8), name(database), name(table)]).copy(event, EVENT_HEADER_BYTES);
  return event;
}

/** Wraps a short event as `binlog_transaction_compression` does. */
function compress(inner: Buffer): Buffer {
  const packed = zstdCompressSync(inner);
  const fields = Buffer.from([2, 1, 0, 3, 1, inner.length, 1, 1, packed.length, 0]);
  const event = Buffer.concat([Buffer.alloc(EVENT_HEADER_BYTES), fields, packed, Buffer.alloc(4)]);
  event.writeUInt8(BINLOG_EVENT.payload, 4);
  event.writeUInt32LE(event.length, 9);
  return event;
}

const gtid =
  events.find((event) => parseBinlogEventHeader(event).type === BINLOG_EVENT.taggedGtid) ?? Buffer.alloc(0);
const transaction = (...others: readonly Buffer[]): Buffer => Buffer.concat([gtid, ...others]);

describe("emptying cluster-local transactions", () => {
  const accounts = ["porpoise", "porpoise_repl"];
  const isEmptied = (of: Buffer): boolean => {
    const passed = emptyIfClusterLocal(of, accounts);
    if (passed.equals(of)) return false;
    // The GTID is kept, because both clusters must have the same GTID set.
    expect(parseGtidEvent(BINLOG_EVENT.taggedGtid, passed.subarray(EVENT_HEADER_BYTES))).toBe(
      parseGtidEvent(BINLOG_EVENT.taggedGtid, gtid.subarray(EVENT_HEADER_BYTES)),
    );
    expect(passed.subarray(gtid.length).toString("latin1")).toMatch(/BEGIN.{4,}COMMIT/s);
    return true;
  };

  test.each<[string, Buffer, boolean]>([
    ["empties a write to porpoise.term", transaction(tableMap("porpoise", "term")), true],
    ["empties a write to porpoise.nudge", transaction(tableMap("porpoise", "nudge")), true],
    [
      "empties a compressed write to porpoise.term",
      transaction(compress(tableMap("porpoise", "term"))),
      true,
    ],
    ["keeps compressed application rows", transaction(compress(tableMap("app", "term"))), false],
    ["keeps a write to porpoise.site", transaction(tableMap("porpoise", "site")), false],
    ["keeps a write to porpoise.event", transaction(tableMap("porpoise", "event")), false],
    ["keeps application rows", transaction(tableMap("app", "term")), false],
    [
      "keeps a transaction with both internal and application rows",
      transaction(tableMap("porpoise", "term"), tableMap("app", "t")),
      false,
    ],
  ])("%s", (_, of, emptied) => expect(isEmptied(of)).toBe(emptied));

  test.each<[string, boolean]>([
    ["ALTER USER 'porpoise_repl'@'%' IDENTIFIED WITH 'caching_sha2_password' AS 'x'", true],
    ["GRANT BACKUP_ADMIN ON *.* TO `porpoise_repl`@`%`", true],
    ["CREATE USER 'app'@'%' IDENTIFIED WITH 'caching_sha2_password' AS 'porpoise'", false],
    ["DROP USER 'app'@'%','porpoise'@'localhost'", false],
    ["CREATE DEFINER=`porpoise`@`localhost` PROCEDURE `kill_connection`(IN id BIGINT) SELECT 1", false],
    ["GRANT EXECUTE ON PROCEDURE porpoise.kill_connection TO 'root'@'localhost'", false],
    ["CREATE TABLE app.t (id INT)", false],
  ])("%s is emptied: %s", (sql, emptied) => {
    expect(isEmptied(transaction(buildQueryEvent(HEAD, sql)))).toBe(emptied);
  });
});

test("a replica reads the same events however the stream was split into chunks", async () => {
  // One event is longer than a packet, and the other fills a packet exactly.
  const large = [MAX_PACKET_BYTES + 5_000, MAX_PACKET_BYTES - 1].map((length) => {
    const event = Buffer.alloc(length, 7);
    event.writeUInt8(2, 4);
    event.writeUInt32LE(length, 9);
    return event;
  });
  const stream = Buffer.concat([
    ...events.filter((event) => parseBinlogEventHeader(event).type !== 4),
    ...large,
  ]);
  const next = createSeededRandom(3);
  const to = new PassThrough({ highWaterMark: 1e9 });
  const writer = new BinlogPacketWriter(to);
  for (let at = 0; at < stream.length;) {
    const end = at + 1 + Math.floor(next() * (at < 5_000 ? 50 : 4e6));
    await writer.stream(stream.subarray(at, end));
    at = end;
  }
  const read = new BinlogEventReader().read(await buffer(to.end()));
  const got = Buffer.concat(read.map((one) => (one.type === undefined ? one.bytes : one.event)));
  // The reader omits events that are not part of a transaction.
  const [, previous, ...others] = events.filter((event) => parseBinlogEventHeader(event).type !== 4);
  expect(previous && parseBinlogEventHeader(previous).type).toBe(BINLOG_EVENT.previousGtids);
  expect(got.equals(Buffer.concat([events[0] ?? Buffer.alloc(0), ...others, ...large]))).toBe(true);
});

test("events that are available together leave in one write, without waiting for more", async () => {
  const writes: number[] = [];
  const to = new Writable({
    writev(chunks, done) {
      writes.push(chunks.length);
      done();
    },
  });
  const writer = new BinlogPacketWriter(to);
  for (const position of [1, 2, 3])
    await writer.stream(buildHeartbeatEvent(7, { logName: "site.000001", position }));
  await setImmediate();
  expect(writes).toEqual([3]);
});

test("a heartbeat carries the position, and a rotate event carries the log name", () => {
  expect(buildHeartbeatEvent(7, { logName: "site.000002", position: 300 }).readUInt32LE(13)).toBe(300);
  expect(
    buildRotateEvent(7, "site.000002").toString("latin1", EVENT_HEADER_BYTES + 8, EVENT_HEADER_BYTES + 19),
  ).toBe("site.000002");
});

describe("logging in to the link", () => {
  const folder = mkdtempSync(join(tmpdir(), "porpoise-link-"));
  const errors: string[] = [];
  let server: Server;
  const read = (name: string): Buffer => readFileSync(join(folder, "tls", name));
  const logIn = (password: string, ssl?: object): Promise<Connection> => {
    const { port } = server.address() as AddressInfo;
    return createConnection({ host: "127.0.0.1", port, user: "repl", password, ...(ssl && { ssl }) });
  };

  beforeAll(async () => {
    const authority = await createTestCa();
    const own = await authority.issue(["link"], ["127.0.0.1"]);
    await writeCertificates(join(folder, "tls"), own, authority.certificate);
    mkdirSync(join(folder, "account"));
    writeFileSync(join(folder, "account/repl-username"), "repl");
    writeFileSync(join(folder, "account/repl-password"), "p'w");
    const places = { account: join(folder, "account"), tls: join(folder, "tls") };
    server = createServer((socket) => {
      socket.on("error", () => undefined);
      void acceptReplicaConnection(socket, places, { uuid: "u", id: 9, nowSeconds: 0 }).catch(
        (error: unknown) => {
          errors.push(String(error));
          socket.destroy();
        },
      );
    });
    await new Promise<void>((resolve) => server.listen(0, "127.0.0.1", resolve));
  });
  afterAll(() => {
    server.close();
    rmSync(folder, { recursive: true });
  });

  test("accepts a member, answers its handshake queries and rejects a wrong password", async () => {
    const ssl = { ca: read("ca.crt"), cert: read("tls.crt"), key: read("tls.key") };
    const connection = await logIn("p'w", ssl);
    const [rows] = await connection.query("SELECT @@GLOBAL.SERVER_UUID");
    expect(rows).toEqual([{ "@@GLOBAL.SERVER_UUID": "u" }]);
    await connection.query("SET @source_heartbeat_period = 1000000000");
    await expect(connection.query("SHOW TABLES")).rejects.toThrow(
      "the replication link does not support this statement: SHOW TABLES",
    );
    connection.destroy();
    await expect(logIn("other", ssl)).rejects.toThrow("use this cluster's replication account");
  });

  test("rejects a client without the cluster's certificate or without TLS", async () => {
    await expect(logIn("p'w", { ca: read("ca.crt") })).rejects.toThrow();
    await expect(logIn("p'w")).rejects.toThrow("the replication link requires TLS");
    expect(errors.join()).toMatch(/without a certificate from this cluster.*without TLS/s);
  });
});
