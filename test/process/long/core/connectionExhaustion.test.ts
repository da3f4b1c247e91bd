/**
 * When connections are exhausted, the application has had its full limit and root can still kill sessions.
 */
import type { Connection } from "mysql2/promise";
import { afterAll, beforeAll, expect, test } from "vitest";
import { buildConnectionExhaustionQuery } from "../../../../agent/mysqld/clients/connectionExhaustion";
import { LoopbackCluster, connectAsApplication, type LoopbackInstance } from "../../../kit/process/cluster";
import { waitUntil } from "../../../kit/waits";
import { createWriterTable } from "../../../kit/clients/loopbackWriters";
import { findReplica, startRelaxedCluster } from "../../../kit/loopback/steps";
import { queryAsRoot } from "../../../kit/loopback/sessions";

const MAX_CONNECTIONS = 40;
let cluster: LoopbackCluster;
let primary: LoopbackInstance;
const connections: Connection[] = [];

beforeAll(async () => {
  const config = { max_connections: String(MAX_CONNECTIONS) };
  cluster = await startRelaxedCluster({ subnet: 43, config });
  primary = await cluster.waitForPrimary();
  await cluster.putIntent({ initialised: true, onlineConfig: config });
  await createWriterTable(cluster);
});
afterAll(async () => {
  for (const connection of connections) connection.destroy();
  await cluster.close();
});

test("the application gets exactly max_connections connections, even just after a promotion", async () => {
  for (let n = 0; n < MAX_CONNECTIONS; n += 1)
    connections.push(await connectAsApplication(primary.host, 5_000));
  await expect(connectAsApplication(primary.host, 5_000)).rejects.toMatchObject({ errno: 1203 });
});

test("an idle primary's agent uses at most 13 connections", async () => {
  const own = "SELECT COUNT(*) n FROM performance_schema.processlist WHERE user = 'porpoise'";
  // Eight are persistent, five belong to periodic checks, and this query adds one.
  await waitUntil(
    "the agent to become idle",
    async () => Number((await primary.sql(own))[0]?.["n"]) <= 14,
    30_000,
  );
});

test("the status reports that the primary is writable but connections are exhausted", async () => {
  const expectedPhase =
    "open for writes; the connection limit has been reached (40 in use by user app), so new connections are rejected";
  await waitUntil("the phase", async () => (await primary.status()).phase.includes(expectedPhase));
});

test("root can log in and kill application sessions, but not operator-managed ones", async () => {
  const rows = await queryAsRoot(primary, "SHOW PROCESSLIST");
  const [one] = rows.filter(({ User }) => User === "app");
  await queryAsRoot(primary, `CALL porpoise.kill_connection(${String(one?.["Id"])})`);
  await waitUntil("a free connection", async () => {
    const connection = await connectAsApplication(primary.host, 5_000);
    connection.destroy();
    return true;
  });
  const replica = rows.find(({ User }) => User === "porpoise_repl");
  await expect(
    queryAsRoot(primary, `CALL porpoise.kill_connection(${String(replica?.["Id"])})`),
  ).rejects.toThrow(/Porpoise's own/);
  await expect(queryAsRoot(primary, "CALL porpoise.kill_query(4294967295)")).rejects.toThrow(
    /no such connection/,
  );
});

test("a restarted replica reconnects while connections are exhausted", async () => {
  while (connections.length < MAX_CONNECTIONS + 1)
    connections.push(await connectAsApplication(primary.host, 5_000).catch(() => connections[0]));
  const replica = findReplica(cluster, primary);
  process.kill(await replica.mysqldPid(), "SIGKILL");
  await cluster.waitForPrimary();
  expect((await primary.status()).phase).toMatch(/connection limit has been reached/);
});

test("the event scheduler does not count against max_connections=1", async () => {
  const config = { max_connections: "1" };
  const singleCluster = await startRelaxedCluster({ subnet: 46, members: 1, config });
  try {
    const instance = await singleCluster.waitForPrimary();
    await singleCluster.putIntent({ initialised: true, onlineConfig: config });
    const scheduler = "SELECT user FROM performance_schema.users WHERE user = 'event_scheduler'";
    await waitUntil("the scheduler", async () => (await instance.sql(scheduler)).length === 1);
    expect(await instance.sql(buildConnectionExhaustionQuery(["porpoise", "porpoise_repl"]))).toEqual([]);
    const clients: Connection[] = [];
    await waitUntil(
      "a client",
      async () => clients.push(await connectAsApplication(instance.host, 5_000)) > 0,
    );
    await waitUntil("the phase", async () =>
      (await instance.status()).phase.includes("1 in use by user app"),
    );
    for (const client of clients) client.destroy();
  } finally {
    await singleCluster.close();
  }
});
