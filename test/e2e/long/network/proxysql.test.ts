/** Tests `spec.proxy.type: proxysql`. Runs only if `PROXYSQL` is the path of a ProxySQL binary. */
import { afterAll, beforeAll, describe, expect, onTestFinished } from "vitest";
import { API_VERSION, resourceNames } from "../../../../api/kinds/names";
import { applyManifests } from "../../../../sandbox/kube";
import { connectWithCredentials, readApplicationCredentials } from "../../../kit/clients/access";
import { readSecret, readServiceIp } from "../../../kit/cluster/read";
import { getPrimaryAndTerm, measureFaultImpact, PRIMARY_FAULT_INJECTORS } from "../../../kit/faults/incident";
import { loadProxysqlImage } from "../../../kit/proxy/image";
import { PROXYSQL_BINARY_PATH } from "../../../kit/proxy/proxysql";
import { patchClusterSpec, switchPrimaryTo } from "../../support/members";
import { runExampleOperation } from "../../support/operations";
import {
  waitForServiceTarget,
  waitForReadyProxies,
  SHOP_PROXY_NAME,
  buildProxyWriterOptions,
} from "../../support/proxies";
import {
  clusterTest,
  E2E_NAMESPACE,
  expectFailover,
  HEALTHY_TIMEOUT_MS,
  kubectlInNamespace,
  LIGHT_WRITE_LOAD,
  SHOP_CLUSTER,
  runUnderWriteLoad,
  ensureHealthyCluster,
} from "../../support/sharedCluster";

const POLLING = { timeout: HEALTHY_TIMEOUT_MS, interval: 1_000 };

/** These writers cannot fall back to the primary's Service, which would hide a proxy that does not recover. */
const buildProxyOnlyLoad = async () => ({
  ...LIGHT_WRITE_LOAD,
  hosts: [await readServiceIp(E2E_NAMESPACE, SHOP_PROXY_NAME)],
});

/** Reads a table through each proxy pod, so that the proxy must also log in to MySQL. */
async function logInToEachProxy(user: string, password: string): Promise<void> {
  const selector = `kubernetes.io/service-name=${SHOP_PROXY_NAME}`;
  const ips = await kubectlInNamespace(
    "get",
    "endpointslices",
    "-l",
    selector,
    "-o=jsonpath={..addresses[0]}",
  );
  expect(ips.split(" ")).toHaveLength(2);
  const access = { ...(await readApplicationCredentials(SHOP_CLUSTER)), user, password };
  for (const ip of ips.split(" ")) {
    const connection = await connectWithCredentials(access, ip, 5_000);
    await connection.query("SELECT 1 FROM information_schema.schemata").finally(() => connection.destroy());
  }
}

describe.runIf(PROXYSQL_BINARY_PATH !== undefined)("ProxySQL", () => {
  beforeAll(() => loadProxysqlImage(PROXYSQL_BINARY_PATH ?? ""), 600_000);
  afterAll(() => patchClusterSpec(SHOP_CLUSTER, { proxy: null }).catch(() => undefined), 120_000);

  clusterTest("can be enabled under load, and has the application account before it receives traffic", () =>
    runUnderWriteLoad({}, async (writers) => {
      await patchClusterSpec(SHOP_CLUSTER, { proxy: { type: "proxysql" } });
      await waitForServiceTarget(SHOP_PROXY_NAME);
      await waitForReadyProxies(2);
      await writers.waitForCommit(Date.now(), 30_000);
    }),
  );

  for (const fault of ["mysqld-sigkill", "node-lost"] as const)
    clusterTest(`follows a failover (${fault})`, async () =>
      runUnderWriteLoad(await buildProxyOnlyLoad(), async (writers) => {
        const impact = await measureFaultImpact(SHOP_CLUSTER, writers, PRIMARY_FAULT_INJECTORS[fault]);
        await expectFailover(`${fault}, through ProxySQL`, impact);
        await waitForReadyProxies(2);
      }),
    );

  clusterTest("accepts a rotated password as soon as it is published, and the previous one too", async () => {
    const metadata = { name: "reports", namespace: E2E_NAMESPACE };
    const spec = { cluster: SHOP_CLUSTER.name, grants: [{ scope: "app.*", privileges: ["SELECT"] }] };
    await applyManifests([{ apiVersion: API_VERSION, kind: "MySQLUser", metadata, spec }]);
    onTestFinished(async () => void (await kubectlInNamespace("delete", "mysqluser/reports")));
    const readPassword = async () => (await readSecret(E2E_NAMESPACE, "reports-mysql"))["password"];
    await expect.poll(async () => logInToEachProxy("reports", await readPassword()), POLLING).toBeUndefined();
    const previous = await readPassword();
    await kubectlInNamespace(
      "annotate",
      "mysqluser/reports",
      `porpoise.dev/rotate=${new Date().toISOString()}`,
    );
    await expect.poll(readPassword, POLLING).not.toBe(previous);
    for (const password of [await readPassword(), previous]) await logInToEachProxy("reports", password);
  });

  clusterTest("keeps serving through a rolling restart of the instances", async () =>
    runUnderWriteLoad(await buildProxyOnlyLoad(), async (writers) => {
      await runExampleOperation("restart");
      await writers.waitForCommit(Date.now(), 30_000);
    }),
  );

  clusterTest("follows a switchover and can be disabled under load", async () => {
    await runUnderWriteLoad(await buildProxyWriterOptions(), async (writers) => {
      const { primary } = getPrimaryAndTerm(await ensureHealthyCluster());
      const to = primary === "shop-1" ? "shop-2" : "shop-1";
      await switchPrimaryTo(SHOP_CLUSTER, to);
      await writers.waitForCommit(Date.now(), 30_000);
      expect(getPrimaryAndTerm(await ensureHealthyCluster()).primary).toBe(to);
      await patchClusterSpec(SHOP_CLUSTER, { proxy: { type: "none" } });
      await waitForServiceTarget(resourceNames.primaryService(SHOP_CLUSTER.name));
      await writers.waitForCommit(Date.now(), 60_000);
    });
  });
});
