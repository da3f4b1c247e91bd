/** Tests tenant isolation: an operation can do only what its cluster allows, even with a forged status. */
import { beforeEach, describe, expect, test } from "vitest";
import { SAMPLE_VOTER_NAMES } from "../../test/kit/controller/clusterHarness";
import { takeRoundRobinByNamespace } from "../core/records/roundRobin";
import { OperationTestHarness } from "../../test/kit/controller/operationHarness";

let harness: OperationTestHarness;
let calls: string[];

beforeEach(async () => {
  harness = new OperationTestHarness();
  await harness.createReadyCluster();
  for (const name of SAMPLE_VOTER_NAMES) {
    const metadata = { name: `data-${name}-0`, namespace: "retail", uid: `volume-${name}` };
    harness.kube.put({ apiVersion: "v1", kind: "PersistentVolumeClaim", metadata });
  }
  calls = [];
  const { kube } = harness.dependencies;
  harness.dependencies = {
    ...harness.dependencies,
    kube: new Proxy(kube, {
      get(target, name) {
        const value: unknown = Reflect.get(target, name);
        if (typeof value !== "function") return value;
        return (...args: unknown[]) => {
          calls.push(`${String(name)} ${(args[0] as { kind?: string } | undefined)?.kind ?? ""}`);
          return (value as (...all: unknown[]) => unknown).apply(target, args);
        };
      },
    }),
  };
});

const steps = (...names: string[]) => names.map((name) => ({ name, phase: "Pending" as const }));
const RUNNING = { phase: "Running", steps: steps("set spec.stopped: true", "pods go") } as const;
const allowNamespaces = (...allowedNamespaces: string[]) => {
  harness.applySpec({ allowedNamespaces });
  harness.simulateHealthyMembers();
};
const NOT_ALLOWED =
  "spec.clusterNamespace: retail/shop does not allow namespace sales. Add sales to spec.allowedNamespaces of retail/shop.";

describe("an operation in another namespace", () => {
  test("is not executed just because its status says Running", async () => {
    harness.createOperation("act", { type: "stop", timeout: "30d" }, "sales");
    harness.forgeStatus("act", RUNNING, "sales");
    await harness.reconcileTimes(2);
    expect(harness.cluster().spec.stopped ?? false).toBe(false);
    expect(harness.cluster().status?.phase).toBe("Ready");
  });

  test("runs only while the cluster allows its namespace", async () => {
    allowNamespaces("sales");
    harness.createOperation("act", { type: "restart" }, "sales");
    await harness.reconcile();
    expect(harness.status("act", "sales").phase).toBe("Running");
    allowNamespaces();
    const before = harness.listDeleteCalls("Pod");
    harness.syncStatefulSets();
    await harness.reconcileTimes(3);
    expect(harness.listDeleteCalls("Pod")).toEqual(before);
    await harness.sweep();
    expect(harness.status("act", "sales")).toMatchObject({ phase: "Failed", result: NOT_ALLOWED });
  });

  test("cannot choose the image without trust, even if its status says that it is running", async () => {
    allowNamespaces("sales");
    harness.createOperation(
      "act",
      { type: "upgrade", upgrade: { version: "9.7.5", image: "sales/mysql:9.7.5" } },
      "sales",
    );
    harness.forgeStatus("act", { phase: "Running" }, "sales");
    await harness.reconcile();
    expect(harness.status("act", "sales").result).toContain("add sales to trustedNamespaces of retail/shop");
    expect(harness.cluster().spec.image).toBeUndefined();
  });

  test("causes no API calls and does not delay the cluster's own operations if it is not allowed", async () => {
    await harness.reconcile(); // Lets the controller observe the volumes that were added in the setup.
    calls = [];
    await harness.reconcile();
    const alone = calls.length;
    for (let i = 0; i < 3_000; i++) harness.createOperation(`act-${i}`, { type: "stop" }, "sales");
    calls = [];
    await harness.reconcile();
    expect(calls).toHaveLength(alone);
    harness.nowMs += 1_000;
    harness.createOperation("own", { type: "switchover" });
    await harness.reconcile();
    expect(harness.status("own").phase).toBe("Running");
    expect(harness.agents.requests).toEqual(["transfer shop-0"]);
  });

  test("is rejected in a bounded batch per sweep, without triggering a reconciliation of the cluster", async () => {
    for (let i = 0; i < 50; i++) harness.createOperation(`act-${i}`, { type: "stop" }, "sales");
    harness.createOperation("one", { type: "stop" }, "web");
    harness.createOperation("own", { type: "switchover" });
    harness.restartController();
    expect(await harness.sweep()).toEqual(["retail/shop"]);
    const refused = harness.kube.all("MySQLOperation").filter((one) => "status" in one);
    expect(refused).toHaveLength(20);
    expect(harness.status("one", "web").phase).toBe("Failed");
    expect(harness.status("act-0", "sales")).toMatchObject({ phase: "Failed", result: NOT_ALLOWED });
    harness.kube.objects.delete("MySQLOperation retail/own");
    harness.restartController();
    expect(await harness.sweep()).toEqual([]);
  });

  test("fails with an explanation if its cluster does not exist", async () => {
    harness.kube.objects.delete("MySQLCluster retail/shop");
    harness.createOperation("act", { type: "stop" }, "sales");
    await harness.sweep();
    expect(harness.status("act", "sales").result).toBe(
      "spec.clusterNamespace: cluster retail/shop does not exist. Create it first, with sales in spec.allowedNamespaces.",
    );
  });
});

