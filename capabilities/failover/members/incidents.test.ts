/** Tests what the status and the events report about restarts, outages and crashes. */
import { beforeEach, describe, expect, test } from "vitest";
import type { FailoverRecord, MemberStatus } from "../../../api/wire/memberStatus";
import { KubeError } from "../../../lib/kube/port";
import { SAMPLE_VOTER_NAMES } from "../../../test/kit/controller/clusterHarness";
import { OperationTestHarness } from "../../../test/kit/controller/operationHarness";

let w: OperationTestHarness;
beforeEach(() => {
  w = new OperationTestHarness();
});

const time = (offsetMs = 0): string => new Date(w.nowMs + offsetMs).toISOString();
const status = () => w.cluster().status ?? {};
const reasons = (...types: string[]) => types.map((type) => w.condition(type).reason);
const createSingleInstance = () => w.createReadyCluster({ instances: 1 }, ["shop-0"]);

function report(name: string, change: Partial<MemberStatus>): void {
  w.agents.members.set(name, { ...w.agents.members.get(name)!, ...change });
}

function setPodStatus(name: string, change: object): void {
  const pod = w.kube.find(`Pod retail/${name}-0`) as unknown as { status: object };
  w.kube.put({ ...pod, status: { ...pod.status, ...change } } as never);
}

/** Counts occurrences, because Kubernetes stores identical events as one object. */
const countEvents = (wanted: string): number =>
  (w.kube.all("Event") as unknown as { reason: string; count: number }[])
    .filter(({ reason }) => reason === wanted)
    .reduce((sum, { count }) => sum + count, 0);

async function beginRestart(name: string): Promise<void> {
  w.createOperation("act", { type: "restart", restart: { instances: [name] } });
  await w.run();
  w.agents.members.delete(name);
  if (name !== "shop-0") report("shop-0", { quorum: { voters: 3, needed: 2, alive: 2 } });
  await w.run();
}

async function elect(voters: readonly string[], record: Partial<FailoverRecord>): Promise<void> {
  const phasesMs = { candidate: 100, opening: 200, total: 300 };
  const lastFailover = { at: time(), term: 2, to: voters[0], reason: "restart", phasesMs, ...record };
  w.simulateHealthyMembers(voters, { term: 2, lastFailover });
  if (record.reason === "transfer") report("shop-0", { lastWritable: { term: 1, at: time(-2_500) } });
  await w.run();
}

test("instances that are added while no member responds do not count as voters", async () => {
  await createSingleInstance();
  w.agents.members.delete("shop-0");
  w.applySpec({ instances: 3 });
  await w.run();
  expect(status().quorum).toEqual({ voters: 1, needed: 1, alive: 0 });
});

