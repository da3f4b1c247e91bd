/**
 * Tests `spec.proxy.type: haproxy` under load: enabling, disabling, failover, switchover and invalid
 * configuration. The image holds Debian's HAProxy at the paths of the official image.
 */
import { afterAll, beforeAll, expect } from "vitest";
import { resourceNames } from "../../../../api/kinds/names";
import { killPodProcess } from "../../../../sandbox/faults";
import { kubectlJson } from "../../../../sandbox/kube";
import { readClusterCondition, readCluster, readInstancePods } from "../../../kit/cluster/read";
import { findLongestWriteGap } from "../../../kit/clients/outage";
import type { WriteLoadGenerator } from "../../../kit/clients/writers";
import { getPrimaryAndTerm } from "../../../kit/faults/incident";
import { loadHaproxyImage } from "../../../kit/proxy/image";
import { waitFor } from "../../../kit/waits";
import { recordWriteGap } from "../../support/writeGapResults";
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

beforeAll(loadHaproxyImage, 600_000);
afterAll(() => patchClusterSpec(SHOP_CLUSTER, { proxy: null }).catch(() => undefined), 120_000);

function recordLongestGap(row: string, writers: WriteLoadGenerator, from: number): void {
  const ms = findLongestWriteGap(writers.entries(), { from, to: Date.now() })?.durationMs ?? NaN;
  recordWriteGap(row, ms);
  console.log(`${row}: ${ms} ms`);
}

/** Switches over, records the write gap and returns the new primary. */
async function measureSwitchover(row: string, writers: WriteLoadGenerator): Promise<string> {
  const { primary } = getPrimaryAndTerm(await ensureHealthyCluster());
  const to = primary === "shop-1" ? "shop-2" : "shop-1";
  const at = Date.now();
  await switchPrimaryTo(SHOP_CLUSTER, to);
  await writers.waitForCommit(Date.now(), 30_000);
  recordLongestGap(row, writers, at);
  await ensureHealthyCluster();
  return to;
}

async function measureFailover(row: string, instance: string, writers: WriteLoadGenerator): Promise<void> {
  const { at } = await killPodProcess(getNamespacedPodName(instance), "mysqld");
  await writers.waitForCommit(Date.now(), 60_000);
  recordLongestGap(row, writers, at);
  await ensureHealthyCluster();
}

clusterTest("measures a switchover and a failover without a proxy, as a baseline", () =>
  runUnderWriteLoad({}, async (writers) => {
    const to = await measureSwitchover("planned switchover", writers);
    await measureFailover("SIGKILL of mysqld", to, writers);
  }),
);

clusterTest("enabling HAProxy under load restarts no MySQL pod, and writes continue", () =>
  runUnderWriteLoad({}, async (writers) => {
    const before = (await readInstancePods(SHOP_CLUSTER)).map(({ uid }) => uid).sort();
    const at = Date.now();
    await patchClusterSpec(SHOP_CLUSTER, { proxy: { type: "haproxy" } });
    await waitForServiceTarget(SHOP_PROXY_NAME);
    await waitForReadyProxies(2);
    await writers.waitForCommit(Date.now(), 30_000);
    recordLongestGap("proxy turned on", writers, at);
    expect((await readInstancePods(SHOP_CLUSTER)).map(({ uid }) => uid).sort()).toEqual(before);
  }),
);

clusterTest("writes through HAProxy resume after a switchover and a failover", async () => {
  await runUnderWriteLoad(await buildProxyWriterOptions(), async (writers) => {
    const to = await measureSwitchover("planned switchover, through HAProxy", writers);
    await measureFailover("SIGKILL of mysqld, through HAProxy", to, writers);
  });
});

clusterTest(
  "invalid HAProxy configuration is reported with its line, and the proxies keep serving",
  async () => {
    await runUnderWriteLoad(await buildProxyWriterOptions(), async () => {
      await patchClusterSpec(SHOP_CLUSTER, { proxy: { config: "timeout client 1h\ntimeout cliend 1h\n" } });
      await waitFor("the configuration error", { deadlineMs: 180_000, intervalMs: 1_000 }, async () => {
        const found = await readClusterCondition(SHOP_CLUSTER, "ConfigApplied");
        return found?.message?.includes("line 2 of spec.proxy.config") === true
          ? { value: undefined }
          : JSON.stringify(found);
      });
      expect((await readCluster(SHOP_CLUSTER))?.status?.proxy).toEqual({ instances: 2, ready: 2 });
      await patchClusterSpec(SHOP_CLUSTER, { proxy: { config: "timeout client 1h\n" } });
      await waitFor(
        "the corrected configuration to be applied",
        { deadlineMs: 240_000, intervalMs: 1_000 },
        async () => {
          const found = await readClusterCondition(SHOP_CLUSTER, "ConfigApplied");
          return found?.status === "True" ? { value: undefined } : JSON.stringify(found);
        },
      );
    });
  },
);

clusterTest(
  "disabling HAProxy routes applications to the primary before the proxies are deleted",
  async () => {
    await runUnderWriteLoad(await buildProxyWriterOptions(), async (writers) => {
      const at = Date.now();
      await patchClusterSpec(SHOP_CLUSTER, { proxy: { type: "none" } });
      await waitForServiceTarget(resourceNames.primaryService(SHOP_CLUSTER.name));
      expect((await readCluster(SHOP_CLUSTER))?.status?.phase).toBe("Ready");
      await waitFor("the proxies to be deleted", { deadlineMs: 300_000, intervalMs: 2_000 }, async () => {
        const { items } = await kubectlJson<{ items: { metadata: { name: string } }[] }>([
          ...["-n", E2E_NAMESPACE, "get", "deployments,services,poddisruptionbudgets"],
        ]);
        const left = items.filter(({ metadata }) => metadata.name === SHOP_PROXY_NAME);
        return left.length === 0 ? { value: undefined } : `${left.length} objects`;
      });
      await writers.waitForCommit(Date.now(), 60_000);
      recordLongestGap("proxy turned off", writers, at);
    });
  },
);
