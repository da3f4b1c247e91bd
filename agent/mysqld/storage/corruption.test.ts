import { createHash } from "node:crypto";
import { readFileSync, rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { expect, test } from "vitest";
import type { SuspectPage } from "../../../api/wire/corruption";
import { createTemporaryDirectory } from "../../../test/kit/temporaryDirectory";
import { CorruptionMonitor } from "./corruption";
import { parseCorruptionMessage, toTableName } from "./corruptionMessages";

const PAGE = "[page id: space=7, page number=20]";
const CHECKSUM_ERROR = `Database page corruption on disk or a failed file read of page ${PAGE}. You may have to recover from a backup.`;
const CHECKSUM_LINE = `2026-12-30T21:00:00.000000Z 9 [ERROR] [MY-011906] [InnoDB] ${CHECKSUM_ERROR}`;

test.each([
  CHECKSUM_ERROR,
  `[FATAL] Unable to read page ${PAGE} into the buffer pool after 100 attempts.`,
  `Space id and page number stored in the page read in are [page id: space=3, page number=1], should be ${PAGE}`,
  "Apparent corruption in space 7 page 20 index `PRIMARY`",
  `Index corruption: rec offs 128 next offs 0, page ${PAGE}, index \`k\` of table \`a\`.\`t\`.`,
])("recognises the page in: %s", (message) => {
  expect(parseCorruptionMessage(message)).toEqual({ space: 7, page: 20 });
});

test.each([
  `Database page corruption or a failed file read of page ${PAGE}. Trying to recover it from the doublewrite file.`,
  `Cannot add field \`v\` in table \`a\`.\`${CHECKSUM_ERROR}\``,
  `Table \`a\n${CHECKSUM_ERROR}\``,
  "Apparent corruption in space 9999999999 page 1",
])("ignores: %s", (message) => {
  expect(parseCorruptionMessage(message)).toBeUndefined();
});

test.each([
  ["shop/orders", "shop.orders"],
  ["shop/orders#p#p0#sp#s1", "shop.orders"],
  ["innodb_undo_001", "innodb_undo_001"],
])("reports the tablespace %s as %s", (tablespace, table) => {
  expect(toTableName(tablespace)).toBe(table);
});

function createServer() {
  const datadir = createTemporaryDirectory();
  const server = {
    datadir,
    errors: [] as string[],
    tablespaces: [{ id: 7, name: "shop/orders" }] as { id: number; name: string }[] | undefined,
    crash: [] as string[],
    loads: 0,
    suspects: undefined as Record<string, SuspectPage> | undefined,
  };
  const query = async (sql: string) => {
    if (sql.includes("latest_write")) return [{ Value: String(server.errors.length) }];
    if (sql.includes("error_log")) return server.errors.map((message) => ({ message }));
    if (sql.includes("server_uuid")) return [{ uuid: "own" }];
    if (sql.includes("load_now")) server.loads += 1;
    if (sql.includes("buffer_pool")) return [{ file: "ib_buffer_pool" }];
    return server.tablespaces ?? Promise.reject(new Error("timed out"));
  };
  const lastCrash = () => ({ at: "then", errors: server.crash });
  return {
    server,
    startAgent: () =>
      new CorruptionMonitor({
        datadir,
        query,
        queryShared: query,
        lastCrash,
        suspectPages: () => server.suspects,
        log: () => undefined,
      }),
  };
}

test("corruption survives restarts, and ends when its tablespace is gone", async () => {
  const { server, startAgent } = createServer();
  const first = startAgent();
  server.errors = [CHECKSUM_ERROR];
  await first.poll();
  expect(first.status?.tables).toEqual(["shop.orders"]);
  const second = startAgent();
  expect(second.status).toEqual(first.status);
  server.tablespaces = [];
  for (let poll = 0; poll < 5; poll++) await second.poll();
  const third = startAgent();
  await third.poll();
  expect([second.status, third.status]).toEqual([undefined, undefined]);
});

test("corruption is reported even if mysqld cannot name the table and the disk cannot store the record", async () => {
  const { server, startAgent } = createServer();
  const monitor = startAgent();
  Object.assign(server, { errors: [CHECKSUM_ERROR], tablespaces: undefined });
  rmSync(server.datadir, { recursive: true });
  await monitor.poll();
  expect(monitor.status?.tables).toEqual([]);
});

test("the lines before a crash only make InnoDB read the page again, once", async () => {
  const { server, startAgent } = createServer();
  const monitor = startAgent();
  server.crash = [CHECKSUM_LINE];
  await monitor.poll();
  await monitor.poll();
  expect([monitor.status, server.loads]).toEqual([undefined, 1]);
  expect(readFileSync(join(server.datadir, "ib_buffer_pool"), "utf8")).toBe("7,20\n");
});

test("a start that fails on a corrupt page is recorded until a clone replaces the data", async () => {
  const { startAgent } = createServer();
  const monitor = startAgent();
  await monitor.recordFailedStart([CHECKSUM_LINE.replace("[InnoDB]", "[Server]")]);
  expect(monitor.status).toBeUndefined();
  await monitor.recordFailedStart([CHECKSUM_LINE]);
  expect(startAgent().status).toBeDefined();
  await monitor.adoptDonorMark();
  expect([monitor.status, startAgent().status]).toEqual([undefined, undefined]);
});

test.each([
  ["its tablespace IDs", { spaces: [7] }],
  ["only table names, as release 0.5.0 does", {}],
])(
  "a clone inherits the mark across restarts until the table is dropped, from a donor that reports %s",
  async (_, ids) => {
    const { server, startAgent } = createServer();
    server.tablespaces?.push({ id: 8, name: "shop/items" });
    await startAgent().saveDonorMark({ since: "then", tables: ["shop.orders"], ...ids });
    expect(startAgent().status).toBeUndefined(); // The clone may still fail and leave the old data.
    await startAgent().adoptDonorMark();
    await startAgent().adoptDonorMark();
    const monitor = startAgent();
    expect(monitor.status).toBeDefined();
    for (let poll = 0; poll < 5; poll++) await monitor.poll();
    expect(startAgent().status).toMatchObject({ tables: ["shop.orders"], spaces: [7] });
    server.tablespaces = [{ id: 9, name: "shop/orders" }];
    for (let poll = 0; poll < 5; poll++) await monitor.poll();
    expect(startAgent().status).toBeUndefined();
  },
);

test("an inherited mark that names nothing lasts until the clone of an unmarked donor", async () => {
  const monitor = createServer().startAgent();
  await monitor.saveDonorMark({ since: "then", tables: [] });
  await monitor.adoptDonorMark();
  for (let poll = 0; poll < 5; poll++) await monitor.poll();
  expect(monitor.status).toBeDefined();
  await monitor.saveDonorMark(undefined);
  await monitor.adoptDonorMark();
  expect(monitor.status).toBeUndefined();
});

test.each([
  ["marks the member that stores the same bytes", "own", {}, ["shop.orders"]],
  ["is ignored if only the Job's copy was damaged", "own", { sha256: "other" }, undefined],
  ["is ignored if its table has been dropped", "own", { space: 6 }, undefined],
  ["is ignored if it came from other data", "former", {}, undefined],
])("a page that failed a backup %s", async (_, uuid, fields, tables) => {
  const { server, startAgent } = createServer();
  writeFileSync(join(server.datadir, "orders.ibd"), "good bad good");
  const sha256 = createHash("sha256").update("bad").digest("hex");
  server.suspects = { [uuid]: { space: 7, file: "orders.ibd", offset: 5, length: 3, sha256, ...fields } };
  await startAgent().poll();
  expect(startAgent().status?.tables).toEqual(tables);
});
