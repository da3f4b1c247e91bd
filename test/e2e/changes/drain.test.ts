/** Drains one node after another without checking the cluster in between (docs/adr/0006). */
import { describe, expect } from "vitest";
import { names } from "../../../api/kinds/names";
import { readPods } from "../../../testkit/cluster/read";
import { leadershipOf } from "../../../testkit/faults/incident";
import { waitFor } from "../../../testkit/waits";
import type { Writers } from "../../../testkit/clients/writers";
import { drainNode, uncordonNode } from "../../../sandbox/faults";
import { kubectl } from "../../../sandbox/kube";
import { firstTakeover, patchSpec, switchTo } from "../members";
import { lookAt, NAMESPACE, SHOP, scenario, underWriters, WHOLE_MS, wholeShop } from "../shop";
import { noteGap } from "../silence";

/** Dry-runs an eviction. Returns the API server's error, or undefined if the eviction is allowed. */
async function refusal(instance: string): Promise<string | undefined> {
  const name = names.pod(instance);
  const path = `/api/v1/namespaces/${NAMESPACE}/pods/${name}/eviction`;
  const input = JSON.stringify({
    apiVersion: "policy/v1",
    kind: "Eviction",
    metadata: { name, namespace: NAMESPACE },
    deleteOptions: { dryRun: ["All"] },
  });
  return kubectl(["create", "--raw", path, "-f", "-"], { input }).then(
    () => undefined,
    (cause: unknown) => String(cause),
  );
}

const mayGo = (instance: string): Promise<undefined> =>
  waitFor(`${instance} to become evictable`, { deadlineMs: WHOLE_MS, everyMs: 1_000 }, async () => {
    const why = await refusal(instance);
    return why === undefined ? { value: undefined } : why;
  });

/** Drains the node and then uncordons it. */
async function drain(node: string, writers: Writers): Promise<void> {
  try {
    // The member on the previous node may not be back yet. The disruption budget makes the drain wait.
    await drainNode(node);
    await writers.awaitOk(Date.now(), 30_000);
  } finally {
    await uncordonNode(node);
  }
}

describe("kubectl drain under load", () => {
  scenario("draining every node in turn causes only switchovers and loses no row", () =>
    underWriters({}, async (writers) => {
      const before = await wholeShop();
      const nodes = [...new Set(before.pods.map(({ node }) => node ?? ""))].sort();
      expect(nodes).toHaveLength(3);
      for (const node of nodes) {
        const { primary } = leadershipOf(await lookAt());
        const isItsNode = before.pods.some((pod) => pod.instance === primary && pod.node === node);
        const at = Date.now();
        await drain(node, writers);
        noteGap(isItsNode ? "primary's node drained" : "replica's node drained", writers, at);
        if (isItsNode) expect(await firstTakeover(SHOP, at)).toBe("SwitchedOver");
      }
      const now = await wholeShop();
      const uids = new Set(before.pods.map(({ uid }) => uid));
      expect(now.pods.filter(({ uid }) => uids.has(uid))).toEqual([]);
      expect(leadershipOf(now).term).toBeGreaterThan(leadershipOf(before).term);
      // For comparison, measure plain switchovers and a switchover while another member's node is drained.
      for (const drained of [false, false, true]) {
        const view = await wholeShop();
        const { primary } = leadershipOf(view);
        const [next, other] = view.pods.filter(({ instance }) => instance !== primary);
        const at = Date.now();
        const ended = drained ? drain(other?.node ?? "", writers) : undefined;
        await Promise.all([ended, switchTo(SHOP, next?.instance ?? "")]);
        await writers.awaitOk(Date.now(), 30_000);
        noteGap(`switchover ${drained ? "while another node is drained" : "after the drains"}`, writers, at);
      }
    }),
  );

  scenario("no second voter is evicted while one is down, even if its pod does not exist", async () => {
    const { primary } = leadershipOf(await wholeShop());
    const others = ["shop-0", "shop-1", "shop-2"].filter((name) => name !== primary);
    const [gone = "", left = ""] = others;
    await mayGo(gone);
    await patchSpec(SHOP, { paused: true });
    try {
      // Remove the pod so that nothing recreates it, as with an exhausted quota.
      await kubectl(["-n", NAMESPACE, "scale", "statefulset", gone, "--replicas=0"]);
      await waitFor(`the pod of ${gone} to be deleted`, { deadlineMs: 60_000, everyMs: 500 }, async () => {
        const found = (await readPods(SHOP)).some(({ instance }) => instance === gone);
        return found ? "the pod still exists" : { value: undefined };
      });
      for (const instance of [left, primary])
        await waitFor(`${instance} not to be evicted`, { deadlineMs: 60_000, everyMs: 500 }, async () => {
          const why = await refusal(instance);
          return why?.includes("disruption budget") ? { value: undefined } : `response: ${why}`;
        });
    } finally {
      await kubectl(["-n", NAMESPACE, "scale", "statefulset", gone, "--replicas=1"]);
      await patchSpec(SHOP, { paused: null });
    }
    await wholeShop();
    await mayGo(left);
  });
});
