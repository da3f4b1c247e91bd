/** Tests how the status shows waiting grants, blocked changes and the objects that an account defines. */
import { beforeEach, expect, test } from "vitest";
import { buildClusterLabels } from "../../../api/kinds/labels";
import type { DeclaredObjectState } from "../../../api/wire/accountsReport";
import { AccountsTestHarness, SAMPLE_PRIMARY_AGENT } from "../../../test/kit/controller/accountsHarness";
import { readPendingAccountDrops } from "./pendingDrops";

const USER = "MySQLUser retail/api";
const TRIGGER = "trigger app.audit (api@%)";

let harness: AccountsTestHarness;

async function report(state: Partial<DeclaredObjectState>): Promise<number | undefined> {
  harness.agents.reportsByOwner.set("retail/api", state);
  await harness.reconcile();
  return (await harness.controller.reconcile("retail/shop"))?.requeueAfterMs;
}

function putSystemSecret(labels: Record<string, string>): void {
  harness.kube.put({
    apiVersion: "v1",
    kind: "Secret",
    metadata: { name: "shop-system", namespace: "retail", labels },
  });
}

beforeEach(() => {
  harness = new AccountsTestHarness();
  harness.applyUser("api");
});

test("a user whose grant waits for its table is Ready with one warning, and is polled only until the table exists", async () => {
  const lists = { waitingGrants: ["SELECT on app.t"] };
  expect(await report(lists)).toBe(3_000);
  expect(harness.find(USER).status).toMatchObject({ phase: "Ready", ...lists });
  expect(harness.describeStatus(USER)).toContain("give no access until their tables exist: SELECT on app.t");
  expect(harness.kube.all("Event")).toMatchObject([{ type: "Warning", reason: "GrantsWaiting" }]);
  expect(await report({})).toBeUndefined();
  expect(harness.find(USER).status).not.toHaveProperty("waitingGrants");
});

test("a user whose password Secret is missing is not Stalled, because that Secret may be applied next", async () => {
  harness.applyUser("api", { password: { secretName: "missing" } });
  await harness.reconcile();
  expect(harness.find(USER).status?.conditions).toMatchObject([
    { type: "Ready", status: "False", reason: "SecretMissing" },
    { type: "Stalled", status: "False", message: expect.stringContaining("The Ready condition says") },
  ]);
});

test("a blocked change is Pending and not Stalled, and names the blocker", async () => {
  expect(await report({ state: "blocked", why: "Session 7 holds a lock." })).toBe(3_000);
  expect(harness.describeStatus(USER)).toBe("Pending: Session 7 holds a lock.");
  expect(harness.find(USER).status?.conditions?.[1]).toMatchObject({ type: "Stalled", status: "False" });
});

test.each([
  ["brokenObjects", "ObjectsBroken"],
  ["keptDefiners", "DefinerKept"],
])("%s leave the user Ready and cause one warning, also across a restart", async (field, reason) => {
  expect(await report({ [field]: [TRIGGER] })).toBeUndefined();
  harness.restartController();
  await harness.reconcile();
  expect(harness.find(USER).status).toMatchObject({ phase: "Ready", [field]: [TRIGGER] });
  expect(harness.describeStatus(USER)).toContain("kubectl porpoise users reassign api --to=ACCOUNT");
  expect(harness.kube.all("Event")).toMatchObject([{ type: "Warning", reason }]);
});

test("a deleted definer is released, and its drop is requested until its objects are gone", async () => {
  putSystemSecret(buildClusterLabels("shop", "secret"));
  const readDrops = () => readPendingAccountDrops(harness.kube.find("Secret retail/shop-system"));
  await report({ keptDefiners: [TRIGGER] });
  await harness.delete(USER);
  expect(harness.find(USER)).toBeUndefined();
  const { clusterRegistry } = harness.controller;
  const access = { leader: SAMPLE_PRIMARY_AGENT, caBundle: "CA", host: "shop", port: 3306 };
  clusterRegistry.update("retail/shop", { ...access, pendingDrops: readDrops() });
  await harness.reconcile();
  expect(harness.getSent()?.present).toBe(false);
  expect([readDrops().length, clusterRegistry.keptDefiners.get("retail/shop")]).toEqual([1, [TRIGGER]]);
  await report({});
  expect([readDrops(), clusterRegistry.keptDefiners.get("retail/shop")]).toEqual([[], []]);
});

test("with a user-managed system Secret, a deleted definer waits and names the ways out", async () => {
  putSystemSecret({});
  await report({ keptDefiners: [TRIGGER] });
  await harness.delete(USER);
  expect(harness.describeStatus(USER)).toMatch(
    /^Deleting: .*app.audit.*users reassign.*deletionPolicy: retain/,
  );
  harness.kube.update(harness.find(USER), { spec: { deletionPolicy: "retain" } });
  await harness.reconcile();
  expect(harness.find(USER)).toBeUndefined();
});
