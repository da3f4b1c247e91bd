/**
 * Tests ten problems that users have met with other MySQL proxies. The pod has type `router`: HAProxy serves
 * ports 3306, 3307 and 3309, and MySQL Router serves 3308. The ProxySQL equivalents are in workloads/proxy/proxysql and
 * capabilities/network/proxy.
 */
import type { ChildProcess } from "node:child_process";
import { once } from "node:events";
import { createConnection, type Connection, type ConnectionOptions } from "mysql2/promise";
import { afterAll, beforeAll, expect, test } from "vitest";
import { PROXY_PORTS } from "../../../../api/wire/proxy";
import { ROUTE_PATH, type AgentRoute } from "../../../../api/wire/route";
import { parseHaproxyConfigError } from "../../../../capabilities/network/proxy/haproxy/config";
import { bundlePodPrograms } from "../../../../scripts/images/bundle";
import { parseHaproxyServers } from "../../../../workloads/proxy/haproxy/servers";
import { sendHaproxyCommands } from "../../../../workloads/proxy/haproxy/socket";
import { TestProcessGroup } from "../../../kit/monitoring/processes";
import {
  TEST_MYSQL_ACCOUNTS,
  LOOPBACK_PORTS,
  type LoopbackCluster,
  type LoopbackInstance,
} from "../../../kit/process/cluster";
import { HAPROXY_PACKAGES, MYSQL_ROUTER_PACKAGES } from "../../../kit/proxy/packages";
import {
  validateHaproxyConfig,
  waitForProxyReady,
  startProxyPod,
  type LoopbackProxyPod,
} from "../../../kit/proxy/processes";
import { waitUntil } from "../../../kit/waits";
import { connectToEndpoint, identifyConnectedMember } from "../../../kit/proxy/backend";
import { queryBackendIdentity, connectToProxyPort } from "../../../kit/proxy/clients";
import {
  waitForWritableCluster,
  waitForReplicaRouting,
  PROXY_TEST_TIMEOUT_MS,
  startProxyTestCluster,
} from "../../../kit/proxy/scenarios";

const SUBNET = 65;
const WRITE = "INSERT INTO knocks VALUES ()";
const { write, read, split } = PROXY_PORTS;

let cluster: LoopbackCluster;
let primary: LoopbackInstance;
let processes: TestProcessGroup;
let pod: LoopbackProxyPod;

beforeAll(async () => {
  await HAPROXY_PACKAGES.install();
  await MYSQL_ROUTER_PACKAGES.install();
  await bundlePodPrograms();
  processes = await TestProcessGroup.createTemporary("traps");
  cluster = await startProxyTestCluster(SUBNET);
  pod = await startProxyPod(processes, cluster, { host: `127.0.${SUBNET}.100`, proxy: { type: "router" } });
  primary = await waitForWritableCluster(cluster);
  await waitForProxyReady(pod);
  await waitForReplicaRouting(pod.host, 2);
}, 2 * PROXY_TEST_TIMEOUT_MS);
afterAll(async () => {
  await processes.close();
  await cluster?.close();
  await processes.removeDirectory();
});

/** Logs in as the application, unless `other` overrides that. */
function login(port: number, other: ConnectionOptions = {}): Promise<Connection> {
  const { username: user, password, database } = TEST_MYSQL_ACCOUNTS.app;
  const ssl = { rejectUnauthorized: false };
  return createConnection({ host: pod.host, port, user, password, database, ssl, ...other });
}

/** Runs the statements on one connection and returns each one's first value or error number. */
async function runStatements(port: number, ...statements: readonly string[]): Promise<readonly unknown[]> {
  const connection = await login(port, { multipleStatements: true });
  const results: unknown[] = [];
  for (const sql of statements)
    results.push(
      await connection.query(sql).then(
        ([rows]) => (/^SELECT/.test(sql) ? Object.values((rows as object[])[0] ?? {})[0] : "done"),
        (error: { readonly errno?: number }) => error.errno,
      ),
    );
  connection.destroy();
  return results;
}

