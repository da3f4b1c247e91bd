/** Tests the failover operation through full reconciliations. */
import { beforeEach, expect, test } from "vitest";
import { OperationTestHarness } from "../../test/kit/controller/operationHarness";

const LOSS = "Commits that only shop-0, shop-2 hold.";

let harness: OperationTestHarness;

beforeEach(async () => {
  harness = new OperationTestHarness();
  await harness.createReadyCluster({ failover: { auto: false } });
});

const requestFailover = (more: object = {}, act: object = {}): void =>
  harness.createOperation("help", { type: "failover", failover: { to: "shop-1", ...more }, ...act });

/** Leaves only these members responding, with no primary. */
function keepOnlyMembers(...names: readonly string[]): void {
  for (const [name, member] of harness.agents.members)
    if (names.includes(name))
      harness.agents.members.set(name, { ...member, role: "replica", quorum: undefined });
    else harness.agents.members.delete(name);
}

function loseMajority(): void {
  keepOnlyMembers("shop-1");
  harness.agents.recoveryPlan = { mayBeLost: LOSS };
  harness.agents.onRecover = (name) => {
    const member = harness.agents.members.get(name)!;
    const formerClusterIds = [member.clusterId!];
    const configuration = { term: 9, version: 1, voters: [member.memberId], witnesses: [], k: 0 };
    const quorum = { voters: 1, needed: 1, alive: 1 };
    const alone = { clusterId: "another", formerClusterIds, configuration, quorum, term: 9, role: "primary" };
    harness.agents.members.set(name, { ...member, ...alone } as typeof member);
  };
}

/** Needs several reconciliations, because the controller first adopts the new cluster ID. */
async function runUntilFinished(): Promise<void> {
  for (let run = 0; run < 5 && harness.status("help").phase === "Running"; run += 1)
    await harness.reconcile();
}

const listRecoveryRequests = (): string[] =>
  harness.agents.requests.filter((one) => one.startsWith("recover"));

test("quorum recovery without acceptDataLoss reports the possible loss and changes nothing", async () => {
  loseMajority();
  requestFailover();
  await harness.reconcileTimes(2);
  expect(harness.status("help")).toMatchObject({
    phase: "Failed",
    result: `Quorum can be recovered from shop-1. Possible data loss: ${LOSS} Bring a missing member back, or retry with acceptDataLoss: true.`,
  });
  expect(listRecoveryRequests()).toEqual([]);
});

test("quorum recovery records the possible loss before it forms a single-member cluster", async () => {
  loseMajority();
  requestFailover({ acceptDataLoss: true });
  await harness.reconcile();
  expect(harness.status("help").steps?.[0]).toMatchObject({ phase: "Succeeded", message: LOSS });
  expect(listRecoveryRequests()).toEqual([]);
  await harness.reconcile();
  expect(listRecoveryRequests()).toEqual(["recover shop-1 t0ken"]);
  await runUntilFinished();
  expect(harness.status("help")).toMatchObject({
    phase: "Succeeded",
    result: `Recovered from quorum loss: shop-1 is the primary, with the new cluster ID another. The other instances will clone its data. Possible data loss: ${LOSS}`,
  });
  expect(harness.cluster().metadata.annotations?.["porpoise.dev/cluster-id"]).toBe("another");
});

test("quorum recovery records the possible loss again if it has changed", async () => {
  loseMajority();
  requestFailover({ acceptDataLoss: true });
  await harness.reconcile();
  harness.agents.recoveryPlan = { mayBeLost: "Even more." };
  await harness.reconcile();
  expect(listRecoveryRequests()).toEqual([]);
  expect(harness.status("help").steps?.[0]?.message).toBe("Even more.");
  await harness.reconcile();
  expect(listRecoveryRequests()).toHaveLength(1);
});

test("a rejected quorum recovery is retried for three minutes and then fails", async () => {
  loseMajority();
  harness.agents.recoveryPlan = { refusal: "shop-0 holds transactions that shop-1 lacks: recover there" };
  requestFailover({ acceptDataLoss: true });
  await harness.reconcile();
  expect(harness.getProgressMessage("help")).toMatch(
    /^Waiting for shop-1 to accept the quorum recovery: shop-0 holds transactions/,
  );
  harness.nowMs += 200_000;
  await harness.reconcile();
  expect(harness.status("help").result).toBe(
    "Cannot recover quorum from shop-1: shop-0 holds transactions that shop-1 lacks: recover there.",
  );
});

test("quorum recovery is not repeated when the controller restarts right after it", async () => {
  loseMajority();
  requestFailover({ acceptDataLoss: true });
  await harness.reconcile();
  const { onRecover } = harness.agents;
  harness.agents.onRecover = (name) => {
    onRecover(name);
    throw new Error("no answer in time");
  };
  await harness.reconcile();
  harness.restartController();
  await harness.sweep();
  await runUntilFinished();
  expect(listRecoveryRequests()).toHaveLength(1);
  expect(harness.status("help").phase).toBe("Succeeded");
});

test("with quorum, failover enables failover.auto for the election and then restores it", async () => {
  keepOnlyMembers("shop-1", "shop-2");
  requestFailover();
  await harness.reconcile();
  expect(harness.cluster().spec.failover?.auto).toBe(true);
  await harness.reconcile();
  expect(harness.getProgressMessage("help")).toBe("Waiting for the members to elect a primary.");
  harness.electPrimary("shop-2", 2);
  await harness.reconcile();
  expect(harness.status("help").result).toBe(
    "shop-2 is the primary in term 2; no acknowledged commits were lost. To make shop-1 the primary, run: kubectl porpoise switchover shop -n retail --to=shop-1",
  );
  expect(harness.cluster().spec.failover?.auto).toBe(false);
  expect(harness.agents.requests).toEqual([]);
});

test("quorum recovery explains that the survivor may still reach the former pod of an emptied member", async () => {
  keepOnlyMembers("shop-0", "shop-1");
  const emptied = { memberId: "shop-0.new", term: 0, configuration: undefined };
  harness.agents.updateMember("shop-0", emptied);
  requestFailover();
  await harness.reconcile();
  expect(harness.getProgressMessage("help")).toMatch(
    /volume of shop-0 is empty.*former pod is still running/,
  );
});

test("cancelling a recovery whose survivor has vanished says that it may have started", async () => {
  loseMajority();
  harness.agents.onRecover = () => keepOnlyMembers();
  requestFailover({ acceptDataLoss: true });
  await harness.reconcileTimes(2);
  harness.cancel("help");
  await harness.reconcile();
  expect(harness.status("help").result).toMatch(/^Cancelled\. shop-1 may already have started the recovery/);
});

test("a survivor that returns with an uncommitted recovery is not adopted, and the status offers both choices", async () => {
  const { clusterId = "" } = harness.cluster().status ?? {};
  harness.agents.updateMember("shop-1", {
    clusterId: "another",
    formerClusterIds: [clusterId],
    closed: true,
    ready: false,
  });
  await harness.reconcileTimes(2);
  expect(harness.cluster().status?.clusterId).toBe(clusterId);
  expect(harness.condition("Stalled").message).toMatch(/delete volume data-shop-1-0 .*cluster-id=another /);
});
