/**
 * Drives a failover one action at a time on three real mysqld processes (protocol.md, Promotion and the
 * previous primary).
 */
import { readdir, readFile, rm, writeFile } from "node:fs/promises";
import { join } from "node:path";
import { afterAll, beforeAll, expect, test } from "vitest";
import { containsGtidSet, parseGtidSet, type GtidText } from "../../../../api/mysql/gtid";
import type { ElectedLeaderInfo } from "../../../../agent/raft/core/types";
import {
  readLastBinlogName,
  overwriteWithZeros,
  decodeDiscardedBinlog,
} from "../../../kit/faults/binaryLogs";
import { waitForCatchUp, readStableChecksums } from "../../../kit/process/checksums";
import { buildFollowAction, waitForBuiltInAccounts } from "../../../kit/lab/firstTerm";
import {
  MYSQLD_BOOT_TIMEOUT_MS,
  LAB_CLUSTER_ID,
  MysqldLab,
  LAB_SECRETS,
  type LabMember,
} from "../../../kit/lab/mysqldLab";
import { waitUntil } from "../../../kit/waits";

let lab: MysqldLab;
let a: LabMember;
let b: LabMember;
let c: LabMember;
const phases: Record<string, number> = {};

beforeAll(async () => {
  lab = await MysqldLab.open();
  a = await lab.memberWithData(1);
  b = await lab.memberWithData(2);
  c = await lab.memberWithData(3, { limits: { maxReplayTransactions: 5 } });
}, 300_000);
afterAll(() => lab.close());

interface Promotion {
  leader: LabMember;
  followers: LabMember[];
  term: number;
  electedSet: GtidText;
}

/** Promotes the election winner until it accepts writes, and repoints the followers to it. */
async function promote({ leader, followers, term, electedSet }: Promotion): Promise<void> {
  const startedAt = performance.now();
  const lap = (name: string): void =>
    void (phases[`${term} ${name}`] = Math.round(performance.now() - startedAt));
  await leader.run(term, { name: "drain" });
  lap("drained");
  await leader.run(term, { name: "arm", requiredAcks: 1 });
  const action = await buildFollowAction(leader, electedSet);
  await Promise.all(
    followers.map(async (follower) =>
      expect(await follower.run(term, action)).toEqual({ type: "followed", term }),
    ),
  );
  lap("followed");
  await leader.run(term, { name: "barrier", clusterId: LAB_CLUSTER_ID });
  lap("barrier");
  await leader.mysql.setWatchdogArmed(true);
  leader.mysql.renewLease(performance.now() + 600_000);
  await leader.run(term, { name: "open" });
  lap("open");
}

/** Builds the election result that a member receives from its leader. */
const describeElection = async (leader: LabMember, electedSet: GtidText): Promise<ElectedLeaderInfo> => ({
  leader: leader.id,
  electedSet,
  leaderUuid: await leader.uuid(),
  clusterId: LAB_CLUSTER_ID,
  markers: "",
});

test("three empty members start fenced and without GTIDs", async () => {
  const boots = await Promise.all([a, b, c].map((member) => member.startMysqld(0)));
  for (const ready of boots) expect(ready).toMatchObject({ type: "mysqldReady", received: "" });
  const row = (
    await a.sql("SELECT @@super_read_only r, @@offline_mode o, @@rpl_semi_sync_source_enabled s")
  )[0];
  expect(row).toEqual({ r: 1, o: 1, s: 0 });
  const users = await a.sql("SELECT user FROM mysql.user WHERE user NOT LIKE 'mysql.%' ORDER BY 1");
  expect(users.map((user) => user["user"])).toEqual(["porpoise", "porpoise_repl"]);
});

test("the first primary commits its barrier, accepts writes and replicates the built-in accounts", async () => {
  await promote({ leader: a, followers: [b, c], term: 1, electedSet: "" });
  expect(parseGtidSet(await a.executedGtids()).get(LAB_CLUSTER_ID)).toEqual([[1, 1]]);
  await waitForBuiltInAccounts(a);
  await waitUntil("the application's account", async () => {
    const rows = await c.sql("SELECT 1 FROM mysql.user WHERE user = 'app'");
    return rows.length > 0;
  });
  const app = await a.connect(LAB_SECRETS.app);
  await app.query("CREATE TABLE app.t (id INT PRIMARY KEY, v VARCHAR(20))");
  await app.query("INSERT INTO app.t VALUES (1, 'one')");
  app.destroy();
  const root = await a.connect(LAB_SECRETS.root, true);
  await expect(root.query("SET GLOBAL rpl_semi_sync_source_enabled=OFF")).rejects.toThrow(/Access denied/);
  await expect(root.query("SET GLOBAL read_only=ON")).rejects.toThrow(/Access denied/);
  await root.query("CREATE USER 'by_root'@'%' IDENTIFIED BY 'x'");
  await root.query("GRANT SELECT ON app.* TO 'by_root'@'%'");
  root.destroy();
});

