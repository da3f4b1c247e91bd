/**
 * Tests semi-synchronous replication and stopping a writable mysqld (protocol.md, Acknowledgements). The
 * fencing tests that run in CI are in test/process/failover/fencing.test.ts.
 */
import { afterEach, beforeEach, expect, test } from "vitest";
import type { RaftEvent } from "../../../../agent/raft/core/types";
import {
  MYSQLD_BOOT_TIMEOUT_MS,
  LAB_CLUSTER_ID,
  MysqldLab,
  LAB_SECRETS,
  type LabMember,
} from "../../../kit/lab/mysqldLab";
import { waitUntilStopped } from "../../../kit/faults/freeze";
import { sleep, waitUntil } from "../../../kit/waits";
import { startSemiSyncPair, startBlockedCommits, type SemiSyncPair } from "../../../kit/lab/semiSyncPair";

let lab: MysqldLab;
let pair: SemiSyncPair;
let a: LabMember;
let b: LabMember;

beforeEach(async () => {
  lab = await MysqldLab.open();
  pair = await startSemiSyncPair(lab);
  ({ leader: a, replica: b } = pair);
}, 300_000);
afterEach(() => lab.close());

test("a fenced mysqld shuts down cleanly when its pod terminates", async () => {
  await a.run(2, { name: "fence" });
  await a.mysql.setWatchdogArmed(false); // The Raft core disarms the watchdog in the same way.
  await a.mysql.stop({ clean: true, limitMs: MYSQLD_BOOT_TIMEOUT_MS });
  await waitUntil("mysqld to exit", () => a.logLines.some((line) => /mysqld \d+ exited: /.test(line)));
  expect(a.logLines.join("\n")).toMatch(/mysqld \d+ exited: code 0/);
});

test("I2: a writable mysqld is never stopped with SIGTERM, which would acknowledge waiting commits", async () => {
  const { results, done } = await startBlockedCommits(pair, [
    await a.connect(LAB_SECRETS.app),
    await a.connect(LAB_SECRETS.app),
  ]);
  await a.mysql.stop({ clean: true, limitMs: 5_000 });
  await done;
  expect(results).toEqual(["error", "error"]);
});

test("I5: a primary does not become writable while semi-sync is disabled", async () => {
  await a.run(2, { name: "fence" });
  await a.run(2, { name: "arm", requiredAcks: 1 });
  await a.sql("SET GLOBAL rpl_semi_sync_source_enabled=OFF");
  const end = await a.tryRun(2, { name: "open" });
  expect(end).toMatchObject({ type: "failed", reason: expect.stringContaining("semi-sync is off") });
  expect(await a.sql("SELECT @@read_only ro, @@offline_mode offline")).toEqual([{ ro: 1, offline: 1 }]);
});

test("a nudge transaction releases a commit whose acknowledgement was lost", async () => {
  // The replica keeps the transaction, but its acknowledgement is lost with the connection (mysql.md, Lost
  // acknowledgements).
  const client = await a.connect(LAB_SECRETS.app);
  await b.run(1, { name: "stopReceiver" });
  let answered = false;
  const commit = client.query("INSERT INTO app.t VALUES (1)").then(() => (answered = true));
  await sleep(200);
  expect(answered).toBe(false);
  // Receive the transaction with semi-sync off and then enable it, so its position is never acknowledged.
  await b.run(1, { ...pair.followAction, acknowledge: false });
  await waitUntil("b has it", async () => (await b.sql("SELECT id FROM app.t")).length === 1);
  expect(answered).toBe(false);
  const startedAt = performance.now();
  await b.run(1, pair.followAction);
  await commit; // This primary has no write probe, so only the nudge can release the commit.
  console.log(`nudged after ${Math.round(performance.now() - startedAt)} ms`);
});

