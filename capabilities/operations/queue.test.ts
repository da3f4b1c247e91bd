/** Tests the queueing, suspension and expiry of operations. */
import { beforeEach, describe, expect, test } from "vitest";
import { rejectField } from "../../api/kinds/problem";
import { OperationTestHarness } from "../../test/kit/controller/operationHarness";

let w: OperationTestHarness;

beforeEach(async () => {
  w = new OperationTestHarness();
  await w.createReadyCluster();
});

const phase = (name: string) => w.status(name).phase;

test("the older of two operations runs first, and the other reports what it is waiting for", async () => {
  w.createOperation("b-first", { type: "switchover" });
  w.nowMs += 1_000;
  w.createOperation("a-second", { type: "switchover" });
  await w.run();
  expect([phase("b-first"), phase("a-second")]).toEqual(["Running", "Queued"]);
  expect(w.getProgressMessage("a-second")).toBe("Waiting for MySQLOperation b-first to finish.");
  expect(w.events("Queued")).toHaveLength(1);
  w.electPrimary("shop-1", 2);
  await w.run();
  expect(phase("b-first")).toBe("Succeeded");
  await w.run();
  expect(phase("a-second")).toBe("Running");
  expect(w.agents.asked).toEqual(["transfer shop-0", "transfer shop-1"]);
});

test("a running operation continues when an older operation is discovered", async () => {
  w.createOperation("late", { type: "switchover" });
  await w.run();
  w.nowMs -= 60_000;
  w.createOperation("older", { type: "switchover" });
  w.nowMs += 60_000;
  await w.run();
  expect([phase("late"), phase("older")]).toEqual(["Running", "Queued"]);
});

test("an operation with at: window waits without timing out or blocking other operations", async () => {
  w.nowMs = Date.parse("2026-11-23T12:00:00Z");
  w.applySpec({ maintenance: { windows: [{ schedule: "0 3 * * *", duration: "1h" }] } });
  w.createOperation("at-night", { type: "restart", at: "window" });
  w.nowMs += 1_000;
  w.createOperation("now", { type: "switchover" });
  await w.run();
  expect(w.getProgressMessage("at-night")).toBe(
    "Waiting for the maintenance window at 2026-11-24T03:00:00Z.",
  );
  expect([phase("at-night"), phase("now")]).toEqual(["Queued", "Running"]);
  w.electPrimary("shop-1", 2);
  await w.run();
  expect(phase("now")).toBe("Succeeded");
  w.nowMs = Date.parse("2026-11-24T03:00:10Z");
  await w.run();
  expect(phase("at-night")).toBe("Running");
  w.nowMs = Date.parse("2026-11-24T04:30:00Z");
  await w.run();
  expect(w.status("at-night").result).toMatch(/^Timed out after 1h/);
});

test("an operation that is cancelled in the queue never starts", async () => {
  w.createOperation("first", { type: "switchover" });
  w.nowMs += 1_000;
  w.createOperation("second", { type: "restart" });
  await w.run();
  w.cancel("second");
  await w.run();
  expect(w.status("second")).toMatchObject({
    phase: "Cancelled",
    result: "Cancelled before the operation started.",
  });
  expect(w.status("second").conditions?.[1]).toMatchObject({ status: "True", reason: "Cancelled" });
});

test("an operation is validated again when it starts, and fails with the validation error", async () => {
  w.rules = ({ spec }, { status }) => {
    const got = spec.rebuild?.instances.find((name) => name === status?.primary);
    const path = ["spec", "rebuild", "instances"];
    return got === undefined
      ? []
      : [rejectField(path, "is the primary", { got, remedy: "Switch over first." })];
  };
  w.createOperation("act", { type: "rebuild", rebuild: { instances: ["shop-0"] } });
  await w.run();
  expect(w.status("act")).toMatchObject({
    phase: "Failed",
    result: "spec.rebuild.instances: is the primary; got shop-0. Switch over first.",
  });
});

test("an operation waits while its cluster is paused and starts afterwards", async () => {
  w.applySpec({ paused: true });
  w.createOperation("act", { type: "switchover" });
  expect(await w.run()).toEqual({ requeueAfterMs: 10_000 });
  expect(w.getProgressMessage("act")).toBe("Waiting for cluster shop to be unpaused.");
  expect(w.agents.asked).toEqual([]);
  w.applySpec({});
  await w.run();
  expect(phase("act")).toBe("Running");
});

