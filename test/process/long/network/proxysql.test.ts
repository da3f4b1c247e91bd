/**
 * Tests `spec.proxy.type: proxysql` with real members. Runs only if `PROXYSQL` is the path of a ProxySQL
 * binary.
 */
import { createConnection, type Connection } from "mysql2/promise";
import { afterAll, beforeAll, describe, expect, test } from "vitest";
import { buildProxyPoolIntent } from "../../../../api/plan/proxyPool";
import { PROXY_PORTS, type ProxyAccount } from "../../../../api/wire/proxy";
import { bundlePodPrograms } from "../../../../scripts/images/bundle";
import { TestProcessGroup } from "../../../kit/monitoring/processes";
import { requestSwitchover } from "../../../kit/process/switchover";
import {
  TEST_MYSQL_ACCOUNTS,
  type LoopbackCluster,
  type LoopbackInstance,
} from "../../../kit/process/cluster";
import {
  PROXYSQL_BINARY_PATH,
  waitForProxysqlReady,
  startProxysqlPod,
  type ProxysqlPod,
} from "../../../kit/proxy/proxysql";
import { waitFor, waitUntil } from "../../../kit/waits";
import { connectToEndpoint, identifyConnectedMember, identifyRoutedMember } from "../../../kit/proxy/backend";
import { listProxyPortNames } from "../../../kit/proxy/clients";
import { ReconnectingWriters, type ClientEndpoint } from "../../../kit/clients/reconnectingWriters";
import {
  expectNoStaleReadsThroughProxy,
  expectProxyClientsFailOver,
  waitForNextPrimary,
  waitForWritableCluster,
  PROXY_TEST_TIMEOUT_MS,
  startProxyTestCluster,
} from "../../../kit/proxy/scenarios";

const ROUNDS = Number(process.env["ROUNDS"] ?? 3);
const APP: ProxyAccount = {
  name: TEST_MYSQL_ACCOUNTS.app.username,
  passwords: [TEST_MYSQL_ACCOUNTS.app.password],
};

let cluster: LoopbackCluster;
let primary: LoopbackInstance;
let processes: TestProcessGroup;
let pod: ProxysqlPod;

