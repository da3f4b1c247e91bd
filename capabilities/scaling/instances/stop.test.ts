/** Tests `spec.stopped` with full reconciles. */
import { beforeEach, describe, expect, test } from "vitest";
import type { KubeObject } from "../../../lib/kube/objects";
import { SAMPLE_VOTER_NAMES, ClusterTestHarness } from "../../../test/kit/controller/clusterHarness";

let w: ClusterTestHarness;

beforeEach(() => {
  w = new ClusterTestHarness();
});

interface Sized extends KubeObject {
  readonly spec: { readonly replicas: number };
}
const sizes = () =>
  Object.fromEntries(
    (w.kube.all("StatefulSet") as Sized[]).map((set) => [set.metadata.name, set.spec.replicas]),
  );
const phase = () => w.cluster().status?.phase;
const waits = () => w.condition("Reconciling").message;

/** Removes the pods and agents of StatefulSets that are scaled to zero. */
function takeDown(): void {
  for (const [name, replicas] of Object.entries(sizes())) {
    if (replicas > 0) continue;
    w.kube.objects.delete(`Pod retail/${name}-0`);
    w.agents.members.delete(name);
  }
}

/** Simulates the agents receiving the stop request, on which the primary steps down. */
function close(): void {
  for (const [name, member] of w.agents.members) {
    const role = member.role === "primary" ? "replica" : member.role;
    const led = { at: "", term: 1, to: name, reason: "leader-silent" as const, phasesMs: {} };
    const generation = w.cluster().metadata.generation ?? 1;
    w.agents.members.set(name, {
      ...member,
      role,
      ready: false,
      generation,
      ...(member.role === "primary" && { lastFailover: led }),
    });
  }
}

async function stopped(): Promise<void> {
  w.applySpec({ stopped: true });
  await w.run();
  close();
  await w.run();
  takeDown();
  await w.run();
  takeDown();
  await w.run();
  expect(phase()).toBe("Stopped");
}

describe("stopping a cluster", () => {
  test("closes the primary, stops the replicas and then the former primary, and keeps the volumes", async () => {
    await w.createReadyCluster();
    w.simulateHealthyMembers(["shop-1", "shop-0", "shop-2"]);
    await w.run();
    w.applySpec({ stopped: true });
    await w.run();
    const told = [...w.agents.intents.values()].map((intents) => intents.at(-1)?.stopped);
    expect(told).toEqual([true, true, true]);
    expect(sizes()).toEqual({ "shop-0": 1, "shop-1": 1, "shop-2": 1 });
    expect(phase()).toBe("Updating");
    expect(waits()).toBe(
      "Stopping the cluster: waiting for shop-1 to finish pending commits and stop accepting writes.",
    );
    close();
    await w.run();
    expect(sizes()).toEqual({ "shop-0": 0, "shop-1": 1, "shop-2": 0 });
    await w.run();
    expect(waits()).toBe("Stopping the cluster: waiting for shop-0, shop-2 to shut down.");
    takeDown();
    await w.run();
    expect(sizes()).toEqual({ "shop-0": 0, "shop-1": 0, "shop-2": 0 });
    expect(phase()).toBe("Updating");
    takeDown();
    await w.run();
    expect(phase()).toBe("Stopped");
    expect(w.condition("Available")).toMatchObject({ status: "False", reason: "Stopped" });
    expect(w.condition("Ready")).toMatchObject({ status: "False", reason: "Stopped" });
    expect(w.condition("Reconciling").status).toBe("False");
    expect(w.events("Stopped")).toHaveLength(1);
    expect(w.listDeleteCalls("PersistentVolumeClaim")).toEqual([]);
    expect(await w.run()).toBeUndefined();
    expect(w.events("Stopped")).toHaveLength(1);
  });

  test("stops the primary last even if it does not close in time", async () => {
    await w.createReadyCluster();
    w.applySpec({ stopped: true });
    await w.run();
    w.nowMs += 31_000;
    await w.run();
    expect(sizes()).toEqual({ "shop-0": 1, "shop-1": 0, "shop-2": 0 });
    takeDown();
    await w.run();
    expect(sizes()["shop-0"]).toBe(0);
  });

  test("scales down a StatefulSet that was scaled up manually", async () => {
    await w.createReadyCluster();
    await stopped();
    const set = w.kube.find<Sized>("StatefulSet retail/shop-2")!;
    w.kube.put({ ...set, spec: { ...set.spec, replicas: 1 } } as never);
    await w.run();
    expect(sizes()["shop-2"]).toBe(0);
  });

  test("does not report stopped members as lost", async () => {
    await w.createReadyCluster();
    await stopped();
    w.nowMs += 600_000;
    await w.run();
    expect(w.cluster().status?.members?.[0]).not.toHaveProperty("silentSince");
    expect(w.cluster().status?.members?.[0]?.phase).not.toContain("kubectl");
  });

  test("is not stalled while the last pod terminates", async () => {
    await w.createReadyCluster({ instances: 1 }, ["shop-0"]);
    w.applySpec({ instances: 1, stopped: true });
    await w.run();
    close();
    await w.run();
    const pod = w.kube.find("Pod retail/shop-0-0")!;
    const deletionTimestamp = new Date(w.nowMs + 60_000).toISOString();
    w.kube.put({ ...pod, metadata: { ...pod.metadata, deletionTimestamp } });
    w.agents.members.clear();
    await w.run();
    expect(waits()).toBe("Stopping the cluster: waiting for shop-0 to shut down.");
    expect(w.condition("Stalled").status).toBe("False");
  });

  test("starts no pods if the cluster is created as stopped", async () => {
    await w.createReadyCluster();
    const fresh = new ClusterTestHarness();
    fresh.kube.put({ ...w.cluster(), spec: { stopped: true }, status: {} } as never);
    await fresh.run();
    const replicas = (fresh.kube.all("StatefulSet") as Sized[]).map(({ spec }) => spec.replicas);
    expect(replicas).toEqual([0, 0, 0]);
    expect(fresh.cluster().status?.phase).toBe("Stopped");
  });
});

