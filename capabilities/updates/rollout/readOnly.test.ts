/** `spec.readOnly` takes effect when the primary changes, so the controller requests a switchover. */
import { beforeEach, expect, test } from "vitest";
import { ClusterTestHarness, SAMPLE_VOTER_NAMES } from "../../../test/kit/controller/clusterHarness";

let harness: ClusterTestHarness;
beforeEach(() => {
  harness = new ClusterTestHarness();
});

test("spec.readOnly is applied by a switchover without restarts, and is shown in the status", async () => {
  await harness.createReadyCluster();
  harness.applySpec({ readOnly: true });
  harness.simulateHealthyMembers(SAMPLE_VOTER_NAMES, { refusesWrites: false });
  await harness.reconcileTimes(2);
  expect(new Set(harness.agents.requests)).toEqual(new Set(["transfer shop-0"]));
  expect([...harness.agents.intents.values()].map((all) => all.at(-1)?.readOnly)).toEqual([true, true, true]);
  harness.simulateHealthyMembers(["shop-1", "shop-0", "shop-2"], { refusesWrites: true });
  await harness.reconcile();
  expect(harness.cluster().status?.phase).toBe("ReadOnly");
  expect(harness.condition("Available")).toEqual({
    status: "False",
    reason: "ReadOnly",
    message:
      "shop-1 is the primary in term 1. It serves reads and rejects client writes. Set spec.readOnly: false to allow writes.",
  });
  harness.applySpec({ readOnly: false });
  harness.simulateHealthyMembers(["shop-1", "shop-0", "shop-2"], { refusesWrites: true });
  await harness.reconcile();
  expect(harness.agents.requests.at(-1)).toBe("transfer shop-1");
  harness.simulateHealthyMembers(SAMPLE_VOTER_NAMES, { refusesWrites: false });
  await harness.reconcile();
  expect(harness.cluster().status?.phase).toBe("Ready");
  expect(harness.listDeleteCalls("Pod")).toEqual([]);
});

test("spec.readOnly restarts a single instance, unless its agent does not support the setting", async () => {
  await harness.createReadyCluster({ instances: 1 }, ["shop-0"]);
  harness.applySpec({ instances: 1, readOnly: true });
  harness.simulateHealthyMembers(["shop-0"]);
  await harness.reconcile();
  expect(harness.listDeleteCalls("Pod")).toEqual([]);
  harness.simulateHealthyMembers(["shop-0"], { refusesWrites: false });
  await harness.reconcile();
  expect(harness.listDeleteCalls("Pod")).toEqual(["delete Pod retail/shop-0-0"]);
});
