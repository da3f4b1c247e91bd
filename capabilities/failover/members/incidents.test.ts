/** Tests what the status and the events report about restarts, outages and crashes. */
import { beforeEach, describe, expect, test } from "vitest";
import type { Pod } from "../../../lib/kube/objects";
import type { FailoverRecord } from "../../../api/wire/memberStatus";
import { KubeError } from "../../../lib/kube/port";
import { OperationTestHarness } from "../../../test/kit/controller/operationHarness";

let harness: OperationTestHarness;
beforeEach(() => {
  harness = new OperationTestHarness();
});

const time = (offsetMs = 0): string => new Date(harness.nowMs + offsetMs).toISOString();
const status = () => harness.cluster().status ?? {};
const reasons = (...types: string[]) => types.map((type) => harness.condition(type).reason);
const createSingleInstance = () => harness.createReadyCluster({ instances: 1 }, ["shop-0"]);

function setPodStatus(name: string, change: object): void {
  const pod = harness.kube.find<Pod>(`Pod retail/${name}-0`)!;
  harness.kube.putStatus(pod, { ...pod.status, ...change });
}

/** Counts occurrences, because Kubernetes stores identical events as one object. */
const countEvents = (wanted: string): number =>
  (harness.kube.all("Event") as unknown as { reason: string; count: number }[])
    .filter(({ reason }) => reason === wanted)
    .reduce((sum, { count }) => sum + count, 0);

async function beginRestart(name: string): Promise<void> {
  harness.createOperation("act", { type: "restart", restart: { instances: [name] } });
  await harness.reconcile();
  harness.agents.members.delete(name);
  if (name !== "shop-0")
    harness.agents.updateMember("shop-0", { quorum: { voters: 3, needed: 2, alive: 2 } });
  await harness.reconcile();
}

async function elect(voters: readonly string[], record: Partial<FailoverRecord>): Promise<void> {
  const phasesMs = { candidate: 100, opening: 200, total: 300 };
  const lastFailover = { at: time(), term: 2, to: voters[0], reason: "restart", phasesMs, ...record };
  harness.simulateHealthyMembers(voters, { term: 2, lastFailover });
  if (record.reason === "transfer")
    harness.agents.updateMember("shop-0", { lastWritable: { term: 1, at: time(-2_500) } });
  await harness.reconcile();
}

test("instances that are added while no member responds do not count as voters", async () => {
  await createSingleInstance();
  harness.agents.members.delete("shop-0");
  await harness.reconcileSpec({ instances: 3 });
  expect(status().quorum).toEqual({ voters: 1, needed: 1, alive: 0 });
});

