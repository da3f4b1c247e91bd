/** The Job that checks the schema before a major upgrade, through whole reconciliations. */
import { beforeEach, expect, test } from "vitest";
import type { MySQLClusterSpec } from "../../api/kinds/mysqlcluster";
import { CONTROLLER_PODS } from "../../api/kinds/names";
import type { MemberStatus } from "../../api/wire/memberStatus";
import { OperationTestHarness } from "../../test/kit/controller/operationHarness";

const PROBLEM = "The procedure shop.p cannot be created on MySQL 8.4.";
const SUSPECT = { message: "removed statements: shop.help", isHeuristic: true };

let world: OperationTestHarness;
beforeEach(async () => {
  world = new OperationTestHarness();
  await world.createReadyCluster({ version: "8.0" });
  report({ mysqlVersion: "8.0.33" });
  await world.run();
});

function report(status: Partial<MemberStatus>): void {
  for (const [name, member] of world.agents.members) world.agents.members.set(name, { ...member, ...status });
}

async function startOperation(name = "up", checkOnly = true): Promise<void> {
  world.createOperation(name, { type: "upgrade", timeout: "1h", upgrade: { version: "8.4", checkOnly } });
  await world.run();
  await world.run();
}

async function edit(spec: MySQLClusterSpec): Promise<void> {
  world.applySpec({ ...world.cluster().spec, ...spec });
  await world.run();
}

async function finishCheck(...findings: Parameters<typeof world.finishSchemaChecks>): Promise<void> {
  world.finishSchemaChecks(...findings);
  await world.run();
}

test("one result lists the options, the accounts and the schema objects, and the Job's account is removed", async () => {
  await edit({ config: { log_bin_use_v1_row_events: "OFF", show_old_temporals: "OFF", loose_new: "OFF" } });
  world.agents.gone = [{ message: "native accounts: legacy@%" }];
  await startOperation();
  expect(world.kube.all("MySQLUser")).toMatchObject([{ metadata: { ownerReferences: [{ kind: "Job" }] } }]);
  await finishCheck({ problems: [PROBLEM], omitted: 7 });
  const { phase, result } = world.status("up");
  expect(phase).toBe("Failed");
  expect(result).toMatch(/spec\.config\.show_old_temporals.*legacy@%.*shop\.p.*For 7 more, see kubectl logs/);
  expect(result).not.toContain("loose_new");
  expect(world.kube.all("MySQLUser")).toEqual([]);
});

test("a later operation does not reuse the result of an earlier one", async () => {
  await startOperation("first");
  await finishCheck();
  await startOperation("second", false);
  await finishCheck({ problems: [PROBLEM] });
  expect([world.status("first").phase, world.status("second").result]).toEqual(["Succeeded", PROBLEM]);
  expect([world.cluster().spec.version, world.listDeleteCalls("Pod")]).toEqual(["8.0", []]);
});

test("a match of the text search is only a warning when the new version accepts the routine", async () => {
  world.agents.gone = [SUSPECT];
  await startOperation();
  await finishCheck();
  expect(world.status("up")).toMatchObject({
    phase: "Succeeded",
    result: expect.stringContaining("shop.help"),
  });
});

test("a replica cluster runs no Job, says so, and is blocked by the text search", async () => {
  report({ site: { phase: "follows" } as MemberStatus["site"] });
  world.agents.gone = [SUSPECT];
  await startOperation();
  expect(world.jobs()).toEqual([]);
  expect(world.status("up")).toMatchObject({
    phase: "Failed",
    result: expect.stringMatching(/shop\.help.*replica cluster/),
  });
});

test.each([
  { name: "an error", message: { error: "mysqld did not start" }, code: 1, says: "mysqld did not start" },
  { name: "a malformed result", message: {}, code: 0, says: "its result is invalid" },
])("a Job that ends with $name blocks the upgrade", async ({ message, code, says }) => {
  await startOperation("up", false);
  world.startJobs();
  world.finishJob(world.jobs()[0].metadata.name, message, code);
  await world.run();
  expect(world.status("up")).toMatchObject({ phase: "Failed", result: expect.stringContaining(says) });
  expect(world.kube.all("MySQLUser")).toEqual([]);
});

test("an image that cannot be pulled fails the operation after five minutes", async () => {
  await startOperation();
  Object.assign(world.jobs()[0].metadata, { creationTimestamp: new Date(world.nowMs).toISOString() });
  const waiting = { reason: "ImagePullBackOff", message: "no such image" };
  world.startJobs({ phase: "Pending", containerStatuses: [{ name: "backup", state: { waiting } }] });
  await world.run();
  expect(world.status("up").phase).toBe("Running");
  world.nowMs += 300_000;
  await world.run();
  expect(world.jobs()).toEqual([]);
  expect(world.status("up")).toMatchObject({
    phase: "Failed",
    result: expect.stringContaining("no such image"),
  });
});

test("a cancellation removes the Job and its account", async () => {
  await startOperation();
  world.cancel("up");
  await world.run();
  world.collectGarbage();
  expect([world.status("up").phase, world.jobs(), world.kube.all("MySQLUser")]).toEqual([
    "Cancelled",
    [],
    [],
  ]);
});

test("an operation that validation refuses starts no Job", async () => {
  world.rules = () => [{ severity: "error", path: ["spec"], message: "is refused" }];
  await startOperation();
  expect([world.status("up").phase, world.jobs()]).toEqual(["Failed", []]);
});

test.each([
  [{}, /mysql:8\.4$/],
  [{ image: "corp/custom:8.4" }, /^corp\/custom:8\.4$/],
  [{ imageCatalog: "images" }, /^corp\/listed:8\.4$/],
])("the Job of a direct edit with %j runs the new image", async (spec, image) => {
  const metadata = { name: "images", namespace: CONTROLLER_PODS.namespace };
  world.kube.put({ apiVersion: "v1", kind: "ConfigMap", metadata, data: { "8.4": "corp/listed:8.4" } });
  await edit({ version: "8.4", ...spec });
  expect(world.jobs()[0]?.spec?.template.spec?.containers[0]?.image).toMatch(image);
});

test("a direct edit stays blocked while it is checked again, and proceeds once the schema is corrected", async () => {
  await edit({ version: "8.4" });
  await finishCheck({ problems: [PROBLEM] });
  const { metadata, spec } = world.jobs()[0];
  expect(spec?.ttlSecondsAfterFinished).toBe(600);
  world.kube.objects.delete(`Job retail/${metadata.name}`);
  world.kube.objects.delete(`Pod retail/${world.findJobPod(metadata.name)?.metadata.name}`);
  await world.run();
  expect(world.condition("Stalled")).toMatchObject({
    reason: "UpgradeBlocked",
    message: expect.stringContaining(PROBLEM),
  });
  await finishCheck();
  expect(world.cluster().metadata.annotations).toMatchObject({ "porpoise.dev/upgrade-checked": "8.4" });
});
