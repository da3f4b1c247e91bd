/**
 * Tests when a client must never receive OK and when mysqld must be killed (protocol.md, Fencing). The
 * remaining cases are in test/process/long/failover/semisync.test.ts.
 */
import { afterEach, beforeEach, expect, test } from "vitest";
import { LAB_CLUSTER_ID, MysqldLab, LAB_SECRETS, type LabMember } from "../../kit/lab/mysqldLab";
import { startSemiSyncPair, startBlockedCommits, type SemiSyncPair } from "../../kit/lab/semiSyncPair";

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

test("I2: fencing with waiting commits disconnects all clients, including root, without an OK and kills mysqld", async () => {
  const clients = [
    await a.connect(LAB_SECRETS.app),
    await a.connect(LAB_SECRETS.app),
    await a.connect(LAB_SECRETS.root, true),
  ];
  const { results, done } = await startBlockedCommits(pair, clients);
  const from = a.events.length;
  const startedAt = performance.now();
  expect(await a.run(2, { name: "fence" })).toEqual({ type: "fenced", term: 2, killed: true });
  console.log(`fence with waiters: ${Math.round(performance.now() - startedAt)} ms`);
  await done;
  expect(results).toEqual(["error", "error", "error"]);
  await a.waitForExit(from);
});

test("fencing without waiting commits keeps mysqld running, and it can then replicate", async () => {
  const root = await a.connect(LAB_SECRETS.root, true);
  const fenced = await a.run(2, { name: "fence" });
  expect(fenced, a.logLines.at(-1)).toEqual({ type: "fenced", term: 2, killed: false });
  await expect(root.query("SELECT 1")).rejects.toThrow();
  expect(await a.sql("SELECT @@super_read_only r, @@offline_mode o")).toEqual([{ r: 1, o: 1 }]);
  expect(await a.run(2, { name: "fence" })).toEqual({ type: "fenced", term: 2, killed: false });
  // Source-side semi-sync must be disabled first, or the applier would wait for acknowledgements.
  const stopped = await b.run(2, { name: "stopReceiver" });
  await b.run(2, { name: "drain" });
  await b.run(2, { name: "arm", requiredAcks: 1 });
  const electedSet = stopped.type === "receiverStopped" ? stopped.received : "";
  const action = {
    leader: b.id,
    electedSet,
    leaderUuid: await b.uuid(),
    clusterId: LAB_CLUSTER_ID,
    markers: "",
  };
  const followed = await a.run(2, { name: "follow", ...action, acknowledge: true });
  expect(followed).toEqual({ type: "followed", term: 2 });
  const row = await a.sql("SELECT @@super_read_only r, @@rpl_semi_sync_source_enabled s");
  expect(row).toEqual([{ r: 1, s: 0 }]);
});

test("I5: mysqld is killed when semi-sync is disabled on a writable primary", async () => {
  const from = a.events.length;
  // mysqld may be killed before it responds.
  await a.sql("SET GLOBAL rpl_semi_sync_source_enabled=OFF").catch(() => undefined);
  await a.waitForExit(from);
  expect(a.logLines.join("\n")).toMatch(/semi-sync was turned off/);
});
