/** Tests the routing of `spec.proxy.type: haproxy` with real members, Debian's HAProxy and the proxy sidecar. */
import { createConnection } from "mysql2/promise";
import { afterAll, beforeAll, expect, test } from "vitest";
import { PROXY_PORTS } from "../../../api/wire/proxy";
import { bundlePodPrograms } from "../../../scripts/images/bundle";
import { TestProcessGroup } from "../../kit/monitoring/processes";
import { TEST_MYSQL_ACCOUNTS, type LoopbackCluster, type LoopbackInstance } from "../../kit/process/cluster";
import { HAPROXY_PACKAGES } from "../../kit/proxy/packages";
import { waitForProxyReady, startProxyPod, type LoopbackProxyPod } from "../../kit/proxy/processes";
import { waitUntil } from "../../kit/waits";
import { connectToEndpoint, identifyRoutedMember } from "../../kit/proxy/backend";
import { ReconnectingWriters, type ClientEndpoint } from "../../kit/clients/reconnectingWriters";
import {
  PROXY_TEST_CLUSTER_ID,
  waitForNextPrimary,
  waitForWritableCluster,
  PROXY_TEST_TIMEOUT_MS,
  startProxyTestCluster,
} from "../../kit/proxy/scenarios";

let cluster: LoopbackCluster;
let primary: LoopbackInstance;
let processes: TestProcessGroup;
let pod: LoopbackProxyPod;

const proxyAddress = (port: number): ClientEndpoint => ({ host: pod.host, port });
const { username: user, password, database } = TEST_MYSQL_ACCOUNTS.app;

const identifyBackend = (port: number): Promise<string> => identifyRoutedMember(cluster, proxyAddress(port));

beforeAll(async () => {
  await HAPROXY_PACKAGES.install();
  await bundlePodPrograms();
  processes = await TestProcessGroup.createTemporary("haproxy");
}, PROXY_TEST_TIMEOUT_MS);
afterAll(async () => {
  await processes.close();
  await cluster?.close();
  await processes.removeDirectory();
});

test(
  "HAProxy starts before MySQL and routes to the first primary automatically",
  async () => {
    const hosts = Array.from({ length: 3 }, (_, at) => `127.0.62.${at + 1}`);
    const intent = { clusterId: PROXY_TEST_CLUSTER_ID } as LoopbackCluster["intent"];
    pod = await startProxyPod(processes, { hosts: {}, intent }, { host: "127.0.62.100", hosts });
    await waitForProxyReady(pod);
    cluster = await startProxyTestCluster(62);
    primary = await waitForWritableCluster(cluster);
    expect(await identifyBackend(PROXY_PORTS.write)).toBe(primary.name);
  },
  2 * PROXY_TEST_TIMEOUT_MS,
);

test("HAProxy balances read connections across the replicas", async () => {
  await waitUntil("both replicas to receive reads", async () => {
    const names = new Set([await identifyBackend(PROXY_PORTS.read), await identifyBackend(PROXY_PORTS.read)]);
    return names.size === 2 && !names.has(primary.name);
  });
});

test("HAProxy accepts the PROXY protocol on its dedicated port", async () => {
  const connection = await createConnection({
    user,
    password,
    database,
    stream: await ReconnectingWriters.openProxyProtocolSocket(proxyAddress(PROXY_PORTS.announced)),
  });
  expect(await connection.query("SELECT 1 AS one").then(([rows]) => rows)).toEqual([{ one: 1 }]);
  connection.destroy();
});

test("HAProxy routes to the primary after either it or its sidecar restarts", async () => {
  const connection = await connectToEndpoint(proxyAddress(PROXY_PORTS.write));
  pod.sidecar.kill("SIGKILL");
  expect(await identifyBackend(PROXY_PORTS.write)).toBe(primary.name);
  pod.startSidecar();
  await waitForProxyReady(pod);
  expect(await connection.query("SELECT 1 AS one").then(([rows]) => rows)).toEqual([{ one: 1 }]);
  connection.destroy();
  pod.haproxy.kill("SIGKILL");
  await waitUntil("HAProxy is gone", async () => !(await pod.isReady()));
  pod.startHaproxy();
  await waitUntil("HAProxy to route to the primary again", async () => {
    const name = await identifyBackend(PROXY_PORTS.write).catch(() => undefined);
    return name === primary.name;
  });
});

test("HAProxy routes writes to the new primary after a failover", async () => {
  const { term } = await primary.status();
  process.kill(await primary.mysqldPid(), "SIGKILL");
  await waitForNextPrimary(cluster, term);
  const { name } = await cluster.waitForPrimary({ above: term, limitMs: PROXY_TEST_TIMEOUT_MS });
  await waitUntil(
    "writes to reach the new primary",
    async () => (await identifyBackend(PROXY_PORTS.write)) === name,
  );
});
