/** Tests the reconfigure operation through full reconciliations. */
import { beforeEach, expect, test } from "vitest";
import type { MySQLClusterSpec } from "../../api/kinds/mysqlcluster";
import { SAMPLE_VOTER_NAMES } from "../../test/kit/controller/clusterHarness";
import { OperationTestHarness } from "../../test/kit/controller/operationHarness";

let harness: OperationTestHarness;

beforeEach(async () => {
  harness = new OperationTestHarness();
  await harness.createReadyCluster({ config: { "max-connections": 100, sql_mode: "ANSI" } });
});

const config = (): MySQLClusterSpec["config"] => harness.cluster().spec.config;

/** Increments the generation, which the fake API server does not do, and lets the agents confirm it. */
function confirmNewSpec(more: Parameters<typeof harness.simulateHealthyMembers>[1] = {}): void {
  harness.applySpec(harness.cluster().spec);
  harness.simulateHealthyMembers(SAMPLE_VOTER_NAMES, more);
}

function requestReconfigure(options: NonNullable<MySQLClusterSpec["config"]>, more: object = {}): void {
  harness.createOperation("tune", { type: "reconfigure", reconfigure: { config: options }, ...more });
}

/** Runs the rolling restart to completion. */
async function restartAll(): Promise<void> {
  for (let run = 0; run < 12; run += 1) {
    await harness.reconcile();
    harness.syncStatefulSets();
    if (harness.agents.requests.length > 0) harness.electPrimary("shop-2", 2);
  }
}

test("reconfigure applies a dynamic option online and keeps its spelling in the spec", async () => {
  requestReconfigure({ max_connections: 300 });
  await harness.reconcile();
  expect(config()).toEqual({ "max-connections": 300, sql_mode: "ANSI" });
  expect(harness.status("tune").before).toEqual({ "max-connections": "100" });
  await harness.reconcileSpec(harness.cluster().spec);
  expect(harness.getProgressMessage("tune")).toBe("Waiting for shop-0 to apply the options.");
  harness.simulateHealthyMembers();
  await harness.reconcile();
  expect(harness.status("tune")).toMatchObject({
    phase: "Succeeded",
    result: "Applied without a restart: max-connections 100 -> 300.",
  });
  expect(harness.steps("tune")).toEqual([
    "set spec.config Succeeded",
    "set what goes online Succeeded",
    "restart for the rest Skipped",
  ]);
});

test("reconfigure rolls back and reports the error when mysqld rejects an option online", async () => {
  requestReconfigure({ max_connections: 300, wait_timeout: 5 });
  await harness.reconcile();
  confirmNewSpec({ options: { refused: { wait_timeout: "Incorrect argument type." } } });
  await harness.reconcile();
  expect(config()).toEqual({ "max-connections": 100, sql_mode: "ANSI" });
  expect(harness.status("tune")).toMatchObject({
    phase: "Failed",
    result:
      "mysqld on shop-0 rejected wait_timeout: Incorrect argument type. Reverted max-connections to 100, wait_timeout to (default).",
  });
  expect(harness.steps("tune").at(-1)).toBe("put spec.config back Succeeded");
});

test("reconfigure applies a static option with a rolling restart", async () => {
  requestReconfigure({ innodb_page_cleaners: 2 });
  await harness.reconcile();
  confirmNewSpec();
  await harness.reconcile();
  expect(harness.steps("tune")[2]).toBe("restart for the rest Running");
  expect(harness.status("tune").phase).toBe("Running");
  await restartAll();
  expect(harness.status("tune")).toMatchObject({
    phase: "Succeeded",
    result: "Applied with a rolling restart: innodb_page_cleaners (default) -> 2.",
  });
});

test("reconfigure restarts no other instance when the first replica cannot start with the option", async () => {
  requestReconfigure({ innodb_page_cleaners: 2 });
  await harness.reconcile();
  confirmNewSpec();
  await harness.reconcile();
  const [first = ""] = harness.listDeleteCalls("Pod");
  const name = /shop-\d/.exec(first)?.[0] ?? "";
  harness.syncStatefulSets();
  harness.simulateHealthyMembers();
  const refused = { innodb_page_cleaners: "mysqld ended: no such thing" };
  harness.agents.updateMember(name, { options: { refused } });
  await harness.reconcile();
  expect(harness.status("tune")).toMatchObject({
    phase: "Failed",
    result: `mysqld on ${name} rejected innodb_page_cleaners: mysqld ended: no such thing. Reverted innodb_page_cleaners to (default).`,
  });
  expect(config()).not.toHaveProperty("innodb_page_cleaners");
  expect(harness.listDeleteCalls("Pod")).toHaveLength(1);
});

test("reconfigure keeps a value that a GitOps tool wrote later, and names the tool", async () => {
  requestReconfigure({ max_connections: 300, wait_timeout: 5 });
  await harness.reconcile();
  await harness.reconcileSpec(harness.cluster().spec);
  const stored = harness.cluster();
  const managedFields = [
    { manager: "argocd-controller", fieldsV1: { "f:spec": { "f:config": { "f:max-connections": {} } } } },
  ];
  const metadata = { ...stored.metadata, managedFields };
  const spec = { config: { ...config(), "max-connections": 120 } };
  harness.kube.put({ ...stored, metadata, spec } as never);
  await harness.reconcile();
  expect(harness.status("tune").result).toBe(
    "argocd set spec.config.max-connections to 120 during the operation. Make the change through argocd instead. Reverted wait_timeout to (default).",
  );
  expect(config()).toEqual({ "max-connections": 120, sql_mode: "ANSI" });
});

test.each([
  { name: "cancelled", more: {}, end: () => harness.cancel("tune"), result: /^Cancelled\. Reverted / },
  {
    name: "timed out",
    more: { timeout: "5m" },
    end: () => void (harness.nowMs += 300_000),
    result: /^Timed out after 5m while waiting for .* Reverted /,
  },
])("a reconfigure that ends as $name restores the previous values", async ({ more, end, result }) => {
  requestReconfigure({ max_connections: 300 }, more);
  await harness.reconcile();
  await harness.reconcileSpec(harness.cluster().spec);
  end();
  await harness.reconcile();
  expect(harness.status("tune").result).toMatch(result);
  expect(config()).toEqual({ "max-connections": 100, sql_mode: "ANSI" });
});

test("a restarted controller resumes the rollback and reports the original error", async () => {
  requestReconfigure({ max_connections: 300 });
  await harness.reconcile();
  confirmNewSpec();
  const patch = harness.kube.patch.bind(harness.kube);
  harness.simulateHealthyMembers(SAMPLE_VOTER_NAMES, {
    options: { refused: { max_connections: "too many" } },
  });
  harness.kube.patch = async (ref, change) => {
    if (ref.kind === "MySQLCluster" && "spec" in change) throw new Error("the controller ends here");
    return patch(ref, change);
  };
  await harness.reconcile().catch(() => undefined);
  expect(config()).toMatchObject({ "max-connections": 300 });
  harness.kube.patch = patch;
  harness.restartController();
  await harness.sweep();
  await harness.reconcile();
  expect(harness.status("tune").result).toMatch(
    /rejected max_connections: too many\. Reverted max-connections to 100/,
  );
  expect(config()).toMatchObject({ "max-connections": 100 });
});
