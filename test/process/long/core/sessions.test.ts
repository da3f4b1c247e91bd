/** The agent lists and kills the sessions of a real mysqld, and names the root blocker. */
import { createConnection, type Connection } from "mysql2/promise";
import { afterAll, afterEach, beforeAll, describe, expect, test } from "vitest";
import { OPEN_TRANSACTIONS_QUERY } from "../../../../agent/mysqld/clients/longTransactions";
import { MYSQL_ADMIN_PORT } from "../../../../api/wire/agent";
import { POD_ENV } from "../../../../api/wire/paths";
import {
  SESSIONS_PATH,
  type KillRequest,
  type Session,
  type SessionList,
} from "../../../../api/wire/sessions";
import {
  connectAsApplication,
  LoopbackCluster,
  TEST_MYSQL_ACCOUNTS,
  type LoopbackInstance,
} from "../../../kit/process/cluster";
import { RELAXED_FAILOVER_TIMING } from "../../../kit/process/options";
import { sleep, waitUntil } from "../../../kit/waits";
import { startRelaxedCluster } from "../../../kit/loopback/steps";

const MAX_CONNECTIONS = 40;
let cluster: LoopbackCluster;
let primary: LoopbackInstance;
const connections: Connection[] = [];

async function open(...statements: readonly string[]): Promise<Connection> {
  const connection = await connectAsApplication(primary.host, 5_000);
  connections.push(connection);
  for (const statement of statements) await connection.query(statement);
  return connection;
}

/** InnoDB refreshes innodb_trx only after nobody has read it for 100 ms, so faster polling would freeze it. */
async function list(): Promise<SessionList> {
  await sleep(150);
  return JSON.parse((await primary.requestAgent("GET", SESSIONS_PATH)).body) as SessionList;
}
const find = async ({ threadId }: Connection): Promise<Session | undefined> =>
  (await list()).sessions.find(({ id }) => id === threadId);

async function kill(request: Partial<KillRequest>): Promise<unknown> {
  const { serverStartedAt } = await list();
  const body = { serverStartedAt, filter: {}, ...request };
  return JSON.parse((await primary.requestAgent("POST", SESSIONS_PATH, body, 45_000)).body);
}

/** Starts a statement, and returns once it waits for a lock. */
async function block(statement: string, ...before: readonly string[]) {
  const connection = await open(...before);
  const outcome = connection.query(statement).then(
    () => "done",
    () => "failed",
  );
  await waitUntil(`${statement} to wait`, async () => (await find(connection))?.waitsFor !== undefined);
  return { connection, id: connection.threadId, outcome };
}

