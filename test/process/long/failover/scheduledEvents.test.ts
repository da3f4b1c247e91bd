/** Scheduled events (CREATE EVENT) must keep running on whichever member is the primary. */
import { afterAll, beforeAll, expect, test } from "vitest";
import type { Connection } from "mysql2/promise";
import { LAB_CLUSTER_ID, MysqldLab, LAB_SECRETS, type LabMember } from "../../../kit/lab/mysqldLab";
import { sleep, waitUntil } from "../../../kit/waits";

let lab: MysqldLab;
let a: LabMember;
let b: LabMember;

beforeAll(async () => {
  lab = await MysqldLab.open();
  a = await lab.memberWithData(1);
  b = await lab.memberWithData(2);
  await Promise.all([a, b].map((member) => member.startMysqld(0)));
  await follow(a, b, { term: 1, electedSet: "" });
  await open(a, 1);
  await waitUntil("the application's account", async () => {
    const rows = await b.sql("SELECT 1 FROM porpoise.account WHERE name = 'app:app'");
    return rows.length > 0;
  });
}, 300_000);
afterAll(() => lab.close());

interface Elected {
  readonly term: number;
  readonly electedSet: string;
}

/** Runs a promotion up to the barrier, with `follower` acknowledging. */
async function follow(leader: LabMember, follower: LabMember, elected: Elected): Promise<void> {
  const { term } = elected;
  await leader.run(term, { name: "drain" });
  await leader.run(term, { name: "arm", requiredAcks: 1 });
  const source = {
    leader: leader.id,
    leaderUuid: await leader.uuid(),
    clusterId: LAB_CLUSTER_ID,
    markers: "",
  };
  await follower.run(term, { name: "follow", ...source, ...elected, acknowledge: true });
}

async function open(leader: LabMember, term: number): Promise<void> {
  await leader.run(term, { name: "barrier", clusterId: LAB_CLUSTER_ID });
  await leader.mysql.setWatchdogArmed(true);
  leader.mysql.renewLease(performance.now() + 600_000);
  await leader.run(term, { name: "open" });
}

/** Runs a switchover up to the new primary's barrier. */
async function switchOver(from: LabMember, to: LabMember, term: number): Promise<void> {
  await from.run(term - 1, { name: "quiesce" });
  const stopped = await to.run(term, { name: "stopReceiver" });
  if (stopped.type !== "receiverStopped") throw new Error("not stopped");
  await from.run(term, { name: "fence" });
  await follow(to, from, { term, electedSet: stopped.received });
}

const insert = (label: string): string =>
  `INSERT INTO app.runs (what, server) VALUES ('${label}', @@server_id)`;
/** Returns the server ID of each run of the event. */
async function runs(label: string): Promise<number[]> {
  const rows = await b.sql(`SELECT server FROM app.runs WHERE what = '${label}' ORDER BY id`);
  return rows.map(({ server }) => Number(server));
}
/** Reads every user-defined attribute of each event. */
const readEventDefinitions = (member: LabMember): Promise<Record<string, unknown>[]> =>
  member.sql(
    "SELECT event_schema, event_name, definer, time_zone, sql_mode, event_definition, event_type, execute_at, interval_value, interval_field, starts, ends, on_completion, created, event_comment, character_set_client, collation_connection, database_collation FROM information_schema.events ORDER BY event_name",
  );
const statuses = async (member: LabMember): Promise<Record<string, unknown>> => {
  const rows = await member.sql("SELECT event_name name, status status FROM information_schema.events");
  return Object.fromEntries(rows.map(({ name, status }) => [String(name), status]));
};