test("a barrier transaction is never attempted twice in one term", async () => {
  const end = await a.tryRun(1, { name: "barrier", clusterId: LAB_CLUSTER_ID });
  expect(end).toMatchObject({ type: "failed", reason: expect.stringMatching(/has already been executed/) });
  // The session must not be left with a foreign GTID.
  expect(
    await a.run(1, { name: "mark", forMember: b.id, marker: `${LAB_CLUSTER_ID.slice(0, -1)}e:1000001` }),
  ).toMatchObject({ type: "marked" });
});

test("a replica that has caught up contains the marker transaction", async () => {
  const marked = await a.run(1, {
    name: "mark",
    forMember: b.id,
    marker: `${LAB_CLUSTER_ID.slice(0, -1)}e:1000002`,
  });
  if (marked.type !== "marked") throw new Error("no marker");
  expect(marked.marker).toMatch(/^[0-9a-f-]{36}:\d+$/);
  await waitForCatchUp(a, [b]);
  expect(containsGtidSet(parseGtidSet(await b.executedGtids()), parseGtidSet(marked.marker))).toBe(true);
});

test("I1, I2: after a crash with waiting commits, the new primary has exactly the acknowledged transactions", async () => {
  // Both receivers stop, as they do before voting, so later commits are not acknowledged.
  await Promise.all([b, c].map((member) => member.run(2, { name: "stopReceiver" })));
  const app = await a.connect(LAB_SECRETS.app);
  let response = "none";
  const hanging = app.query("INSERT INTO app.t VALUES (666, 'tail')").then(
    () => (response = "OK"),
    () => (response = "error"),
  );
  await waitUntil("a waiting commit", async () =>
    (await a.sql("SHOW PROCESSLIST")).some((row) => /semi-sync ACK/.test(String(row["State"]))),
  );
  const from = a.events.length;
  process.kill(await a.pid(), "SIGKILL");
  await a.waitForExit(from);
  await hanging;
  expect(response).toBe("error");

  const stopped = await b.run(2, { name: "stopReceiver" });
  if (stopped.type !== "receiverStopped") throw new Error("not stopped");
  await promote({ leader: b, followers: [c], term: 2, electedSet: stopped.received });
  const writer = await b.connect(LAB_SECRETS.app);
  await writer.query("INSERT INTO app.t VALUES (2, 'two')");
  const [rows] = await writer.query("SELECT id FROM app.t ORDER BY id");
  expect(rows).toEqual([{ id: 1 }, { id: 2 }]);
  writer.destroy();
});

test("the former primary discards and reports unacknowledged transactions, then replicates with a new server UUID", async () => {
  const electedSet = (await c.executedGtids()).includes(":") ? await getElectedSet(b) : "";
  const auto = await readFile(join(a.directory, "mysql/auto.cnf"), "utf8");
  const rewound = await a.run(2, { name: "rewind", electedSet });
  expect(rewound).toMatchObject({ type: "rewound", result: "ok" });
  if (rewound.type !== "rewound") throw new Error("not rewound");
  expect(rewound.errant).toMatch(/^[0-9a-f-]{36}:\d+/);
  const notes = (await readdir(join(a.directory, "discarded"))).filter((name) => name.endsWith(".json"));
  expect(notes).toHaveLength(1);
  expect(JSON.parse(await readFile(join(a.directory, "discarded", notes[0] ?? ""), "utf8"))).toMatchObject({
    gtids: rewound.errant,
  });
  expect(auto).not.toContain(await a.uuid());
  expect(await a.run(2, await buildFollowAction(b, electedSet))).toEqual({ type: "followed", term: 2 });
  await waitForCatchUp(b, [a, c]);
  expect(await a.sql("SELECT id FROM app.t ORDER BY id")).toEqual([{ id: 1 }, { id: 2 }]);
});

