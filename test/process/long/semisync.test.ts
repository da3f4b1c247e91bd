/**
 * The end of an open mysqld, and the ways of semi-sync: protocol.md, Acknowledgements. What CI asks of a
 * fence: ../fencing.test.ts.
 */
import { afterEach, beforeEach, expect, test } from "vitest";
import type { Event } from "../../../agent/raft/types";
import { BOOT_MS, CLUSTER, Lab, SECRETS, type Member } from "../mysqld";
import { sleep, waitUntil } from "../../../testkit/waits";
import { openLeader, waiters, type OpenLeader } from "../openLeader";

let lab: Lab;
let pair: OpenLeader;
let a: Member;
let b: Member;

beforeEach(async () => {
  lab = await Lab.open();
  pair = await openLeader(lab);
  ({ leader: a, replica: b } = pair);
}, 300_000);
afterEach(() => lab.close());

test("a pod that ends: once it is fenced, mysqld ends by itself and is not killed", async () => {
  await a.run(2, { verb: "fence" });
  await a.mysql.watchdog(false); // As the core does.
  await a.mysql.stop({ clean: true, limitMs: BOOT_MS });
  await waitUntil("its end", () => a.logged.some((line) => /mysqld \d+ ended: /.test(line)));
  expect(a.logged.join("\n")).toMatch(/mysqld \d+ ended: code 0/);
});

test("I2: stop never asks an open mysqld politely: SIGTERM would tell every waiter OK", async () => {
  const { answers, done } = await waiters(pair, [await a.connect(SECRETS.app), await a.connect(SECRETS.app)]);
  await a.mysql.stop({ clean: true, limitMs: 5_000 });
  await done;
  expect(answers).toEqual(["error", "error"]);
});

test("I5: a leader whose semi-sync has gone off does not open", async () => {
  await a.run(2, { verb: "fence" });
  await a.run(2, { verb: "arm", k: 1 });
  await a.sql("SET GLOBAL rpl_semi_sync_source_enabled=OFF");
  const end = await a.tryRun(2, { verb: "open" });
  expect(end).toMatchObject({ type: "failed", reason: expect.stringContaining("semi-sync is off") });
  expect(await a.sql("SELECT @@read_only ro, @@offline_mode offline")).toEqual([{ ro: 1, offline: 1 }]);
});

test("a lost acknowledgement is nudged: the commit comes back though the ack never does", async () => {
  // The receiver keeps what came; its acknowledgement is lost with the connection (mysql.md, Lost
  // acknowledgements).
  const client = await a.connect(SECRETS.app);
  await b.run(1, { verb: "stopReceiver" });
  let answered = false;
  const commit = client.query("INSERT INTO app.t VALUES (1)").then(() => (answered = true));
  await sleep(200);
  expect(answered).toBe(false);
  // Received without acknowledging, then acknowledging: nothing acknowledges the position itself any more.
  await b.run(1, { ...pair.toFollow, acknowledge: false });
  await waitUntil("b has it", async () => (await b.sql("SELECT id FROM app.t")).length === 1);
  expect(answered).toBe(false);
  const started = performance.now();
  await b.run(1, pair.toFollow);
  await commit; // No other write of the agent would free it: this leader has no probe.
  console.log(`nudged after ${Math.round(performance.now() - started)} ms`);
});

test("I7: an armed mysqld dies when the agent stops beating, and not before", async () => {
  lab = await replaced();
  const from = a.events.length;
  a.mysql.beat(performance.now() + 3_000);
  await a.mysql.watchdog(true);
  await sleep(500);
  const lastUntil = performance.now() + 3_000;
  a.mysql.beat(lastUntil);
  await a.exited(from);
  expect(performance.now()).toBeGreaterThanOrEqual(lastUntil);
  expect(a.logged.join("\n")).toMatch(/watchdog: no beat/);
});

/** A lab with one closed member under a supervisor of a short grace: only beats count. */
async function replaced(): Promise<Lab> {
  await lab.close();
  const fresh = await Lab.open();
  a = await (await fresh.member(1, { graceMs: 100 })).fromTemplate();
  await a.run(0, { verb: "startMysqld" }, BOOT_MS);
  return fresh;
}

test("a superseded verb ends as failed and its statement is gone from the server", async () => {
  await b.run(1, { verb: "stopReceiver" });
  const ending = a.tryRun(1, { verb: "mark", to: b.id, marker: `${CLUSTER.slice(0, -1)}e:1000001` });
  await waitUntil("the mark waits", async () =>
    (await a.sql("SHOW PROCESSLIST")).some((row) => /semi-sync ACK/.test(String(row["State"]))),
  );
  a.mysql.supersede(2);
  expect(await ending).toMatchObject({
    type: "failed",
    verb: "mark",
    reason: expect.stringMatching(/superseded/),
  });
  expect(await a.tryRun(1, { verb: "open" })).toMatchObject({ type: "failed", verb: "open" });
});

test("a receiver that ended by itself is told, once", async () => {
  const from = b.events.length;
  await b.sql("STOP REPLICA IO_THREAD"); // Behind the port's back.
  const lost = (): unknown[] => b.events.slice(from).filter(({ type }) => type === "receiverLost");
  await waitUntil("receiverLost", () => lost().length > 0);
  await sleep(600);
  expect(lost()).toEqual([{ type: "receiverLost", term: 1, purged: false }]);
});

test("what the leader has purged is told as receiverLost, by follow or after it: only a clone helps", async () => {
  await b.run(1, { verb: "stopReceiver" });
  await a.run(1, { verb: "arm", k: 0 }); // So that a can write alone here.
  // A dump ends when a write of it fails: until then its file is in use, and PURGE only warns.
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
  b.mysql.start(1, pair.toFollow);
  // Not `followed`: a receiver is connected before the leader refuses it what it asks for.
  const ends = ["diverged", "receiverLost", "failed"];
  const is = (event: Event): event is Event => ends.includes(event.type);
  expect(await b.event("the end of follow", is, { from })).toEqual({
    type: "receiverLost",
    term: 1,
    purged: true,
  });
});

test("commits that wait too long are told as stalled", async () => {
  const from = a.events.length; // A busy machine may have stalled before.
  const told = () => a.events.slice(from).filter(({ type }) => type === "stalled");
  const { done } = await waiters(pair, [await a.connect(SECRETS.app)]);
  await waitUntil("stalled", () => told().length > 0);
  expect(told()).toEqual([{ type: "stalled", term: 1 }]);
  await a.run(2, { verb: "fence" });
  await done;
});

test("quiesce closes the gate and waits until no commit waits", async () => {
  const client = await a.connect(SECRETS.app);
  const { answers, done } = await waiters(pair, [client]);
  const from = a.events.length;
  const quiesced = a.run(1, { verb: "quiesce" });
  await done;
  expect(answers).toEqual(["error"]); // Cut, though its commit may still be acknowledged.
  await sleep(300);
  expect(a.events.slice(from).some(({ type }) => type === "quiesced")).toBe(false);
  await b.run(1, pair.toFollow);
  expect(await quiesced).toMatchObject({ type: "quiesced", executed: await a.executed() });
});

test("an agent that is restarted finds mysqld as it was", async () => {
  const pid = await a.pid();
  await a.attach();
  expect(await a.mysql.inspect()).toEqual({ mysqld: "running", writable: true, unsafeData: false });
  expect(await a.pid()).toBe(pid);
  expect(await a.run(2, { verb: "startMysqld" })).toMatchObject({ type: "mysqldReady" });
  expect(await a.pid()).toBe(pid);
});