test("I7: the watchdog suspends mysqld when the agent's heartbeat expires, and not earlier, and then kills it", async () => {
  lab = await openWatchdogLab();
  const from = a.events.length;
  const pid = await a.pid();
  a.mysql.renewLease(performance.now() + 3_000);
  await a.mysql.setWatchdogArmed(true);
  await sleep(500);
  const lastUntil = performance.now() + 3_000;
  a.mysql.renewLease(lastUntil);
  await waitUntilStopped(pid);
  expect(performance.now()).toBeGreaterThanOrEqual(lastUntil);
  await a.waitForExit(from);
  expect(a.logLines.join("\n")).not.toMatch(/watchdog: resumed mysqld/);
  expect(a.logLines.join("\n")).toMatch(/watchdog: killing mysqld/);
});

/**
 * Replaces the lab with one fenced member whose supervisor has a short grace period, so only heartbeats keep
 * it alive.
 */
async function openWatchdogLab(): Promise<MysqldLab> {
  await lab.close();
  const fresh = await MysqldLab.open();
  a = await fresh.memberWithData(1, { graceMs: 100 });
  await a.startMysqld(0);
  return fresh;
}

test("a superseded action fails, as do later actions of its term", async () => {
  await b.run(1, { name: "stopReceiver" });
  const pendingMark = a.tryRun(1, {
    name: "mark",
    forMember: b.id,
    marker: `${LAB_CLUSTER_ID.slice(0, -1)}e:1000001`,
  });
  await waitUntil("the mark waits", async () =>
    (await a.sql("SHOW PROCESSLIST")).some((row) => /semi-sync ACK/.test(String(row["State"]))),
  );
  a.mysql.supersede(2);
  expect(await pendingMark).toMatchObject({
    type: "failed",
    actionName: "mark",
    reason: expect.stringMatching(/superseded/),
  });
  expect(await a.tryRun(1, { name: "open" })).toMatchObject({ type: "failed", actionName: "open" });
});

test("an unexpected receiver stop is reported once", async () => {
  const from = b.events.length;
  await b.sql("STOP REPLICA IO_THREAD"); // Bypasses the agent.
  const lost = (): unknown[] => b.events.slice(from).filter(({ type }) => type === "receiverLost");
  await waitUntil("receiverLost", () => lost().length > 0);
  await sleep(600);
  expect(lost()).toEqual([{ type: "receiverLost", term: 1, purged: false }]);
});

test("reports receiverLost when the primary has purged transactions that the replica needs", async () => {
  await b.run(1, { name: "stopReceiver" });
  await a.run(1, { name: "arm", requiredAcks: 0 }); // So that a can write alone here.
  // A dump thread exits only when a write fails. Until then its file is in use and PURGE only warns.
  await waitUntil("the end of the dump to b", async () => {
    const list = await a.sql("SHOW PROCESSLIST");
    return !list.some((row) => /Dump/.test(String(row["Command"])));
  });
  await a.sql("INSERT INTO app.t VALUES (50)");
  await a.sql("FLUSH BINARY LOGS");
  const files = async () => (await a.sql("SHOW BINARY LOGS")).map((row) => String(row["Log_name"]));
  const [last] = (await files()).slice(-1);
  await waitUntil("the purge", async () => {
    await a.sql(`PURGE BINARY LOGS TO '${last}'`);
    return (await files()).length === 1;
  });
  const from = b.events.length;
  b.mysql.start(1, pair.followAction);
  // Ignore `followed`, because the receiver connects before the primary rejects its request.
  const ends = ["diverged", "receiverLost", "failed"];
  const isResult = (event: RaftEvent): event is RaftEvent => ends.includes(event.type);
  expect(await b.waitForEvent("the end of follow", isResult, { from })).toEqual({
    type: "receiverLost",
    term: 1,
    purged: true,
  });
});

test("commits that wait too long are reported as stalled", async () => {
  const from = a.events.length; // A busy machine may have stalled before.
  const listStalledEvents = () => a.events.slice(from).filter(({ type }) => type === "stalled");
  const { done } = await startBlockedCommits(pair, [await a.connect(LAB_SECRETS.app)]);
  await waitUntil("stalled", () => listStalledEvents().length > 0);
  expect(listStalledEvents()).toEqual([{ type: "stalled", term: 1 }]);
  await a.run(2, { name: "fence" });
  await done;
});