async function expectEqual(members: LabMember[]): Promise<void> {
  const [want, ...got] = await readStableChecksums(members);
  expect(want?.length).toBeGreaterThan(2);
  for (const sums of got) expect(sums).toEqual(want);
}

test("I10: all members have equal checksums once writes stop", async () => {
  await expectEqual([b, a, c]);
});

test("a wiped member replays a long history only if no donor can provide a clone", async () => {
  await empty(c);
  await c.startMysqld(2);
  const action = {
    name: "follow",
    ...(await describeElection(b, await getElectedSet(b))),
    acknowledge: false,
  } as const;
  expect(await c.run(2, action)).toEqual({ type: "receiverLost", term: 2, purged: true });
  expect(await c.run(2, { ...action, replaysAllHistory: true })).toEqual({ type: "followed", term: 2 });
  await waitForCatchUp(b, [c]);
  await expectEqual([b, c]);
});

test("a wiped member is cloned and replicates with a new server UUID", async () => {
  const before = await c.uuid();
  const election = await describeElection(b, await getElectedSet(b));
  expect(await c.run(2, { name: "clone", donor: a.id, ...election }, 60_000)).toEqual({
    type: "cloned",
    term: 2,
    donor: a.id,
    hasAllReceived: true,
  });
  expect(c.events.filter(({ type }) => type === "discarded")).toEqual([]);
  expect(await c.uuid()).not.toBe(before);
  expect(await c.run(2, await buildFollowAction(b, await getElectedSet(b)))).toEqual({
    type: "followed",
    term: 2,
  });
  await expectEqual([b, c]);
});

test("I9: a member with an errant transaction is diverged and serves no reads", async () => {
  await c.run(2, { name: "stopReceiver" });
  await c.sql("SET GLOBAL super_read_only=OFF");
  await c.sql("INSERT INTO app.t VALUES (777, 'by hand')");
  await c.sql("SET GLOBAL super_read_only=ON");
  const errant = `${await c.uuid()}:1`;
  expect(await c.run(2, await buildFollowAction(b, await getElectedSet(b)))).toEqual({
    type: "diverged",
    term: 2,
    errant,
  });
  expect((await c.sql("SELECT @@offline_mode o"))[0]).toEqual({ o: 1 });
  await expect(c.connect(LAB_SECRETS.app)).rejects.toThrow(/offline mode/);
});

test("errant transactions are saved and reported before a clone overwrites them", async () => {
  const gtids = `${await c.uuid()}:1`;
  const election = await describeElection(b, await getElectedSet(b));
  const discarded = {
    type: "discarded",
    gtids,
    savedCopyMessage: expect.stringMatching(/^kept in discarded\/.*\.binlog$/),
  };
  // An automatic rebuild requires the transactions to be saved, which this file prevents.
  const blockingFile = join(c.directory, "discarded");
  await writeFile(blockingFile, "");
  const byPolicy = { name: "clone", donor: a.id, onlyIfSaved: true, ...election } as const;
  expect(await c.tryRun(2, byPolicy)).toMatchObject({
    type: "cloneAborted",
    reason: expect.stringMatching(/^not kept: E/),
  });
  expect(await c.sql("SELECT id, @@super_read_only closed FROM app.t WHERE id = 777")).toEqual([
    { id: 777, closed: 1 },
  ]);
  expect(c.events.filter(({ type }) => type === "discarded")).toEqual([]);
  await rm(blockingFile);
  // The donor is unreachable: the data stays, and the transactions have been reported.
  const gone = "m-9.00000000";
  expect(await c.tryRun(2, { name: "clone", donor: gone, ...election, leader: gone })).toMatchObject({
    type: "cloneAborted",
    reason: expect.stringMatching(
      /^failed to clone from m-9\.00000000: .*(ECONNREFUSED|ENOTFOUND|EAI_AGAIN)/,
    ),
  });
  expect(await c.sql("SELECT @@super_read_only closed, @@offline_mode offline")).toEqual([
    { closed: 1, offline: 1 },
  ]);
  expect(await c.sql("SELECT id FROM app.t WHERE id = 777")).toHaveLength(1);
  // The donor responds but cannot serve a clone. The clone limits have been set by then.
  await a.sql("SET GLOBAL super_read_only=OFF");
  await a.sql("UNINSTALL PLUGIN clone");
  expect(await c.tryRun(2, { name: "clone", donor: a.id, ...election })).toMatchObject({
    type: "cloneAborted",
    reason: expect.stringMatching(/^failed to clone from /),
  });
  expect(await c.sql("SELECT @@clone_max_data_bandwidth mib, @@clone_max_concurrency threads")).toEqual([
    { mib: 64, threads: 4 },
  ]);
  expect(await c.sql("SELECT id FROM app.t WHERE id = 777")).toHaveLength(1);
  await a.sql("INSTALL PLUGIN clone SONAME 'mysql_clone.so'");
  await a.sql("SET GLOBAL super_read_only=ON");
  await c.run(2, { name: "clone", donor: a.id, ...election }, 60_000);
  const [first, again] = c.events.filter(({ type }) => type === "discarded");
  expect(first).toMatchObject(discarded);
  expect(again).toEqual(first);
  expect(await c.sql("SELECT id FROM app.t WHERE id = 777")).toEqual([]);
  expect(await decodeDiscardedBinlog(c, first)).toContain("'by hand'");
});

