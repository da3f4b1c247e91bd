/** Tests `spec.stopped` with full reconciles. */
import { beforeEach, describe, expect, test } from "vitest";
import type { KubeObject } from "../../../lib/kube/objects";
import { ClusterTestHarness } from "../../../test/kit/controller/clusterHarness";

let harness: ClusterTestHarness;

beforeEach(() => {
  harness = new ClusterTestHarness();
});

interface ScaledStatefulSet extends KubeObject {
  readonly spec: { readonly replicas: number };
}
const sizes = () =>
  Object.fromEntries(
    harness.kube.all<ScaledStatefulSet>("StatefulSet").map((set) => [set.metadata.name, set.spec.replicas]),
  );
const phase = () => harness.cluster().status?.phase;
const waits = () => harness.condition("Reconciling").message;

/** Removes the pods and agents of StatefulSets that are scaled to zero. */
function takeDown(): void {
  for (const [name, replicas] of Object.entries(sizes())) {
    if (replicas > 0) continue;
    harness.kube.objects.delete(`Pod retail/${name}-0`);
    harness.agents.members.delete(name);
  }
}

/** Simulates the agents receiving the stop request, on which the primary steps down. */
function close(): void {
  for (const [name, member] of harness.agents.members) {
    const role = member.role === "primary" ? "replica" : member.role;
    const led = { at: "", term: 1, to: name, reason: "leader-silent" as const, phasesMs: {} };
    const generation = harness.cluster().metadata.generation ?? 1;
    harness.agents.members.set(name, {
      ...member,
      role,
      ready: false,
      generation,
      ...(member.role === "primary" && { lastFailover: led }),
    });
  }
}

async function stopped(): Promise<void> {
  await harness.reconcileSpec({ stopped: true });
  close();
  await harness.reconcile();
  takeDown();
  await harness.reconcile();
  takeDown();
  await harness.reconcile();
  expect(phase()).toBe("Stopped");
}

describe("stopping a cluster", () => {
  test("closes the primary, stops the replicas and then the former primary, and keeps the volumes", async () => {
    await harness.createReadyCluster();
    harness.simulateHealthyMembers(["shop-1", "shop-0", "shop-2"]);
    await harness.reconcile();
    await harness.reconcileSpec({ stopped: true });
    const stoppedFlags = [...harness.agents.intents.values()].map((intents) => intents.at(-1)?.stopped);
    expect(stoppedFlags).toEqual([true, true, true]);
    expect(sizes()).toEqual({ "shop-0": 1, "shop-1": 1, "shop-2": 1 });
    expect(phase()).toBe("Updating");
    expect(waits()).toBe(
      "Stopping the cluster: waiting for shop-1 to finish pending commits and stop accepting writes.",
    );
    close();
    await harness.reconcile();
    expect(sizes()).toEqual({ "shop-0": 0, "shop-1": 1, "shop-2": 0 });
    await harness.reconcile();
    expect(waits()).toBe("Stopping the cluster: waiting for shop-0, shop-2 to shut down.");
    takeDown();
    await harness.reconcile();
    expect(sizes()).toEqual({ "shop-0": 0, "shop-1": 0, "shop-2": 0 });
    expect(phase()).toBe("Updating");
    takeDown();
    await harness.reconcile();
    expect(phase()).toBe("Stopped");
    expect(harness.condition("Available")).toMatchObject({ status: "False", reason: "Stopped" });
    expect(harness.condition("Ready")).toMatchObject({ status: "False", reason: "Stopped" });
    expect(harness.condition("Reconciling").status).toBe("False");
    expect(harness.events("Stopped")).toHaveLength(1);
    expect(harness.listDeleteCalls("PersistentVolumeClaim")).toEqual([]);
    expect(await harness.reconcile()).toBeUndefined();
    expect(harness.events("Stopped")).toHaveLength(1);
  });

  test("stops the primary last even if it does not close in time", async () => {
    await harness.createReadyCluster();
    await harness.reconcileSpec({ stopped: true });
    harness.nowMs += 31_000;
    await harness.reconcile();
    expect(sizes()).toEqual({ "shop-0": 1, "shop-1": 0, "shop-2": 0 });
    takeDown();
    await harness.reconcile();
    expect(sizes()["shop-0"]).toBe(0);
  });

  test("scales down a StatefulSet that was scaled up manually", async () => {
    await harness.createReadyCluster();
    await stopped();
    const set = harness.kube.find<ScaledStatefulSet>("StatefulSet retail/shop-2")!;
    harness.kube.update(set, { spec: { replicas: 1 } });
    await harness.reconcile();
    expect(sizes()["shop-2"]).toBe(0);
  });

  test("does not report stopped members as lost", async () => {
    await harness.createReadyCluster();
    await stopped();
    harness.nowMs += 600_000;
    await harness.reconcile();
    expect(harness.cluster().status?.members?.[0]).not.toHaveProperty("silentSince");
    expect(harness.cluster().status?.members?.[0]?.phase).not.toContain("kubectl");
  });

  test("is not stalled while the last pod terminates", async () => {
    await harness.createReadyCluster({ instances: 1 }, ["shop-0"]);
    await harness.reconcileSpec({ instances: 1, stopped: true });
    close();
    await harness.reconcile();
    const pod = harness.kube.find("Pod retail/shop-0-0")!;
    const deletionTimestamp = new Date(harness.nowMs + 60_000).toISOString();
    harness.kube.update(pod, { metadata: { deletionTimestamp } });
    harness.agents.members.clear();
    await harness.reconcile();
    expect(waits()).toBe("Stopping the cluster: waiting for shop-0 to shut down.");
    expect(harness.condition("Stalled").status).toBe("False");
  });

  test("starts no pods if the cluster is created as stopped", async () => {
    await harness.createReadyCluster();
    const fresh = new ClusterTestHarness();
    fresh.kube.put({ ...harness.cluster(), spec: { stopped: true }, status: {} } as never);
    await fresh.reconcile();
    const replicas = fresh.kube.all<ScaledStatefulSet>("StatefulSet").map(({ spec }) => spec.replicas);
    expect(replicas).toEqual([0, 0, 0]);
    expect(fresh.cluster().status?.phase).toBe("Stopped");
  });
});

