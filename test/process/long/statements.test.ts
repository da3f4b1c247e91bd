/**
 * What one person's statement does to everybody (docs/adr/0009): on real mysqlds, over a link that a test
 * makes slow.
 */
import { afterAll, afterEach, beforeAll, expect, test } from "vitest";
import { Link } from "../link";
import { Lab, SECRETS, type Member } from "../mysqld";
import { sleep, waitUntil } from "../../../testkit/waits";
import { firstTerm } from "../firstTerm";

/** The product's is 10 s, and the probe's 5 s. */
const STALLED_MS = 2_000;
const PROBE_MS = 300;
const MB = 1e6;

let lab: Lab;
let a: Member;
let b: Member;
let link: Link;

beforeAll(async () => {
  lab = await Lab.open();
  const limits = { stalledMs: STALLED_MS, probeMs: PROBE_MS, fenceMs: 2_000 };
  a = await (await lab.member(1, { graceMs: 600_000, limits })).fromTemplate();
  b = await (await lab.member(2)).fromTemplate();
  link = await Link.open({ to: { host: a.host, port: a.port }, from: b.host });
  lab.detours.set(a.id, link.address);
  await firstTerm(a, [b]);
  await a.sql("CREATE TABLE app.big (id INT AUTO_INCREMENT PRIMARY KEY, v VARCHAR(1000))");
  await a.sql("CREATE TABLE app.small (id INT AUTO_INCREMENT PRIMARY KEY)");
}, 300_000);
afterEach(() => (link.bytesPerSecond = Infinity));
afterAll(async () => {
  link.close();
  await lab.close();
});

const told = (type: string, from: number) => a.events.slice(from).filter((event) => event.type === type);

/** So many megabytes in one commit. */
const rows = (megabytes: number): string =>
  `INSERT INTO app.big (v) WITH RECURSIVE n (i) AS (SELECT 1 UNION ALL SELECT i + 1 FROM n WHERE i < ${megabytes * 1_000})
   SELECT /*+ SET_VAR(cte_max_recursion_depth = 1000000) */ REPEAT('x', 1000) FROM n`;

test("a commit that is still on its way to a replica is no stall: it ends, and the status names it", async () => {
  const from = a.events.length;
  const [loader, writer] = [await a.connect(SECRETS.app), await a.connect(SECRETS.app)];
  link.bytesPerSecond = 3 * MB;
  const started = performance.now();
  const load = loader.query(rows(24));
  await waitUntil("the large commit waits for its replica", async () =>
    (await a.sql("SHOW PROCESSLIST")).some((row) => /semi-sync ACK/.test(String(row["State"]))),
  );
  const write = writer.query("INSERT INTO app.small VALUES ()");
  let by: string | undefined;
  const look = setInterval(() => (by = a.mysql.snapshot().blocked?.by ?? by), 200);
  await Promise.all([load, write]);
  clearInterval(look);
  const ms = performance.now() - started;
  console.log(`24 MB at 3 MB/s: ${Math.round(ms)} ms; writes waited for ${by}`);
  expect(ms, "else this test tests nothing").toBeGreaterThan(2 * STALLED_MS);
  expect(told("stalled", from)).toEqual([]);
  const its = `the commit of connection ${loader.threadId} (app from 127.0.0.1) to reach replicas, `;
  expect(by?.startsWith(its), by).toBe(true);
  expect(told("blocked", from)).toHaveLength(1);
  await waitUntil("nobody waits any more", () => a.mysql.snapshot().blocked === undefined);
  for (const connection of [loader, writer]) connection.destroy();
});