describe("a planned restart", () => {
  test("of the only instance is progress until it serves again, even across a controller restart", async () => {
    await createSingleInstance();
    await beginRestart("shop-0");
    harness.restartController();
    for (const step of [() => undefined, () => harness.syncStatefulSets()]) {
      step();
      await harness.reconcile();
      expect(status().phase).toBe("Updating");
      expect(harness.condition("Available")).toMatchObject({ status: "False", reason: "Restarting" });
      expect(reasons("Ready", "Replicating")).toEqual(["Restarting", "Restarting"]);
      expect(reasons("Reconciling", "Stalled")).toEqual(["Updating", "AsExpected"]);
    }
    await elect(["shop-0"], {});
    expect(status().phase).toBe("Ready");
    expect([countEvents("QuorumLost"), countEvents("QuorumRegained")]).toEqual([0, 0]);
  });

  test("of one of three instances is progress, and a later failure of that instance is not", async () => {
    await harness.createReadyCluster();
    await beginRestart("shop-2");
    expect(status().phase).toBe("Updating");
    expect(new Set(reasons("Ready", "Replicating", "FaultTolerant"))).toEqual(new Set(["Restarting"]));
    harness.syncStatefulSets();
    harness.simulateHealthyMembers();
    await harness.reconcile();
    harness.agents.members.delete("shop-2");
    await harness.reconcile();
    expect([status().phase, ...reasons("Ready")]).toEqual(["Degraded", "Broken"]);
  });

  test("is still progress while the agent responds and mysqld is starting", async () => {
    await harness.createReadyCluster();
    await beginRestart("shop-2");
    harness.syncStatefulSets();
    harness.simulateHealthyMembers();
    harness.agents.updateMember("shop-2", { ready: false, mysqld: "starting" });
    await harness.reconcile();
    expect(reasons("FaultTolerant")).toEqual(["Restarting"]);
  });

  test("does not hide the failure of another instance", async () => {
    await harness.createReadyCluster();
    await beginRestart("shop-2");
    harness.agents.members.delete("shop-0");
    await harness.reconcile();
    expect(reasons("Available", "Replicating")).toEqual(["NoQuorum", "Broken"]);
    expect(countEvents("QuorumLost")).toBe(1);
  });

  test.each([
    ["takes more than ten minutes", () => void (harness.nowMs += 600_000)],
    [
      "cannot be scheduled",
      () => {
        harness.syncStatefulSets();
        setPodStatus("shop-0", { phase: "Pending", conditions: [{ type: "PodScheduled", status: "False" }] });
      },
    ],
  ])("that %s is reported as a failure", async (_, fail) => {
    await createSingleInstance();
    await beginRestart("shop-0");
    fail();
    await harness.reconcile();
    expect([status().phase, ...reasons("Replicating")]).toEqual(["NoQuorum", "Broken"]);
  });

  test.each([
    ["shuts down normally", "Restarting", 60_000, "False"],
    ["is on a node that has stopped reporting", "Broken", 60_000, "True"],
    ["outlives its grace period", "Broken", -60_000, "False"],
  ])("whose old pod %s is reported as %s", async (...[, reason, graceLeftMs, containersReady]) => {
    await harness.createReadyCluster();
    const pod = { apiVersion: "v1", kind: "Pod", namespace: "retail", name: "shop-2-0" };
    await harness.kube.patch(pod, { metadata: { deletionTimestamp: time(graceLeftMs) } });
    harness.agents.members.delete("shop-2");
    await harness.reconcile();
    setPodStatus("shop-2", {
      conditions: [
        { type: "Ready", status: "False" },
        { type: "ContainersReady", status: containersReady },
      ],
    });
    await harness.reconcile();
    expect(reasons("Ready")).toEqual([reason]);
  });

  test("does not repeat the warning about a volume that is filling up", async () => {
    await createSingleInstance();
    const disk = { freeBytes: 1e9, totalBytes: 1e10 };
    harness.agents.updateMember("shop-0", { disk });
    await beginRestart("shop-0");
    harness.syncStatefulSets();
    harness.simulateHealthyMembers(["shop-0"], { disk });
    await harness.reconcile();
    expect(countEvents("DiskFilling")).toBe(1);
  });

  test("announces new options only when the instance is back", async () => {
    await createSingleInstance();
    harness.applySpec({ instances: 1, config: { innodb_ft_min_token_size: 2 } });
    for (let run = 0; run < 5 && harness.listDeleteCalls("Pod").length === 0; run += 1) {
      harness.syncStatefulSets();
      harness.simulateHealthyMembers(["shop-0"]);
      await harness.reconcile();
    }
    harness.agents.members.clear();
    await harness.reconcile();
    expect(countEvents("ConfigApplied")).toBe(0);
    harness.syncStatefulSets();
    await elect(["shop-0"], {});
    expect(countEvents("ConfigApplied")).toBe(1);
  });
});

describe("the reported write outage", () => {
  test("covers the whole restart of the only instance, and does not change afterwards", async () => {
    await createSingleInstance();
    await beginRestart("shop-0");
    harness.syncStatefulSets();
    await harness.reconcile();
    harness.nowMs += 23_000;
    await elect(["shop-0"], {});
    await harness.reconcile();
    expect(status().lastFailover).toMatchObject({ outage: "24000ms", outageIsMinimum: true });
    expect(status().unavailableSince).toBeUndefined();
  });

  test.each([
    ["includes failure detection", { reason: "leader-silent", outageMs: 1_100 }, "1100ms", undefined],
    ["of a switchover starts when the old primary closed", { reason: "transfer" }, "2500ms", undefined],
    ["is a minimum if mysqld hung", { reason: "stalled", outageMs: 400 }, "400ms", true],
    ["is a minimum if the agent timed only the election", { reason: "leader-silent" }, "300ms", true],
  ])("%s", async (_, record, outage, isMinimum) => {
    await harness.createReadyCluster();
    await elect(["shop-1", "shop-0", "shop-2"], { from: "shop-0", ...record });
    expect([status().lastFailover?.outage, status().lastFailover?.outageIsMinimum]).toEqual([
      outage,
      isMinimum,
    ]);
  });

  const SUCCESSORS = ["shop-1", "shop-0", "shop-2"];
  const silence = { from: "shop-0", fromTerm: 1, term: 4, reason: "leader-silent", outageMs: 3_000 };

  test.each([
    ["had stalled", "stalled", 2_900, ["stalled", "3000ms", true]],
    ["had crashed", "mysqld-died", 2_900, ["mysqld-died", "3000ms", undefined]],
    ["sent heartbeats without a lease", "leader-silent", 5_300, ["leader-silent", "5300ms", true]],
    ["was cut off", "leader-silent", 2_500, ["leader-silent", "3000ms", undefined]],
  ])("takes into account a late report that the old primary %s", async (...[, cause, agoMs, expected]) => {
    await harness.createReadyCluster();
    const lastWritable = { term: 1, at: time(-agoMs), cause };
    await elect(SUCCESSORS, silence);
    for (const change of [{ lastWritable }, { lastWritable: undefined }]) {
      harness.agents.updateMember("shop-0", change);
      await harness.reconcile();
      const { reason, outage, outageIsMinimum } = status().lastFailover ?? {};
      expect([reason, outage, outageIsMinimum]).toEqual(expected);
    }
  });

  test("is a minimum if the new primary says so", async () => {
    await harness.createReadyCluster();
    await elect(SUCCESSORS, { ...silence, outageIsMinimum: true });
    expect(status().lastFailover).toMatchObject({ outage: "3000ms", outageIsMinimum: true });
  });

  test("of a switchover covers all its elections, and is remembered after a later failover", async () => {
    await harness.createReadyCluster();
    await elect(SUCCESSORS, { ...silence, reason: "transfer" });
    await elect(["shop-2", "shop-0", "shop-1"], { from: "shop-1", reason: "mysqld-died", outageMs: 400 });
    expect([status().lastFailover?.outage, status().lastSwitchover?.outage]).toEqual(["400ms", "2500ms"]);
  });

  test("of a switchover is no estimate for plans if it is only a minimum", async () => {
    await harness.createReadyCluster();
    await elect(SUCCESSORS, { from: "shop-2", reason: "transfer" });
    expect([status().lastFailover?.outageIsMinimum, status().lastSwitchover]).toEqual([true, undefined]);
  });

  test("excludes the time in which only the controller was cut off", async () => {
    await harness.createReadyCluster();
    harness.agents.members.clear();
    await harness.reconcile();
    harness.nowMs += 60_000;
    await elect(["shop-1", "shop-0", "shop-2"], { reason: "mysqld-died", outageMs: 400 });
    expect(status().lastFailover?.outage).toBe("400ms");
  });
});

