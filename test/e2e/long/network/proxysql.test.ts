/** Tests `spec.proxy.type: proxysql`. Runs only if `PROXYSQL` is the path of a ProxySQL binary. */
import { afterAll, beforeAll, describe, expect } from "vitest";
import { resourceNames } from "../../../../api/kinds/names";
import { getPrimaryAndTerm } from "../../../kit/faults/incident";
import { loadProxysqlImage } from "../../../kit/proxy/image";
import { PROXYSQL_BINARY_PATH } from "../../../kit/proxy/proxysql";
import { patchClusterSpec, switchPrimaryTo } from "../../support/members";
import {
  waitForServiceTarget,
  waitForReadyProxies,
  SHOP_PROXY_NAME,
  buildProxyWriterOptions,
} from "../../support/proxies";
import {
  clusterTest,
  SHOP_CLUSTER,
  runUnderWriteLoad,
  ensureHealthyCluster,
} from "../../support/sharedCluster";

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