test("FLUSH TABLES WITH READ LOCK is no stall, however long: the status says whose it is", async () => {
  const from = a.events.length;
  const [root, writer] = [await a.connect(SECRETS.root, true), await a.connect(SECRETS.app)];
  await root.query("FLUSH TABLES WITH READ LOCK");
  const write = writer.query("INSERT INTO app.small VALUES ()");
  await sleep(3 * STALLED_MS);
  expect(told("stalled", from)).toEqual([]);
  const { by, since = 0 } = a.mysql.snapshot().blocked ?? {};
  expect(by).toBe(`the global read lock of connection ${root.threadId} (root from localhost)`);
  expect(Math.abs(Date.now() - 3 * STALLED_MS - since), "since when").toBeLessThan(2_000);
  await root.query("UNLOCK TABLES");
  await write;
  await waitUntil("nobody waits any more", () => a.mysql.snapshot().blocked === undefined);
  for (const connection of [root, writer]) connection.destroy();
});

test("a link that dies in the midst of a large commit is told in time", async () => {
  const from = a.events.length;
  const loader = await a.connect(SECRETS.app);
  link.bytesPerSecond = 3 * MB;
  const load = loader.query(rows(24)).catch(() => undefined);
  await waitUntil("it is on its way", () => /MB of it sent/.test(a.mysql.snapshot().blocked?.by ?? ""));
  expect(told("stalled", from)).toEqual([]);
  link.bytesPerSecond = 0;
  const died = performance.now();
  await waitUntil("stalled", () => told("stalled", from).length > 0);
  const ms = performance.now() - died;
  console.log(`told ${Math.round(ms)} ms after the link had died`);
  // What the sockets on the way still take is sent.
  expect(ms).toBeLessThan(2 * STALLED_MS + 2_000);
  link.bytesPerSecond = Infinity;
  await load;
  loader.destroy();
});

test("what is larger than a commit may be fails as a statement, with its own error; a replica has no limit", async () => {
  const limit = async (member: Member) =>
    Number((await member.sql("SELECT @@global.max_binlog_cache_size bytes"))[0]?.["bytes"]);
  const before = await limit(a);
  a.mysql.applyOnlineConfig({ max_binlog_cache_size: String(8 * 2 ** 20) });
  await waitUntil("the limit", async () => (await limit(a)) === 8 * 2 ** 20);
  expect(await limit(b)).toBeGreaterThan(2 ** 60);
  const app = await a.connect(SECRETS.app);
  await expect(app.query(rows(24))).rejects.toMatchObject({ errno: 1197 });
  await app.query("INSERT INTO app.small VALUES ()");
  app.destroy();
  a.mysql.applyOnlineConfig({});
  await waitUntil("a quarter of what is free again", async () => (await limit(a)) > before / 2);
});

test("a hand-over does not wait until a long statement that it cut off is undone", async () => {
  await a.sql("CREATE TABLE app.many (id INT AUTO_INCREMENT PRIMARY KEY, v VARCHAR(100), KEY (v))");
  await a.sql(rows(400).replace("app.big", "app.many").replace("'x', 1000", "'x', 90"));
  const app = await a.connect(SECRETS.app);
  const update = app.query("UPDATE app.many SET v = CONCAT('y', id)").then(
    () => "OK",
    () => "an error",
  );
  const changed = async (): Promise<number> => {
    await sleep(150); // MySQL renews that table only when nobody has read it for 0.1 s.
    const [row] = await a.sql("SELECT MAX(trx_rows_modified) n FROM information_schema.innodb_trx");
    return Number(row?.["n"]);
  };
  await waitUntil("much to undo", async () => (await changed()) > 80_000, 60_000);
  expect((await a.mysql.unfinished())?.what).toMatch(
    /^what connection \d+ \(app from 127\.0\.0\.1\) has done in \d+ s, [\d,]+ rows changed$/,
  );
  const [from, rowsChanged] = [a.events.length, await changed()];
  const started = performance.now();
  a.mysql.start(1, { verb: "quiesce" });
  // Either way it can be handed over then.
  await waitUntil(
    "the end",
    () => told("quiesced", from).length + told("mysqldExited", from).length > 0,
    60_000,
  );
  const ms = performance.now() - started;
  const ends = told("quiesced", from).length > 0 ? "by itself" : "mysqld was killed";
  console.log(`closed after ${Math.round(ms)} ms, ${rowsChanged} rows to undo: ${ends}`);
  expect(await update).toBe("an error");
  expect(ms).toBeLessThan(5_000);
});
