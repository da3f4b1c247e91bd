/**
 * Tests `spec.proxy.type: router` with real members, Debian's MySQL Router and HAProxy, and the proxy
 * sidecar.
 */
import { createConnection, type Connection, type ResultSetHeader } from "mysql2/promise";
import { afterAll, beforeAll, expect, onTestFinished, test } from "vitest";
import { PROXY_PORTS } from "../../../../api/wire/proxy";
import { bundlePodPrograms } from "../../../../scripts/images/bundle";
import { runWriteLoad } from "../../../bench/cost/load";
import { TestProcessGroup } from "../../../kit/monitoring/processes";
import { requestSwitchover } from "../../../kit/process/switchover";
import {
  TEST_MYSQL_ACCOUNTS,
  type LoopbackCluster,
  type LoopbackInstance,
} from "../../../kit/process/cluster";
import { HAPROXY_PACKAGES, MYSQL_ROUTER_PACKAGES } from "../../../kit/proxy/packages";
import { waitForProxyReady, startProxyPod, type LoopbackProxyPod } from "../../../kit/proxy/processes";
import { waitUntil } from "../../../kit/waits";
import { connectToEndpoint, identifyConnectedMember, identifyRoutedMember } from "../../../kit/proxy/backend";
import { connectToProxyPort, listProxyPortNames } from "../../../kit/proxy/clients";
import { ReconnectingWriters, type ClientEndpoint } from "../../../kit/clients/reconnectingWriters";
import {
  expectNoStaleReadsThroughProxy,
  expectProxyClientsFailOver,
  waitForNextPrimary,
  waitForWritableCluster,
  waitForReplicaRouting,
  PROXY_TEST_TIMEOUT_MS,
  startProxyTestCluster,
} from "../../../kit/proxy/scenarios";

const ROUNDS = Number(process.env["ROUNDS"] ?? 3);

let cluster: LoopbackCluster;
let primary: LoopbackInstance;
let processes: TestProcessGroup;
let pod: LoopbackProxyPod;

/** Router needs the clear-text password on port 3308, and drivers send it only over TLS. */
const proxyAddress = (port: number): ClientEndpoint => ({
  host: pod.host,
  port,
  ...(port === PROXY_PORTS.split && { ssl: { rejectUnauthorized: false } }),
});
const split = (): Promise<Connection> => connectToEndpoint(proxyAddress(PROXY_PORTS.split));
const queryValue = async (connection: Connection, sql: string): Promise<unknown> =>
  Object.values(((await connection.query(sql))[0] as object[])[0] ?? {})[0];

beforeAll(async () => {
  await HAPROXY_PACKAGES.install();
  await MYSQL_ROUTER_PACKAGES.install();
  await bundlePodPrograms();
  processes = await TestProcessGroup.createTemporary("router");
}, PROXY_TEST_TIMEOUT_MS);
afterAll(async () => {
  await processes.close();
  await cluster?.close();
  await processes.removeDirectory();
});

test(
  "Router starts alongside MySQL and routes to the first primary automatically",
  async () => {
    cluster = await startProxyTestCluster(63);
    pod = await startProxyPod(processes, cluster, { host: "127.0.63.100", proxy: { type: "router" } });
    await waitForProxyReady(pod);
    primary = await waitForWritableCluster(cluster);
    expect(await identifyRoutedMember(cluster, proxyAddress(PROXY_PORTS.write))).toBe(primary.name);
    await waitForReplicaRouting(pod.host, 2);
  },
  2 * PROXY_TEST_TIMEOUT_MS,
);

test("Router splits one connection's reads and writes on port 3308", async () => {
  const connection = await split();
  await connection.query("INSERT INTO knocks VALUES ()");
  expect(await identifyConnectedMember(cluster, connection)).not.toBe(primary.name);
  await connection.query("INSERT INTO knocks VALUES ()");
  connection.destroy();
});

test("Router provides read-your-writes consistency on port 3308", async () => {
  const connection = await split();
  for (let round = 0; round < 100; round += 1) {
    const [{ insertId }] = await connection.query<ResultSetHeader>("INSERT INTO knocks VALUES ()");
    expect(await queryValue(connection, `SELECT COUNT(*) FROM knocks WHERE id = ${insertId}`)).toBe(1);
  }
  connection.destroy();
});

test("port 3308 has the documented restrictions", async () => {
  const connection = await split();
  onTestFinished(() => connection.destroy());
  await connection.query("INSERT INTO knocks VALUES (), ()");
  expect.soft(await queryValue(connection, "SELECT ROW_COUNT()")).not.toBe(2);
  const lastRow = "SELECT COUNT(*) FROM knocks WHERE id = LAST_INSERT_ID()";
  await expect.soft(connection.query(lastRow)).rejects.toMatchObject({ errno: 3566 });
  await expect.soft(connection.query("SHOW PROCESSLIST")).rejects.toMatchObject({ errno: 4501 });
  await connection.query("START TRANSACTION");
  await connection.query("INSERT INTO knocks VALUES (), ()");
  expect.soft(await queryValue(connection, "SELECT ROW_COUNT()")).toBe(2);
  expect.soft(await queryValue(connection, lastRow)).toBe(1);
});

