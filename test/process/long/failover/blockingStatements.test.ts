/**
 * Tests how one client's statement affects all others (docs/adr/0009), with real mysqld processes and a
 * throttled replication link.
 */
import { afterAll, afterEach, beforeAll, expect, test } from "vitest";
import { ThrottledRelay } from "../../../kit/faults/throttledRelay";
import { MysqldLab, LAB_SECRETS, type LabMember } from "../../../kit/lab/mysqldLab";
import { sleep, waitUntil } from "../../../kit/waits";
import { startFirstTerm } from "../../../kit/lab/firstTerm";

/** In production the stall timeout is 10 s and the probe interval is 5 s. */
const STALLED_MS = 2_000;
const PROBE_MS = 300;
const MB = 1e6;

let lab: MysqldLab;
let a: LabMember;
let b: LabMember;
let link: ThrottledRelay;

beforeAll(async () => {
  lab = await MysqldLab.open();
  const limits = { stallTimeoutMs: STALLED_MS, probeIntervalMs: PROBE_MS, fenceTimeoutMs: 2_000 };
  a = await lab.memberWithData(1, { graceMs: 600_000, limits });
  b = await lab.memberWithData(2);
  link = await ThrottledRelay.open({ destination: { host: a.host, port: a.port }, sourceAddress: b.host });
  lab.addressOverrides.set(a.id, link.address);
  await startFirstTerm(a, [b]);
  await a.sql("CREATE TABLE app.big (id INT AUTO_INCREMENT PRIMARY KEY, v VARCHAR(1000))");
  await a.sql("CREATE TABLE app.small (id INT AUTO_INCREMENT PRIMARY KEY)");
}, 300_000);
afterEach(() => (link.bytesPerSecond = Infinity));
afterAll(async () => {
  link.close();
  await lab.close();
});

const listEvents = (type: string, from: number) =>
  a.events.slice(from).filter((event) => event.type === type);

const buildLargeInsert = (megabytes: number): string =>
  `INSERT INTO app.big (v) WITH RECURSIVE n (i) AS (SELECT 1 UNION ALL SELECT i + 1 FROM n WHERE i < ${megabytes * 1_000})
   SELECT /*+ SET_VAR(cte_max_recursion_depth = 1000000) */ REPEAT('x', 1000) FROM n`;

test("a slowly replicating large commit completes, is named in the status and is not a stall", async () => {
  const from = a.events.length;
  const [loader, writer] = [await a.connect(LAB_SECRETS.app), await a.connect(LAB_SECRETS.app)];
  link.bytesPerSecond = 3 * MB;
  const startedAt = performance.now();
  const load = loader.query(buildLargeInsert(24));
  await waitUntil("the large commit waits for its replica", async () =>
    (await a.sql("SHOW PROCESSLIST")).some((row) => /semi-sync ACK/.test(String(row["State"]))),
  );
  const write = writer.query("INSERT INTO app.small VALUES ()");
  let by: string | undefined;
  const pollTimer = setInterval(() => (by = a.mysql.snapshot().writesBlocked?.blocker ?? by), 200);
  await Promise.all([load, write]);
  clearInterval(pollTimer);
  const ms = performance.now() - startedAt;
  console.log(`24 MB at 3 MB/s: ${Math.round(ms)} ms; writes waited for ${by}`);
  expect(ms, "the commit must outlast the stall timeout").toBeGreaterThan(2 * STALLED_MS);
  expect(listEvents("stalled", from)).toEqual([]);
  const expectedPrefix = `the commit of connection ${loader.threadId} (app from 127.0.0.1) to reach replicas (`;
  expect(by?.startsWith(expectedPrefix), by).toBe(true);
  expect(listEvents("blocked", from)).toHaveLength(1);
  await waitUntil("nobody waits any more", () => a.mysql.snapshot().writesBlocked === undefined);
  for (const connection of [loader, writer]) connection.destroy();
});