describe("starting a cluster", () => {
  test("starts all members together and becomes Ready without reporting quorum loss", async () => {
    await harness.createReadyCluster();
    await stopped();
    await harness.reconcileSpec({ stopped: false });
    expect(sizes()).toEqual({ "shop-0": 1, "shop-1": 1, "shop-2": 1 });
    expect(phase()).toBe("Updating");
    expect(waits()).toMatch(/^Starting the cluster\. shop-0: pod does not exist yet/);
    harness.syncStatefulSets();
    harness.simulateHealthyMembers();
    await harness.reconcile();
    expect(phase()).toBe("Ready");
    expect(harness.events("Started")).toEqual(["Started the cluster: shop-0 is the primary in term 1."]);
    expect(harness.events("QuorumLost")).toEqual([]);
    const stoppedFlags = [...harness.agents.intents.values()].map((intents) => intents.at(-1)?.stopped);
    expect(stoppedFlags).toEqual([undefined, undefined, undefined]);
  });

  test("is stalled only if the agents of the new pods stay silent for minutes", async () => {
    await harness.createReadyCluster();
    await stopped();
    await harness.reconcileSpec({ stopped: false });
    harness.syncStatefulSets();
    await harness.reconcile();
    expect(harness.condition("Stalled").status).toBe("False");
    harness.nowMs += 180_000;
    await harness.reconcile();
    expect(harness.condition("Stalled")).toMatchObject({ status: "True", reason: "AgentUnreachable" });
  });

  test("restarts the stopped members when a stop is cancelled", async () => {
    await harness.createReadyCluster();
    await harness.reconcileSpec({ stopped: true });
    close();
    await harness.reconcile();
    await harness.reconcileSpec({ stopped: false });
    expect(sizes()).toEqual({ "shop-0": 1, "shop-1": 1, "shop-2": 1 });
  });

  test("also starts members that were scaled in while stopped, because their votes may be needed", async () => {
    await harness.createReadyCluster();
    await stopped();
    await harness.reconcileSpec({ stopped: true, instances: 1 });
    expect(phase()).toBe("Stopped");
    await harness.reconcileSpec({ instances: 1 });
    expect(sizes()).toEqual({ "shop-0": 1, "shop-1": 1, "shop-2": 1 });
  });
});