test("unacknowledged transactions committed by crash recovery cannot be rewound and are saved before a clone", async () => {
  const stopped = await a.run(3, { name: "stopReceiver" });
  if (stopped.type !== "receiverStopped") throw new Error("not stopped");
  const app = await b.connect(LAB_SECRETS.app);
  const hanging = app.query("INSERT INTO app.t VALUES (888, 'never acknowledged')").catch(() => undefined);
  await waitUntil("a waiting commit", async () =>
    (await b.sql("SHOW PROCESSLIST")).some((row) => /semi-sync ACK/.test(String(row["State"]))),
  );
  await killMysqld(b);
  await hanging;
  await b.run(3, { name: "startMysqld" });
  expect(await b.sql("SELECT id FROM app.t WHERE id = 888")).toHaveLength(1);
  await killMysqld(b);

  const election = await describeElection(a, stopped.received);
  const rewound = await b.run(3, { name: "rewind", electedSet: stopped.received });
  expect(rewound).toMatchObject({ type: "rewound", result: "impossible" });
  await b.run(3, { name: "clone", donor: a.id, ...election }, 60_000);
  const discarded = b.events.find(({ type }) => type === "discarded");
  expect(discarded).toMatchObject({ gtids: (rewound as { errant?: string }).errant });
  expect(await decodeDiscardedBinlog(b, discarded)).toContain("'never acknowledged'");
  expect(await b.sql("SELECT id FROM app.t WHERE id = 888")).toEqual([]);
});

test("a member that crashes soon after a clone restarts cleanly", async () => {
  await b.sql("SET GLOBAL super_read_only=OFF");
  await b.sql("INSERT INTO app.t VALUES (997, 'lost 997')");
  await killMysqld(b);
  const from = b.logLines.length;
  await b.run(3, { name: "startMysqld" });
  expect(b.logLines.slice(from).filter((line) => line.includes("corrupt"))).toEqual([]);
  expect(await b.sql("SELECT id FROM app.t WHERE id = 997")).toHaveLength(1);
});

test("saves and reports the transactions that precede the damage in a corrupt binary log", async () => {
  await b.sql("SET GLOBAL super_read_only=OFF");
  for (const id of [998, 999]) await b.sql(`INSERT INTO app.t VALUES (${id}, 'lost ${id}')`);
  const gtids = `${await b.uuid()}:1-3`;
  await killMysqld(b);
  await overwriteWithZeros(join(b.directory, "mysql", await readLastBinlogName(b)), -150);

  const electedSet = await a.executedGtids();
  expect(await b.run(3, { name: "rewind", electedSet })).toMatchObject({ result: "impossible", errant: "" });
  await b.run(
    3,
    { name: "clone", donor: a.id, ...(await describeElection(a, electedSet)) },
    MYSQLD_BOOT_TIMEOUT_MS,
  );
  const discarded = b.events.filter(({ type }) => type === "discarded").slice(-2);
  const savedCopyMessage = expect.stringMatching(
    /^kept in part in \S+: 1 of 3 transactions missing or incomplete: binlog\.\d+ is corrupt at offset \d+/,
  );
  // Reported twice: from the logs before mysqld starts, then from the server, which has less information.
  expect(discarded).toEqual([discarded[0], discarded[0]]);
  expect(discarded[0]).toMatchObject({ gtids, savedCopyMessage });
  expect(await decodeDiscardedBinlog(b, discarded[0])).toMatch(/'lost 997'[^]*'lost 998'/);
});