test("FLUSH TABLES WITH READ LOCK is not a stall, and the status names its holder", async () => {
  const from = a.events.length;
  const [root, writer] = [await a.connect(LAB_SECRETS.root, true), await a.connect(LAB_SECRETS.app)];
  await root.query("FLUSH TABLES WITH READ LOCK");
  const write = writer.query("INSERT INTO app.small VALUES ()");
  await sleep(3 * STALLED_MS);
  expect(listEvents("stalled", from)).toEqual([]);
  const { blocker, since = 0 } = a.mysql.snapshot().writesBlocked ?? {};
  expect(blocker).toBe(`the global read lock of connection ${root.threadId} (root from localhost)`);
  expect(Math.abs(Date.now() - 3 * STALLED_MS - since), "error in the reported start time").toBeLessThan(
    2_000,
  );
  await root.query("UNLOCK TABLES");
  await write;
  await waitUntil("nobody waits any more", () => a.mysql.snapshot().writesBlocked === undefined);
  for (const connection of [root, writer]) connection.destroy();
});

test("a link failure during a large commit is reported as a stall promptly", async () => {
  const from = a.events.length;
  const loader = await a.connect(LAB_SECRETS.app);
  link.bytesPerSecond = 3 * MB;
  const load = loader.query(buildLargeInsert(24)).catch(() => undefined);
  await waitUntil("the commit to start replicating", () =>
    /MB sent so far/.test(a.mysql.snapshot().writesBlocked?.blocker ?? ""),
  );
  expect(listEvents("stalled", from)).toEqual([]);
  link.bytesPerSecond = 0;
  const died = performance.now();
  await waitUntil("stalled", () => listEvents("stalled", from).length > 0);
  const ms = performance.now() - died;
  console.log(`stall reported ${Math.round(ms)} ms after the link failed`);
  // Sending continues until the socket buffers are full.
  expect(ms).toBeLessThan(2 * STALLED_MS + 2_000);
  link.bytesPerSecond = Infinity;
  await load;
  loader.destroy();
});

test("an oversized transaction fails with error 1197, and replicas have no size limit", async () => {
  const limit = async (member: LabMember) =>
    Number((await member.sql("SELECT @@global.max_binlog_cache_size bytes"))[0]?.["bytes"]);
  const before = await limit(a);
  a.mysql.applyOnlineConfig({ max_binlog_cache_size: String(8 * 2 ** 20) });
  await waitUntil("the limit", async () => (await limit(a)) === 8 * 2 ** 20);
  expect(await limit(b)).toBeGreaterThan(2 ** 60);
  const app = await a.connect(LAB_SECRETS.app);
  await expect(app.query(buildLargeInsert(24))).rejects.toMatchObject({ errno: 1197 });
  await app.query("INSERT INTO app.small VALUES ()");
  app.destroy();
  a.mysql.applyOnlineConfig({});
  await waitUntil(
    "the default limit of a quarter of the free space",
    async () => (await limit(a)) > before / 2,
  );
});

test("a switchover does not wait for a long statement to roll back", async () => {
  await a.sql("CREATE TABLE app.many (id INT AUTO_INCREMENT PRIMARY KEY, v VARCHAR(100), KEY (v))");
  await a.sql(buildLargeInsert(400).replace("app.big", "app.many").replace("'x', 1000", "'x', 90"));
  const app = await a.connect(LAB_SECRETS.app);
  const update = app.query("UPDATE app.many SET v = CONCAT('y', id)").then(
    () => "OK",
    () => "an error",
  );
  const changed = async (): Promise<number> => {
    await sleep(150); // MySQL refreshes innodb_trx only after 0.1 s without a read.
    const [row] = await a.sql("SELECT MAX(trx_rows_modified) n FROM information_schema.innodb_trx");
    return Number(row?.["n"]);
  };
  await waitUntil("a large uncommitted change", async () => (await changed()) > 80_000, 60_000);
  expect((await a.mysql.findLongTransactions())?.description).toMatch(
    /^the transaction of connection \d+ \(app from 127\.0\.0\.1\), running for \d+ s with [\d,]+ rows changed$/,
  );
  const [from, rowsChanged] = [a.events.length, await changed()];
  const startedAt = performance.now();
  a.mysql.start(1, { name: "quiesce" });
  // The switchover can proceed after either event.
  await waitUntil(
    "mysqld to quiesce or exit",
    () => listEvents("quiesced", from).length + listEvents("mysqldExited", from).length > 0,
    60_000,
  );
  const ms = performance.now() - startedAt;
  const outcome = listEvents("quiesced", from).length > 0 ? "mysqld quiesced" : "mysqld was killed";
  console.log(`closed after ${Math.round(ms)} ms, ${rowsChanged} rows to undo: ${outcome}`);
  expect(await update).toBe("an error");
  expect(ms).toBeLessThan(5_000);
});
