/**
 * Tests `spec.proxy.type: router` with real members, Debian's MySQL Router and HAProxy, and the proxy
 * sidecar.
 */
import { mkdtemp, rm } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import type { Connection, ResultSetHeader } from "mysql2/promise";
import { afterAll, beforeAll, expect, test } from "vitest";
import { PROXY_PORTS } from "../../../api/wire/proxy";
import { bundle } from "../../../images/bundle";
import { Started } from "../../../testkit/monitoring/processes";
import type { Cluster, Instance } from "../../../testkit/process/cluster";
import { HAPROXY, ROUTER } from "../../../testkit/proxy/packages";
import { ready, startProxy, type ProxyPod } from "../../../testkit/proxy/processes";
import { waitUntil } from "../../../testkit/waits";
import { connected, memberBehind, whoAnswers } from "../answering";
import { doorsOf } from "../crowd";
import { Knocking, type Door } from "../knocking";
import { crowdFailsOver, nextPrimary, opened, replicasAreRead, SLOW_MS, startCluster } from "../proxied";

const ROUNDS = Number(process.env["ROUNDS"] ?? 3);

let cluster: Cluster;
let primary: Instance;
let started: Started;
let pod: ProxyPod;

/** Router needs the clear-text password on port 3308, and drivers send it only over TLS. */
const through = (port: number): Door => ({
  host: pod.host,
  port,
  ...(port === PROXY_PORTS.split && { ssl: { rejectUnauthorized: false } }),
});
const split = (): Promise<Connection> => connected(through(PROXY_PORTS.split));
const one = async (connection: Connection, sql: string): Promise<unknown> =>
  Object.values(((await connection.query(sql))[0] as object[])[0] ?? {})[0];

beforeAll(async () => {
  await HAPROXY.install();
  await ROUTER.install();
  await bundle();
  started = new Started(await mkdtemp(join(tmpdir(), "porpoise-router-")));
}, SLOW_MS);
afterAll(async () => {
  await started.close();
  await cluster?.close();
  if (process.env["KEEP"] === undefined) await rm(started.directory, { recursive: true });
});

test(
  "Router starts alongside MySQL and routes to the first primary automatically",
  async () => {
    cluster = await startCluster(63);
    pod = await startProxy(started, cluster, { host: "127.0.63.100", proxy: { type: "router" } });
    await ready(pod);
    primary = await opened(cluster);
    expect(await whoAnswers(cluster, through(PROXY_PORTS.write))).toBe(primary.name);
    await replicasAreRead(pod.host, 2);
  },
  2 * SLOW_MS,
);

test("Router splits one connection's reads and writes on port 3308", async () => {
  const connection = await split();
  await connection.query("INSERT INTO knocks VALUES ()");
  expect(await memberBehind(cluster, connection)).not.toBe(primary.name);
  await connection.query("INSERT INTO knocks VALUES ()");
  connection.destroy();
});

test("Router provides read-your-writes consistency on port 3308", async () => {
  const connection = await split();
  for (let round = 0; round < 100; round += 1) {
    const [{ insertId }] = await connection.query<ResultSetHeader>("INSERT INTO knocks VALUES ()");
    expect(await one(connection, `SELECT COUNT(*) FROM knocks WHERE id = ${insertId}`)).toBe(1);
  }
  connection.destroy();
});

test("restarting Router or its sidecar does not affect connections on port 3306", async () => {
  const connection = await connected(through(PROXY_PORTS.write));
  const known = async (): Promise<boolean> => {
    const shared = await split().catch(() => undefined);
    shared?.destroy();
    return shared !== undefined;
  };
  pod.guide.kill("SIGKILL");
  pod.startGuide();
  await ready(pod);
  await waitUntil("port 3308 to accept logins", known);
  pod.router?.kill("SIGKILL");
  await waitUntil("Router is gone", async () => !(await pod.isReady()));
  pod.startRouter();
  await waitUntil("port 3308 to accept logins again", known);
  expect(await one(connection, "SELECT 1")).toBe(1);
  connection.destroy();
});

/** Writes through both ports during the same fault. */
async function incidents(what: string, cause: () => Promise<void>): Promise<void> {
  for (let round = 0; round < ROUNDS; round += 1) {
    primary = await cluster.settled({ limitMs: SLOW_MS });
    const { term } = await primary.status();
    const writers = [PROXY_PORTS.write, PROXY_PORTS.split].map(
      (port) => new Knocking(async () => through(port)),
    );
    await Promise.all(writers.map((all) => all.begun()));
    await cause();
    await nextPrimary(cluster, term);
    await Promise.all(writers.map((all) => all.written(20)));
    const [direct, shared] = await Promise.all(writers.map((all) => all.stop()));
    console.log(what, { 3306: direct, 3308: shared });
    expect(direct?.misled).toBe(0);
    expect(shared?.misled).toBe(0);
  }
}

test(
  "Router misroutes no write when the primary's mysqld is killed",
  () => incidents("SIGKILL", async () => void process.kill(await primary.mysqldPid(), "SIGKILL")),
  ROUNDS * SLOW_MS,
);

test(
  "Router misroutes no write during a switchover",
  () =>
    incidents("switchover", async () => {
      const answer = await primary.ask("POST", "/v1/transfer", { reason: "a test" });
      expect(answer.status).toBe(200);
    }),
  ROUNDS * SLOW_MS,
);

test(
  "Router leaves none of 337 connections per port on the wrong member after a failover",
  () => crowdFailsOver(cluster, pod.host, doorsOf("router")),
  2 * SLOW_MS,
);
