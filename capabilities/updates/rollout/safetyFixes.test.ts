/** Tests, through full reconciliations, how agents that lack a data-safety fix are replaced. */
import { expect, test } from "vitest";
import type { MySQLClusterSpec } from "../../../api/kinds/mysqlcluster";
import { AGENT_SAFETY_LEVEL } from "../../../api/wire/safetyFixes";
import { ClusterTestHarness, SAMPLE_VOTER_NAMES } from "../../../test/kit/controller/clusterHarness";

const OLD_AGENT = { safetyLevel: AGENT_SAFETY_LEVEL - 1, bundle: { sha256: "old" } };
const NEW_AGENT = { safetyLevel: AGENT_SAFETY_LEVEL, bundle: { sha256: "new" } };
const ALL = ["shop-2", "shop-1", "shop-0"];
/** Opens on the day after the harness's clock starts. */
const windows = [{ schedule: "0 3 * * 0", duration: "2h" }];
const WINDOW_OPENS = "2026-11-22T03:00:00Z";
const MORE_MEMORY = { resources: { requests: { memory: "2Gi" } } };

async function upgradeOperator(
  spec: MySQLClusterSpec,
  change?: MySQLClusterSpec,
): Promise<ClusterTestHarness> {
  const harness = new ClusterTestHarness();
  await harness.createReadyCluster(spec);
  if (change) {
    harness.applySpec({ ...spec, ...change });
    harness.simulateHealthyMembers();
    await harness.reconcile();
    harness.syncStatefulSets();
  }
  harness.dependencies = { ...harness.dependencies, bundle: { code: Buffer.from("agent"), sha256: "new" } };
  for (const name of SAMPLE_VOTER_NAMES) harness.agents.updateMember(name, OLD_AGENT);
  return harness;
}

/** Returns the members that were sent the new agent. Each then reports `outcome`. */
async function runUpdates(harness: ClusterTestHarness, outcome: object = NEW_AGENT): Promise<string[]> {
  const updated: string[] = [];
  for (let round = 0; round < 6; round += 1) {
    await harness.reconcile();
    for (const request of harness.agents.requests.splice(0)) {
      const [action, name = ""] = request.split(" ");
      expect(action).toBe("renew");
      harness.agents.updateMember(name, outcome);
      updated.push(name);
    }
  }
  return updated;
}

function expectWait(harness: ClusterTestHarness, phrase: string): void {
  expect(harness.cluster().status?.rollout?.waitingFor).toContain(phrase);
  expect(harness.condition("AgentsPatched").message).toContain(phrase);
}

test.each<[string, MySQLClusterSpec, MySQLClusterSpec?]>([
  ["by default", {}],
  ["with a stored update.agent: lazy", { update: { agent: "lazy" } }],
  ["while pods wait to be deleted manually", { update: { strategy: "onDelete" } }, MORE_MEMORY],
  [
    "with update.agent: now, while a restart waits for its window",
    { update: { agent: "now" }, maintenance: { windows, restarts: "window" } },
    MORE_MEMORY,
  ],
])("replaces the agents, the primary's last, %s", async (_, spec, change) => {
  const harness = await upgradeOperator(spec, change);
  expect(await runUpdates(harness)).toEqual(ALL);
  expect(harness.condition("AgentsPatched").status).toBe("True");
  expect(harness.listDeleteCalls("Pod")).toEqual([]);
});

test("replaces an agent again after the init container has brought the old one back", async () => {
  const harness = await upgradeOperator({});
  await runUpdates(harness);
  harness.nowMs += 60_000;
  harness.agents.updateMember("shop-1", OLD_AGENT);
  expect(await runUpdates(harness)).toEqual(["shop-1"]);
});

test.each(["lazy", "window"] as const)(
  "update.agent: %s waits for the window and names it",
  async (agent) => {
    const harness = await upgradeOperator({ update: { agent }, maintenance: { windows } });
    expect(await runUpdates(harness)).toEqual([]);
    expectWait(harness, `the maintenance window at ${WINDOW_OPENS}`);
    expect(harness.cluster().status?.phase).toBe("Ready");
    harness.nowMs = Date.parse(WINDOW_OPENS);
    expect(await runUpdates(harness)).toEqual(ALL);
  },
);

test("leaves a paused cluster alone", async () => {
  const harness = await upgradeOperator({});
  harness.applySpec({ paused: true });
  expect(await runUpdates(harness)).toEqual([]);
});

test("leaves the primary's agent until a manual switchover", async () => {
  const harness = await upgradeOperator({ update: { primary: "manual" } });
  expect(await runUpdates(harness)).toEqual(["shop-2", "shop-1"]);
  expectWait(harness, "a manual switchover from shop-0");
});

test("stops at the first member on which the new agent fails", async () => {
  const harness = await upgradeOperator({});
  const reverted = { bundle: { sha256: "old", refused: "it exited twice" } };
  expect(await runUpdates(harness, reverted)).toEqual(["shop-2"]);
  harness.nowMs += 3_600_000;
  expect(await runUpdates(harness)).toEqual([]);
  expectWait(harness, "shop-2 rejected the update: it exited twice");
});

test("waits while the canary of a rolling restart is not ready", async () => {
  const harness = await upgradeOperator({ update: { canary: 1 } }, MORE_MEMORY);
  expect(await runUpdates(harness)).toEqual([]);
  expect(harness.listDeleteCalls("Pod")).toHaveLength(1);
  expectWait(harness, "shop-2");
});
