/** test/process/long/failover/readOnlyStatements.test.ts covers real, encrypted and compressed logs. */
import { appendFileSync, rmSync, truncateSync, statSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { expect, test } from "vitest";
import { BINLOG_EVENT, BINLOG_MAGIC, EVENT_HEADER_BYTES } from "../../api/mysql/binlog";
import { createTemporaryDirectory } from "../../test/kit/temporaryDirectory";
import { findHarmlessGtids } from "./harmless";
import { areHarmlessStatements } from "./harmlessStatements";

test.each([
  [["flush/**/status"], true],
  [["\u00a0/*!40101 ANALYZE */ TABLE t"], true],
  [["ALTER TABLE `a b`.t REPAIR PARTITION ALL"], true],
  [["BEGIN", "COMMIT"], true],
  [[], false],
  [["BEGIN"], false],
  [["FLUSH STATUS", "DROP TABLE t"], false],
  [["/*M! FLUSH STATUS */ DROP TABLE t"], false],
  [["/*!40101 DROP TABLE */ flush"], false],
  [["ALTER TABLE repair PARTITION BY KEY ()"], false],
  [["ALTER TABLE a.repair PARTITION BY KEY ()"], false],
  [["ALTER TABLE t DROP repair PARTITION BY KEY ()"], false],
  [["ALTER TABLE t\u00e9REPAIR PARTITION BY KEY ()"], false],
  [["XA COMMIT X'61',X'',1"], false],
])("the allowlist judges %j as harmless: %s", (statements, isHarmless) => {
  expect(areHarmlessStatements(statements)).toBe(isHarmless);
});

const UUID = "aaaaaaaa-aaaa-aaaa-aaaa-aaaaaaaaaaaa";

function buildEvent(type: number, body: Buffer): Buffer {
  const event = Buffer.concat([Buffer.alloc(EVENT_HEADER_BYTES), body]);
  event.writeUInt8(type, 4);
  event.writeUInt32LE(event.length, 9);
  return event;
}

function buildTransaction(number: number, sql: string): Buffer {
  const query = buildEvent(BINLOG_EVENT.query, Buffer.concat([Buffer.alloc(14), Buffer.from(sql)]));
  const gtid = Buffer.alloc(50).fill(0xaa, 1, 17);
  gtid.writeUInt32LE(number, 17);
  gtid.writeUInt8(EVENT_HEADER_BYTES + gtid.length + query.length, 49);
  return Buffer.concat([buildEvent(BINLOG_EVENT.gtid, gtid), query]);
}

function createMember(statements: readonly string[]) {
  const datadir = createTemporaryDirectory();
  const file = join(datadir, "binlog.000001");
  const head = [BINLOG_EVENT.formatDescription, BINLOG_EVENT.previousGtids].map((type) =>
    buildEvent(type, Buffer.alloc(8)),
  );
  writeFileSync(join(datadir, "binlog.index"), "./binlog.000001\n");
  writeFileSync(file, Buffer.concat([BINLOG_MAGIC, ...head]));
  let count = 0;
  const commit = (sql: string): void => appendFileSync(file, buildTransaction(++count, sql));
  statements.forEach(commit);
  const server = {
    runningPid: 1,
    keyring: undefined,
    options: { paths: { datadir }, log: () => undefined },
    session: () => ({ row: () => Promise.resolve({ executed: `${UUID}:1-${count}`, purged: "" }) }),
  };
  const find = async (numbers: string) =>
    (await findHarmlessGtids(server, `${UUID}:${numbers}`)).slice(UUID.length + 1);
  return { server, file, commit, find };
}

test("finds harmless transactions before and after the position of the last search", async () => {
  const { commit, find } = createMember(["FLUSH STATUS", "DROP TABLE t", "FLUSH TABLES"]);
  expect(await find("3-4")).toBe("3");
  commit("FLUSH STATUS");
  expect(await find("1-9")).toBe("1:3-4");
});

test("remembers that a transaction is harmless until mysqld restarts", async () => {
  const { server, file, find } = createMember(["FLUSH STATUS"]);
  await find("1");
  rmSync(file);
  expect(await find("1")).toBe("1");
  server.runningPid += 1;
  expect(await find("1")).toBe("");
});

test("does not take a truncated transaction for a harmless one", async () => {
  const { file, find } = createMember(["FLUSH STATUS"]);
  truncateSync(file, statSync(file).size - 1);
  expect(await find("1")).toBe("");
});

test("gives up on many real transactions, but not on many harmless ones", async () => {
  const { find } = createMember(
    Array.from({ length: 3_000 }, (_, at) => (at < 500 ? "DROP TABLE t" : "FLUSH STATUS")),
  );
  expect(await find("1-3000")).toBe("");
  expect(await find("501-3000")).toBe("501-3000");
});
