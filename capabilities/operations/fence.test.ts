/** Tests the fence and unfence operations through full reconciliations. */
import { beforeEach, expect, test } from "vitest";
import type { MemberStatus } from "../../api/wire/memberStatus";
import { buildInstanceHostname } from "../../api/kinds/names";
import { readFencedInstances } from "../../api/kinds/fences";
import { ANNOTATION } from "../../api/kinds/labels";
import { SAMPLE_VOTER_NAMES } from "../../test/kit/controller/clusterHarness";
import { OperationTestHarness } from "../../test/kit/controller/operationHarness";

let harness: OperationTestHarness;

function serve(names: readonly string[] = SAMPLE_VOTER_NAMES, others: Partial<MemberStatus> = {}): void {
  harness.simulateHealthyMembers(names);
  harness.agents.updateAllMembers(others);
}

beforeEach(async () => {
  harness = new OperationTestHarness();
  await harness.createReadyCluster();
  serve();
});

const requestOperation = (
  name: string,
  type: "fence" | "unfence",
  instances: string[],
  more: object = {},
): void => harness.createOperation(name, { type, [type]: { instances }, ...more });
const fenced = (): string[] => Object.keys(readFencedInstances(harness.cluster()));
const readSentFences = (instance: string) =>
  harness.agents.intents.get(buildInstanceHostname("shop", instance, "retail"))?.at(-1)?.fenced;

/** Simulates the agent stopping mysqld. */
function confirmFence(name: string): void {
  const [fence] = readSentFences(name) ?? [];
  const off = { ready: false, mysqld: "down", role: "unknown", phase: "is fenced", fenced: fence } as const;
  harness.agents.updateMember(name, off);
}

test("fence stops mysqld and records the requester, and unfence starts it again", async () => {
  requestOperation("off", "fence", ["shop-2"]);
  await harness.reconcile();
  expect(readFencedInstances(harness.cluster())["shop-2"]).toMatchObject({ by: "MySQLOperation off" });
  await harness.reconcile();
  expect(readSentFences("shop-2")).toMatchObject([{ name: "shop-2", by: "MySQLOperation off" }]);
  expect(harness.getProgressMessage("off")).toBe("Waiting for shop-2 to stop its mysqld.");
  confirmFence("shop-2");
  await harness.reconcile();
  expect(harness.status("off").result).toBe(
    "Fenced shop-2: mysqld is stopped. To undo this, run: kubectl porpoise unfence shop-2 -n retail",
  );
  expect(harness.condition("Replicating").message).toBe(
    "Not all members are ready. shop-2: is fenced. Next step: Unfence shop-2 once you have finished working on it. Run: kubectl porpoise unfence shop-2 -n retail",
  );

  requestOperation("on", "unfence", ["shop-2"]);
  await harness.reconcile();
  expect(fenced()).toEqual([]);
  await harness.reconcile();
  expect(readSentFences("shop-2")).toBeUndefined();
  expect(harness.getProgressMessage("on")).toBe("Waiting for shop-2 to become ready (is fenced).");
  serve();
  await harness.reconcile();
  expect(harness.status("on").result).toBe("shop-2 is ready again.");
});

test("no pod is restarted while an instance is being fenced", async () => {
  harness.applySpec({ config: { innodb_page_cleaners: 2 } });
  requestOperation("off", "fence", ["shop-2"]);
  serve();
  await harness.reconcile();
  expect(fenced()).toEqual(["shop-2"]);
  await harness.reconcileTimes(2);
  expect(harness.listDeleteCalls("Pod")).toEqual([]);
});

test("does not fence the primary, even with force", async () => {
  requestOperation("off", "fence", ["shop-0"], { force: true });
  await harness.reconcileTimes(2);
  expect(harness.status("off")).toMatchObject({
    phase: "Failed",
    result: expect.stringMatching(/is the primary\. Switch over/),
  });
  expect(fenced()).toEqual([]);
});

test("does not fence an instance that is needed for quorum, unless forced", async () => {
  requestOperation("off", "fence", ["shop-1", "shop-2"]);
  await harness.reconcileTimes(2);
  confirmFence("shop-1");
  harness.agents.updateMember("shop-0", { quorum: { voters: 3, needed: 2, alive: 2 } });
  await harness.reconcileTimes(2);
  expect(harness.getProgressMessage("off")).toBe(
    "Waiting for enough healthy voters to keep quorum without shop-2.",
  );
  expect(fenced()).toEqual(["shop-1"]);
  harness.cancel("off");
  await harness.reconcile();
  expect(harness.status("off").result).toBe(
    "Cancelled after fencing 1 of 2 instances. Fenced instances stay fenced.",
  );
  requestOperation("force", "fence", ["shop-2"], { force: true });
  await harness.reconcile();
  expect(fenced()).toEqual(["shop-1", "shop-2"]);
});

test("withdraws the fence if the instance becomes the primary first", async () => {
  requestOperation("off", "fence", ["shop-2"]);
  await harness.reconcile();
  harness.electPrimary("shop-2", 2);
  await harness.reconcile();
  expect(harness.status("off").result).toBe(
    "shop-2 cannot be fenced because it is the primary. Switch over first.",
  );
  expect(fenced()).toEqual([]);
});

test("withdraws the fence if the operation times out before mysqld stops", async () => {
  requestOperation("off", "fence", ["shop-2"], { timeout: "5m" });
  await harness.reconcile();
  harness.nowMs += 300_000;
  await harness.reconcile();
  expect(harness.status("off").result).toBe(
    "Timed out after 5m while waiting for shop-2 to stop its mysqld.",
  );
  expect(fenced()).toEqual([]);
});

test("removes the fence of a deleted instance, so that a new instance does not inherit it", async () => {
  const { metadata, ...rest } = harness.cluster();
  const fence = JSON.stringify({ "shop-7": { by: "ada", since: "2026-11-21T12:00:00Z" } });
  const annotations = { ...metadata.annotations, [ANNOTATION.fenced]: fence };
  harness.kube.put({ ...rest, metadata: { ...metadata, annotations } });
  expect(fenced()).toEqual(["shop-7"]);
  await harness.reconcile();
  expect(fenced()).toEqual([]);
});
