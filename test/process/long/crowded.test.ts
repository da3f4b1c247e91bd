/**
 * When connections are exhausted, the application has had its full limit and root can still kill sessions.
 */
import type { Connection } from "mysql2/promise";
import { afterAll, beforeAll, expect, test } from "vitest";
import { readConnectionsUsedUp } from "../../../agent/mysqld/connectionsUsedUp";
import { ACCOUNTS, Cluster, connectApp, type Instance } from "../../../testkit/process/cluster";
import { PATIENT } from "../../../testkit/process/options";
import { query } from "../../../testkit/process/query";
import { waitUntil } from "../../../testkit/waits";
import { prepareTable } from "../writers";

const ASKED = 40;
let cluster: Cluster;
let primary: Instance;
const crowd: Connection[] = [];

beforeAll(async () => {
  const config = { max_connections: String(ASKED) };
  cluster = await Cluster.start({ net: 43, template: true, ...PATIENT, config });
  primary = await cluster.settled();
  await cluster.putIntent({ initialised: true, onlineConfig: config });
  await prepareTable(cluster);
});
afterAll(async () => {
  for (const connection of crowd) connection.destroy();
  await cluster.close();
});

const root = (sql: string): Promise<Record<string, unknown>[]> => {
  const { username: user, password } = ACCOUNTS.root;
  return query({ socketPath: `${primary.directory}/run/mysqld.sock`, user, password }, sql);
};

test("the primary's agent uses at most eight connections", async () => {
  const own = "SELECT COUNT(*) n FROM performance_schema.processlist WHERE user = 'porpoise'";
  // This query adds one connection.
  await waitUntil(
    "the agent to become idle",
    async () => Number((await primary.sql(own))[0]?.["n"]) <= 9,
    30_000,
  );
});

test("the application gets exactly max_connections connections", async () => {
  for (let n = 0; n < ASKED; n += 1) crowd.push(await connectApp(primary.host, 5_000));
  await expect(connectApp(primary.host, 5_000)).rejects.toMatchObject({ errno: 1203 });
});

test("the status reports that the primary is writable but connections are exhausted", async () => {
  const says =
    "open for writes; the connection limit has been reached (40 in use by user app), so new connections are rejected";
  await waitUntil("the phase", async () => (await primary.status()).phase.includes(says));
});

test("root can log in and kill application sessions, but not operator-managed ones", async () => {
  const rows = await root("SHOW PROCESSLIST");
  const [one] = rows.filter(({ User }) => User === "app");
  await root(`CALL porpoise.kill_connection(${String(one?.["Id"])})`);
  await waitUntil("a free connection", async () => {
    const connection = await connectApp(primary.host, 5_000);
    connection.destroy();
    return true;
  });
  const replica = rows.find(({ User }) => User === "porpoise_repl");
  await expect(root(`CALL porpoise.kill_connection(${String(replica?.["Id"])})`)).rejects.toThrow(
    /Porpoise's own/,
  );
  await expect(root("CALL porpoise.kill_query(4294967295)")).rejects.toThrow(/no such connection/);
});

test("a restarted replica reconnects while connections are exhausted", async () => {
  while (crowd.length < ASKED + 1) crowd.push(await connectApp(primary.host, 5_000).catch(() => crowd[0]));
  const replica = cluster.instances.find((each) => each !== primary);
  process.kill(await (replica as Instance).mysqldPid(), "SIGKILL");
  await cluster.settled();
  expect((await primary.status()).phase).toMatch(/connection limit has been reached/);
});

test("the event scheduler does not count against max_connections=1", async () => {
  const config = { max_connections: "1" };
  const alone = await Cluster.start({ net: 46, members: 1, template: true, ...PATIENT, config });
  try {
    const only = await alone.settled();
    await alone.putIntent({ initialised: true, onlineConfig: config });
    const scheduler = "SELECT user FROM performance_schema.users WHERE user = 'event_scheduler'";
    await waitUntil("the scheduler", async () => (await only.sql(scheduler)).length === 1);
    expect(await only.sql(readConnectionsUsedUp(["porpoise", "porpoise_repl"]))).toEqual([]);
    const clients: Connection[] = [];
    await waitUntil("a client", async () => clients.push(await connectApp(only.host, 5_000)) > 0);
    await waitUntil("the phase", async () => (await only.status()).phase.includes("1 in use by user app"));
    for (const client of clients) client.destroy();
  } finally {
    await alone.close();
  }
});
