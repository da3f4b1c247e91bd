/** Tests the Available condition of a cluster that refuses logins because its accounts were copied. */
import { expect, test } from "vitest";
import { ClusterTestHarness } from "../../../test/kit/controller/clusterHarness";
import { addRemoteCluster } from "../../../test/kit/controller/remoteSites";

test.each([
  ["a replica cluster", "0s", "follows", /error 2013.*at their first contact\.$/],
  ["a delayed replica cluster", "1h", "follows", /at their first contact\..*up to 1h longer/],
  ["a promoted cluster", "0s", "writes", /DELETE FROM porpoise\.account/],
])(
  "%s is not Available while it refuses logins, and says when that ends",
  async (_, delay, phase, message) => {
    const harness = new ClusterTestHarness();
    await harness.createReadyCluster({ trustedNamespaces: ["east"] });
    addRemoteCluster(harness);
    const site = { phase, epoch: 0, writer: "a", isCurrent: true };
    harness.agents.updateMember("shop-0", { site, hasCopiedAccounts: true });
    await harness.reconcileSpec({
      ...harness.cluster().spec,
      replicaOf: { cluster: "shop", namespace: "east", delay },
    });
    expect(harness.condition("Available")).toMatchObject({
      status: "False",
      reason: "CopiedAccounts",
      message: expect.stringMatching(message),
    });
    harness.agents.updateMember("shop-0", { hasCopiedAccounts: undefined });
    await harness.reconcile();
    expect(harness.condition("Available").status).toBe("True");
  },
);
