/** Tests `skipOrdinals`, per-instance overrides, and a pool that a HorizontalPodAutoscaler scales. */
import { afterAll, describe, expect } from "vitest";
import { API_VERSION } from "../../../../api/kinds/names";
import { applyCluster, deleteCluster } from "../../../kit/cluster/create";
import { readCluster, readInstancePods, type ClusterRef } from "../../../kit/cluster/read";
import { getPrimaryAndTerm } from "../../../kit/faults/incident";
import { waitFor, waitUntil } from "../../../kit/waits";
import { applyManifests, kubectlJson } from "../../../../sandbox/kube";
import {
  waitForClusterMembers,
  listInstanceNames,
  patchClusterSpec,
  switchPrimaryTo,
} from "../../support/members";
import {
  kubectlInNamespace,
  E2E_NAMESPACE,
  SHOP_CLUSTER,
  clusterTest,
  runUnderWriteLoad,
  LIGHT_WRITE_LOAD,
  HEALTHY_TIMEOUT_MS,
  ensureHealthyCluster,
} from "../../support/sharedCluster";
import { checkWriteGap } from "../../support/writeGap";

interface PodResources {
  readonly spec: {
    readonly containers: readonly { readonly resources?: { limits?: { memory?: string } } }[];
  };
}

const readMemoryLimit = async (instance: string): Promise<string | undefined> => {
  const pod = await kubectlJson<PodResources>(["-n", E2E_NAMESPACE, "get", "pod", `${instance}-0`]);
  return pod.spec.containers[0]?.resources?.limits?.memory;
};

describe("per-instance changes under load", () => {
  clusterTest(
    "skipOrdinals removes and restores the primary's instance, and an override resizes only one instance",
    () =>
      runUnderWriteLoad(LIGHT_WRITE_LOAD, async (writers) => {
        const all = listInstanceNames(SHOP_CLUSTER, 3);
        const planned = Date.now();
        const from = getPrimaryAndTerm(await ensureHealthyCluster()).primary;
        await switchPrimaryTo(SHOP_CLUSTER, all.find((name) => name !== from) ?? "");
        const { primary } = getPrimaryAndTerm(await ensureHealthyCluster());
        checkWriteGap("baseline switchover for skipOrdinals", writers, planned);

        const out = Date.now();
        await patchClusterSpec(SHOP_CLUSTER, { skipOrdinals: [all.indexOf(primary)] });
        const without = [...all.filter((name) => name !== primary), "shop-3"];
        await waitForClusterMembers(SHOP_CLUSTER, { members: without }, 2 * HEALTHY_TIMEOUT_MS);
        checkWriteGap("primary removed by skipOrdinals", writers, out);
        const back = Date.now();
        await patchClusterSpec(SHOP_CLUSTER, { skipOrdinals: null });
        await waitForClusterMembers(SHOP_CLUSTER, { members: all }, 2 * HEALTHY_TIMEOUT_MS);
        await ensureHealthyCluster();
        checkWriteGap("skipped instance restored", writers, back);

        const more = Date.now();
        const former = await readMemoryLimit("shop-0");
        await patchClusterSpec(SHOP_CLUSTER, {
          overrides: [{ ordinals: [2], resources: { limits: { memory: "3Gi" } } }],
        });
        await waitUntil(
          "3Gi for shop-2",
          async () => (await readMemoryLimit("shop-2")) === "3Gi",
          HEALTHY_TIMEOUT_MS,
        );
        await ensureHealthyCluster();
        checkWriteGap("more memory for one instance", writers, more);
        expect(await readMemoryLimit("shop-0")).toBe(former);
        await patchClusterSpec(SHOP_CLUSTER, { overrides: null });
        await waitUntil(
          "the original memory limit on shop-2",
          async () => (await readMemoryLimit("shop-2")) === former,
          HEALTHY_TIMEOUT_MS,
        );
        await ensureHealthyCluster();
      }),
  );
});

describe("an autoscaled pool", () => {
  const NEWS: ClusterRef = { namespace: E2E_NAMESPACE, name: "news" };
  afterAll(() => deleteCluster(NEWS), 150_000);

  clusterTest(
    "has as many instances as the HorizontalPodAutoscaler requests",
    async () => {
      const metadata = { name: "news-reports", namespace: E2E_NAMESPACE };
      await applyCluster(NEWS, { instances: 1, readReplicas: [{ name: "reports", instances: 1 }] });
      await waitUntil(
        "the cluster to become Ready",
        async () => (await readCluster(NEWS))?.status?.phase === "Ready",
        HEALTHY_TIMEOUT_MS,
      );
      const scaleTargetRef = { apiVersion: API_VERSION, kind: "MySQLReadPool", name: metadata.name };
      await applyManifests([
        {
          apiVersion: API_VERSION,
          kind: "MySQLReadPool",
          metadata,
          spec: { cluster: "news", pool: "reports" },
        },
        {
          apiVersion: "autoscaling/v2",
          kind: "HorizontalPodAutoscaler",
          metadata,
          spec: { scaleTargetRef, minReplicas: 2, maxReplicas: 3 },
        },
      ]);
      // An autoscaler scales up to minReplicas without needing metrics.
      const pods = await waitFor(
        "two instances in the pool",
        { deadlineMs: 2 * HEALTHY_TIMEOUT_MS, intervalMs: 1_000 },
        async () => {
          const { spec, status } = (await readCluster(NEWS)) ?? {};
          const found = (await readInstancePods(NEWS)).filter(({ instance }) => instance.includes("reports"));
          const isPresent = status?.phase === "Ready" && found.length === 2;
          return isPresent
            ? { value: found }
            : `${found.length} pods, spec ${JSON.stringify(spec?.readReplicas)}`;
        },
      );
      expect(pods).toHaveLength(2);
      await kubectlInNamespace("delete", "hpa,mysqlreadpool", metadata.name);
      expect((await readCluster(NEWS))?.spec.readReplicas?.[0]?.instances).toBe(2);
    },
    NEWS,
  );
});
