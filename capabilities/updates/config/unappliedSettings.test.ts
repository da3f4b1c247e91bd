/**
 * Settings from earlier releases or from Secrets that cannot be applied are reported in ConfigApplied, and do
 * not block the cluster.
 */
import { beforeEach, expect, test } from "vitest";
import type { MySQLClusterSpec } from "../../../api/kinds/mysqlcluster";
import { formatValidationProblem } from "../../../api/kinds/problem";
import { validateMysqlConfig } from "../../../webhooks/mysqlcluster/config";
import { buildShopCluster } from "../../../test/samples/webhookCluster";
import { SAMPLE_VOTER_NAMES, ClusterTestHarness } from "../../../test/kit/controller/clusterHarness";

let harness: ClusterTestHarness;
beforeEach(() => {
  harness = new ClusterTestHarness();
});

const OLD: MySQLClusterSpec = { config: { replica_exec_mode: "IDEMPOTENT", max_connections: 77 } };

test("a newly reserved option is reported on an existing cluster and rejected on a new one", async () => {
  await harness.createReadyCluster(OLD);
  expect(harness.condition("ConfigApplied")).toEqual({
    status: "False",
    reason: "Rejected",
    message:
      "Ignored in spec.config: replica_exec_mode is managed by Porpoise: a replica must not skip rows that differ. Remove this option.",
  });
  expect([harness.condition("Ready").status, harness.condition("Stalled").status]).toEqual(["True", "False"]);
  expect(harness.events("Refused")).toHaveLength(1);
  const validate = (next: MySQLClusterSpec, previous?: ReturnType<typeof buildShopCluster>): string[] =>
    validateMysqlConfig({ next: buildShopCluster(next), ...(previous && { previous }), facts: {} }).map(
      formatValidationProblem,
    );
  expect(validate(OLD)).toEqual([
    "spec.config.replica_exec_mode: is managed by Porpoise: a replica must not skip rows that differ; got IDEMPOTENT. Remove it.",
  ]);
  const existing = buildShopCluster(OLD, { metadata: { generation: 1 }, status: { observedGeneration: 1 } });
  expect(validate({ ...OLD, instances: 5 }, existing)).toEqual([]);
});

test("removing a reserved option restarts no instance", async () => {
  await harness.createReadyCluster(OLD);
  harness.applySpec({ config: { max_connections: 77 } });
  harness.simulateHealthyMembers();
  await harness.reconcile();
  expect(harness.condition("ConfigApplied")).toMatchObject({ status: "True" });
  expect(harness.listDeleteCalls("Pod")).toEqual([]);
});

test("reports a conflict between rootAccess: remote and an existing root account, with the remedy", async () => {
  await harness.createReadyCluster({ rootAccess: "remote" });
  const sent = [...harness.agents.intents.values()].map((intents) => intents.at(-1)?.remoteRoot);
  expect(new Set(sent)).toEqual(new Set([true]));
  harness.simulateHealthyMembers(SAMPLE_VOTER_NAMES, { isRootTaken: true });
  await harness.reconcile();
  expect(harness.condition("ConfigApplied")).toMatchObject({
    reason: "Rejected",
    message: expect.stringMatching(/root@'%'.*left unchanged.*rootAccess: local/),
  });
});

test("reports a reserved name in a Secret by Secret and key, without revealing the value", async () => {
  await harness.createReadyCluster();
  harness.simulateHealthyMembers(SAMPLE_VOTER_NAMES, { reservedNames: ["app/database", "s3cret"] });
  await harness.reconcile();
  expect(harness.condition("ConfigApplied")).toEqual({
    status: "False",
    reason: "Rejected",
    message:
      "A name in Secret shop-app (database) is reserved for MySQL or Porpoise, so the account or database was not created. Choose a different name.",
  });
  expect(harness.events("Refused")).toHaveLength(1);
  expect(harness.condition("Ready").status).toBe("True");
});
