/** Tests the failover operation through full reconciliations. */
import { beforeEach, expect, test } from "vitest";
import { OperationTestHarness } from "../../test/kit/controller/operationHarness";

const LOSS = "Commits that only shop-0, shop-2 hold.";

let w: OperationTestHarness;

beforeEach(async () => {
  w = new OperationTestHarness();
  await w.createReadyCluster({ failover: { auto: false } });
});

const requestFailover = (more: object = {}, act: object = {}): void =>
  w.createOperation("help", { type: "failover", failover: { to: "shop-1", ...more }, ...act });

/** Leaves only these members responding, with no primary. */
function keepOnlyMembers(...names: readonly string[]): void {
  for (const [name, member] of w.agents.members)
    if (names.includes(name)) w.agents.members.set(name, { ...member, role: "replica", quorum: undefined });
    else w.agents.members.delete(name);
}

function loseMajority(): void {
  keepOnlyMembers("shop-1");
  w.agents.recoverable = { mayBeLost: LOSS };
  w.agents.onRecover = (name) => {
    const member = w.agents.members.get(name)!;
    const formerClusterIds = [member.clusterId!];
    const configuration = { term: 9, version: 1, voters: [member.memberId], witnesses: [], k: 0 };
    const quorum = { voters: 1, needed: 1, alive: 1 };
    const alone = { clusterId: "another", formerClusterIds, configuration, quorum, term: 9, role: "primary" };
    w.agents.members.set(name, { ...member, ...alone } as typeof member);
  };
}

/** Needs several reconciliations, because the controller first adopts the new cluster ID. */
async function runUntilFinished(): Promise<void> {
  for (let run = 0; run < 5 && w.status("help").phase === "Running"; run += 1) await w.run();
}

const listRecoveryRequests = (): string[] => w.agents.asked.filter((one) => one.startsWith("recover"));

test("quorum recovery without acceptDataLoss reports the possible loss and changes nothing", async () => {
  loseMajority();
  requestFailover();
  await w.run();
  await w.run();
  expect(w.status("help")).toMatchObject({
    phase: "Failed",
    result: `Quorum can be recovered from shop-1. Possible data loss: ${LOSS} Bring a missing member back, or retry with acceptDataLoss: true.`,
  });
  expect(listRecoveryRequests()).toEqual([]);
});

test("quorum recovery records the possible loss before it forms a single-member cluster", async () => {
  loseMajority();
  requestFailover({ acceptDataLoss: true });
  await w.run();
  expect(w.status("help").steps?.[0]).toMatchObject({ phase: "Succeeded", message: LOSS });
  expect(listRecoveryRequests()).toEqual([]);
  await w.run();
  expect(listRecoveryRequests()).toEqual(["recover shop-1 t0ken"]);
  await runUntilFinished();
  expect(w.status("help")).toMatchObject({
    phase: "Succeeded",
    result: `Recovered from quorum loss: shop-1 is the primary, with the new cluster ID another. The other instances will clone its data. Possible data loss: ${LOSS}`,
  });
  expect(w.cluster().metadata.annotations?.["porpoise.dev/cluster-id"]).toBe("another");
});

test("quorum recovery records the possible loss again if it has changed", async () => {
  loseMajority();
  requestFailover({ acceptDataLoss: true });
  await w.run();
  w.agents.recoverable = { mayBeLost: "Even more." };
  await w.run();
  expect(listRecoveryRequests()).toEqual([]);
  expect(w.status("help").steps?.[0]?.message).toBe("Even more.");
  await w.run();
  expect(listRecoveryRequests()).toHaveLength(1);
});

test("a rejected quorum recovery is retried for three minutes and then fails", async () => {
  loseMajority();
  w.agents.recoverable = { refused: "shop-0 holds transactions that shop-1 lacks: recover there" };
  requestFailover({ acceptDataLoss: true });
  await w.run();
  expect(w.getProgressMessage("help")).toMatch(
    /^Waiting for shop-1 to accept the quorum recovery: shop-0 holds transactions/,
  );
  w.nowMs += 200_000;
  await w.run();
  expect(w.status("help").result).toBe(
    "Cannot recover quorum from shop-1: shop-0 holds transactions that shop-1 lacks: recover there.",
  );
});

test("quorum recovery is not repeated when the controller restarts right after it", async () => {
  loseMajority();
  requestFailover({ acceptDataLoss: true });
  await w.run();
  const { onRecover } = w.agents;
  w.agents.onRecover = (name) => {
    onRecover(name);
    throw new Error("no answer in time");
  };
  await w.run();
  w.restartController();
  await w.sweep();
  await runUntilFinished();
  expect(listRecoveryRequests()).toHaveLength(1);
  expect(w.status("help").phase).toBe("Succeeded");
});

test("with quorum, failover enables failover.auto for the election and then restores it", async () => {
  keepOnlyMembers("shop-1", "shop-2");
  requestFailover();
  await w.run();
  expect(w.cluster().spec.failover?.auto).toBe(true);
  await w.run();
  expect(w.getProgressMessage("help")).toBe("Waiting for the members to elect a primary.");
  w.electPrimary("shop-2", 2);
  await w.run();
  expect(w.status("help").result).toBe(
    "shop-2 is the primary in term 2; no acknowledged commits were lost. To make shop-1 the primary, run: kubectl porpoise switchover shop --to=shop-1",
  );
  expect(w.cluster().spec.failover?.auto).toBe(false);
  expect(w.agents.asked).toEqual([]);
});

test("quorum recovery explains that the survivor may still reach the former pod of an emptied member", async () => {
  keepOnlyMembers("shop-0", "shop-1");
  const emptied = { memberId: "shop-0.new", term: 0, configuration: undefined };
  w.agents.members.set("shop-0", { ...w.agents.members.get("shop-0")!, ...emptied });
  requestFailover();
  await w.run();
  expect(w.getProgressMessage("help")).toMatch(/volume of shop-0 is empty.*former pod is still running/);
});
