/** Tests `skipOrdinals`, per-instance overrides, and a pool that a HorizontalPodAutoscaler scales. */
import { afterAll, describe, expect } from "vitest";
import { API_VERSION } from "../../../api/kinds/names";
import { applyCluster, deleteCluster } from "../../../testkit/cluster/create";
import { readCluster, readPods, type ClusterRef } from "../../../testkit/cluster/read";
import { leadershipOf } from "../../../testkit/faults/incident";
import { waitFor, waitUntil } from "../../../testkit/waits";
import { applyManifests, kubectl, kubectlJson } from "../../../sandbox/kube";
import { awaitMembers, instancesOf, patchSpec, switchTo } from "../members";
import { NAMESPACE, SHOP, scenario, underWriters, UNHURRIED, WHOLE_MS, wholeShop } from "../shop";
import { noteGap } from "../silence";

interface Sized {
  readonly spec: {
    readonly containers: readonly { readonly resources?: { limits?: { memory?: string } } }[];
  };
}

const memoryOf = async (instance: string): Promise<string | undefined> => {
  const pod = await kubectlJson<Sized>(["-n", NAMESPACE, "get", "pod", `${instance}-0`]);
  return pod.spec.containers[0]?.resources?.limits?.memory;
};

describe("per-instance changes under load", () => {
  scenario(
    "skipOrdinals removes and restores the primary's instance, and an override resizes only one instance",
    () =>
      underWriters(UNHURRIED, async (writers) => {
        const all = instancesOf(SHOP, 3);
        const planned = Date.now();
        const from = leadershipOf(await wholeShop()).primary;
        await switchTo(SHOP, all.find((name) => name !== from) ?? "");
        const { primary } = leadershipOf(await wholeShop());
        noteGap("baseline switchover for skipOrdinals", writers, planned);

        const out = Date.now();
        await patchSpec(SHOP, { skipOrdinals: [all.indexOf(primary)] });
        const without = [...all.filter((name) => name !== primary), "shop-3"];
        await awaitMembers(SHOP, { members: without }, 2 * WHOLE_MS);
        noteGap("primary removed by skipOrdinals", writers, out);
        const back = Date.now();
        await patchSpec(SHOP, { skipOrdinals: null });
        await awaitMembers(SHOP, { members: all }, 2 * WHOLE_MS);
        await wholeShop();
        noteGap("skipped instance restored", writers, back);

        const more = Date.now();
        const former = await memoryOf("shop-0");
        await patchSpec(SHOP, { overrides: [{ ordinals: [2], resources: { limits: { memory: "3Gi" } } }] });
        await waitUntil("3Gi for shop-2", async () => (await memoryOf("shop-2")) === "3Gi", WHOLE_MS);
        await wholeShop();
        noteGap("more memory for one instance", writers, more);
        expect(await memoryOf("shop-0")).toBe(former);
        await patchSpec(SHOP, { overrides: null });
        await waitUntil(
          "the original memory limit on shop-2",
          async () => (await memoryOf("shop-2")) === former,
          WHOLE_MS,
        );
        await wholeShop();
      }),
  );
});

describe("an autoscaled pool", () => {
  const PAIR: ClusterRef = { namespace: NAMESPACE, name: "news" };
  afterAll(() => deleteCluster(PAIR), 150_000);

  scenario(
    "has as many instances as the HorizontalPodAutoscaler requests",
    async () => {
      const metadata = { name: "news-reports", namespace: NAMESPACE };
      await applyCluster(PAIR, { instances: 1, readReplicas: [{ name: "reports", instances: 1 }] });
      await waitUntil(
        "the cluster to become Ready",
        async () => (await readCluster(PAIR))?.status?.phase === "Ready",
        WHOLE_MS,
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
        { deadlineMs: 2 * WHOLE_MS, everyMs: 1_000 },
        async () => {
          const { spec, status } = (await readCluster(PAIR)) ?? {};
          const found = (await readPods(PAIR)).filter(({ instance }) => instance.includes("reports"));
          const isThere = status?.phase === "Ready" && found.length === 2;
          return isThere
            ? { value: found }
            : `${found.length} pods, spec ${JSON.stringify(spec?.readReplicas)}`;
        },
      );
      expect(pods).toHaveLength(2);
      await kubectl(["-n", NAMESPACE, "delete", "hpa,mysqlreadpool", metadata.name]);
      expect((await readCluster(PAIR))?.spec.readReplicas?.[0]?.instances).toBe(2);
    },
    PAIR,
  );
});
