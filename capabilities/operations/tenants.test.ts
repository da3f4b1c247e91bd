/** Tests tenant isolation: an operation can do only what its cluster allows, even with a forged status. */
import { beforeEach, describe, expect, test } from "vitest";
import { SAMPLE_VOTER_NAMES } from "../../test/kit/controller/clusterHarness";
import { takeRoundRobinByNamespace } from "../core/records/roundRobin";
import { OperationTestHarness } from "../../test/kit/controller/operationHarness";

let w: OperationTestHarness;
let calls: string[];

beforeEach(async () => {
  w = new OperationTestHarness();
  await w.createReadyCluster();
  for (const name of SAMPLE_VOTER_NAMES) {
    const metadata = { name: `data-${name}-0`, namespace: "retail", uid: `volume-${name}` };
    w.kube.put({ apiVersion: "v1", kind: "PersistentVolumeClaim", metadata });
  }
  calls = [];
  const { kube } = w.ports;
  w.ports = {
    ...w.ports,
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
  w.applySpec({ allowedNamespaces });
  w.simulateHealthyMembers(SAMPLE_VOTER_NAMES);
};
const NOT_ALLOWED =
  "spec.clusterNamespace: retail/shop does not allow namespace sales. Add sales to spec.allowedNamespaces of retail/shop.";

describe("an operation in another namespace", () => {
  test("is not executed just because its status says Running", async () => {
    w.createOperation("act", { type: "stop", timeout: "30d" }, "sales");
    w.forgeStatus("act", RUNNING, "sales");
    await w.run();
    await w.run();
    expect(w.cluster().spec.stopped ?? false).toBe(false);
    expect(w.cluster().status?.phase).toBe("Ready");
  });

  test("runs only while the cluster allows its namespace", async () => {
    allowNamespaces("sales");
    w.createOperation("act", { type: "restart" }, "sales");
    await w.run();
    expect(w.status("act", "sales").phase).toBe("Running");
    allowNamespaces();
    const before = w.listDeleteCalls("Pod");
    w.syncStatefulSets();
    for (let i = 0; i < 3; i++) await w.run();
    expect(w.listDeleteCalls("Pod")).toEqual(before);
    await w.sweep();
    expect(w.status("act", "sales")).toMatchObject({ phase: "Failed", result: NOT_ALLOWED });
  });

  test("cannot choose the image without trust, even if its status says that it is running", async () => {
    allowNamespaces("sales");
    w.createOperation(
      "act",
      { type: "upgrade", upgrade: { version: "9.7.5", image: "sales/mysql:9.7.5" } },
      "sales",
    );
    w.forgeStatus("act", { phase: "Running" }, "sales");
    await w.run();
    expect(w.status("act", "sales").result).toContain("add sales to trustedNamespaces of retail/shop");
    expect(w.cluster().spec.image).toBeUndefined();
  });

  test("causes no API calls and does not delay the cluster's own operations if it is not allowed", async () => {
    await w.run(); // Lets the controller observe the volumes that were added in the setup.
    calls = [];
    await w.run();
    const alone = calls.length;
    for (let i = 0; i < 3_000; i++) w.createOperation(`act-${i}`, { type: "stop" }, "sales");
    calls = [];
    await w.run();
    expect(calls).toHaveLength(alone);
    w.nowMs += 1_000;
    w.createOperation("own", { type: "switchover" });
    await w.run();
    expect(w.status("own").phase).toBe("Running");
    expect(w.agents.asked).toEqual(["transfer shop-0"]);
  });

  test("is rejected in a bounded batch per sweep, without triggering a reconciliation of the cluster", async () => {
    for (let i = 0; i < 50; i++) w.createOperation(`act-${i}`, { type: "stop" }, "sales");
    w.createOperation("one", { type: "stop" }, "web");
    w.createOperation("own", { type: "switchover" });
    w.restartController();
    expect(await w.sweep()).toEqual(["retail/shop"]);
    const refused = w.kube.all("MySQLOperation").filter((one) => "status" in one);
    expect(refused).toHaveLength(20);
    expect(w.status("one", "web").phase).toBe("Failed");
    expect(w.status("act-0", "sales")).toMatchObject({ phase: "Failed", result: NOT_ALLOWED });
    w.kube.objects.delete("MySQLOperation retail/own");
    w.restartController();
    expect(await w.sweep()).toEqual([]);
  });

  test("fails with an explanation if its cluster does not exist", async () => {
    w.kube.objects.delete("MySQLCluster retail/shop");
    w.createOperation("act", { type: "stop" }, "sales");
    await w.sweep();
    expect(w.status("act", "sales").result).toBe(
      "spec.clusterNamespace: cluster retail/shop does not exist. Create it first, with sales in spec.allowedNamespaces.",
    );
  });
});

describe("a forged rebuild status", () => {
  const claims = () => w.kube.all("PersistentVolumeClaim").length;
  const rebuild = (instance: string) => ({ type: "rebuild", rebuild: { instances: [instance] } }) as const;
  const record = (instance: string) => ({
    phase: "Running" as const,
    steps: steps(`empty ${instance}`, `clone ${instance}`),
    before: { [`${instance}.volume`]: `volume-${instance}`, [`${instance}.member`]: "" },
  });

  test("does not delete the primary's volume", async () => {
    w.createOperation("act", rebuild("shop-0"));
    w.forgeStatus("act", record("shop-0"));
    await w.run();
    expect(claims()).toBe(3);
    expect(w.status("act")).toMatchObject({
      phase: "Failed",
      result: "shop-0 cannot be rebuilt because it is the primary. Switch over first.",
    });
  });

  test("does not delete the last copy of the data", async () => {
    for (const name of ["shop-0", "shop-1"]) w.agents.members.delete(name);
    w.createOperation("act", rebuild("shop-2"));
    w.forgeStatus("act", record("shop-2"));
    await w.run();
    expect(claims()).toBe(3);
    expect(w.status("act").result).toBe(
      "shop-2 may hold the last good copy of the data. Repair another instance first.",
    );
  });

  test("does not delete the volume of an instance that is needed for quorum", async () => {
    const quorum = { voters: 3, needed: 2, alive: 2 };
    w.agents.members.set("shop-0", { ...w.agents.members.get("shop-0")!, quorum });
    w.agents.members.delete("shop-1");
    w.createOperation("act", { ...rebuild("shop-2"), force: true });
    w.forgeStatus("act", record("shop-2"));
    await w.run();
    expect(claims()).toBe(3);
    expect(w.getProgressMessage("act")).toBe(
      "Waiting for enough healthy voters to keep quorum without shop-2.",
    );
  });

  test("deletes no volume when the operation is cancelled", async () => {
    w.createOperation("act", { ...rebuild("shop-2"), cancel: true });
    w.forgeStatus("act", record("shop-2"));
    await w.run();
    expect(claims()).toBe(3);
    expect(w.status("act").phase).toBe("Cancelled");
  });

  test("does not delete the primary's pod even if its volume is marked for deletion", async () => {
    const [claim, pod] = [
      w.kube.find("PersistentVolumeClaim retail/data-shop-0-0")!,
      w.kube.find("Pod retail/shop-0-0")!,
    ];
    const deletionTimestamp = "2026-11-21T12:00:00Z";
    w.kube.put({ ...claim, metadata: { ...claim.metadata, deletionTimestamp } });
    w.createOperation("act", rebuild("shop-0"));
    w.forgeStatus("act", {
      ...record("shop-0"),
      before: { ...record("shop-0").before, "shop-0.pod": pod.metadata.uid! },
    });
    await w.run();
    expect(w.listDeleteCalls("Pod")).toEqual([]);
    expect(w.getProgressMessage("act")).toBe(
      "Waiting for manual intervention: shop-0 cannot be rebuilt because it is the primary. Switch over first.",
    );
  });
});

test("an operation's timeout is capped at seven days", async () => {
  w.agents.members.clear();
  w.createOperation("act", { type: "switchover", timeout: "999999d" });
  w.nowMs += 7 * 86_400_000 - 2_000;
  await w.run();
  expect(w.status("act").phase).toBe("Queued");
  w.nowMs += 1_000;
  await w.run();
  expect(w.status("act").result).toBe(
    "Timed out after 7d while waiting for a primary. The operation never started.",
  );
});

test("with a long queue, only the running operation and the oldest ones are read", async () => {
  w.createOperation("runs", { type: "switchover" });
  await w.run();
  w.nowMs -= 60_000;
  for (let i = 0; i < 500; i++) w.createOperation(`older-${i}`, { type: "restart" });
  w.nowMs += 60_000;
  calls = [];
  await w.run();
  expect(w.status("runs").phase).toBe("Running");
  expect(calls.filter((call) => call === "get MySQLOperation").length).toBeLessThanOrEqual(50);
  w.electPrimary("shop-1", 2);
  await w.run();
  expect(w.status("runs").phase).toBe("Succeeded");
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