describe("a running operation on a paused cluster", () => {
  const PAUSED = "Waiting for cluster shop to be unpaused.";
  const FINISHING_STEP =
    "Waiting for cluster shop to be unpaused, so that a partly completed step can finish.";

  test("a cancelled restart ends immediately", async () => {
    w.createOperation("act", { type: "restart" });
    await w.run();
    w.applySpec({ paused: true });
    await w.run();
    expect(w.getProgressMessage("act")).toBe(PAUSED);
    w.cancel("act");
    await w.run();
    expect(w.status("act")).toMatchObject({
      phase: "Cancelled",
      result: "Cancelled after completing 0 of 4 steps.",
    });
  });

  test("a restart that times out does not resume when the cluster is unpaused", async () => {
    w.createOperation("act", { type: "restart", timeout: "1m" });
    await w.run();
    w.applySpec({ paused: true });
    w.nowMs += 60_000;
    await w.run();
    expect(w.status("act")).toMatchObject({
      phase: "Failed",
      result: "Timed out after 1m while waiting for cluster shop to be unpaused.",
    });
    expect(w.status("act").conditions?.[1]?.reason).toBe("TimedOut");
    const before = w.listDeleteCalls("Pod");
    w.applySpec({});
    w.syncStatefulSets();
    await w.run();
    await w.run();
    expect(w.listDeleteCalls("Pod")).toEqual(before);
  });

  test("a cancelled restart also ends immediately when the cluster's spec is invalid", async () => {
    w.createOperation("act", { type: "restart" });
    await w.run();
    w.ports = { ...w.ports, rules: () => [rejectField(["spec", "version"], "not known", { remedy: "No." })] };
    w.cancel("act");
    await w.run();
    expect(phase("act")).toBe("Cancelled");
  });

  test("a cancelled switchover, rebuild or stop keeps running if a step is partly completed", async () => {
    const emptied = { "shop-2.volume": "uid" };
    const steps = (...phases: [string, string][]) => phases.map(([name, at]) => ({ name, phase: at }));
    const partlyCompleted = {
      asked: [{ type: "switchover" }, steps(["hand over", "Running"], ["open", "Pending"]), {}],
      emptied: [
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
    w.applySpec({ paused: true });
    for (const [name, [spec, recorded, before]] of Object.entries(partlyCompleted)) {
      w.createOperation(name, { ...spec, timeout: "1m", cancel: true });
      w.kube.put({
        ...w.getOperation(name)!,
        status: { phase: "Running", steps: recorded, before },
      } as never);
    }
    w.nowMs += 60_000;
    await w.run();
    for (const name of Object.keys(partlyCompleted))
      expect([phase(name), w.getProgressMessage(name)]).toEqual(["Running", FINISHING_STEP]);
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
    w.applySpec({ paused: true });
    for (const [type, recorded] of Object.entries(betweenSteps)) {
      const before = { "shop-2.volume": "uid" };
      w.createOperation(type, { type, rebuild: { instances: ["shop-2", "shop-1"] }, cancel: true } as never);
      w.kube.put({
        ...w.getOperation(type)!,
        status: { phase: "Running", steps: recorded, before },
      } as never);
    }
    await w.run();
    for (const type of Object.keys(betweenSteps)) expect(phase(type), type).toBe("Cancelled");
    expect(w.status("rebuild").result).toBe("Cancelled after completing 2 of 4 steps.");
  });
});

test("an operation waits for a missing cluster and fails when its cluster is being deleted", async () => {
  const shop = w.cluster();
  w.kube.objects.delete("MySQLCluster retail/shop");
  w.createOperation("act", { type: "switchover" });
  await w.run();
  expect(w.getProgressMessage("act")).toBe("Waiting for cluster shop, which does not exist.");
  w.kube.put({ ...shop, metadata: { ...shop.metadata, deletionTimestamp: "2026-11-21T12:00:00Z" } });
  await w.run();
  expect(w.status("act")).toMatchObject({ phase: "Failed", result: "Cluster shop is being deleted." });
});

test("a finished operation is deleted after its ttl, with an event that records the result", async () => {
  w.createOperation("act", { type: "switchover", ttl: "10m" });
  await w.run();
  w.electPrimary("shop-1", 2);
  await w.run();
  w.nowMs += 599_000;
  await w.sweep();
  expect(w.getOperation("act")).toBeDefined();
  w.nowMs += 1_000;
  await w.sweep();
  expect(w.getOperation("act")).toBeUndefined();
  expect(w.events("Expired")[0]).toMatch(
    /^Deleted the operation because its ttl of 10m expired\. Result: Switched over from shop-0 to shop-1/,
  );
});

test("a cluster without operations makes no MySQLOperation API calls", async () => {
  w.kube.calls.length = 0;
  await w.run();
  expect(w.kube.calls.filter((call) => call.includes("MySQLOperation"))).toEqual([]);
});
