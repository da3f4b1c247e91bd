/** Tests commits that must reach two zones, and a pool that is scaled through its MySQLReadPool. */
import { afterAll, describe, expect } from "vitest";
import { resourceNames } from "../../../../api/kinds/names";
import { readCluster, readInstancePods } from "../../../kit/cluster/read";
import { getPrimaryAndTerm } from "../../../kit/faults/incident";
import { waitFor } from "../../../kit/waits";
import { applyManifests, kubectl } from "../../../../sandbox/kube";
import { disconnectNode, reconnectNode } from "../../../../sandbox/faults";
import {
  waitForClusterMembers,
  listInstanceNames,
  readPrimaryStatus,
  patchClusterSpec,
  switchPrimaryTo,
} from "../../support/members";
import {
  kubectlInNamespace,
  readSharedClusterView,
  E2E_NAMESPACE,
  SHOP_CLUSTER,
  clusterTest,
  runUnderWriteLoad,
  HEALTHY_TIMEOUT_MS,
  ensureHealthyCluster,
} from "../../support/sharedCluster";
import { checkWriteGap } from "../../support/writeGap";

const VOTERS = listInstanceNames(SHOP_CLUSTER, 3);

/** Labels the pods with their zones, as Kubernetes 1.35 and later do automatically. */
async function labelPodZones(zones: Readonly<Record<string, string>>): Promise<void> {
  for (const [instance, zone] of Object.entries(zones))
    await kubectl([
      ...["-n", E2E_NAMESPACE, "label", "pod", resourceNames.pod(instance), "--overwrite"],
      `topology.kubernetes.io/zone=${zone}`,
    ]);
}

const waitForSecondZoneState = (state: string): Promise<void> =>
  waitFor(
    `the primary to report secondZone as ${state}`,
    { deadlineMs: HEALTHY_TIMEOUT_MS, intervalMs: 500 },
    async () => {
      const { secondZone } = await readPrimaryStatus(SHOP_CLUSTER);
      return secondZone?.is === state ? { value: undefined } : `secondZone is ${JSON.stringify(secondZone)}`;
    },
  );

async function removePool(): Promise<void> {
  await kubectlInNamespace("delete", "mysqlreadpool", "shop-reports", "--ignore-not-found");
  await patchClusterSpec(SHOP_CLUSTER, { readReplicas: null });
}

const readPoolSize = async () => (await readCluster(SHOP_CLUSTER))?.spec.readReplicas?.[0]?.instances ?? 1;

describe("zones and pools under load", () => {
  afterAll(async () => {
    await removePool();
    await patchClusterSpec(SHOP_CLUSTER, { failover: { zones: null } });
    await ensureHealthyCluster();
  }, 2 * HEALTHY_TIMEOUT_MS);

  clusterTest(
    "with zones: preferred, commits reach two zones, and writes continue while the second zone is down",
    () =>
      runUnderWriteLoad({ writers: 8 }, async (writers) => {
        const { primary = "" } = getPrimaryAndTerm(await ensureHealthyCluster());
        const [near = "", remote = ""] = VOTERS.filter((name) => name !== primary);
        const planned = Date.now();
        await switchPrimaryTo(SHOP_CLUSTER, near);
        await ensureHealthyCluster();
        checkWriteGap("baseline switchover for zones", writers, planned);

        const enabledAt = Date.now();
        await labelPodZones({ [primary]: "a", [near]: "a", [remote]: "b" });
        await patchClusterSpec(SHOP_CLUSTER, { failover: { zones: "preferred" } });
        await waitForSecondZoneState("kept");
        checkWriteGap("two-zone commits enabled", writers, enabledAt);

        const lost = Date.now();
        const node =
          (await readInstancePods(SHOP_CLUSTER)).find(({ instance }) => instance === remote)?.node ?? "";
        await disconnectNode(node);
        try {
          await waitForSecondZoneState("suspended");
          const { status } = (await readCluster(SHOP_CLUSTER)) ?? {};
          expect(status?.primary).toBe(near);
        } finally {
          await reconnectNode(node);
        }
        await readSharedClusterView();
        await labelPodZones({ [remote]: "b" }).catch(() => undefined);
        await waitForSecondZoneState("kept");
        checkWriteGap("second zone down (preferred)", writers, lost);
      }),
  );

  clusterTest("kubectl scale on a MySQLReadPool resizes its pool", () =>
    runUnderWriteLoad({ writers: 8 }, async (writers) => {
      const at = Date.now();
      await patchClusterSpec(SHOP_CLUSTER, { readReplicas: [{ name: "reports" }] });
      const metadata = { name: "shop-reports", namespace: E2E_NAMESPACE };
      const spec = { cluster: SHOP_CLUSTER.name, pool: "reports" };
      await applyManifests([{ apiVersion: "porpoise.dev/v1", kind: "MySQLReadPool", metadata, spec }]);
      await kubectlInNamespace("scale", "mysqlreadpool", "shop-reports", "--replicas=2");
      const pool = [0, 1].map((n) => resourceNames.poolInstance(SHOP_CLUSTER.name, "reports", n));
      await waitForClusterMembers(
        SHOP_CLUSTER,
        { members: [...VOTERS, ...pool], voters: VOTERS },
        2 * HEALTHY_TIMEOUT_MS,
      );
      expect(await readPoolSize()).toBe(2);
      checkWriteGap("pool scaled out", writers, at);
      await removePool();
      await waitForClusterMembers(SHOP_CLUSTER, { members: VOTERS }, 2 * HEALTHY_TIMEOUT_MS);
    }),
  );
});
