/** Tests how real members drain their clients before a restart or a switchover. */
import type { Connection } from "mysql2/promise";
import { afterAll, afterEach, beforeAll, describe, expect, test } from "vitest";
import { mayStoredObjectsReadInsertIds } from "../../../../agent/routing/drain/insertIds";
import { readEndpointSliceFile } from "../../../../agent/routing/publish";
import { PROXY_PORTS } from "../../../../api/wire/proxy";
import { TestProcessGroup } from "../../../kit/monitoring/processes";
import { LoopbackCluster, TEST_MYSQL_ACCOUNTS, type LoopbackInstance } from "../../../kit/process/cluster";
import { PROXYSQL_BINARY_PATH, startProxysqlPod, waitForProxysqlReady } from "../../../kit/proxy/proxysql";
import { requestSwitchover } from "../../../kit/process/switchover";
import { waitUntil } from "../../../kit/waits";
import { PROXY_TEST_TIMEOUT_MS, waitForWritableCluster } from "../../../kit/proxy/scenarios";
import { startRelaxedCluster } from "../../../kit/loopback/steps";
import { openConnection } from "../../../kit/process/query";

const SUBNET = 179;
const INSERT = "INSERT INTO orders () VALUES ()";
const options = { timeout: PROXY_TEST_TIMEOUT_MS };

let cluster: LoopbackCluster;
let processes: TestProcessGroup;

beforeAll(async () => {
  cluster = await startRelaxedCluster({ subnet: SUBNET });
  processes = new TestProcessGroup(cluster.directory);
  await (
    await waitForWritableCluster(cluster)
  ).sql("CREATE TABLE app.orders (id INT AUTO_INCREMENT PRIMARY KEY)");
}, PROXY_TEST_TIMEOUT_MS);
afterEach(() => processes.close());
afterAll(() => cluster?.close());

async function listReaders(): Promise<string[]> {
  const slice = await readEndpointSliceFile(cluster.publishDirectory, "replicas");
  return slice?.endpoints.map(({ instance }) => instance) ?? [];
}

async function waitForReader(): Promise<LoopbackInstance> {
  const primary = await cluster.waitForPrimary();
  const replicas = cluster.instances.filter((one) => one !== primary).map(({ name }) => name);
  await waitUntil(
    "both replicas to serve reads",
    async () => (await listReaders()).join() === replicas.join(),
  );
  return cluster.instance(replicas[0] ?? "");
}

async function switchOver(to?: string): Promise<void> {
  const primary = await cluster.waitForPrimary();
  const { term } = await primary.status();
  await requestSwitchover(primary, to);
  await cluster.waitForPrimary({ above: term });
}

async function restart(instance: LoopbackInstance): Promise<void> {
  await instance.terminate();
  await instance.start();
}

test.each([
  ["terminates", restart],
  ["becomes the primary", ({ name }: LoopbackInstance) => switchOver(name)],
])(
  "a replica that %s leaves the endpoints first and lets a transaction finish",
  options,
  async (_, disrupt) => {
    const replica = await waitForReader();
    const [idle, busy] = await Promise.all([replica.connect(), replica.connect()]);
    let isClosed = false;
    idle.on("error", () => (isClosed = true));
    await busy.query("BEGIN");
    const disruption = disrupt(replica);
    // Chaining keeps the transaction young, without a moment in which the session is idle.
    await waitUntil(
      "the idle connection to close",
      () => busy.query("COMMIT AND CHAIN").then(() => isClosed),
      15_000,
    );
    expect(await listReaders()).not.toContain(replica.name);
    await busy.query("COMMIT");
    await disruption;
  },
);

test("a terminating primary switches over to the replica that it has drained", options, async () => {
  await waitForReader();
  const primary = await cluster.waitForPrimary();
  const closed: { name: string; wasListed: Promise<boolean> }[] = [];
  for (const replica of cluster.instances.filter((one) => one !== primary)) {
    const { name } = replica;
    const client = await replica.connect();
    client.once("error", () =>
      closed.push({ name, wasListed: listReaders().then((all) => all.includes(name)) }),
    );
  }
  await restart(primary);
  const next = await cluster.waitForPrimary();
  expect(closed.map(({ name }) => name)).toEqual([next.name]);
  expect(await closed[0]?.wasListed).toBe(false);
});

test("a transaction that never ends does not prevent a switchover", options, async () => {
  const client = await (await cluster.waitForPrimary()).connect();
  for (const sql of ["BEGIN", INSERT]) await client.query(sql);
  await switchOver();
  await expect(client.query("COMMIT")).rejects.toThrow();
});

describe.runIf(PROXYSQL_BINARY_PATH !== undefined)(
  "a ProxySQL session that has inserted a row",
  options,
  () => {
    async function insertThroughNewProxy(host: string): Promise<Connection> {
      const { username: user, password, database } = TEST_MYSQL_ACCOUNTS.app;
      const pod = await startProxysqlPod(processes, cluster, { host });
      await pod.writeAccounts([{ name: user, passwords: [password] }]);
      await waitForProxysqlReady(pod);
      const client = await openConnection({ host, port: PROXY_PORTS.write, user, password, database });
      await client.query(INSERT);
      return client;
    }

    test("survives a switchover, unless the application has used LAST_INSERT_ID()", async () => {
      const readId = "SELECT last_insert_id() + 0";
      const client = await insertThroughNewProxy(`127.0.${SUBNET}.101`);
      await switchOver();
      await expect(client.query(readId)).rejects.toMatchObject({ errno: 1148 });
      await waitUntil("LAST_INSERT_ID() to be allowed", () => client.query(readId).then(() => true));
      await client.query(INSERT);
      await switchOver();
      await expect(client.query(readId)).rejects.toMatchObject({ fatal: true });
    });
  },
);

test.each([
  ["PROCEDURE", "() SELECT Last_Insert_Id()"],
  ["FUNCTION", "() RETURNS INT RETURN @@SESSION.IDENTITY"],
  ["TRIGGER", "BEFORE UPDATE ON app.orders FOR EACH ROW SET @parent = LAST_INSERT_ID()"],
  ["VIEW", "AS SELECT LAST_INSERT_ID() id"],
])("the primary finds a %s that reads the ID of an insert", async (type, definition) => {
  const primary = await cluster.waitForPrimary();
  const mysqld = { runBatch: (statements) => Promise.all(statements.map((each) => primary.sql(each))) };
  expect(await mayStoredObjectsReadInsertIds(mysqld)).toBe(false);
  await primary.sql(`CREATE ${type} app.reader ${definition}`);
  expect(await mayStoredObjectsReadInsertIds(mysqld)).toBe(true);
  await primary.sql(`DROP ${type} app.reader`);
});
