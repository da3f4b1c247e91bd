/** The Job that checks the schema before a major upgrade, through whole reconciliations. */
import { beforeEach, expect, test } from "vitest";
import type { MySQLClusterSpec } from "../../api/kinds/mysqlcluster";
import { CONTROLLER_PODS } from "../../api/kinds/names";
import type { MemberStatus } from "../../api/wire/memberStatus";
import { OperationTestHarness } from "../../test/kit/controller/operationHarness";

const PROBLEM = "The procedure shop.p cannot be created on MySQL 8.4.";
const SUSPECT = { message: "removed statements: shop.help", isHeuristic: true };

let harness: OperationTestHarness;
beforeEach(async () => {
  harness = new OperationTestHarness();
  await harness.createReadyCluster({ version: "8.0" });
  harness.agents.updateAllMembers({ mysqlVersion: "8.0.33" });
  await harness.reconcile();
});

async function startOperation(name = "up", checkOnly = true): Promise<void> {
  harness.createOperation(name, { type: "upgrade", timeout: "1h", upgrade: { version: "8.4", checkOnly } });
  await harness.reconcileTimes(2);
}

function expectOutcome(phase: string, result: unknown): void {
  expect(harness.status("up")).toMatchObject({ phase, result });
}

async function edit(spec: MySQLClusterSpec): Promise<void> {
  await harness.reconcileSpec({ ...harness.cluster().spec, ...spec });
}

async function finishCheck(...findings: Parameters<typeof harness.finishSchemaChecks>): Promise<void> {
  harness.finishSchemaChecks(...findings);
  await harness.reconcile();
}

test("one result lists the options, the accounts and the schema objects, and the Job's account is removed", async () => {
  await edit({ config: { log_bin_use_v1_row_events: "OFF", show_old_temporals: "OFF", loose_new: "OFF" } });
  harness.agents.upgradeFindings = [{ message: "native accounts: legacy@%" }];
  await startOperation();
  expect(harness.kube.all("MySQLUser")).toMatchObject([{ metadata: { ownerReferences: [{ kind: "Job" }] } }]);
  await finishCheck({ problems: [PROBLEM], omitted: 7 });
  const { phase, result } = harness.status("up");
  expect(phase).toBe("Failed");
  expect(result).toMatch(/spec\.config\.show_old_temporals.*legacy@%.*shop\.p.*For 7 more, see kubectl logs/);
  expect(result).not.toContain("loose_new");
  expect(harness.kube.all("MySQLUser")).toEqual([]);
});

test("a later operation does not reuse the result of an earlier one", async () => {
  await startOperation("first");
  await finishCheck();
  await startOperation("second", false);
  await finishCheck({ problems: [PROBLEM] });
  expect([harness.status("first").phase, harness.status("second").result]).toEqual(["Succeeded", PROBLEM]);
  expect([harness.cluster().spec.version, harness.listDeleteCalls("Pod")]).toEqual(["8.0", []]);
});

test("a match of the text search is only a warning when the new version accepts the routine", async () => {
  harness.agents.upgradeFindings = [SUSPECT];
  await startOperation();
  await finishCheck();
  expectOutcome("Succeeded", expect.stringContaining("shop.help"));
});

test("a replica cluster runs no Job, says so, and is blocked by the text search", async () => {
  harness.agents.updateAllMembers({ site: { phase: "follows" } as MemberStatus["site"] });
  harness.agents.upgradeFindings = [SUSPECT];
  await startOperation();
  expect(harness.jobs()).toEqual([]);
  expectOutcome("Failed", expect.stringMatching(/shop\.help.*replica cluster/));
});

test.each([
  { name: "an error", message: { error: "mysqld did not start" }, code: 1, cause: "mysqld did not start" },
  { name: "a malformed result", message: {}, code: 0, cause: "its result is invalid" },
])("a Job that ends with $name blocks the upgrade", async ({ message, code, cause }) => {
  await startOperation("up", false);
  harness.startJobs();
  harness.finishJob(harness.jobs()[0].metadata.name, message, code);
  await harness.reconcile();
  expectOutcome("Failed", expect.stringContaining(cause));
  expect(harness.kube.all("MySQLUser")).toEqual([]);
});

test("an image that cannot be pulled fails the operation after five minutes", async () => {
  await startOperation();
  Object.assign(harness.jobs()[0].metadata, { creationTimestamp: new Date(harness.nowMs).toISOString() });
  const waiting = { reason: "ImagePullBackOff", message: "no such image" };
  harness.startJobs({ phase: "Pending", containerStatuses: [{ name: "backup", state: { waiting } }] });
  await harness.reconcile();
  expect(harness.status("up").phase).toBe("Running");
  harness.nowMs += 300_000;
  await harness.reconcile();
  expect(harness.jobs()).toEqual([]);
  expectOutcome("Failed", expect.stringContaining("no such image"));
});

test("a cancellation removes the Job and its account", async () => {
  await startOperation();
  harness.cancel("up");
  await harness.reconcile();
  harness.kube.collectGarbage();
  expect(harness.status("up").phase).toBe("Cancelled");
  expect([harness.jobs(), harness.kube.all("MySQLUser")]).toEqual([[], []]);
});

test("an operation that validation refuses starts no Job", async () => {
  harness.validator = () => [{ severity: "error", path: ["spec"], message: "is refused" }];
  await startOperation();
  expect([harness.status("up").phase, harness.jobs()]).toEqual(["Failed", []]);
});

test.each([
  [{}, /mysql:8\.4$/],
  [{ image: "corp/custom:8.4" }, /^corp\/custom:8\.4$/],
  [{ imageCatalog: "images" }, /^corp\/listed:8\.4$/],
])("the Job of a direct edit with %j runs the new image", async (spec, image) => {
  const metadata = { name: "images", namespace: CONTROLLER_PODS.namespace };
  harness.kube.put({ apiVersion: "v1", kind: "ConfigMap", metadata, data: { "8.4": "corp/listed:8.4" } });
  await edit({ version: "8.4", ...spec });
  expect(harness.jobs()[0]?.spec?.template.spec?.containers[0]?.image).toMatch(image);
});

test("a direct edit stays blocked while it is checked again, and proceeds once the schema is corrected", async () => {
  await edit({ version: "8.4" });
  await finishCheck({ problems: [PROBLEM] });
  const { metadata, spec } = harness.jobs()[0];
  expect(spec?.ttlSecondsAfterFinished).toBe(600);
  harness.kube.objects.delete(`Job retail/${metadata.name}`);
  harness.kube.objects.delete(`Pod retail/${harness.findJobPod(metadata.name)?.metadata.name}`);
  await harness.reconcile();
  expect(harness.condition("Stalled")).toMatchObject({
    reason: "UpgradeBlocked",
    message: expect.stringContaining(PROBLEM),
  });
  await finishCheck();
  expect(harness.cluster().metadata.annotations).toMatchObject({ "porpoise.dev/upgrade-checked": "8.4" });
});
