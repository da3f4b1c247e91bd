/**
 * Tests `spec.proxy.type: router` with real members, Debian's MySQL Router and HAProxy, and the proxy
 * sidecar.
 */
import { mkdtemp, rm } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import type { Connection, ResultSetHeader } from "mysql2/promise";
import { afterAll, beforeAll, expect, test } from "vitest";
import { PROXY_PORTS } from "../../../../api/wire/proxy";
import { bundlePodPrograms } from "../../../../scripts/images/bundle";
import { TestProcessGroup } from "../../../kit/monitoring/processes";
import type { LoopbackCluster, LoopbackInstance } from "../../../kit/process/cluster";
import { HAPROXY_PACKAGES, MYSQL_ROUTER_PACKAGES } from "../../../kit/proxy/packages";
import { waitForProxyReady, startProxyPod, type LoopbackProxyPod } from "../../../kit/proxy/processes";
import { waitUntil } from "../../../kit/waits";
import { connectToEndpoint, identifyConnectedMember, identifyRoutedMember } from "../../proxyBackend";
import { listProxyPortNames } from "../../proxyClients";
import { ReconnectingWriters, type ClientEndpoint } from "../../reconnectingWriters";
import {
  expectProxyClientsFailOver,
  waitForNextPrimary,
  waitForWritableCluster,
  waitForReplicaRouting,
  PROXY_TEST_TIMEOUT_MS,
  startProxyTestCluster,
} from "../../proxyScenarios";

const ROUNDS = Number(process.env["ROUNDS"] ?? 3);

let cluster: LoopbackCluster;
let primary: LoopbackInstance;
let started: TestProcessGroup;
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
  started = new TestProcessGroup(await mkdtemp(join(tmpdir(), "porpoise-router-")));
}, PROXY_TEST_TIMEOUT_MS);
afterAll(async () => {
  await started.close();
  await cluster?.close();
  if (process.env["KEEP"] === undefined) await rm(started.directory, { recursive: true });
});

test(
  "Router starts alongside MySQL and routes to the first primary automatically",
  async () => {
    cluster = await startProxyTestCluster(63);
    pod = await startProxyPod(started, cluster, { host: "127.0.63.100", proxy: { type: "router" } });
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

test("restarting Router or its sidecar does not affect connections on port 3306", async () => {
  const connection = await connectToEndpoint(proxyAddress(PROXY_PORTS.write));
  const canConnect = async (): Promise<boolean> => {
    const shared = await split().catch(() => undefined);
    shared?.destroy();
    return shared !== undefined;
  };
  pod.guide.kill("SIGKILL");
  pod.startGuide();
  await waitForProxyReady(pod);
  await waitUntil("port 3308 to accept logins", canConnect);
  pod.router?.kill("SIGKILL");
  await waitUntil("Router is gone", async () => !(await pod.isReady()));
  pod.startRouter();
  await waitUntil("port 3308 to accept logins again", canConnect);
  expect(await queryValue(connection, "SELECT 1")).toBe(1);
  connection.destroy();
});

/** Writes through both ports during the same fault. */
async function expectNoMisrouting(what: string, cause: () => Promise<void>): Promise<void> {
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
    console.log(what, { 3306: direct, 3308: shared });
    expect(direct?.misled).toBe(0);
    expect(shared?.misled).toBe(0);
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
      const answer = await primary.requestAgent("POST", "/v1/transfer", { reason: "a test" });
      expect(answer.status).toBe(200);
    }),
  ROUNDS * PROXY_TEST_TIMEOUT_MS,
);

test(
  "Router leaves none of 337 connections per port on the wrong member after a failover",
  () => expectProxyClientsFailOver(cluster, pod.host, listProxyPortNames("router")),
  2 * PROXY_TEST_TIMEOUT_MS,
);
