/** Follows docs/recover.md to replace a member whose node is permanently lost. */
import { describe, expect } from "vitest";
import { resourceNames } from "../../../../api/kinds/names";
import { readCluster } from "../../../kit/cluster/read";
import { getPrimaryAndTerm } from "../../../kit/faults/incident";
import { waitFor } from "../../../kit/waits";
import { disconnectNode, reconnectNode } from "../../../../sandbox/faults";
import { applyManifests, kubectl } from "../../../../sandbox/kube";
import {
  kubectlInNamespace,
  SHOP_CLUSTER,
  clusterTest,
  runUnderWriteLoad,
  HEALTHY_TIMEOUT_MS,
  ensureHealthyCluster,
} from "../../support/sharedCluster";
import { waitForOperationSuccess, buildOperationManifest, readOperation } from "../../support/operations";

/** The API server may still call the admission pod on the lost node (docs/security.md). */
const applyWithRetry = (manifest: string): Promise<string> =>
  waitFor("the surviving admission pod to respond", { deadlineMs: HEALTHY_TIMEOUT_MS, intervalMs: 500 }, () =>
    applyManifests(manifest).then(
      (value) => ({ value }),
      (error: unknown) => {
        if (String(error).includes("failed calling webhook")) return String(error);
        throw error;
      },
    ),
  );

const WATCHER = "deployment/pepr-porpoise-watcher";

/** Recovery must not depend on where the controller runs, so the test moves it to the node that will fail. */
async function moveControllerTo(node: string, nodes: readonly string[]): Promise<void> {
  const others = nodes.filter((name) => name !== node);
  await kubectl(["cordon", ...others]);
  try {
    await kubectl(["-n", "pepr-system", "rollout", "restart", WATCHER]);
    await kubectl(["-n", "pepr-system", "rollout", "status", WATCHER, "--timeout=180s"], {
      timeoutMs: 190_000,
    });
  } finally {
    await kubectl(["uncordon", ...others]);
  }
}

describe("permanent loss of a replica's node", () => {
  clusterTest("a rebuild moves the member to another node, even if the controller was on the lost node", () =>
    runUnderWriteLoad({}, async () => {
      const before = await ensureHealthyCluster();
      const { primary } = getPrimaryAndTerm(before);
      const { instance = "", node = "" } = before.pods.find((pod) => pod.instance !== primary) ?? {};
      await moveControllerTo(
        node,
        before.pods.map((pod) => pod.node ?? ""),
      );
      await disconnectNode(node);
      try {
        // Kubernetes takes 40 s to mark a node as lost, and 10 s more to move the controller.
        await waitFor(
          `the status to report ${instance} as unresponsive`,
          { deadlineMs: HEALTHY_TIMEOUT_MS, intervalMs: 500 },
          async () => {
            const members = (await readCluster(SHOP_CLUSTER))?.status?.members ?? [];
            const { silentSince } = members.find(({ name }) => name === instance) ?? {};
            return silentSince === undefined ? "silentSince is not set" : { value: silentSince };
          },
        );

        await applyWithRetry(
          buildOperationManifest("replace", { type: "rebuild", rebuild: { instances: [instance] } }),
        );
        // Only an administrator can know that the node will not return.
        const remedy = `kubectl delete pod ${resourceNames.pod(instance)} --force`;
        await waitFor(
          "the operation to report the remedy",
          { deadlineMs: HEALTHY_TIMEOUT_MS, intervalMs: 500 },
          async () => {
            const message = (await readOperation("replace")).status?.conditions?.[0]?.message ?? "";
            return message.includes(remedy) ? { value: message } : message;
          },
        );
        await kubectlInNamespace(...remedy.split(" ").slice(1));
        await waitForOperationSuccess("replace");
        const after = await ensureHealthyCluster();
        expect(after.pods.find((pod) => pod.instance === instance)?.node).not.toBe(node);
      } finally {
        await reconnectNode(node);
      }
    }),
  );
});