describe.each(["raft", "group"])("topology %s", (topology) => {
  beforeAll(async () => {
    const config = { max_connections: String(MAX_CONNECTIONS), admin_port: String(MYSQL_ADMIN_PORT) };
    const env = {
      ...RELAXED_FAILOVER_TIMING.env,
      TZ: topology === "group" ? "CST-8" : "EST5",
      ...(topology === "group" && { [POD_ENV.topology]: topology }),
    };
    // Group Replication accepts only an address that an interface has: here, 127.0.0.1.
    cluster = await startRelaxedCluster({ subnet: 0, members: 1, env, config });
    primary = await cluster.waitForPrimary();
    await cluster.putIntent({ initialised: true, onlineConfig: { max_connections: config.max_connections } });
    await waitUntil("the application's account", async () => Boolean(await open()));
    await open("CREATE TABLE t (id INT PRIMARY KEY, n INT)", "INSERT INTO t VALUES (1, 0), (2, 0)");
  });
  afterEach(async () => {
    await kill({ ids: (await list()).sessions.map(({ id }) => id) });
    for (const connection of connections.splice(0)) connection.destroy();
    await waitUntil("the sessions to end", async () => (await list()).sessions.length === 0);
  });
  afterAll(() => cluster.close());

  test("names and kills the idle transaction in front of an ALTER while no connection is left", async () => {
    const idle = await open("BEGIN", "SELECT * FROM t WHERE n = 4711");
    const alter = await block("ALTER TABLE t ADD note TEXT");
    const readers: Awaited<ReturnType<typeof block>>[] = [];
    while (connections.length < MAX_CONNECTIONS) readers.push(await block("SELECT n FROM t"));
    await expect(open()).rejects.toMatchObject({ errno: 1203 });
    const isWholeQueueCounted = async () =>
      (await primary.status()).rootBlocker?.waiting === readers.length + 1;
    await waitUntil("the status", isWholeQueueCounted);
    const status = await primary.status();
    expect(status.rootBlocker).toEqual({
      waiting: readers.length + 1,
      description: expect.stringMatching(
        /^a metadata lock on table app\.t held by .* since .*, which is idle$/,
      ),
      killableId: idle.threadId,
    });
    expect((await list()).sessions.slice(0, 3)).toMatchObject([
      { id: idle.threadId, depth: 0, statement: "SELECT * FROM t WHERE n = 4711" },
      { id: alter.id, depth: 1, blockedBy: idle.threadId },
      { depth: 2, blockedBy: alter.id, digest: expect.stringMatching(/^[0-9a-f]{64}$/) },
    ]);
    expect(await kill({ ids: [idle.threadId] })).toEqual({ killed: [idle.threadId] });
    expect(new Set(await Promise.all([alter, ...readers].map(({ outcome }) => outcome)))).toEqual(
      new Set(["done"]),
    );
    await waitUntil(
      "the status to clear",
      async () => (await primary.status()).rootBlocker === undefined,
      60_000,
    );
  });

  test("ages depend neither on the system's time zone nor on SET TIMESTAMP", async () => {
    expect(await primary.sql("SELECT @@system_time_zone zone")).not.toEqual([{ zone: "UTC" }]);
    const old = await open("BEGIN", "SELECT * FROM t", "DO SLEEP(4)");
    const young = await open("SET TIMESTAMP = 1000", "BEGIN", "SELECT * FROM t");
    const [before, after] = [await find(old), await find(young)];
    expect(before?.seconds).toBeLessThan(4);
    expect(before?.ageSeconds).toSatisfy((age: number) => age >= 4 && age < 60);
    expect(after?.ageSeconds).toBeLessThan(4);
    expect(await kill({ ids: [young.threadId], filter: { minAgeSeconds: 300 } })).toEqual({ killed: [] });
    const [longest] = await primary.sql(`${OPEN_TRANSACTIONS_QUERY} ORDER BY seconds DESC`);
    expect(longest?.["seconds"]).toSatisfy((age: number) => age >= 4 && age < 60);
  });

  test("follows row locks through a waiting holder, and reports their root", async () => {
    const root = await open("BEGIN", "UPDATE t SET n = 1 WHERE id = 1");
    const middle = await block("UPDATE t SET n = 2 WHERE id = 1", "BEGIN", "UPDATE t SET n = 2 WHERE id = 2");
    const last = [await block("UPDATE t SET n = 3 WHERE id = 2"), await block("DELETE FROM t WHERE id = 2")];
    expect((await list()).sessions.map(({ id, blockedBy }) => [id, blockedBy])).toEqual([
      [root.threadId, undefined],
      [middle.id, root.threadId],
      ...last.map(({ id }) => [id, middle.id]),
    ]);
    await waitUntil(
      "the status",
      async () => (await primary.status()).rootBlocker?.killableId === root.threadId,
      40_000,
    );
  });

  test.each([
    ["LOCK TABLES t READ", "UPDATE t SET n = 5"],
    ["LOCK TABLES t WRITE", "SELECT * FROM t"],
    ["DO GET_LOCK('name', 0)", "DO GET_LOCK('name', 60)"],
    ["INSERT INTO t (id) VALUES (3)", "REPLACE INTO t (id) VALUES (3)"],
    ["SELECT * FROM t FOR SHARE", "DELETE FROM t"],
  ])("finds the holder of %s", async (lock, statement) => {
    const holder = await open("BEGIN", lock);
    const { connection } = await block(statement);
    expect(await find(connection)).toMatchObject({ blockedBy: holder.threadId, depth: 1 });
  });

  test("spares sessions that were not previewed, no longer match, are Porpoise's or predate a restart", async () => {
    const [previewed, other] = [await open(), await open()];
    const ids = [previewed.threadId];
    const own = await primary.sql("SELECT id FROM performance_schema.processlist WHERE user <> 'app'");
    expect(await kill({ ids: own.map(({ id }) => Number(id)) })).toEqual({ killed: [] });
    expect(await kill({ ids, filter: { minAgeSeconds: 0 } })).toEqual({ killed: [] });
    expect(await kill({ ids, serverStartedAt: 1 })).toEqual({ reason: expect.stringContaining("restarted") });
    expect(await kill({ ids, filter: { account: "app" } })).toEqual({ killed: ids });
    await other.ping();
  });

  test.each([
    ["LOCK TABLES t WRITE", "SELECT * FROM t"],
    ["UPDATE t SET n = 6 WHERE id = 1", "UPDATE t SET n = 7 WHERE id = 1"],
  ])(
    "finds the blocker of 2,000 sessions that wait for %s",
    async (lock, statement) => {
      await primary.sql("SET GLOBAL max_connections = 2100, GLOBAL max_user_connections = 2050");
      const { username: user, password, database } = TEST_MYSQL_ACCOUNTS.app;
      const socketPath = `${primary.directory}/run/mysqld.sock`;
      const waiters: Connection[] = [];
      while (waiters.length < 2_000)
        waiters.push(await createConnection({ socketPath, user, password, database }));
      connections.push(...waiters);
      const { threadId } = await open("BEGIN", lock);
      for (const waiter of waiters)
        void waiter
          .on("error", () => undefined)
          .query(statement)
          .catch(() => undefined);
      const countBlocked = async () =>
        (await list()).sessions.filter(({ blockedBy }) => blockedBy === threadId).length;
      await expect.poll(countBlocked, { timeout: 40_000, interval: 1_000 }).toBe(waiters.length);
    },
    120_000,
  );

  test("works when even the connection that MySQL reserves for administrators is in use", async () => {
    const victim = await open();
    const connect = () => primary.connectAsAgent();
    const admin = await connect();
    connections.push(admin);
    // Ends the agent's session for diagnostics, which it would otherwise close only after an idle period.
    const [rows] = await admin.query(`SELECT processlist_id id FROM performance_schema.threads
      JOIN performance_schema.events_statements_history USING (thread_id) WHERE sql_text LIKE 'SELECT * FROM (%contended%'`);
    expect(rows).not.toEqual([]);
    for (const { id } of rows as { id: number }[]) await admin.query(`KILL ${id}`).catch(() => undefined);
    await admin.query("SET GLOBAL max_connections = 1");
    await expect(connect()).rejects.toMatchObject({ errno: 1040 });
    expect(await kill({ ids: [victim.threadId] })).toEqual({ killed: [victim.threadId] });
    await admin.query("SET GLOBAL max_connections = 88");
  });
});
