/**
 * Tests operations that coincide with spec changes and Porpoise upgrades. No reconciliation may disrupt two
 * instances.
 */
import { beforeEach, describe, expect, test } from "vitest";
import type { MySQLClusterSpec } from "../../api/kinds/mysqlcluster";
import type { MySQLOperationSpec } from "../../api/kinds/mysqloperation";
import { SAMPLE_VOTER_NAMES } from "../../test/kit/controller/clusterHarness";
import { OperationTestHarness } from "../../test/kit/controller/operationHarness";

let w: OperationTestHarness;

beforeEach(async () => {
  w = await createReadyCluster();
});

const STATIC: MySQLClusterSpec = { config: { innodb_page_cleaners: 2 } };

async function createReadyCluster(): Promise<OperationTestHarness> {
  const harness = new OperationTestHarness();
  await harness.createReadyCluster();
  SAMPLE_VOTER_NAMES.forEach((name) => ensureVolume(harness, name));
  harness.kube.calls.length = 0;
  return harness;
}

function ensureVolume(harness: OperationTestHarness, instance: string): void {
  const name = `data-${instance}-0`;
  if (harness.kube.find(`PersistentVolumeClaim retail/${name}`)) return;
  const metadata = { name, namespace: "retail", uid: `${name}-${harness.nowMs}` };
  harness.kube.put({ apiVersion: "v1", kind: "PersistentVolumeClaim", metadata });
}

/** Reconciles once and returns the disruptive actions, in order. */
async function collectDisruptions(harness: OperationTestHarness): Promise<string[]> {
  const [calls, asked] = [harness.kube.calls.length, harness.agents.requests.length];
  await harness.reconcile();
  const removed = harness.kube.calls
    .slice(calls)
    .filter((call) => /^delete (Pod|PersistentVolumeClaim|StatefulSet) /.test(call));
  return [...removed, ...harness.agents.requests.slice(asked)];
}

const REBUILT = ["delete PersistentVolumeClaim retail/data-shop-1-0", "delete Pod retail/shop-1-0"];
const rebuild = { type: "rebuild", rebuild: { instances: ["shop-1"] } } as const;
const forced = { ...rebuild, force: true };
const switchover = { type: "switchover", switchover: { to: "shop-2" } } as const;

describe("one reconciliation disrupts only one instance", () => {
  test.each<[string, Omit<MySQLOperationSpec, "cluster">, string[]]>([
    // The rolling restart goes first, although the stored status does not show it yet.
    ["a rebuild", rebuild, ["delete Pod retail/shop-2-0"]],
    ["a forced rebuild", forced, ["delete Pod retail/shop-2-0"]],
    ["a switchover", switchover, ["transfer shop-0"]],
  ])("when %s coincides with a change to a static option", async (_, spec, expected) => {
    w.applySpec(STATIC);
    w.simulateHealthyMembers();
    w.createOperation("act", spec);
    expect(await collectDisruptions(w)).toEqual(expected);
  });

  test("when a rebuild and a static option were both requested during a pause", async () => {
    w.applySpec({ ...STATIC, paused: true });
    w.createOperation("act", rebuild);
    expect(await collectDisruptions(w)).toEqual([]);
    w.applySpec(STATIC);
    w.simulateHealthyMembers();
    expect(await collectDisruptions(w)).toEqual(["delete Pod retail/shop-2-0"]);
  });

  test("when update.strategy is onDelete, so that a rebuild does not wait for restarts", async () => {
    w.applySpec({ ...STATIC, update: { strategy: "onDelete" } });
    w.simulateHealthyMembers();
    w.createOperation("act", rebuild);
    expect(await collectDisruptions(w)).toEqual(REBUILT);
  });

  test("when a rebuild coincides with an agent update", async () => {
    installNewRelease(w);
    w.applySpec({ update: { agent: "now" } });
    w.simulateHealthyMembers(SAMPLE_VOTER_NAMES, {});
    runOldAgents(w, SAMPLE_VOTER_NAMES);
    w.createOperation("act", rebuild);
    expect(await collectDisruptions(w)).toEqual(REBUILT);
  });
});

test("no pod is restarted during a switchover", async () => {
  w.createOperation("act", switchover);
  expect(await collectDisruptions(w)).toEqual(["transfer shop-0"]);
  w.applySpec(STATIC);
  w.simulateHealthyMembers(); // The primary's status does not show the accepted switchover yet.
  expect(await collectDisruptions(w)).toEqual([]);
  expect(w.cluster().status?.rollout?.waitingFor).toBe("MySQLOperation act to complete its switchover");
  w.syncStatefulSets();
  w.electPrimary("shop-2", 2);
  expect(await collectDisruptions(w)).toEqual(["delete Pod retail/shop-1-0"]);
});

test("a forced rebuild does not count a terminating pod towards quorum, even if the leader still does", async () => {
  const pod = w.kube.find("Pod retail/shop-2-0")!;
  w.kube.update(pod, { metadata: { deletionTimestamp: "2026-11-21T12:00:00Z" } });
  w.createOperation("act", forced);
  expect(await collectDisruptions(w)).toEqual([]);
  expect(w.getProgressMessage("act")).toBe(
    "Waiting for enough healthy voters to keep quorum without shop-1. Wait for shop-2 to catch up.",
  );
});

test("an unready instance is rebuilt before the rolling restart that it blocks", async () => {
  w.applySpec(STATIC);
  w.simulateHealthyMembers();
  w.agents.updateMember("shop-1", { ready: false, phase: "cannot start" });
  w.createOperation("act", rebuild);
  expect(await collectDisruptions(w)).toEqual(REBUILT);
});

describe("while an agent is being updated", () => {
  beforeEach(async () => {
    installNewRelease(w);
    w.applySpec({ update: { agent: "now" } });
    w.simulateHealthyMembers();
    runOldAgents(w, SAMPLE_VOTER_NAMES);
    expect(await collectDisruptions(w)).toEqual(["renew shop-2 new"]);
  });

  test.each([
    ["still responds", () => undefined],
    ["is down but still counted by the leader", () => w.agents.members.delete("shop-2")],
  ])("no other instance is disrupted if the old agent %s", async (_, play) => {
    play();
    expect(await collectDisruptions(w)).toEqual([]);
    w.applySpec({ ...STATIC, update: { agent: "now" } });
    w.createOperation("act", forced);
    expect(await collectDisruptions(w)).toEqual([]);
    expect(w.getProgressMessage("act")).toBe("Waiting for shop-2 to start its updated agent.");
  });

  test("the next agent is updated once the new agent is running", async () => {
    runOldAgents(w, ["shop-0", "shop-1"]);
    expect(await collectDisruptions(w)).toEqual(["renew shop-1 new"]);
  });
});

/** Simulates a Porpoise upgrade that ships a new agent. */
function installNewRelease(harness: OperationTestHarness): void {
  harness.dependencies = { ...harness.dependencies, bundle: { code: Buffer.from("agent"), sha256: "new" } };
}

/** The named instances run the previous release's agent, and the others run the new one. */
function runOldAgents(harness: OperationTestHarness, names: readonly string[]): void {
  for (const name of SAMPLE_VOTER_NAMES) {
    const sha256 = names.includes(name) ? "old" : "new";
    harness.agents.updateMember(name, { bundle: { sha256 } });
  }
}