test("a new password ends idle connections on port 3308, but not on port 3306", async () => {
  const replicate = async (sql: string): Promise<void> => {
    await primary.sql(sql);
    const [row] = await primary.sql("SELECT @@global.gtid_executed gtids");
    for (const one of cluster.instances)
      await one.sql(`SELECT WAIT_FOR_EXECUTED_GTID_SET('${String(row?.["gtids"])}', 30)`);
  };
  const logIn = async (port: number): Promise<Connection> => {
    const connection = await createConnection({
      ...proxyAddress(PROXY_PORTS.split),
      port,
      user: "rotated",
      password: "first",
    });
    onTestFinished(() => connection.destroy());
    return connection.on("error", () => undefined);
  };
  await replicate("CREATE USER rotated IDENTIFIED BY 'first'");
  const [direct, shared] = [await logIn(PROXY_PORTS.write), await logIn(PROXY_PORTS.split)];
  await replicate("ALTER USER rotated IDENTIFIED BY 'second'");
  await expect(shared.query("SELECT 1")).rejects.toMatchObject({ errno: 1045 });
  expect(await queryValue(direct, "SELECT 1")).toBe(1);
});

test("maxConnections applies separately to ports 3306, 3307 and 3308", async () => {
  // More than HAProxy's reserve for health checks, which could hide a shared limit.
  const maxConnections = 60;
  const host = "127.0.63.101";
  await waitForProxyReady(
    await startProxyPod(processes, cluster, { host, proxy: { type: "router", maxConnections } }),
  );
  // A ready pod must accept its first client immediately.
  for (const portName of ["split", "write", "read"] as const)
    for (let count = 0; count < maxConnections; count += 1) {
      const connection = await connectToProxyPort(host, portName).catch((cause: unknown) => {
        throw new Error(`connection ${count + 1} to the ${portName} port failed`, { cause });
      });
      onTestFinished(() => connection.destroy());
      await connection.query("START TRANSACTION");
    }
  await expect(connectToProxyPort(host, "split")).rejects.toMatchObject({ errno: 1040 });
});

test("the benchmark's write load runs through port 3308", async () => {
  const { username: user, password, database } = TEST_MYSQL_ACCOUNTS.app;
  const login = { user, password, database, ca: cluster.authority.certificate };
  const load = { host: pod.host, port: PROXY_PORTS.split, writers: 8, warmUpMs: 0, durationMs: 500 };
  expect((await runWriteLoad({ ...login, ...load })).commitsPerSecond).toBeGreaterThan(0);
});

test("restarting Router or its sidecar does not affect connections on port 3306", async () => {
  const connection = await connectToEndpoint(proxyAddress(PROXY_PORTS.write));
  const canConnect = async (): Promise<boolean> => {
    const shared = await split().catch(() => undefined);
    shared?.destroy();
    return shared !== undefined;
  };
  pod.sidecar.kill("SIGKILL");
  pod.startSidecar();
  await waitForProxyReady(pod);
  await waitUntil("port 3308 to accept logins", canConnect);
  pod.router?.kill("SIGKILL");
  await waitUntil("Router is gone", async () => !(await pod.isReady()));
  pod.startRouter();
  await waitUntil("port 3308 to accept logins again", canConnect);
  expect(await queryValue(connection, "SELECT 1")).toBe(1);
  connection.destroy();
});

test(
  "Router serves no stale rows on ports 3307 and 3308",
  () => expectNoStaleReadsThroughProxy(cluster, pod.host),
  PROXY_TEST_TIMEOUT_MS,
);

/** Writes through both ports during the same fault. */
async function expectNoMisrouting(description: string, cause: () => Promise<void>): Promise<void> {
  for (let round = 0; round < ROUNDS; round += 1) {
    primary = await cluster.waitForPrimary({ limitMs: PROXY_TEST_TIMEOUT_MS });
    const { term } = await primary.status();
    const writers = [PROXY_PORTS.write, PROXY_PORTS.split].map(
      (port) => new ReconnectingWriters(async () => proxyAddress(port)),
    );
    await Promise.all(writers.map((all) => all.waitForFirstCommits()));
    await cause();
    await waitForNextPrimary(cluster, term);
    await Promise.all(writers.map((all) => all.waitForCommits(20)));
    const [direct, shared] = await Promise.all(writers.map((all) => all.stop()));
    console.log(description, { 3306: direct, 3308: shared });
    expect(direct?.misroutedConnections).toBe(0);
    expect(shared?.misroutedConnections).toBe(0);
  }
}

test(
  "Router misroutes no write when the primary's mysqld is killed",
  () => expectNoMisrouting("SIGKILL", async () => void process.kill(await primary.mysqldPid(), "SIGKILL")),
  ROUNDS * PROXY_TEST_TIMEOUT_MS,
);

test(
  "Router misroutes no write during a switchover",
  () =>
    expectNoMisrouting("switchover", async () => {
      await requestSwitchover(primary);
    }),
  ROUNDS * PROXY_TEST_TIMEOUT_MS,
);

test(
  "Router leaves none of 337 connections per port on the wrong member after a failover",
  () => expectProxyClientsFailOver(cluster, pod.host, listProxyPortNames("router")),
  2 * PROXY_TEST_TIMEOUT_MS,
);
