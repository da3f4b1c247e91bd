/**
 * Tests `spec.proxy.type: router`: MySQL Router serves port 3308 and HAProxy the other ports. The images hold
 * Debian's binaries at the paths of the official images.
 */
import { createConnection, type Connection, type RowDataPacket } from "mysql2/promise";
import { afterAll, beforeAll, expect } from "vitest";
import { LABEL } from "../../../../api/kinds/labels";
import { PROXY_PORTS } from "../../../../api/wire/proxy";
import { killPodProcess } from "../../../../sandbox/faults";
import { kubectlJson } from "../../../../sandbox/kube";
import { readCluster } from "../../../kit/cluster/read";
import { readApplicationCredentials } from "../../../kit/clients/access";
import { getPrimaryAndTerm } from "../../../kit/faults/incident";
import { loadHaproxyImage, loadMysqlRouterImage } from "../../../kit/proxy/image";
import { waitFor } from "../../../kit/waits";
import { patchClusterSpec, switchPrimaryTo } from "../../support/members";
import {
  waitForServiceTarget,
  waitForReadyProxies,
  SHOP_PROXY_NAME,
  buildProxyWriterOptions,
} from "../../support/proxies";
import {
  E2E_NAMESPACE,
  getNamespacedPodName,
  clusterTest,
  SHOP_CLUSTER,
  runUnderWriteLoad,
  ensureHealthyCluster,
} from "../../support/sharedCluster";

beforeAll(async () => {
  await loadHaproxyImage();
  await loadMysqlRouterImage();
}, 600_000);
afterAll(() => patchClusterSpec(SHOP_CLUSTER, { proxy: null }).catch(() => undefined), 120_000);

interface Pods {
  readonly items: readonly {
    readonly metadata: { readonly deletionTimestamp?: string };
    readonly spec: { readonly containers: readonly { readonly name: string }[] };
    readonly status: { readonly podIP?: string };
  }[];
}

function readProxies(): Promise<Pods> {
  const labels = `${LABEL.cluster}=${SHOP_CLUSTER.name},${LABEL.component}=proxy`;
  return kubectlJson<Pods>(["-n", E2E_NAMESPACE, "get", "pods", "-l", labels]);
}

/**
 * Connects to port 3308 with TLS, verified against the cluster's CA. It uses a pod IP because the test
 * process cannot reach Services.
 */
async function connectToSplitPort(): Promise<Connection> {
  const { user, password, database, ca } = await readApplicationCredentials(SHOP_CLUSTER);
  const pods = await readProxies();
  const livePod = pods.items.find(({ metadata }) => metadata.deletionTimestamp === undefined);
  const host = livePod?.status.podIP ?? "";
  const login = { host, port: PROXY_PORTS.split, user, password, database };
  return createConnection({ ...login, connectTimeout: 15_000, ssl: { ca } });
}

/** Returns the name of the instance that serves the query, such as "shop-1". */
async function queryInstanceName(connection: Connection, begin = ""): Promise<string> {
  if (begin !== "") await connection.query(begin);
  const [[row]] = await connection.query<RowDataPacket[]>("SELECT @@report_host AS host");
  if (begin !== "") await connection.query("COMMIT");
  return String(row?.["host"]).split(".")[0]?.replace(/-0$/, "") ?? "";
}

clusterTest("Router sends reads to a replica and transactions to the primary", () =>
  runUnderWriteLoad({}, async (writers) => {
    await patchClusterSpec(SHOP_CLUSTER, { proxy: { type: "router" } });
    await waitForServiceTarget(SHOP_PROXY_NAME);
    await waitForReadyProxies(2);
    await writers.waitForCommit(Date.now(), 30_000);
    const connection = await connectToSplitPort();
    const { primary } = getPrimaryAndTerm(await ensureHealthyCluster());
    expect(await queryInstanceName(connection, "START TRANSACTION")).toBe(primary);
    expect(await queryInstanceName(connection)).not.toBe(primary);
    connection.destroy();
  }),
);

clusterTest("Router follows the primary through a switchover and a failover", async () => {
  await runUnderWriteLoad(await buildProxyWriterOptions(), async (writers) => {
    const { primary } = getPrimaryAndTerm(await ensureHealthyCluster());
    const to = primary === "shop-1" ? "shop-2" : "shop-1";
    await switchPrimaryTo(SHOP_CLUSTER, to);
    await writers.waitForCommit(Date.now(), 30_000);
    const connection = await connectToSplitPort();
    expect(await queryInstanceName(connection, "START TRANSACTION")).toBe(to);
    connection.destroy();
    await killPodProcess(getNamespacedPodName(to), "mysqld");
    await writers.waitForCommit(Date.now(), 60_000);
    await ensureHealthyCluster();
    const again = await connectToSplitPort();
    expect(await queryInstanceName(again, "START TRANSACTION")).toBe(
      getPrimaryAndTerm(await ensureHealthyCluster()).primary,
    );
    again.destroy();
  });
});

clusterTest("invalid Router configuration is reported, and the proxies keep serving", async () => {
  await patchClusterSpec(SHOP_CLUSTER, { proxy: { config: "client_connect_timeot=5" } });
  await waitFor("the configuration error", { deadlineMs: 180_000, intervalMs: 1_000 }, async () => {
    const { conditions = [], proxy } = (await readCluster(SHOP_CLUSTER))?.status ?? {};
    const found = conditions.find(({ type }) => type === "ConfigApplied");
    expect(proxy).toEqual({ instances: 2, ready: 2 });
    return found?.message?.includes("client_connect_timeot") === true
      ? { value: undefined }
      : JSON.stringify(found);
  });
});

clusterTest("clients reconnect and keep writing when Router is replaced with HAProxy", async () => {
  await runUnderWriteLoad(await buildProxyWriterOptions(), async (writers) => {
    await patchClusterSpec(SHOP_CLUSTER, { proxy: { type: "haproxy", config: null } });
    await waitFor(
      "the last Router pod to be deleted",
      { deadlineMs: 300_000, intervalMs: 2_000 },
      async () => {
        const { items } = await readProxies();
        const left = items.filter(({ spec }) => spec.containers.some(({ name }) => name === "router"));
        return left.length === 0 ? { value: undefined } : `Router pods remaining: ${left.length}`;
      },
    );
    await waitForReadyProxies(2);
    await waitForServiceTarget(SHOP_PROXY_NAME);
    await writers.waitForCommit(Date.now(), 30_000);
  });
});