describe("a planned restart", () => {
  test("of the only instance is progress until it serves again, even across a controller restart", async () => {
    await createSingleInstance();
    await beginRestart("shop-0");
    w.restartController();
    for (const step of [() => undefined, () => w.syncStatefulSets()]) {
      step();
      await w.run();
      expect(status().phase).toBe("Updating");
      expect(w.condition("Available")).toMatchObject({ status: "False", reason: "Restarting" });
      expect(reasons("Ready", "Replicating")).toEqual(["Restarting", "Restarting"]);
      expect(reasons("Reconciling", "Stalled")).toEqual(["Updating", "AsExpected"]);
    }
    await elect(["shop-0"], {});
    expect(status().phase).toBe("Ready");
    expect([countEvents("QuorumLost"), countEvents("QuorumRegained")]).toEqual([0, 0]);
  });

  test("of one of three instances is progress, and a later failure of that instance is not", async () => {
    await w.createReadyCluster();
    await beginRestart("shop-2");
    expect(status().phase).toBe("Updating");
    expect(new Set(reasons("Ready", "Replicating", "FaultTolerant"))).toEqual(new Set(["Restarting"]));
    w.syncStatefulSets();
    w.simulateHealthyMembers(SAMPLE_VOTER_NAMES);
    await w.run();
    w.agents.members.delete("shop-2");
    await w.run();
    expect([status().phase, ...reasons("Ready")]).toEqual(["Degraded", "Broken"]);
  });

  test("is still progress while the agent responds and mysqld is starting", async () => {
    await w.createReadyCluster();
    await beginRestart("shop-2");
    w.syncStatefulSets();
    w.simulateHealthyMembers(SAMPLE_VOTER_NAMES);
    report("shop-2", { ready: false, mysqld: "starting" });
    await w.run();
    expect(reasons("FaultTolerant")).toEqual(["Restarting"]);
  });

  test("does not hide the failure of another instance", async () => {
    await w.createReadyCluster();
    await beginRestart("shop-2");
    w.agents.members.delete("shop-0");
    await w.run();
    expect(reasons("Available", "Replicating")).toEqual(["NoQuorum", "Broken"]);
    expect(countEvents("QuorumLost")).toBe(1);
  });

  test.each([
    ["takes more than ten minutes", () => void (w.nowMs += 600_000)],
    [
      "cannot be scheduled",
      () => {
        w.syncStatefulSets();
        setPodStatus("shop-0", { phase: "Pending", conditions: [{ type: "PodScheduled", status: "False" }] });
      },
    ],
  ])("that %s is reported as a failure", async (_, fail) => {
    await createSingleInstance();
    await beginRestart("shop-0");
    fail();
    await w.run();
    expect([status().phase, ...reasons("Replicating")]).toEqual(["NoQuorum", "Broken"]);
  });

  test.each([
    ["shuts down normally", "Restarting", 60_000, "False"],
    ["is on a node that has stopped reporting", "Broken", 60_000, "True"],
    ["outlives its grace period", "Broken", -60_000, "False"],
  ])("whose old pod %s is reported as %s", async (...[, reason, graceLeftMs, containersReady]) => {
    await w.createReadyCluster();
    const pod = { apiVersion: "v1", kind: "Pod", namespace: "retail", name: "shop-2-0" };
    await w.kube.patch(pod, { metadata: { deletionTimestamp: time(graceLeftMs) } });
    w.agents.members.delete("shop-2");
    await w.run();
    setPodStatus("shop-2", {
      conditions: [
        { type: "Ready", status: "False" },
        { type: "ContainersReady", status: containersReady },
      ],
    });
    await w.run();
    expect(reasons("Ready")).toEqual([reason]);
  });

  test("does not repeat the warning about a volume that is filling up", async () => {
    await createSingleInstance();
    const disk = { freeBytes: 1e9, totalBytes: 1e10 };
    report("shop-0", { disk });
    await beginRestart("shop-0");
    w.syncStatefulSets();
    w.simulateHealthyMembers(["shop-0"], { disk });
    await w.run();
    expect(countEvents("DiskFilling")).toBe(1);
  });

  test("announces new options only when the instance is back", async () => {
    await createSingleInstance();
    w.applySpec({ instances: 1, config: { innodb_ft_min_token_size: 2 } });
    for (let run = 0; run < 5 && w.listDeleteCalls("Pod").length === 0; run += 1) {
      w.syncStatefulSets();
      w.simulateHealthyMembers(["shop-0"]);
      await w.run();
    }
    w.agents.members.clear();
    await w.run();
    expect(countEvents("ConfigApplied")).toBe(0);
    w.syncStatefulSets();
    await elect(["shop-0"], {});
    expect(countEvents("ConfigApplied")).toBe(1);
  });
});