async function create(app: Connection): Promise<void> {
  await app.query(
    "CREATE TABLE runs (id INT AUTO_INCREMENT PRIMARY KEY, what VARCHAR(20), server INT) ENGINE=InnoDB",
  );
  await app.query("ALTER DATABASE app COLLATE utf8mb4_bin");
  await app.query("SET NAMES latin1");
  await app.query("SET time_zone='+03:00', sql_mode='ANSI_QUOTES,NO_BACKSLASH_ESCAPES'");
  await app.query(`CREATE EVENT "each \`second\`" ON SCHEDULE EVERY 1 SECOND DO ${insert("each")}`);
  await app.query(`CREATE EVENT off ON SCHEDULE EVERY 1 SECOND DO ${insert("off")}`);
  await app.query(`CREATE EVENT daily ON SCHEDULE EVERY 1 DAY COMMENT 'it''s' DO ${insert("daily")}`);
  const once = "ON SCHEDULE AT NOW() + INTERVAL 1 SECOND ON COMPLETION PRESERVE";
  await app.query(`CREATE EVENT once ${once} DO ${insert("once")}`);
}

/** Checks that the primary's agent has recorded the event's state and that the record has replicated. */
const isRecorded = (name: string, enabled: boolean) => async (): Promise<boolean> => {
  const rows = await b.sql(`SELECT enabled FROM porpoise.event WHERE name = '${name}'`);
  return rows[0]?.["enabled"] === Number(enabled);
};

test("after a switchover, enabled events run only on the new primary, and disabled or completed events do not", async () => {
  const app = await a.connect(LAB_SECRETS.app);
  await app.query("USE app");
  await create(app);
  await waitUntil("the one that runs once", async () => (await runs("once")).length > 0);
  await app.query("ALTER EVENT off DISABLE");
  // The event must be recorded and the first primary fenced before it is due, or it would run there.
  await app.query(`CREATE EVENT due ON SCHEDULE AT NOW() + INTERVAL 15 SECOND DO ${insert("due")}`);
  const dueAt = performance.now() + 15_000;
  await waitUntil(
    "the events to be recorded",
    async () => (await isRecorded("off", false)()) && (await isRecorded("due", true)()),
  );
  app.destroy();
  const before = await readEventDefinitions(a);
  await switchOver(a, b, 2);
  const disabledRuns = (await runs("off")).length;
  await sleep(dueAt + 1_000 - performance.now()); // The event becomes due while there is no primary.
  await open(b, 2);

  await waitUntil("runs on the new primary", async () => (await runs("each")).includes(102));
  await waitUntil("the one that was due meanwhile", async () => (await runs("due")).length > 0);
  expect(await readEventDefinitions(b)).toEqual(before.filter(({ EVENT_NAME }) => EVENT_NAME !== "due"));
  expect(await statuses(b)).toEqual({
    "each `second`": "ENABLED",
    off: "REPLICA_SIDE_DISABLED",
    daily: "ENABLED",
    once: "REPLICA_SIDE_DISABLED",
  });
  await sleep(2_000);
  expect([await runs("once"), await runs("due"), await runs("daily")]).toEqual([[101], [102], [101]]);
  expect(await runs("off")).toHaveLength(disabledRuns);
});

test("events return to the original primary after a second switchover", async () => {
  await waitUntil("the event to be recorded", isRecorded("each `second`", true));
  await switchOver(b, a, 3);
  await open(a, 3);
  await waitUntil("runs on the first primary", async () => (await runs("each")).at(-1) === 101);
  const each = await runs("each");
  expect(each.filter((server, at) => server !== each[at - 1])).toEqual([101, 102, 101]); // Never on both at once.
  expect(await statuses(a)).toMatchObject({ "each `second`": "ENABLED", off: "DISABLED", once: "DISABLED" });
});

test("an event that is due during promotion waits until the primary is writable, instead of being dropped", async () => {
  await a.sql(`CREATE EVENT app.due ON SCHEDULE AT NOW() + INTERVAL 2 SECOND DO ${insert("late")}`);
  const from = a.events.length;
  process.kill(await a.pid(), "SIGKILL");
  await a.waitForExit(from);
  await a.startMysqld(3);
  await follow(a, b, { term: 4, electedSet: await a.executedGtids() });
  await a.sql("SET GLOBAL super_read_only=OFF"); // Simulates a slow barrier.
  await sleep(3_000);
  expect(await statuses(a)).toMatchObject({ due: "ENABLED" });
  await open(a, 4);
  await waitUntil("the event to run", async () => (await runs("late")).length > 0);
  expect(await runs("late")).toEqual([101]);
});
