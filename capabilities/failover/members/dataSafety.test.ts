import { expect, test } from "vitest";
import type { MemberStatus } from "../../../api/wire/memberStatus";
import { ClusterTestHarness } from "../../../test/kit/controller/clusterHarness";

/** A ready cluster, with shop-0 as its primary, after one agent has changed its report. */
async function reporting(name: string, change: Partial<MemberStatus>): Promise<ClusterTestHarness> {
  const played = new ClusterTestHarness();
  await played.createReadyCluster();
  played.agents.members.set(name, { ...played.agents.members.get(name)!, ...change });
  await played.reconcile();
  return played;
}

test("both data-safety conditions are true with current agents and no external acknowledger", async () => {
  const played = await reporting("shop-0", {});
  expect(played.condition("AgentsPatched")?.status).toBe("True");
  expect(played.condition("OnlyVotersAcknowledge")?.status).toBe("True");
});

test("names an outdated agent and update.agent: now, and keeps the cluster ready", async () => {
  const played = await reporting("shop-0", { safetyLevel: undefined });
  expect(played.condition("AgentsPatched")).toMatchObject({
    status: "False",
    reason: "DataSafetyFixMissing",
    message: expect.stringMatching(/missing on shop-0: .* Set spec\.update\.agent: now/),
  });
  expect(played.condition("OnlyVotersAcknowledge")?.status).toBeUndefined();
  expect(played.condition("Ready")?.status).toBe("True");
});

test.each(["shop-0", "shop-1"])("names the account that %s disconnected, and the remedy", async (name) => {
  const externalAcknowledgers = [{ user: "cdc", host: "10.0.0.9", at: "2026-01-01T00:00:00.000Z" }];
  const played = await reporting(name, { externalAcknowledgers });
  expect(played.condition("OnlyVotersAcknowledge")).toMatchObject({
    status: "False",
    reason: "ExternalAcknowledger",
    message: expect.stringMatching(/account cdc from 10\.0\.0\.9 .*rpl_semi_sync_replica_enabled=OFF/),
  });
  expect(played.condition("Ready")?.status).toBe("True");
});