describe("the reported write outage", () => {
  test("covers the whole restart of the only instance, and does not change afterwards", async () => {
    await createSingleInstance();
    await beginRestart("shop-0");
    w.syncStatefulSets();
    await w.run();
    w.nowMs += 23_000;
    await elect(["shop-0"], {});
    await w.run();
    expect(status().lastFailover).toMatchObject({ outage: "24000ms", outageIsMinimum: true });
    expect(status().unavailableSince).toBeUndefined();
  });

  test.each([
    ["includes failure detection", { reason: "leader-silent", outageMs: 1_100 }, "1100ms", undefined],
    ["of a switchover starts when the old primary closed", { reason: "transfer" }, "2500ms", undefined],
    ["is a minimum if mysqld hung", { reason: "stalled", outageMs: 400 }, "400ms", true],
    ["is a minimum if the agent timed only the election", { reason: "leader-silent" }, "300ms", true],
  ])("%s", async (_, record, outage, isMinimum) => {
    await w.createReadyCluster();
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
    await w.createReadyCluster();
    const lastWritable = { term: 1, at: time(-agoMs), cause };
    await elect(SUCCESSORS, silence);
    for (const change of [{ lastWritable }, { lastWritable: undefined }]) {
      report("shop-0", change);
      await w.run();
      const { reason, outage, outageIsMinimum } = status().lastFailover ?? {};
      expect([reason, outage, outageIsMinimum]).toEqual(expected);
    }
  });

  test("is a minimum if the new primary says so", async () => {
    await w.createReadyCluster();
    await elect(SUCCESSORS, { ...silence, outageIsMinimum: true });
    expect(status().lastFailover).toMatchObject({ outage: "3000ms", outageIsMinimum: true });
  });

  test("is a minimum if an older agent needed several elections", async () => {
    await w.createReadyCluster();
    const lastFailover = { ...silence, fromTerm: undefined, at: time(), to: "shop-1", phasesMs: {} };
    w.simulateHealthyMembers(SUCCESSORS, { term: 4, lastFailover });
    report("shop-0", { lastWritable: { term: 1, at: time(-3_000) } });
    await w.run();
    expect(status().lastFailover?.outageIsMinimum).toBe(true);
  });

  test("of a switchover covers all its elections, and is remembered after a later failover", async () => {
    await w.createReadyCluster();
    await elect(SUCCESSORS, { ...silence, reason: "transfer" });
    await elect(["shop-2", "shop-0", "shop-1"], { from: "shop-1", reason: "mysqld-died", outageMs: 400 });
    expect([status().lastFailover?.outage, status().lastSwitchover?.outage]).toEqual(["400ms", "2500ms"]);
  });

  test("of a switchover is no estimate for plans if it is only a minimum", async () => {
    await w.createReadyCluster();
    await elect(SUCCESSORS, { from: "shop-2", reason: "transfer" });
    expect([status().lastFailover?.outageIsMinimum, status().lastSwitchover]).toEqual([true, undefined]);
  });

  test("excludes the time in which only the controller was cut off", async () => {
    await w.createReadyCluster();
    w.agents.members.clear();
    await w.run();
    w.nowMs += 60_000;
    await elect(["shop-1", "shop-0", "shop-2"], { reason: "mysqld-died", outageMs: 400 });
    expect(status().lastFailover?.outage).toBe("400ms");
  });
});

describe("a mysqld crash", () => {
  test("is not announced again after a clean restart", async () => {
    await createSingleInstance();
    const lastEnd = { at: time(), how: "exited unexpectedly: SIGSEGV", errors: [] };
    report("shop-0", { lastEnd });
    await beginRestart("shop-0");
    w.syncStatefulSets();
    w.simulateHealthyMembers(["shop-0"], { lastEnd });
    await w.run();
    expect(countEvents("MysqldEnded")).toBe(1);
  });

  test("at every start is reported as Stalled, with MySQL's error", async () => {
    await w.createReadyCluster();
    report("shop-2", { ready: false, mysqld: "starting", cause: "unknown variable 'x=1'" });
    await w.run();
    expect(reasons("Stalled")).toEqual(["StartupFailed"]);
    expect(w.condition("Stalled").message).toContain("shop-2: unknown variable");
  });

  test("for lack of memory at startup names the limit, and does not blame an option", async () => {
    await createSingleInstance();
    report("shop-0", { role: "replica", ready: false, cause: "killed", causeReason: "OutOfMemory" });
    await w.run();
    expect(reasons("Stalled")).toEqual(["OutOfMemory"]);
    expect(w.condition("Stalled").message).toContain("spec.resources.limits.memory");
    expect(w.condition("Available").message).not.toContain("names a MySQL option");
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
    w.agents.members.clear();
    await w.run();
    expect(reasons("Stalled")).toEqual(["OutOfMemory"]);
    setState({ running: { startedAt: time() } });
    const lastEnd = { at: time(300), how: "was terminated together with its container", errors: [] };
    w.simulateHealthyMembers(["shop-0"], records ? { lastEnd } : {});
    await w.run();
    setPodStatus("shop-0", { containerStatuses: [] });
    await w.run();
    expect(status().members?.[0]?.lastEnd?.reason).toBe("OutOfMemory");
    expect(w.events("MysqldEnded")[0]).toContain("out of memory");
    expect(countEvents("MysqldEnded")).toBe(1);
  });
});

test("an API error that is being retried appears in the status until it clears", async () => {
  await w.createReadyCluster();
  const { ports } = w;
  const error = new KubeError(500, "apply Service shop", "etcdserver: mvcc: database space exceeded");
  const failing = { ...ports.reconcilers[0], reconcile: () => Promise.reject(error) };
  w.ports = { ...ports, reconcilers: [...ports.reconcilers, failing] };
  await expect(w.run()).rejects.toThrow("space exceeded");
  expect(w.condition("Stalled").message).toContain("apply Service shop: etcdserver");
  w.ports = ports;
  await w.run();
  expect(w.condition("Stalled").message).toBe("Nothing is blocking progress.");
});
