import { X509Certificate } from "node:crypto";
import { describe, expect, test } from "vitest";
import { hostAdmitsAddress, selectsSameAccount } from "../../api/mysql/relayedLogins";
import { BINLOG_EVENT } from "../../api/mysql/binlog";
import { parseGtidSet } from "../../api/mysql/gtid";
import { createTestCa } from "../../test/kit/certificates";
import { encodeBinlogDumpGtidCommand } from "../binlog/encode";
import { buildBinlogEvent } from "../link/events";
import { MAX_PACKET_BYTES, framePackets } from "../../lib/mysqlProtocol/packets";
import { isUsernameAllowed } from "./accounts";
import { copyDump } from "./dump";
import { classifyCommand } from "./protocol";
import { isClusterCertificate } from "./tls";

const UUID = "aaaaaaaa-aaaa-aaaa-aaaa-aaaaaaaaaaaa";

const buildPayload = (type: number, body: Buffer): Buffer =>
  Buffer.concat([Buffer.of(0), buildBinlogEvent({ type, serverId: 1, position: 0 }, body)]);
const buildGtidPayload = (number: number): Buffer =>
  buildPayload(BINLOG_EVENT.gtid, Buffer.concat([Buffer.alloc(17, 0xaa), Buffer.of(number)], 56));
const buildTransaction = (number: number): Buffer =>
  framePackets(0, [buildGtidPayload(number), buildPayload(BINLOG_EVENT.insert, Buffer.alloc(300, number))]);

/** The primary reports these committed ranges in turn, and is then deposed. */
async function copy(dump: Buffer, chunkBytes: number, ranges: string[]) {
  let bytesRead = 0;
  async function* read() {
    while (bytesRead < dump.length) yield dump.subarray(bytesRead, (bytesRead += chunkBytes));
  }
  const commits = {
    committedGtids: parseGtidSet(""),
    async refresh() {
      if (ranges.length === 0) throw new Error("deposed");
      commits.committedGtids = parseGtidSet(`${UUID}:${ranges.shift()}`);
    },
  };
  const written: Buffer[] = [];
  const write = async (bytes: Buffer) => void written.push(bytes);
  const error = await copyDump(read(), commits, new AbortController().signal, write).catch(String);
  return { written: Buffer.concat(written), bytesRead, error };
}

describe.each([1, 7, 500, 65_536])("a dump that arrives in chunks of %i bytes", (chunkBytes) => {
  const transactions = [1, 2, 3, 4].map(buildTransaction);
  const dump = Buffer.concat(transactions);

  test("is forwarded unchanged once it is committed", async () => {
    expect(await copy(dump, chunkBytes, ["1", "1", "1-4"])).toMatchObject({
      written: dump,
      error: undefined,
    });
  });

  test("is neither forwarded nor read beyond the first uncommitted transaction", async () => {
    const { written, bytesRead, error } = await copy(dump, chunkBytes, ["1-2:4"]);
    expect(written).toEqual(Buffer.concat(transactions.slice(0, 2)));
    expect(bytesRead).toBeLessThan(written.length + chunkBytes + 100);
    expect(error).toContain("deposed");
  });
});

test("row data that continues in a second packet is not mistaken for a GTID event", async () => {
  const first = Buffer.concat([buildPayload(BINLOG_EVENT.insert, Buffer.alloc(0))], MAX_PACKET_BYTES);
  const committed = framePackets(0, [buildGtidPayload(1), first, buildGtidPayload(9)]);
  const { written } = await copy(Buffer.concat([committed, buildTransaction(2)]), 65_536, ["1"]);
  expect(written.length).toBe(committed.length);
});

test("a transaction without a GTID ends the dump", async () => {
  const dump = framePackets(0, [buildPayload(BINLOG_EVENT.anonymous, Buffer.alloc(56))]);
  expect((await copy(dump, 100, [])).error).toContain("without a GTID");
});

const buildNamedDump = (name: string) => Buffer.from(`\x1e\0\0\x01\0\0\0\x03\0\0\0${name}`);

test.each([
  ["a query", Buffer.from("\x03SELECT 1"), "forward"],
  ["a dump by GTID", encodeBinlogDumpGtidCommand(parseGtidSet(`${UUID}:1`), 7), "dump"],
  ["a dump by GTID with a blank file name", buildNamedDump("\0\0\0"), "dump"],
  ["a dump by GTID with a file name", buildNamedDump("b.1"), "cannotSendBinlog"],
  ["a dump by position", Buffer.of(0x12), "cannotSendBinlog"],
  ["a change of user", Buffer.of(0x11), "unknownCommand"],
  ["a clone", Buffer.of(0x20), "unknownCommand"],
  ["an acknowledgement", Buffer.of(0xef), "unknownCommand"],
  ["an empty packet", Buffer.of(), "unknownCommand"],
])("classifies %s", (_name, payload, expected) => {
  const action = classifyCommand(payload);
  expect(typeof action === "string" ? action : action.reason).toBe(expected);
});

test.each([
  ["%", "2001:db8::1", true],
  ["", "192.0.2.1", true],
  ["2001:DB8:%", "2001:db8::1", true],
  ["192.0.2.%", "192.0.20.1", false],
  ["192.0.2.0/25", "192.0.2.127", true],
  ["192.0.2.0/25", "192.0.2.128", false],
  ["192.0.2.1/32", "192.0.2.2", false],
  ["192.0.2.0/255.255.255.0", "192.0.2.9", true],
  ["192.0.2.0/255.255.255.0", "192.0.3.9", false],
  ["192.0.2.0/x", "192.0.2.0", false],
  ["localhost", "127.0.0.1", false],
])("account host '%s' and address %s match: %s", (host, address, expected) => {
  expect(hostAdmitsAddress(host, address)).toBe(expected);
});

test("a login is forwarded only if no account of that name tells the client from the gateway", () => {
  const cases = [["%"], ["%", "localhost"], ["10.%"], ["%", "10.%"], ["%", "192.0.2.1"]];
  expect(cases.filter((hosts) => selectsSameAccount(hosts, "192.0.2.1", "10.0.0.1"))).toEqual(
    cases.slice(0, 2),
  );
});

test("internal accounts are refused under every spelling that MySQL accepts", () => {
  const long = "r".repeat(32);
  const users = ["cdc", "root", "'root'", "porpoise_link", long, `${long}x`];
  expect(users.filter((user) => isUsernameAllowed(user, [long]))).toEqual(["cdc"]);
});

test("trusts the gateway's own certificate and a renewed one, but not that of another server of the CA", async () => {
  const ca = await createTestCa();
  const issue = async (name: string) =>
    new X509Certificate((await ca.issue([name, "localhost"], ["127.0.0.1"])).certificate);
  const [own, renewed, other] = await Promise.all([issue("shop"), issue("shop"), issue("wiki")]);
  expect(isClusterCertificate(own, own, false)).toBe(true);
  expect(isClusterCertificate(renewed, own, true)).toBe(true);
  expect(isClusterCertificate(renewed, own, false)).toBe(false);
  expect(isClusterCertificate(other, own, true)).toBe(false);
});
