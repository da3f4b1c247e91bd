/** Tests the queueing, suspension and expiry of operations. */
import { beforeEach, describe, expect, test } from "vitest";
import { rejectField } from "../../api/kinds/problem";
import { OperationTestHarness } from "../../test/kit/controller/operationHarness";

let harness: OperationTestHarness;

beforeEach(async () => {
  harness = new OperationTestHarness();
  await harness.createReadyCluster();
});

const phase = (name: string) => harness.status(name).phase;

test("the older of two operations runs first, and the other reports what it is waiting for", async () => {
  harness.createOperation("b-first", { type: "switchover" });
  harness.nowMs += 1_000;
  harness.createOperation("a-second", { type: "switchover" });
  await harness.reconcile();
  expect([phase("b-first"), phase("a-second")]).toEqual(["Running", "Queued"]);
  expect(harness.getProgressMessage("a-second")).toBe(
    "Waiting for MySQLOperation b-first to finish (to cancel it, set its spec.cancel: true).",
  );
  expect(harness.events("Queued")).toHaveLength(1);
  harness.electPrimary("shop-1", 2);
  await harness.reconcile();
  expect(phase("b-first")).toBe("Succeeded");
  await harness.reconcile();
  expect(phase("a-second")).toBe("Running");
  expect(harness.agents.requests).toEqual(["transfer shop-0", "transfer shop-1"]);
});

test("a running operation continues when an older operation is discovered", async () => {
  harness.createOperation("late", { type: "switchover" });
  await harness.reconcile();
  harness.nowMs -= 60_000;
  harness.createOperation("older", { type: "switchover" });
  harness.nowMs += 60_000;
  await harness.reconcile();
  expect([phase("late"), phase("older")]).toEqual(["Running", "Queued"]);
});

test("an operation with at: window waits without timing out or blocking other operations", async () => {
  harness.nowMs = Date.parse("2026-11-23T12:00:00Z");
  harness.applySpec({ maintenance: { windows: [{ schedule: "0 3 * * *", duration: "1h" }] } });
  harness.createOperation("at-night", { type: "restart", at: "window" });
  harness.nowMs += 1_000;
  harness.createOperation("now", { type: "switchover" });
  await harness.reconcile();
  expect(harness.getProgressMessage("at-night")).toBe(
    "Waiting for the maintenance window at 2026-11-24T03:00:00Z.",
  );
  expect([phase("at-night"), phase("now")]).toEqual(["Queued", "Running"]);
  harness.electPrimary("shop-1", 2);
  await harness.reconcile();
  expect(phase("now")).toBe("Succeeded");
  harness.nowMs = Date.parse("2026-11-24T03:00:10Z");
  await harness.reconcile();
  expect(phase("at-night")).toBe("Running");
  harness.nowMs = Date.parse("2026-11-24T04:30:00Z");
  await harness.reconcile();
  expect(harness.status("at-night").result).toMatch(/^Timed out after 1h/);
});

test("an operation that is cancelled in the queue never starts", async () => {
  harness.createOperation("first", { type: "switchover" });
  harness.nowMs += 1_000;
  harness.createOperation("second", { type: "restart" });
  await harness.reconcile();
  harness.cancel("second");
  await harness.reconcile();
  expect(harness.status("second")).toMatchObject({
    phase: "Cancelled",
    result: "Cancelled before the operation started.",
  });
  expect(harness.status("second").conditions?.[1]).toMatchObject({ status: "True", reason: "Cancelled" });
});

test("an operation is validated again when it starts, and fails with the validation error", async () => {
  harness.validator = ({ spec }, { status }) => {
    const got = spec.rebuild?.instances.find((name) => name === status?.primary);
    const path = ["spec", "rebuild", "instances"];
    return got === undefined
      ? []
      : [rejectField(path, "is the primary", { got, remedy: "Switch over first." })];
  };
  harness.createOperation("act", { type: "rebuild", rebuild: { instances: ["shop-0"] } });
  await harness.reconcile();
  expect(harness.status("act")).toMatchObject({
    phase: "Failed",
    result: "spec.rebuild.instances: is the primary; got shop-0. Switch over first.",
  });
});

test("an operation waits while its cluster is paused and starts afterwards", async () => {
  harness.applySpec({ paused: true });
  harness.createOperation("act", { type: "switchover" });
  expect(await harness.reconcile()).toEqual({ requeueAfterMs: 10_000 });
  expect(harness.getProgressMessage("act")).toBe("Waiting for cluster shop to be unpaused.");
  expect(harness.agents.requests).toEqual([]);
  await harness.reconcileSpec({});
  expect(phase("act")).toBe("Running");
});

