/** `spec.readOnly` takes effect when the primary changes, so the controller requests a switchover. */
import { beforeEach, expect, test } from "vitest";
import { ClusterTestHarness, SAMPLE_VOTER_NAMES } from "../../../test/kit/controller/clusterHarness";

let w: ClusterTestHarness;
beforeEach(() => {
  w = new ClusterTestHarness();
});

test("spec.readOnly is applied by a switchover without restarts, and is shown in the status", async () => {
  await w.createReadyCluster();
  w.applySpec({ readOnly: true });
  w.simulateHealthyMembers(SAMPLE_VOTER_NAMES, { refusesWrites: false });
  await w.run();
  await w.run();
  expect(new Set(w.agents.asked)).toEqual(new Set(["transfer shop-0"]));
  expect([...w.agents.intents.values()].map((all) => all.at(-1)?.readOnly)).toEqual([true, true, true]);
  w.simulateHealthyMembers(["shop-1", "shop-0", "shop-2"], { refusesWrites: true });
  await w.run();
  expect(w.cluster().status?.phase).toBe("ReadOnly");
  expect(w.condition("Available")).toEqual({
    status: "False",
    reason: "ReadOnly",
    message:
      "shop-1 is the primary in term 1. It serves reads and rejects client writes. Set spec.readOnly: false to allow writes.",
  });
  w.applySpec({ readOnly: false });
  w.simulateHealthyMembers(["shop-1", "shop-0", "shop-2"], { refusesWrites: true });
  await w.run();
  expect(w.agents.asked.at(-1)).toBe("transfer shop-1");
  w.simulateHealthyMembers(SAMPLE_VOTER_NAMES, { refusesWrites: false });
  await w.run();
  expect(w.cluster().status?.phase).toBe("Ready");
  expect(w.listDeleteCalls("Pod")).toEqual([]);
});

test("spec.readOnly restarts a single instance, unless its agent does not support the setting", async () => {
  await w.createReadyCluster({ instances: 1 }, ["shop-0"]);
  w.applySpec({ instances: 1, readOnly: true });
  w.simulateHealthyMembers(["shop-0"]);
  await w.run();
  expect(w.listDeleteCalls("Pod")).toEqual([]);
  w.simulateHealthyMembers(["shop-0"], { refusesWrites: false });
  await w.run();
  expect(w.listDeleteCalls("Pod")).toEqual(["delete Pod retail/shop-0-0"]);
});