describe("starting a cluster", () => {
  test("starts all members together and becomes Ready without reporting quorum loss", async () => {
    await w.createReadyCluster();
    await stopped();
    w.applySpec({ stopped: false });
    await w.run();
    expect(sizes()).toEqual({ "shop-0": 1, "shop-1": 1, "shop-2": 1 });
    expect(phase()).toBe("Updating");
    expect(waits()).toMatch(/^Starting the cluster\. shop-0: pod does not exist yet/);
    w.syncStatefulSets();
    w.simulateHealthyMembers(SAMPLE_VOTER_NAMES);
    await w.run();
    expect(phase()).toBe("Ready");
    expect(w.events("Started")).toEqual(["Started the cluster: shop-0 is accepting writes in term 1."]);
    expect(w.events("QuorumLost")).toEqual([]);
    const told = [...w.agents.intents.values()].map((intents) => intents.at(-1)?.stopped);
    expect(told).toEqual([undefined, undefined, undefined]);
  });

  test("is stalled only if the agents of the new pods stay silent for minutes", async () => {
    await w.createReadyCluster();
    await stopped();
    w.applySpec({ stopped: false });
    await w.run();
    w.syncStatefulSets();
    await w.run();
    expect(w.condition("Stalled").status).toBe("False");
    w.nowMs += 180_000;
    await w.run();
    expect(w.condition("Stalled")).toMatchObject({ status: "True", reason: "AgentUnreachable" });
  });

  test("restarts the stopped members when a stop is cancelled", async () => {
    await w.createReadyCluster();
    w.applySpec({ stopped: true });
    await w.run();
    close();
    await w.run();
    w.applySpec({ stopped: false });
    await w.run();
    expect(sizes()).toEqual({ "shop-0": 1, "shop-1": 1, "shop-2": 1 });
  });

  test("also starts members that were scaled in while stopped, because their votes may be needed", async () => {
    await w.createReadyCluster();
    await stopped();
    w.applySpec({ stopped: true, instances: 1 });
    await w.run();
    expect(phase()).toBe("Stopped");
    w.applySpec({ instances: 1 });
    await w.run();
    expect(sizes()).toEqual({ "shop-0": 1, "shop-1": 1, "shop-2": 1 });
  });
});