describe("a running operation on a paused cluster", () => {
  const PAUSED = "Waiting for cluster shop to be unpaused.";
  const FINISHING_STEP =
    "Waiting for cluster shop to be unpaused, so that a partly completed step can finish.";

  test("a cancelled restart ends immediately", async () => {
    harness.createOperation("act", { type: "restart" });
    await harness.reconcile();
    await harness.reconcileSpec({ paused: true });
    expect(harness.getProgressMessage("act")).toBe(PAUSED);
    harness.cancel("act");
    await harness.reconcile();
    expect(harness.status("act")).toMatchObject({
      phase: "Cancelled",
      result: "Cancelled after completing 0 of 4 steps.",
    });
  });

  test("a restart that times out does not resume when the cluster is unpaused", async () => {
    harness.createOperation("act", { type: "restart", timeout: "1m" });
    await harness.reconcile();
    harness.applySpec({ paused: true });
    harness.nowMs += 60_000;
    await harness.reconcile();
    expect(harness.status("act")).toMatchObject({
      phase: "Failed",
      result: "Timed out after 1m while waiting for cluster shop to be unpaused.",
    });
    expect(harness.status("act").conditions?.[1]?.reason).toBe("TimedOut");
    const before = harness.listDeleteCalls("Pod");
    harness.applySpec({});
    harness.syncStatefulSets();
    await harness.reconcileTimes(2);
    expect(harness.listDeleteCalls("Pod")).toEqual(before);
  });

  test("a cancelled restart also ends immediately when the cluster's spec is invalid", async () => {
    harness.createOperation("act", { type: "restart" });
    await harness.reconcile();
    harness.dependencies = {
      ...harness.dependencies,
      validate: () => [rejectField(["spec", "version"], "not known", { remedy: "No." })],
    };
    harness.cancel("act");
    await harness.reconcile();
    expect(phase("act")).toBe("Cancelled");
  });

  test("a cancelled switchover, rebuild or stop keeps running if a step is partly completed", async () => {
    const emptied = { "shop-2.volume": "uid" };
    const steps = (...phases: [string, string][]) => phases.map(([name, at]) => ({ name, phase: at }));
    const partlyCompleted = {
      requests: [{ type: "switchover" }, steps(["hand over", "Running"], ["open", "Pending"]), {}],
      wasEmptied: [
        { type: "rebuild", rebuild: { instances: ["shop-2"] } },
        steps(["empty shop-2", "Succeeded"], ["clone shop-2", "Running"]),
        emptied,
      ],
      written: [
        { type: "stop" },
        steps(["set spec.stopped: true", "Running"], ["pods go", "Pending"]),
        { stopped: "false" },
      ],
    } as const;
    harness.applySpec({ paused: true });
    for (const [name, [spec, recorded, before]] of Object.entries(partlyCompleted)) {
      harness.createOperation(name, { ...spec, timeout: "1m", cancel: true });
      harness.kube.putStatus(harness.getOperation(name)!, { phase: "Running", steps: recorded, before });
    }
    harness.nowMs += 60_000;
    await harness.reconcile();
    for (const name of Object.keys(partlyCompleted))
      expect([phase(name), harness.getProgressMessage(name)]).toEqual(["Running", FINISHING_STEP]);
  });

  test("a cancelled operation ends if no step is partly completed", async () => {
    const steps = (...names: string[]) => names.map((name) => ({ name, phase: "Pending" }));
    const betweenSteps = {
      switchover: steps("hand over", "open"),
      rebuild: [
        { name: "empty shop-2", phase: "Succeeded" },
        { name: "clone shop-2", phase: "Succeeded" },
        ...steps("empty shop-1", "clone shop-1"),
      ],
      stop: steps("set spec.stopped: true", "pods go"),
    };
    harness.applySpec({ paused: true });
    for (const [type, recorded] of Object.entries(betweenSteps)) {
      const before = { "shop-2.volume": "uid" };
      const rebuild = { instances: ["shop-2", "shop-1"] };
      harness.createOperation(type, { type, rebuild, cancel: true } as never);
      harness.kube.putStatus(harness.getOperation(type)!, { phase: "Running", steps: recorded, before });
    }
    await harness.reconcile();
    for (const type of Object.keys(betweenSteps)) expect(phase(type), type).toBe("Cancelled");
    expect(harness.status("rebuild").result).toBe("Cancelled after completing 2 of 4 steps.");
  });
});

test("an operation waits for a missing cluster and fails when its cluster is being deleted", async () => {
  const shop = harness.cluster();
  harness.kube.objects.delete("MySQLCluster retail/shop");
  harness.createOperation("act", { type: "switchover" });
  await harness.reconcile();
  expect(harness.getProgressMessage("act")).toBe("Waiting for cluster shop, which does not exist.");
  harness.kube.update(shop, { metadata: { deletionTimestamp: "2026-11-21T12:00:00Z" } });
  await harness.reconcile();
  expect(harness.status("act")).toMatchObject({ phase: "Failed", result: "Cluster shop is being deleted." });
});

test("a finished operation is deleted after its ttl, with an event that records the result", async () => {
  harness.createOperation("act", { type: "switchover", ttl: "10m" });
  await harness.reconcile();
  harness.electPrimary("shop-1", 2);
  await harness.reconcile();
  harness.nowMs += 599_000;
  await harness.sweep();
  expect(harness.getOperation("act")).toBeDefined();
  harness.nowMs += 1_000;
  await harness.sweep();
  expect(harness.getOperation("act")).toBeUndefined();
  expect(harness.events("Expired")[0]).toMatch(
    /^Deleted the operation because its ttl of 10m expired\. Result: Switched over from shop-0 to shop-1/,
  );
});

test("a cluster without operations makes no MySQLOperation API calls", async () => {
  harness.kube.calls.length = 0;
  await harness.reconcile();
  expect(harness.kube.calls.filter((call) => call.includes("MySQLOperation"))).toEqual([]);
});