const waitForSplitPortWrites = (): Promise<void> =>
  waitUntil("port 3308 takes writes", async () => (await runStatements(split, WRITE))[0] === "done");

async function killProcess(program: ChildProcess | undefined): Promise<void> {
  if (program === undefined) throw new Error("no such program in this pod");
  program.kill("SIGKILL");
  await once(program, "exit");
}

/** Starts a proxy for the same cluster that can reach no member. */
const startIsolatedProxy = (last: number): Promise<LoopbackProxyPod> =>
  startProxyPod(processes, cluster, {
    host: `127.0.${SUBNET}.${last}`,
    hosts: [`127.0.${SUBNET}.99`],
    proxy: { type: "router" },
  });

test("a proxy without a primary stays ready while it queues and then rejects clients", async () => {
  const isolatedPod = await startIsolatedProxy(101);
  await waitForProxyReady(isolatedPod);
  const waiting = connectToProxyPort(isolatedPod.host, "write");
  const queue = async (): Promise<boolean> =>
    /^write,BACKEND,1,/m.test(await sendHaproxyCommands(isolatedPod.folder, ["show stat"]));
  await Promise.all([
    waitUntil("the client is in the queue", queue),
    expect(waiting).rejects.toThrow(/lost/),
  ]);
  expect(await isolatedPod.isReady()).toBe(true);
});

test("MySQL Router needs no metadata registration and restarts with or without a cluster", async () => {
  for (const one of [await startIsolatedProxy(102), pod])
    for (let start = 0; start < 3; start += 1) {
      await waitForProxyReady(one);
      await killProcess(one.router);
      one.startRouter();
    }
  await waitForSplitPortWrites();
  expect(await primary.sql("SHOW DATABASES LIKE '%metadata%'")).toEqual([]);
});

test("applies a timeout-only proxy configuration and reports an invalid line by number", async () => {
  const own = await startProxyPod(processes, cluster, {
    host: `127.0.${SUBNET}.103`,
    proxy: { config: "timeout client 1s" },
  });
  await waitForProxyReady(own);
  const [usual, shortTimeout] = [
    await connectToProxyPort(pod.host, "write"),
    await connectToProxyPort(own.host, "write"),
  ];
  await new Promise((resolve) => shortTimeout.once("error", resolve));
  expect((await queryBackendIdentity(usual, "write")).isReplica).toBe(false);
  usual.destroy();
  const { directory } = processes;
  expect(
    await validateHaproxyConfig(directory, { config: "timeout client 1h\nfrontend x\n  bind 127.0.0.1:1\n" }),
  ).toBe("");
  const wrong = { config: "timeout client 1h\ntimeout cliend 1h" };
  expect(parseHaproxyConfigError(await validateHaproxyConfig(directory, wrong), wrong)).toMatch(
    /^line 2 of spec.proxy.config, "timeout cliend 1h": .*cliend/,
  );
});

test("a proxy keeps routing writes while its sidecar cannot poll the members", async () => {
  pod.sidecar.kill("SIGSTOP");
  for (const port of [write, split]) expect(await runStatements(port, WRITE)).toEqual(["done"]);
  await killProcess(pod.sidecar);
  expect(await runStatements(write, WRITE)).toEqual(["done"]);
  pod.startSidecar();
  await waitForProxyReady(pod);
  await waitForSplitPortWrites();
});

test("a proxy accepts both passwords during a rotation", async () => {
  const logIn = async (port: number, password: string): Promise<void> =>
    (await login(port, { user: "changed", password, database: "" })).destroy();
  await primary.sql("CREATE USER changed@'%' IDENTIFIED BY 'one'");
  await primary.sql("ALTER USER changed@'%' IDENTIFIED BY 'two' RETAIN CURRENT PASSWORD");
  for (const port of [write, split]) for (const password of ["one", "two"]) await logIn(port, password);
  await primary.sql("ALTER USER changed@'%' DISCARD OLD PASSWORD");
  for (const port of [write, split]) {
    await logIn(port, "two");
    await expect(logIn(port, "one")).rejects.toThrow(/Access denied/);
  }
});

