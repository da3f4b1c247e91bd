/**
 * Ten faults that users of proxies have met elsewhere, each as a test by name. The pod is of type router:
 * HAProxy has ports 3306, 3307 and 3309 of it, MySQL Router 3308. ProxySQL's side of them is in
 * proxy/proxysql and capabilities/proxy.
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

/** As the application, unless `other` says something else. */
function login(port: number, other: ConnectionOptions = {}): Promise<Connection> {
  const { username: user, password, database } = ACCOUNTS.app;
  const ssl = { rejectUnauthorized: false };
  return createConnection({ host: pod.host, port, user, password, database, ssl, ...other });
}

/** The first value that each statement answers in one connection, or the number of its error. */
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

/** Of the same cluster, but no member is where it looks. */
const lonely = (last: number): Promise<ProxyPod> =>
  startProxy(started, cluster, {
    ...{ host: `127.0.${NET}.${last}`, hosts: [`127.0.${NET}.99`] },
    proxy: { type: "router" },
  });

test("a proxy is ready without a primary: its clients wait, are then turned away, and it stays ready", async () => {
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

test("a Router registers nowhere: it starts again and again under one name, with or without a cluster", async () => {
  for (const one of [await lonely(102), pod])
    for (let start = 0; start < 3; start += 1) {
      await ready(one);
      await killed(one.router);
      one.startRouter();
    }
  await splitWrites();
  expect(await primary.sql("SHOW DATABASES LIKE '%metadata%'")).toEqual([]);
});

test("a change of only the timeouts counts, and a wrong line is refused by its number", async () => {
  const own = await startProxy(started, cluster, {
    ...{ host: `127.0.${NET}.103`, proxy: { config: "timeout client 1s" } },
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

test("a proxy that cannot look at the members does not take them for read-only: writes go on", async () => {
  pod.guide.kill("SIGSTOP");
  for (const port of [write, split]) expect(await told(port, WRITE)).toEqual(["done"]);
  await killed(pod.guide);
  expect(await told(write, WRITE)).toEqual(["done"]);
  pod.startGuide();
  await ready(pod);
  await splitWrites();
});

test("a changed password does not make its account vanish: both get in while MySQL takes both", async () => {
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

test("a new account needs no rules of its own: the port says where its reads and writes go", async () => {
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

test("reads are split off only at the port that asks for it, and temporary tables are found at both", async () => {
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

test("a driver that begins its transactions with two statements in one is refused only where it asks to share", async () => {
  const both = "SET SESSION TRANSACTION ISOLATION LEVEL READ COMMITTED; START TRANSACTION";
  expect([await told(write, both), await told(read, both), await told(split, both)]).toEqual([
    ...[["done"], ["done"], [4501]],
  ]);
});

test(
  "a member that closes in order gets no more clients: its agent says so first, and waits for the answer",
  async () => {
    const replica = cluster.instances.find((one) => one !== primary) ?? primary;
    await replica.terminate();
    // No check of HAProxy's own leads to this state.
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
    // It has been told, and has not answered yet.
    await client.query(WRITE);
    ask(route.tag).catch(() => undefined);
    expect((await transfer).status).toBe(200);
    await cut;
  },
  2 * SLOW_MS,
);
