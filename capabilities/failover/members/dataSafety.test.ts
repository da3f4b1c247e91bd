import { expect, test } from "vitest";
import type { MemberStatus } from "../../../api/wire/memberStatus";
import { ClusterTestHarness } from "../../../test/kit/controller/clusterHarness";

/** A ready cluster, with shop-0 as its primary, after one agent has changed its report. */
async function reporting(name: string, change: Partial<MemberStatus>): Promise<ClusterTestHarness> {
  const harness = new ClusterTestHarness();
  await harness.createReadyCluster();
  harness.agents.updateMember(name, change);
  await harness.reconcile();
  return harness;
}

test("both data-safety conditions are true with current agents and no external acknowledger", async () => {
  const harness = await reporting("shop-0", {});
  expect(harness.condition("AgentsPatched")?.status).toBe("True");
  expect(harness.condition("OnlyVotersAcknowledge")?.status).toBe("True");
});

test("names an outdated agent and its risks, and keeps the cluster ready", async () => {
  const harness = await reporting("shop-0", { safetyLevel: 4 });
  expect(harness.condition("AgentsPatched")).toMatchObject({
    status: "False",
    reason: "DataSafetyFixMissing",
    message: expect.stringMatching(/missing on shop-0: .*waits for a grant/),
  });
  expect(harness.condition("Ready")?.status).toBe("True");
});

test.each(["shop-0", "shop-1"])("names the account that %s disconnected, and the remedy", async (name) => {
  const externalAcknowledgers = [{ user: "cdc", host: "10.0.0.9", at: "2026-01-01T00:00:00.000Z" }];
  const harness = await reporting(name, { externalAcknowledgers });
  expect(harness.condition("OnlyVotersAcknowledge")).toMatchObject({
    status: "False",
    reason: "ExternalAcknowledger",
    message: expect.stringMatching(/account cdc from 10\.0\.0\.9 .*rpl_semi_sync_replica_enabled=OFF/),
  });
  expect(harness.condition("Ready")?.status).toBe("True");
});
