import { expect, test } from "vitest";
import { buildInstanceHostname } from "../../../api/kinds/names";
import { ClusterTestHarness } from "../../../test/kit/controller/clusterHarness";

test.each([
  [
    "async",
    true,
    "LossyAsync",
    /^Replication is asynchronous, .* lost if shop-0 fails\. Set spec\.topology: raft/,
  ],
  ["raft", true, "LossyAsync", /^Commits remain asynchronous until /],
  ["raft", undefined, "AsExpected", /^3 of 3 voters are available/],
  ["async", undefined, "AsExpected", /^3 of 3 voters are available/],
] as const)(
  "reports the risk of data loss for topology %s when the primary reports lossy: %s",
  async (topology, lossy, reason, message) => {
    const harness = new ClusterTestHarness();
    await harness.createReadyCluster({ topology, ...(topology === "async" && { failover: { wait: "5m" } }) });
    harness.agents.updateMember("shop-0", { lossy });
    await harness.reconcile();
    const condition = harness.condition("FaultTolerant");
    expect(condition.reason).toBe(reason);
    expect(condition.message).toMatch(message);
    expect(harness.cluster().status?.commits).toBe(lossy && "lossy: asynchronous replication");
    const intentLossy = harness.agents.intents
      .get(buildInstanceHostname("shop", "shop-0", "retail"))
      ?.at(-1)?.lossy;
    expect(intentLossy).toEqual(topology === "async" ? { waitMs: 300_000 } : undefined);
  },
);