describe("a forged rebuild status", () => {
  const claims = () => harness.kube.all("PersistentVolumeClaim").length;
  const rebuild = (instance: string) => ({ type: "rebuild", rebuild: { instances: [instance] } }) as const;
  const record = (instance: string) => ({
    phase: "Running" as const,
    steps: steps(`empty ${instance}`, `clone ${instance}`),
    before: { [`${instance}.volume`]: `volume-${instance}`, [`${instance}.member`]: "" },
  });

  test("does not delete the primary's volume", async () => {
    harness.createOperation("act", rebuild("shop-0"));
    harness.forgeStatus("act", record("shop-0"));
    await harness.reconcile();
    expect(claims()).toBe(3);
    expect(harness.status("act")).toMatchObject({
      phase: "Failed",
      result: "shop-0 cannot be rebuilt because it is the primary. Switch over first.",
    });
  });

  test("does not delete the last copy of the data", async () => {
    for (const name of ["shop-0", "shop-1"]) harness.agents.members.delete(name);
    harness.createOperation("act", rebuild("shop-2"));
    harness.forgeStatus("act", record("shop-2"));
    await harness.reconcile();
    expect(claims()).toBe(3);
    expect(harness.getProgressMessage("act")).toBe("Waiting for a primary.");
  });

  test("does not delete the volume of an instance that is needed for quorum", async () => {
    const quorum = { voters: 3, needed: 2, alive: 2 };
    harness.agents.updateMember("shop-0", { quorum });
    harness.agents.members.delete("shop-1");
    harness.createOperation("act", { ...rebuild("shop-2"), force: true });
    harness.forgeStatus("act", record("shop-2"));
    await harness.reconcile();
    expect(claims()).toBe(3);
    expect(harness.getProgressMessage("act")).toBe(
      "Waiting for enough healthy voters to keep quorum without shop-2. Repair shop-1 first.",
    );
  });

  test("deletes no volume when the operation is cancelled", async () => {
    harness.createOperation("act", { ...rebuild("shop-2"), cancel: true });
    harness.forgeStatus("act", record("shop-2"));
    await harness.reconcile();
    expect(claims()).toBe(3);
    expect(harness.status("act").phase).toBe("Cancelled");
  });

  test("does not delete the primary's pod even if its volume is marked for deletion", async () => {
    const [claim, pod] = [
      harness.kube.find("PersistentVolumeClaim retail/data-shop-0-0")!,
      harness.kube.find("Pod retail/shop-0-0")!,
    ];
    const deletionTimestamp = "2026-11-21T12:00:00Z";
    harness.kube.update(claim, { metadata: { deletionTimestamp } });
    harness.createOperation("act", rebuild("shop-0"));
    harness.forgeStatus("act", {
      ...record("shop-0"),
      before: { ...record("shop-0").before, "shop-0.pod": pod.metadata.uid! },
    });
    await harness.reconcile();
    expect(harness.listDeleteCalls("Pod")).toEqual([]);
    expect(harness.getProgressMessage("act")).toBe(
      "Waiting for manual intervention: shop-0 cannot be rebuilt because it is the primary. Switch over first.",
    );
  });
});

test("an operation's timeout is capped at seven days", async () => {
  harness.agents.members.clear();
  harness.createOperation("act", { type: "switchover", timeout: "999999d" });
  harness.nowMs += 7 * 86_400_000 - 2_000;
  await harness.reconcile();
  expect(harness.status("act").phase).toBe("Queued");
  harness.nowMs += 1_000;
  await harness.reconcile();
  expect(harness.status("act").result).toBe(
    "Timed out after 7d while waiting for a primary. The operation never started.",
  );
});

test("with a long queue, only the running operation and the oldest ones are read", async () => {
  harness.createOperation("runs", { type: "switchover" });
  await harness.reconcile();
  harness.nowMs -= 60_000;
  for (let i = 0; i < 500; i++) harness.createOperation(`older-${i}`, { type: "restart" });
  harness.nowMs += 60_000;
  calls = [];
  await harness.reconcile();
  expect(harness.status("runs").phase).toBe("Running");
  expect(calls.filter((call) => call === "get MySQLOperation").length).toBeLessThanOrEqual(50);
  harness.electPrimary("shop-1", 2);
  await harness.reconcile();
  expect(harness.status("runs").phase).toBe("Succeeded");
});

test("operations are selected round-robin across namespaces", () => {
  const of = (namespace: string, ...names: string[]) =>
    names.map((name) => ({ metadata: { name, namespace } }));
  const names = (limit: number) =>
    takeRoundRobinByNamespace([...of("a", "1", "2", "3", "4"), ...of("b", "5"), ...of("c", "6", "7")], limit)
      .map(({ metadata }) => metadata.name)
      .join("");
  expect([names(3), names(5), names(100)]).toEqual(["156", "15627", "1562734"]);
});