test("quiesce disconnects clients and waits for pending commits", async () => {
  const client = await a.connect(LAB_SECRETS.app);
  const { results, done } = await startBlockedCommits(pair, [client]);
  const from = a.events.length;
  const quiesced = a.run(1, { name: "quiesce" });
  await done;
  expect(results).toEqual(["error"]); // Disconnected, although the commit may still succeed.
  await sleep(300);
  expect(a.events.slice(from).some(({ type }) => type === "quiesced")).toBe(false);
  await b.run(1, pair.followAction);
  expect(await quiesced).toMatchObject({ type: "quiesced", executed: await a.executedGtids() });
});

test("a restarted agent reattaches to the running mysqld", async () => {
  const pid = await a.pid();
  await a.attach();
  expect(await a.mysql.inspect()).toEqual({
    mysqld: "running",
    writable: true,
    unsafeData: false,
  });
  expect(await a.pid()).toBe(pid);
  expect(await a.run(2, { name: "startMysqld" })).toMatchObject({ type: "mysqldReady" });
  expect(await a.pid()).toBe(pid);
});

test("I1: an empty transaction that the source skips does not acknowledge the commits before it", async () => {
  await b.sql("FLUSH STATUS");
  const [row] = await b.sql("SELECT @@server_uuid uuid");
  await b.run(1, pair.followAction); // The new connection tells the source to skip that GTID.
  const client = await a.connect(LAB_SECRETS.app);
  await client.query("INSERT INTO app.t VALUES (1)");
  const pid = await b.pid();
  process.kill(pid, "SIGSTOP");
  await waitUntilStopped(pid);
  const isWaiting = (pattern: RegExp) => async () =>
    (await a.sql("SHOW PROCESSLIST")).some(({ Info }) => pattern.test(String(Info)));
  let answered = false;
  const commit = client.query("INSERT INTO app.t VALUES (2)").then(() => (answered = true));
  await waitUntil("the waiting commit", isWaiting(/app\.t/));
  const empty = a.run(1, { name: "commitEmpty", gtids: `${row?.["uuid"]}:1` });
  await waitUntil("the waiting empty transaction", isWaiting(/^COMMIT/));
  await sleep(500);
  expect(answered).toBe(false);
  process.kill(pid, "SIGCONT");
  await Promise.all([commit, empty]);
});

test("I1: a replica whose applier has failed keeps its relay log and acknowledges after each change of source", async () => {
  await a.sql("CREATE TABLE app.shift (ts TIMESTAMP PRIMARY KEY, CHECK (HOUR(ts) = 12))");
  const client = await a.connect(LAB_SECRETS.app);
  for (const sql of [
    "SET time_zone = '-08:00'",
    "BEGIN",
    "INSERT INTO app.t VALUES (0)",
    "INSERT INTO app.shift VALUES ('2026-03-01 12:00')",
    "COMMIT",
  ])
    await client.query(sql);
  await waitUntil("the applier's error", () => b.mysql.snapshot().applierError !== undefined);
  const [before] = await b.sql("SHOW REPLICA STATUS");
  for (let id = 1; id <= 10; id++) {
    await waitUntil(
      "the stopped applier",
      async () => (await b.sql("SHOW REPLICA STATUS"))[0]?.["Replica_SQL_Running"] === "No",
    );
    await b.run(1, pair.followAction);
    await client.query(`INSERT INTO app.t VALUES (${id})`);
    expect(b.mysql.snapshot().applierError).toMatch(/3819.* on table app\.shift$/);
  }
  // A purge would have removed the transactions that were already applied from this set.
  const [after] = await b.sql("SHOW REPLICA STATUS");
  expect(
    await b.sql(
      `SELECT GTID_SUBSET('${before?.["Retrieved_Gtid_Set"]}', '${after?.["Retrieved_Gtid_Set"]}') kept`,
    ),
  ).toEqual([{ kept: 1 }]);
});
