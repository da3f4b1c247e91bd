/**
 * Tests ten problems that users have met with other MySQL proxies. The pod has type `router`: HAProxy serves
 * ports 3306, 3307 and 3309, and MySQL Router serves 3308. The ProxySQL equivalents are in proxy/proxysql and
 * capabilities/proxy.
 */
import type { ChildProcess } from "node:child_process";
import { once } from "node:events";
import { mkdtemp, rm } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { createConnection, type Connection, type ConnectionOptions } from "mysql2/promise";
import { afterAll, beforeAll, expect, test } from "vitest";
import { PROXY_PORTS } from "../../../api/wire/proxy";
import { ROUTE_PATH, type Route } from "../../../api/wire/route";
import { refusalIn } from "../../../capabilities/proxy/haproxy/config";
import { bundle } from "../../../images/bundle";
import { serversIn } from "../../../proxy/haproxy/servers";
import { order } from "../../../proxy/haproxy/socket";
import { Started } from "../../../testkit/monitoring/processes";
import { ACCOUNTS, PORTS, type Cluster, type Instance } from "../../../testkit/process/cluster";
import { HAPROXY, ROUTER } from "../../../testkit/proxy/packages";
import { judged, ready, startProxy, type ProxyPod } from "../../../testkit/proxy/processes";
import { waitUntil } from "../../../testkit/waits";
import { connected, memberBehind } from "../answering";
import { behind, enter } from "../crowd";
import { opened, replicasAreRead, SLOW_MS, startCluster } from "../proxied";

const NET = 65;
const WRITE = "INSERT INTO knocks VALUES ()";
const { write, read, split } = PROXY_PORTS;

let cluster: Cluster;
let primary: Instance;
let started: Started;
let pod: ProxyPod;

beforeAll(async () => {
  await HAPROXY.install();
  await ROUTER.install();
  await bundle();
  started = new Started(await mkdtemp(join(tmpdir(), "porpoise-traps-")));
  cluster = await startCluster(NET);
  pod = await startProxy(started, cluster, { host: `127.0.${NET}.100`, proxy: { type: "router" } });
  primary = await opened(cluster);
  await ready(pod);
  await replicasAreRead(pod.host, 2);
}, 2 * SLOW_MS);
afterAll(async () => {
  await started.close();
  await cluster?.close();
  if (process.env["KEEP"] === undefined) await rm(started.directory, { recursive: true });
});

/** Logs in as the application, unless `other` overrides that. */
function login(port: number, other: ConnectionOptions = {}): Promise<Connection> {
  const { username: user, password, database } = ACCOUNTS.app;
  const ssl = { rejectUnauthorized: false };
  return createConnection({ host: pod.host, port, user, password, database, ssl, ...other });
}

/** Runs the statements on one connection and returns each one's first value or error number. */
async function told(port: number, ...statements: readonly string[]): Promise<readonly unknown[]> {
  const connection = await login(port, { multipleStatements: true });
  const answers: unknown[] = [];
  for (const sql of statements)
    answers.push(
      await connection.query(sql).then(
        ([rows]) => (/^SELECT/.test(sql) ? Object.values((rows as object[])[0] ?? {})[0] : "done"),
        (error: { readonly errno?: number }) => error.errno,
      ),
    );
  connection.destroy();
  return answers;
}

const splitWrites = (): Promise<void> =>
  waitUntil("port 3308 takes writes", async () => (await told(split, WRITE))[0] === "done");

async function killed(program: ChildProcess | undefined): Promise<void> {
  if (program === undefined) throw new Error("no such program in this pod");
  program.kill("SIGKILL");
  await once(program, "exit");
}

/** Starts a proxy for the same cluster that can reach no member. */
const lonely = (last: number): Promise<ProxyPod> =>
  startProxy(started, cluster, {
    host: `127.0.${NET}.${last}`,
    hosts: [`127.0.${NET}.99`],
    proxy: { type: "router" },
  });

test("a proxy without a primary stays ready while it queues and then rejects clients", async () => {
  const alone = await lonely(101);
  await ready(alone);
  const waiting = enter(alone.host, "write");
  const queue = async (): Promise<boolean> =>
    /^write,BACKEND,1,/m.test(await order(alone.folder, ["show stat"]));
  await Promise.all([
    waitUntil("the client is in the queue", queue),
    expect(waiting).rejects.toThrow(/lost/),
  ]);
  expect(await alone.isReady()).toBe(true);
});

test("MySQL Router needs no metadata registration and restarts with or without a cluster", async () => {
  for (const one of [await lonely(102), pod])
    for (let start = 0; start < 3; start += 1) {
      await ready(one);
      await killed(one.router);
      one.startRouter();
    }
  await splitWrites();
  expect(await primary.sql("SHOW DATABASES LIKE '%metadata%'")).toEqual([]);
});

