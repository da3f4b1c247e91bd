/** Tests that the result of an operation claims only what was observed. */
import { beforeEach, expect, test } from "vitest";
import { OperationTestHarness } from "../../test/kit/controller/operationHarness";
import { restartProcedure } from "./restart";

let harness: OperationTestHarness;
beforeEach(() => {
  harness = new OperationTestHarness();
});

const SKIPPED = { table: "app.log", part: "the whole table", what: "has no primary key" };

test.each<[string, Partial<DataVerificationReport>, RegExp]>([
  [
    "the named database has no tables",
    { tables: 0 },
    /^Nothing was compared: there are no InnoDB tables in app/,
  ],
  ["every table was skipped", { tables: 1, skipped: [SKIPPED] }, /^Nothing was compared: app.log/],
])("verify fails when %s", async (_, report, result) => {
  await harness.createReadyCluster();
  harness.agents.verificationReport = {
    ...harness.agents.verificationReport,
    rows: 0,
    done: true,
    ...report,
  };
  harness.createOperation("act", { type: "verify", verify: { databases: ["app"] } });
  await harness.reconcile();
  expect(harness.status("act")).toMatchObject({ phase: "Failed", result: expect.stringMatching(result) });
});

test("failover does not claim that an asynchronous cluster lost nothing", async () => {
  await harness.createReadyCluster({ topology: "async", failover: { auto: false } });
  harness.agents.members.delete("shop-0");
  harness.createOperation("act", { type: "failover", failover: { to: "shop-1" } });
  await harness.reconcile();
  harness.electPrimary("shop-1", 2);
  await harness.reconcile();
  expect(harness.status("act").result).toMatch(
    /^shop-1 is the primary in term 2; commits that it had not received are lost/,
  );
});

test("reconfigure names an instance that has not confirmed the change", async () => {
  await harness.createReadyCluster();
  harness.createOperation("act", { type: "reconfigure", reconfigure: { config: { max_connections: 300 } } });
  await harness.reconcile();
  harness.applySpec(harness.cluster().spec);
  harness.simulateHealthyMembers();
  harness.agents.members.delete("shop-2");
  await harness.reconcile();
  expect(harness.status("act").result).toMatch(/Not confirmed on shop-2, which did not respond\.$/);
});

test("unfence does not claim that a removed instance is ready", async () => {
  await harness.createReadyCluster();
  harness.createOperation("act", { type: "unfence", unfence: { instances: ["shop-2", "shop-3"] } });
  await harness.reconcile();
  expect(harness.status("act").result).toBe("shop-2 is ready again. No longer in the cluster: shop-3.");
});

test("restart does not claim to have restarted a removed instance", () => {
  const status = { before: { "shop-3": "pod-uid" }, steps: [{ name: "restart shop-3", phase: "Pending" }] };
  const situation = { operation: { spec: {}, status }, instances: [] };
  const { finalOutcome } = restartProcedure.decideNext(situation as never);
  expect(finalOutcome?.result).toBe("Restarted no instance. No longer in the cluster: shop-3.");
});

test.each([
  ["none of its instances", undefined, {}, "Failed"],
  ["only some of the named instances", ["shop-2", "shop-3"], { "shop-2": "old" }, "Failed"],
  ["every instance that remains", undefined, { "shop-2": "old" }, "Succeeded"],
])("the outcome of a restart that reached %s", (_, instances, restarted, phase) => {
  const steps = [
    { name: "restart shop-2", phase: "Succeeded" },
    { name: "restart shop-3", phase: "Pending" },
  ];
  const status = { before: { ...restarted, "shop-3": "old" }, steps };
  const operation = { spec: { restart: { instances } }, status };
  const situation = { operation, instances: [{ name: "shop-2" }], members: {} };
  const { finalOutcome } = restartProcedure.decideNext(situation as never);
  expect(finalOutcome?.phase).toBe(phase);
});

test("a password rotation fails if there is no password to rotate", async () => {
  await harness.createReadyCluster();
  harness.createOperation("act", { type: "rotate", rotate: { what: "passwords" } });
  await harness.reconcile();
  expect(harness.status("act").phase).toBe("Failed");
});

test("a switchover says so if a failure changed the primary instead", async () => {
  await harness.createReadyCluster();
  harness.createOperation("act", { type: "switchover" });
  await harness.reconcile();
  const lastFailover = { at: "", term: 2, to: "shop-1", reason: "mysqld-died", phasesMs: {} };
  harness.simulateHealthyMembers(["shop-1", "shop-0", "shop-2"], { term: 2, lastFailover });
  await harness.reconcile();
  expect(harness.status("act").result).toMatch(/^Failed over \(mysqld-died\) from shop-0 to shop-1/);
});
