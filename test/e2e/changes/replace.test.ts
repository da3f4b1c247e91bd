/** Follows docs/recover.md to replace a member whose node is permanently lost. */
import { describe, expect } from "vitest";
import { names } from "../../../api/kinds/names";
import { readCluster } from "../../../testkit/cluster/read";
import { leadershipOf } from "../../../testkit/faults/incident";
import { waitFor } from "../../../testkit/waits";
import { nodeDown, nodeUp } from "../../../sandbox/faults";
import { applyManifests, kubectl } from "../../../sandbox/kube";
import { NAMESPACE, SHOP, scenario, underWriters, WHOLE_MS, wholeShop } from "../shop";
import { awaitSuccess, operationManifest, readOperation } from "../operations";

/** The API server may still call the admission pod on the lost node (docs/security.md). */
const applyPatiently = (manifest: string): Promise<string> =>
  waitFor("the surviving admission pod to respond", { deadlineMs: WHOLE_MS, everyMs: 500 }, () =>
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
async function controllerTo(node: string, nodes: readonly string[]): Promise<void> {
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
  scenario("a rebuild moves the member to another node, even if the controller was on the lost node", () =>
    underWriters({}, async () => {
      const before = await wholeShop();
      const { primary } = leadershipOf(before);
      const { instance = "", node = "" } = before.pods.find((pod) => pod.instance !== primary) ?? {};
      await controllerTo(
        node,
        before.pods.map((pod) => pod.node ?? ""),
      );
      await nodeDown(node);
      try {
        // Kubernetes takes 40 s to mark a node as lost, and 10 s more to move the controller.
        await waitFor(
          `the status to report ${instance} as unresponsive`,
          { deadlineMs: WHOLE_MS, everyMs: 500 },
          async () => {
            const members = (await readCluster(SHOP))?.status?.members ?? [];
            const { silentSince } = members.find(({ name }) => name === instance) ?? {};
            return silentSince === undefined ? "silentSince is not set" : { value: silentSince };
          },
        );

        await applyPatiently(
          operationManifest("replace", { type: "rebuild", rebuild: { instances: [instance] } }),
        );
        // Only an administrator can know that the node will not return.
        const remedy = `kubectl delete pod ${names.pod(instance)} --force`;
        await waitFor(
          "the operation to report the remedy",
          { deadlineMs: WHOLE_MS, everyMs: 500 },
          async () => {
            const message = (await readOperation("replace")).status?.conditions?.[0]?.message ?? "";
            return message.includes(remedy) ? { value: message } : message;
          },
        );
        await kubectl(["-n", NAMESPACE, ...remedy.split(" ").slice(1)]);
        await awaitSuccess("replace");
        const after = await wholeShop();
        expect(after.pods.find((pod) => pod.instance === instance)?.node).not.toBe(node);
      } finally {
        await nodeUp(node);
      }
    }),
  );
});