test("applies a timeout-only proxy configuration and reports an invalid line by number", async () => {
  const own = await startProxy(started, cluster, {
    host: `127.0.${NET}.103`,
    proxy: { config: "timeout client 1s" },
  });
  await ready(own);
  const [usual, hasty] = [await enter(pod.host, "write"), await enter(own.host, "write")];
  await new Promise((resolve) => hasty.once("error", resolve));
  expect((await behind(usual, "write")).isReplica).toBe(false);
  usual.destroy();
  const { directory } = started;
  expect(await judged(directory, { config: "timeout client 1h\nfrontend x\n  bind 127.0.0.1:1\n" })).toBe("");
  const wrong = { config: "timeout client 1h\ntimeout cliend 1h" };
  expect(refusalIn(await judged(directory, wrong), wrong)).toMatch(
    /^line 2 of spec.proxy.config, "timeout cliend 1h": .*cliend/,
  );
});

test("a proxy keeps routing writes while its sidecar cannot poll the members", async () => {
  pod.guide.kill("SIGSTOP");
  for (const port of [write, split]) expect(await told(port, WRITE)).toEqual(["done"]);
  await killed(pod.guide);
  expect(await told(write, WRITE)).toEqual(["done"]);
  pod.startGuide();
  await ready(pod);
  await splitWrites();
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
  const hasIt = async (one: Instance): Promise<boolean> =>
    (await one.sql("SELECT 1 FROM mysql.user WHERE user = 'fresh'")).length === 1;
  for (const one of cluster.instances) await waitUntil(`${one.name} has the account`, () => hasIt(one));
  const isOnPrimary = async (port: number, first = "DO 1"): Promise<boolean> => {
    const connection = await login(port, { user: "fresh", password: "one", database: "" });
    await connection.query(first);
    return (await memberBehind(cluster, connection).finally(() => connection.destroy())) === primary.name;
  };
  expect([await isOnPrimary(write), await isOnPrimary(split, "START TRANSACTION")]).toEqual([true, true]);
  expect([await isOnPrimary(read), await isOnPrimary(split)]).toEqual([false, false]);
});

test("only the split port splits reads, and session state works on both writable ports", async () => {
  const connection = await login(write);
  expect(await memberBehind(cluster, connection)).toBe(primary.name);
  connection.destroy();
  const table = ["CREATE TEMPORARY TABLE t (a INT)", "INSERT INTO t VALUES (7)", "SELECT a FROM t"];
  for (const port of [write, split]) {
    expect((await told(port, ...table)).at(-1)).toBe(7);
    expect(await told(port, "SET @a = 5", "SELECT @a", "SELECT COUNT(*) >= 0 FROM knocks")).toEqual([
      "done",
      5,
      1,
    ]);
    expect((await told(port, WRITE, "SELECT LAST_INSERT_ID()")).at(-1)).toBeGreaterThan(0);
  }
});

test("with autocommit off, a transaction that begins with a read stays on the primary", async () => {
  const connection = await login(split);
  for (const begin of ["START TRANSACTION", "SET autocommit = 0"]) {
    await connection.query(begin);
    expect(await memberBehind(cluster, connection)).toBe(primary.name);
    await connection.query(WRITE);
    await connection.query("COMMIT");
  }
  connection.destroy();
});

test("only the split port rejects a multi-statement transaction start", async () => {
  const both = "SET SESSION TRANSACTION ISOLATION LEVEL READ COMMITTED; START TRANSACTION";
  expect([await told(write, both), await told(read, both), await told(split, both)]).toEqual([
    ...[["done"], ["done"], [4501]],
  ]);
});

test(
  "a member notifies the proxies and waits for them before a planned shutdown or switchover",
  async () => {
    const replica = cluster.instances.find((one) => one !== primary) ?? primary;
    await replica.terminate();
    // HAProxy's own health checks never set the drain state.
    const servers = serversIn(await order(pod.folder, ["show servers state"]));
    expect(servers.filter(({ group, name }) => group === "read" && name === replica.name)).toMatchObject([
      { state: "drain" },
    ]);
    await replica.start();
    primary = await cluster.settled({ limitMs: SLOW_MS });
    const url = `http://${primary.host}:${PORTS.health}${ROUTE_PATH}?holds=test&after=`;
    const ask = async (after = ""): Promise<Route> =>
      (await fetch(`${url}${after}`)).json() as Promise<Route>;
    const client = await connected({ host: primary.host, port: PORTS.mysql });
    const cut = new Promise((resolve) => client.on("error", resolve));
    let route = await ask();
    const transfer = primary.ask("POST", "/v1/transfer", { reason: "a test" });
    while (route.leads) route = await ask(route.tag);
    // The simulated proxy has been notified but has not confirmed yet.
    await client.query(WRITE);
    ask(route.tag).catch(() => undefined);
    expect((await transfer).status).toBe(200);
    await cut;
  },
  2 * SLOW_MS,
);