const proxyAddress = (port: number): ClientEndpoint => ({ host: pod.host, port });
describe.runIf(PROXYSQL_BINARY_PATH !== undefined)("ProxySQL", () => {
  beforeAll(async () => {
    await bundlePodPrograms();
    processes = await TestProcessGroup.createTemporary("proxysql");
    cluster = await startProxyTestCluster(64);
    await cluster.putIntent(buildProxyPoolIntent({ proxy: { type: "proxysql" } }));
    pod = await startProxysqlPod(processes, cluster, { host: "127.0.64.100" });
    await pod.writeAccounts([APP]);
  }, PROXY_TEST_TIMEOUT_MS);
  afterAll(async () => {
    await processes.close();
    await cluster?.close();
    await processes.removeDirectory();
  });

  test(
    "starts alongside MySQL and routes to the first primary automatically",
    async () => {
      await waitForProxysqlReady(pod);
      primary = await waitForWritableCluster(cluster);
      expect(await identifyRoutedMember(cluster, proxyAddress(PROXY_PORTS.write))).toBe(primary.name);
      expect(await identifyRoutedMember(cluster, proxyAddress(PROXY_PORTS.read))).not.toBe(primary.name);
    },
    2 * PROXY_TEST_TIMEOUT_MS,
  );

  test("splits statements on port 3308 and keeps a transaction on the primary", async () => {
    const connection = await connectToEndpoint(proxyAddress(PROXY_PORTS.split));
    expect(await identifyConnectedMember(cluster, connection)).not.toBe(primary.name);
    for (const begin of ["START TRANSACTION", "BEGIN"]) {
      await connection.query(begin);
      expect(await identifyConnectedMember(cluster, connection)).toBe(primary.name);
      await connection.query("INSERT INTO knocks VALUES ()");
      await connection.query("COMMIT");
    }
    connection.destroy();
  });

  test("applies the port routing rules to a new account", async () => {
    await primary.sql("CREATE USER fresh@'%' IDENTIFIED BY 'one'");
    await pod.writeAccounts([APP, { name: "fresh", passwords: ["one"] }]);
    const login = (port: number, password = "one"): Promise<Connection> =>
      createConnection({ ...proxyAddress(port), user: "fresh", password });
    await waitUntil("the new account to reach a replica", async () => {
      const connection = await login(PROXY_PORTS.read).catch(() => undefined);
      const name = connection && (await identifyConnectedMember(cluster, connection).catch(() => undefined));
      connection?.destroy();
      return name !== undefined && name !== primary.name;
    });
  });

  test("ends an idle session without TLS when its account starts to require TLS", async () => {
    await primary.sql("CREATE USER tightened IDENTIFIED BY 'one'");
    const account = { name: "tightened", passwords: ["one"] };
    await pod.writeAccounts([APP, account]);
    const options = { ...proxyAddress(PROXY_PORTS.write), user: "tightened", password: "one" };
    const session = await waitFor("the login", { deadlineMs: 30_000 }, () =>
      createConnection(options).then((value) => ({ value }), String),
    );
    let isClosed = false;
    session.on("error", () => (isClosed = true));
    await session.query("DO 1");
    await pod.writeAccounts([APP, { ...account, needsTls: true }]);
    await waitUntil("the session to end", async () => isClosed);
    await expect(createConnection(options)).rejects.toMatchObject({ errno: 1045 });
  });

  test("rejects no known account after ProxySQL or its sidecar restarts", async () => {
    pod.sidecar.kill("SIGKILL");
    expect(await identifyRoutedMember(cluster, proxyAddress(PROXY_PORTS.write))).toBe(primary.name);
    pod.startSidecar();
    await waitForProxysqlReady(pod);
    pod.proxysql.kill("SIGKILL");
    await waitUntil("ProxySQL to exit", async () => !(await pod.isReady()));
    pod.startProxysql();
    await waitUntil("ProxySQL to route to the primary again", async () => {
      const name = await identifyRoutedMember(cluster, proxyAddress(PROXY_PORTS.write)).catch(
        (error: unknown) => {
          expect(String(error)).not.toMatch(/denied/);
          return undefined;
        },
      );
      return name === primary.name;
    });
  });

  test(
    "causes no errors for clients that are between statements during a switchover",
    async () => {
      // By default, a session that has generated an ID keeps its MySQL connection until a switchover is planned.
      const proxy = { config: "auto_increment_delay_multiplex=0" };
      const releasing = await startProxysqlPod(processes, cluster, { host: "127.0.64.101", proxy });
      await releasing.writeAccounts([APP]);
      await waitForProxysqlReady(releasing);
      for (let round = 0; round < ROUNDS; round += 1) {
        primary = await cluster.waitForPrimary({ limitMs: PROXY_TEST_TIMEOUT_MS });
        const { term } = await primary.status();
        const writers = new ReconnectingWriters(async () => ({
          host: releasing.host,
          port: PROXY_PORTS.write,
        }));
        const pinned = new ReconnectingWriters(async () => proxyAddress(PROXY_PORTS.write));
        await writers.waitForFirstCommits();
        await requestSwitchover(primary);
        await waitForNextPrimary(cluster, term);
        await writers.waitForCommits(20);
        const found = await writers.stop();
        await pinned.waitForCommits(20);
        const foundPinned = await pinned.stop();
        console.log("switchover through ProxySQL", found, foundPinned);
        expect(foundPinned).toMatchObject({ misroutedConnections: 0, errors: {} });
        expect(found).toMatchObject({ misroutedConnections: 0, errors: {} });
      }
    },
    ROUNDS * PROXY_TEST_TIMEOUT_MS,
  );

  test(
    "serves no stale rows on ports 3307 and 3308",
    () => expectNoStaleReadsThroughProxy(cluster, pod.host),
    PROXY_TEST_TIMEOUT_MS,
  );

  test(
    "misroutes no write when the primary's mysqld is killed",
    async () => {
      for (let round = 0; round < ROUNDS; round += 1) {
        primary = await cluster.waitForPrimary({ limitMs: PROXY_TEST_TIMEOUT_MS });
        const { term } = await primary.status();
        const writers = new ReconnectingWriters(async () => proxyAddress(PROXY_PORTS.write));
        await writers.waitForFirstCommits();
        process.kill(await primary.mysqldPid(), "SIGKILL");
        await waitForNextPrimary(cluster, term);
        await writers.waitForCommits(20);
        const found = await writers.stop();
        console.log("SIGKILL through ProxySQL", found);
        expect(found.misroutedConnections).toBe(0);
      }
    },
    ROUNDS * PROXY_TEST_TIMEOUT_MS,
  );

  test(
    "leaves none of 337 connections per port on the wrong member after a failover",
    () => expectProxyClientsFailOver(cluster, pod.host, listProxyPortNames("proxysql")),
    2 * PROXY_TEST_TIMEOUT_MS,
  );
});