test("a member is cloned even if mysqld cannot start on its data", async () => {
  await killMysqld(b);
  await overwriteWithZeros(join(b.directory, "mysql", await readLastBinlogName(b)), 200);
  await overwriteWithZeros(join(b.directory, "mysql/ibdata1"), 1_000_000);
  const from = b.events.length;
  const election = await describeElection(a, await a.executedGtids());
  await b.run(3, { name: "clone", donor: a.id, ...election }, MYSQLD_BOOT_TIMEOUT_MS);
  const discarded = b.events.slice(from).filter(({ type }) => type === "discarded");
  expect(discarded).toMatchObject([
    { gtids: "", savedCopyMessage: expect.stringMatching(/^not kept: binlog\.\d+ is not a binary log/) },
  ]);
  expect(b.logLines.some((line) => line.includes("starting on an empty data directory"))).toBe(true);
  expect(await readdir(b.directory)).not.toContain("mysql.old");
  await expectEqual([a, b]);
});

test("never clones from a donor whose volume was emptied, and falls back to the primary", async () => {
  await empty(c);
  await c.startMysqld(3);
  const election = await describeElection(a, await a.executedGtids());
  const cloneFromEmptyDonor = { name: "clone", ...election, donor: c.id, leader: c.id } as const;
  expect(await b.tryRun(3, cloneFromEmptyDonor)).toMatchObject({
    type: "cloneAborted",
    reason: expect.stringMatching(
      /^failed to clone from \S+: its data is older than this member's \(election term 0, compared with \d\)$/,
    ),
  });
  await expectEqual([a, b]);
  expect(await b.run(3, { name: "clone", donor: c.id, ...election }, MYSQLD_BOOT_TIMEOUT_MS)).toMatchObject({
    hasAllReceived: true,
  });
  await expectEqual([a, b]);
});

test("a clone uses the configured bandwidth limit, follows changes to it and makes a second clone wait", async () => {
  await empty(c);
  const limits = "clone_max_data_bandwidth = 1\nclone_max_concurrency = 1\n";
  await writeFile(join(c.directory, "user.cnf"), limits);
  await c.startMysqld(3);
  const election = await describeElection(a, await a.executedGtids());
  // Start this member first: on a slow machine, initialisation takes as long as the clone.
  await empty(b);
  await b.startMysqld(3);
  const cloned = c.run(3, { name: "clone", donor: a.id, ...election }, MYSQLD_BOOT_TIMEOUT_MS);
  const limit = async (): Promise<unknown> =>
    (await c.sql("SELECT @@clone_max_data_bandwidth mib"))[0]?.["mib"];
  await waitUntil("the clone to start copying", async () => {
    const sql = "SELECT state FROM performance_schema.clone_progress WHERE stage = 'FILE COPY'";
    return (await c.sql(sql))[0]?.["state"] === "In Progress";
  });
  expect(await limit()).toBe(1);
  expect(await b.run(3, { name: "clone", donor: a.id, ...election })).toMatchObject({
    type: "cloneAborted",
    isDonorBusy: true,
  });
  c.mysql.applyOnlineConfig({ clone_max_data_bandwidth: "0" });
  await waitUntil("the running clone to use the new limit", async () => (await limit()) === 0);
  await cloned;
});

async function empty(member: LabMember): Promise<void> {
  await member.mysql.stop({ clean: false, limitMs: 1_000 });
  await rm(join(member.directory, "mysql"), { recursive: true });
}

/** Kills mysqld as the OOM killer would. */
async function killMysqld(member: LabMember): Promise<void> {
  const from = member.events.length;
  process.kill(await member.pid(), "SIGKILL");
  await member.waitForExit(from);
}

test("promotion completes within 10 seconds", () => {
  console.log("promotion, ms since its start:", JSON.stringify(phases));
  expect(phases["2 open"]).toBeLessThan(10_000);
});

/** Returns the GTID set that the leader had when it was elected. */
async function getElectedSet(leader: LabMember): Promise<GtidText> {
  const stopped = leader.events.filter((event) => event.type === "receiverStopped").at(-1);
  if (stopped?.type !== "receiverStopped") throw new Error("never stopped");
  return stopped.received;
}