test("a proxy routes a new account by port, without per-account rules", async () => {
  await primary.sql("CREATE USER fresh@'%' IDENTIFIED BY 'one'");
  const hasRow = async (one: LoopbackInstance): Promise<boolean> =>
    (await one.sql("SELECT 1 FROM mysql.user WHERE user = 'fresh'")).length === 1;
  for (const one of cluster.instances) await waitUntil(`${one.name} has the account`, () => hasRow(one));
  const isOnPrimary = async (port: number, first = "DO 1"): Promise<boolean> => {
    const connection = await login(port, { user: "fresh", password: "one", database: "" });
    await connection.query(first);
    return (
      (await identifyConnectedMember(cluster, connection).finally(() => connection.destroy())) ===
      primary.name
    );
  };
  expect([await isOnPrimary(write), await isOnPrimary(split, "START TRANSACTION")]).toEqual([true, true]);
  expect([await isOnPrimary(read), await isOnPrimary(split)]).toEqual([false, false]);
});

test("only the split port splits reads, and session state works on both writable ports", async () => {
  const connection = await login(write);
  expect(await identifyConnectedMember(cluster, connection)).toBe(primary.name);
  connection.destroy();
  const table = ["CREATE TEMPORARY TABLE t (a INT)", "INSERT INTO t VALUES (7)", "SELECT a FROM t"];
  for (const port of [write, split]) {
    expect((await runStatements(port, ...table)).at(-1)).toBe(7);
    expect(await runStatements(port, "SET @a = 5", "SELECT @a", "SELECT COUNT(*) >= 0 FROM knocks")).toEqual([
      "done",
      5,
      1,
    ]);
    expect((await runStatements(port, WRITE, "SELECT LAST_INSERT_ID()")).at(-1)).toBeGreaterThan(0);
  }
});

test("with autocommit off, a transaction that begins with a read stays on the primary", async () => {
  const connection = await login(split);
  for (const begin of ["START TRANSACTION", "SET autocommit = 0"]) {
    await connection.query(begin);
    expect(await identifyConnectedMember(cluster, connection)).toBe(primary.name);
    await connection.query(WRITE);
    await connection.query("COMMIT");
  }
  connection.destroy();
});

test("only the split port rejects a multi-statement transaction start", async () => {
  const both = "SET SESSION TRANSACTION ISOLATION LEVEL READ COMMITTED; START TRANSACTION";
  expect([
    await runStatements(write, both),
    await runStatements(read, both),
    await runStatements(split, both),
  ]).toEqual([...[["done"], ["done"], [4501]]]);
});

test(
  "a member notifies the proxies and waits for them before a planned shutdown or switchover",
  async () => {
    const replica = cluster.instances.find((one) => one !== primary) ?? primary;
    await replica.terminate();
    // HAProxy's own health checks never set the drain state.
    const servers = parseHaproxyServers(await sendHaproxyCommands(pod.folder, ["show servers state"]));
    expect(servers.filter(({ backend, name }) => backend === "read" && name === replica.name)).toMatchObject([
      { state: "drain" },
    ]);
    await replica.start();
    primary = await cluster.waitForPrimary({ limitMs: PROXY_TEST_TIMEOUT_MS });
    const url = `http://${primary.host}:${LOOPBACK_PORTS.health}${ROUTE_PATH}?holds=test&after=`;
    const fetchRoute = async (after = ""): Promise<AgentRoute> =>
      (await fetch(`${url}${after}`)).json() as Promise<AgentRoute>;
    const client = await connectToEndpoint({ host: primary.host, port: LOOPBACK_PORTS.mysql });
    const cut = new Promise((resolve) => client.on("error", resolve));
    let route = await fetchRoute();
    const transfer = primary.requestAgent("POST", "/v1/transfer", { reason: "a test" });
    while (route.leads) route = await fetchRoute(route.tag);
    // The simulated proxy has been notified but has not confirmed yet.
    await client.query(WRITE);
    fetchRoute(route.tag).catch(() => undefined);
    expect((await transfer).status).toBe(200);
    await cut;
  },
  2 * PROXY_TEST_TIMEOUT_MS,
);