describe("a mysqld crash", () => {
  test("is not announced again after a clean restart", async () => {
    await createSingleInstance();
    const lastEnd = { at: time(), how: "exited unexpectedly: SIGSEGV", errors: [] };
    harness.agents.updateMember("shop-0", { lastEnd });
    await beginRestart("shop-0");
    harness.syncStatefulSets();
    harness.simulateHealthyMembers(["shop-0"], { lastEnd });
    await harness.reconcile();
    expect(countEvents("MysqldEnded")).toBe(1);
  });

  test("at every start is reported as Stalled, with MySQL's error", async () => {
    await harness.createReadyCluster();
    const cause = "unknown variable 'x=1'";
    harness.agents.updateMember("shop-2", { ready: false, mysqld: "starting", cause });
    await harness.reconcile();
    expect(reasons("Stalled")).toEqual(["StartupFailed"]);
    expect(harness.condition("Stalled").message).toContain("shop-2: unknown variable");
  });

  test("for lack of memory at startup names the limit, and does not blame an option", async () => {
    await createSingleInstance();
    harness.agents.updateMember("shop-0", {
      role: "replica",
      ready: false,
      cause: "killed",
      causeReason: "OutOfMemory",
    });
    await harness.reconcile();
    expect(reasons("Stalled")).toEqual(["OutOfMemory"]);
    expect(harness.condition("Stalled").message).toContain("spec.resources.limits.memory");
    expect(harness.condition("Available").message).not.toContain("names a MySQL option");
  });

  test.each([
    ["records exits", true],
    ["predates exit records", false],
  ])("is named once if the whole container ran out of memory and the supervisor %s", async (_, records) => {
    await createSingleInstance();
    const lastState = { terminated: { reason: "OOMKilled", exitCode: 137, finishedAt: time() } };
    const setState = (state: object) =>
      setPodStatus("shop-0", { containerStatuses: [{ name: "mysql", lastState, state }] });
    setState({ waiting: { reason: "CrashLoopBackOff" } });
    harness.agents.members.clear();
    await harness.reconcile();
    expect(reasons("Stalled")).toEqual(["OutOfMemory"]);
    setState({ running: { startedAt: time() } });
    const lastEnd = { at: time(300), how: "was terminated together with its container", errors: [] };
    harness.simulateHealthyMembers(["shop-0"], records ? { lastEnd } : {});
    await harness.reconcile();
    setPodStatus("shop-0", { containerStatuses: [] });
    await harness.reconcile();
    expect(status().members?.[0]?.lastEnd?.reason).toBe("OutOfMemory");
    expect(harness.events("MysqldEnded")[0]).toContain("out of memory");
    expect(countEvents("MysqldEnded")).toBe(1);
  });
});

test("an API error that is being retried appears in the status until it clears", async () => {
  await harness.createReadyCluster();
  const { dependencies } = harness;
  const error = new KubeError(500, "apply Service shop", "etcdserver: mvcc: database space exceeded");
  const failing = { ...dependencies.reconcilers[0], reconcile: () => Promise.reject(error) };
  harness.dependencies = { ...dependencies, reconcilers: [...dependencies.reconcilers, failing] };
  await expect(harness.reconcile()).rejects.toThrow("space exceeded");
  expect(harness.condition("Stalled").message).toContain("apply Service shop: etcdserver");
  harness.dependencies = dependencies;
  await harness.reconcile();
  expect(harness.condition("Stalled").message).toBe("Nothing is blocking progress.");
});
