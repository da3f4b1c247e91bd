/** Drains one node after another without checking the cluster in between (docs/adr/0006). */
import { describe, expect } from "vitest";
import { resourceNames } from "../../../../api/kinds/names";
import { readInstancePods } from "../../../kit/cluster/read";
import { getPrimaryAndTerm } from "../../../kit/faults/incident";
import { waitFor } from "../../../kit/waits";
import type { WriteLoadGenerator } from "../../../kit/clients/writers";
import { drainNode, uncordonNode } from "../../../../sandbox/faults";
import { kubectl } from "../../../../sandbox/kube";
import { readFirstPrimaryChangeReason, patchClusterSpec, switchPrimaryTo } from "../../support/members";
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

/** Dry-runs an eviction. Returns the API server's error, or undefined if the eviction is allowed. */
async function tryEviction(instance: string): Promise<string | undefined> {
  const name = resourceNames.pod(instance);
  const path = `/api/v1/namespaces/${E2E_NAMESPACE}/pods/${name}/eviction`;
  const input = JSON.stringify({
    apiVersion: "policy/v1",
    kind: "Eviction",
    metadata: { name, namespace: E2E_NAMESPACE },
    deleteOptions: { dryRun: ["All"] },
  });
  return kubectl(["create", "--raw", path, "-f", "-"], { input }).then(
    () => undefined,
    (cause: unknown) => String(cause),
  );
}

const waitUntilEvictable = (instance: string): Promise<undefined> =>
  waitFor(
    `${instance} to become evictable`,
    { deadlineMs: HEALTHY_TIMEOUT_MS, intervalMs: 1_000 },
    async () => {
      const reason = await tryEviction(instance);
      return reason === undefined ? { value: undefined } : reason;
    },
  );

/** Drains the node and then uncordons it. */
async function drain(node: string, writers: WriteLoadGenerator): Promise<void> {
  try {
    // The member on the previous node may not be back yet. The disruption budget makes the drain wait.
    await drainNode(node);
    await writers.waitForCommit(Date.now(), 30_000);
  } finally {
    await uncordonNode(node);
  }
}

describe("kubectl drain under load", () => {
  clusterTest("draining every node in turn causes only switchovers and loses no row", () =>
    runUnderWriteLoad({}, async (writers) => {
      const before = await ensureHealthyCluster();
      const nodes = [...new Set(before.pods.map(({ node }) => node ?? ""))].sort();
      expect(nodes).toHaveLength(3);
      for (const node of nodes) {
        const { primary } = getPrimaryAndTerm(await readSharedClusterView());
        const isItsNode = before.pods.some((pod) => pod.instance === primary && pod.node === node);
        const at = Date.now();
        await drain(node, writers);
        checkWriteGap(isItsNode ? "primary's node drained" : "replica's node drained", writers, at);
        if (isItsNode) expect(await readFirstPrimaryChangeReason(SHOP_CLUSTER, at)).toBe("SwitchedOver");
      }
      const now = await ensureHealthyCluster();
      const uids = new Set(before.pods.map(({ uid }) => uid));
      expect(now.pods.filter(({ uid }) => uids.has(uid))).toEqual([]);
      expect(getPrimaryAndTerm(now).term).toBeGreaterThan(getPrimaryAndTerm(before).term);
      // For comparison, measure plain switchovers and a switchover while another member's node is drained.
      for (const drained of [false, false, true]) {
        const view = await ensureHealthyCluster();
        const { primary } = getPrimaryAndTerm(view);
        const [next, other] = view.pods.filter(({ instance }) => instance !== primary);
        const at = Date.now();
        const ended = drained ? drain(other?.node ?? "", writers) : undefined;
        await Promise.all([ended, switchPrimaryTo(SHOP_CLUSTER, next?.instance ?? "")]);
        await writers.waitForCommit(Date.now(), 30_000);
        checkWriteGap(
          `switchover ${drained ? "while another node is drained" : "after the drains"}`,
          writers,
          at,
        );
      }
    }),
  );

  clusterTest("no second voter is evicted while one is down, even if its pod does not exist", async () => {
    const { primary } = getPrimaryAndTerm(await ensureHealthyCluster());
    const others = ["shop-0", "shop-1", "shop-2"].filter((name) => name !== primary);
    const [gone = "", left = ""] = others;
    await waitUntilEvictable(gone);
    await patchClusterSpec(SHOP_CLUSTER, { paused: true });
    try {
      // Remove the pod so that nothing recreates it, as with an exhausted quota.
      await kubectlInNamespace("scale", "statefulset", gone, "--replicas=0");
      await waitFor(`the pod of ${gone} to be deleted`, { deadlineMs: 60_000, intervalMs: 500 }, async () => {
        const found = (await readInstancePods(SHOP_CLUSTER)).some(({ instance }) => instance === gone);
        return found ? "the pod still exists" : { value: undefined };
      });
      for (const instance of [left, primary])
        await waitFor(`${instance} not to be evicted`, { deadlineMs: 60_000, intervalMs: 500 }, async () => {
          const reason = await tryEviction(instance);
          return reason?.includes("disruption budget") ? { value: undefined } : `response: ${reason}`;
        });
    } finally {
      await kubectlInNamespace("scale", "statefulset", gone, "--replicas=1");
      await patchClusterSpec(SHOP_CLUSTER, { paused: null });
    }
    await ensureHealthyCluster();
    await waitUntilEvictable(left);
  });
});
