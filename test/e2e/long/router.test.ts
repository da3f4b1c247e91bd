/**
 * Tests `spec.proxy.type: router`: MySQL Router serves port 3308 and HAProxy the other ports. The images hold
 * Debian's binaries at the paths of the official images.
 */
import { createConnection, type Connection, type RowDataPacket } from "mysql2/promise";
import { afterAll, beforeAll, expect } from "vitest";
import { LABEL } from "../../../api/kinds/labels";
import { PROXY_PORTS } from "../../../api/wire/proxy";
import { killInPod } from "../../../sandbox/faults";
import { kubectlJson } from "../../../sandbox/kube";
import { readCluster } from "../../../testkit/cluster/read";
import { appAccess } from "../../../testkit/clients/access";
import { leadershipOf } from "../../../testkit/faults/incident";
import { loadHaproxy, loadRouter } from "../../../testkit/proxy/image";
import { waitFor } from "../../../testkit/waits";
import { patchSpec, switchTo } from "../members";
import { awaitFront, awaitProxies, PROXY, through } from "../proxied";
import { NAMESPACE, podOf, scenario, SHOP, underWriters, wholeShop } from "../shop";

beforeAll(async () => {
  await loadHaproxy();
  await loadRouter();
}, 600_000);
afterAll(() => patchSpec(SHOP, { proxy: null }).catch(() => undefined), 120_000);

interface Pods {
  readonly items: readonly {
    readonly metadata: { readonly deletionTimestamp?: string };
    readonly spec: { readonly containers: readonly { readonly name: string }[] };
    readonly status: { readonly podIP?: string };
  }[];
}

function readProxies(): Promise<Pods> {
  const labels = `${LABEL.cluster}=${SHOP.name},${LABEL.component}=proxy`;
  return kubectlJson<Pods>(["-n", NAMESPACE, "get", "pods", "-l", labels]);
}

/**
 * Connects to port 3308 with TLS, verified against the cluster's CA. It uses a pod IP because the test
 * process cannot reach Services.
 */
async function atSplit(): Promise<Connection> {
  const { user, password, database, ca } = await appAccess(SHOP);
  const pods = await readProxies();
  const stays = pods.items.find(({ metadata }) => metadata.deletionTimestamp === undefined);
  const host = stays?.status.podIP ?? "";
  const login = { host, port: PROXY_PORTS.split, user, password, database };
  return createConnection({ ...login, connectTimeout: 15_000, ssl: { ca } });
}

/** Returns the name of the instance that serves the query, such as "shop-1". */
async function whoIs(connection: Connection, begin = ""): Promise<string> {
  if (begin !== "") await connection.query(begin);
  const [[row]] = await connection.query<RowDataPacket[]>("SELECT @@report_host AS host");
  if (begin !== "") await connection.query("COMMIT");
  return String(row?.["host"]).split(".")[0]?.replace(/-0$/, "") ?? "";
}

scenario("Router sends reads to a replica and transactions to the primary", () =>
  underWriters({}, async (writers) => {
    await patchSpec(SHOP, { proxy: { type: "router" } });
    await awaitFront(PROXY);
    await awaitProxies(2);
    await writers.awaitOk(Date.now(), 30_000);
    const connection = await atSplit();
    const { primary } = leadershipOf(await wholeShop());
    expect(await whoIs(connection, "START TRANSACTION")).toBe(primary);
    expect(await whoIs(connection)).not.toBe(primary);
    connection.destroy();
  }),
);

scenario("Router follows the primary through a switchover and a failover", async () => {
  await underWriters(await through(), async (writers) => {
    const { primary } = leadershipOf(await wholeShop());
    const to = primary === "shop-1" ? "shop-2" : "shop-1";
    await switchTo(SHOP, to);
    await writers.awaitOk(Date.now(), 30_000);
    const connection = await atSplit();
    expect(await whoIs(connection, "START TRANSACTION")).toBe(to);
    connection.destroy();
    await killInPod(podOf(to), "mysqld");
    await writers.awaitOk(Date.now(), 60_000);
    await wholeShop();
    const again = await atSplit();
    expect(await whoIs(again, "START TRANSACTION")).toBe(leadershipOf(await wholeShop()).primary);
    again.destroy();
  });
});

scenario("invalid Router configuration is reported, and the proxies keep serving", async () => {
  await patchSpec(SHOP, { proxy: { config: "client_connect_timeot=5" } });
  await waitFor("the configuration error", { deadlineMs: 180_000, everyMs: 1_000 }, async () => {
    const { conditions = [], proxy } = (await readCluster(SHOP))?.status ?? {};
    const found = conditions.find(({ type }) => type === "ConfigApplied");
    expect(proxy).toEqual({ instances: 2, ready: 2 });
    return found?.message?.includes("client_connect_timeot") === true
      ? { value: undefined }
      : JSON.stringify(found);
  });
});

scenario("clients reconnect and keep writing when Router is replaced with HAProxy", async () => {
  await underWriters(await through(), async (writers) => {
    await patchSpec(SHOP, { proxy: { type: "haproxy", config: null } });
    await waitFor("the last Router pod to be deleted", { deadlineMs: 300_000, everyMs: 2_000 }, async () => {
      const { items } = await readProxies();
      const left = items.filter(({ spec }) => spec.containers.some(({ name }) => name === "router"));
      return left.length === 0 ? { value: undefined } : `Router pods remaining: ${left.length}`;
    });
    await awaitProxies(2);
    await awaitFront(PROXY);
    await writers.awaitOk(Date.now(), 30_000);
  });
});
