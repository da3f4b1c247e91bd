/** Tests MySQLUsers that are deleted while their cluster does not exist but its volumes are retained. */
import { beforeEach, expect, test } from "vitest";
import { buildClusterLabels } from "../../../api/kinds/labels";
import { SAMPLE_PRIMARY_AGENT, AccountsTestHarness } from "../../../test/kit/controller/accountsHarness";
import { buildSampleCluster } from "../../../test/kit/controller/fakes";
import type { Secret } from "../../../lib/kube/objects";
import { KubeError } from "../../../lib/kube/port";
import { readPendingAccountDrops } from "./pendingDrops";

const SYSTEM = "Secret retail/shop-system";
const CLUSTER = "MySQLCluster retail/shop";

let harness: AccountsTestHarness;
const secret = (): Secret => harness.kube.find<Secret>(SYSTEM)!;

beforeEach(async () => {
  harness = new AccountsTestHarness();
  const metadata = { name: "shop-system", namespace: "retail", labels: buildClusterLabels("shop", "secret") };
  harness.kube.put({ apiVersion: "v1", kind: "Secret", metadata, data: { password: btoa("x") } });
});

/** Creates an account, then deletes its cluster and retains the volumes. */
async function leaveBehind(spec = {}): Promise<void> {
  harness.applyUser("late", spec);
  await harness.reconcile();
  const user = harness.find("MySQLUser retail/late");
  harness.kube.update(user, { status: { hosts: ["%"] } });
  harness.kube.objects.delete(CLUSTER);
}

async function remove(): Promise<void> {
  const user = harness.find("MySQLUser retail/late");
  harness.kube.update(user, { metadata: { deletionTimestamp: "2026-11-21T12:00:00Z" } });
  await harness.reconcile();
  if (!harness.find("MySQLUser retail/late")) harness.controller.onDeleted(user);
}

async function recreateCluster(): Promise<void> {
  harness.kube.put(buildSampleCluster({}, { annotations: { "porpoise.dev/initialised": "true" } }));
  const access = { leader: SAMPLE_PRIMARY_AGENT, caBundle: "CA", host: "shop", port: 3306 };
  harness.controller.clusterRegistry.update("retail/shop", {
    ...access,
    pendingDrops: readPendingAccountDrops(secret()),
  });
  await harness.reconcile();
}

const events = (): unknown[] =>
  harness.kube.all("Event").map((event) => (event as { message?: string }).message);

test("deletes the MySQLUser immediately and drops its account when the cluster is recreated", async () => {
  await leaveBehind();
  await remove();
  expect(harness.find("MySQLUser retail/late")).toBeUndefined();
  expect(readPendingAccountDrops(secret())).toEqual([{ owner: "retail/late", name: "late" }]);
  await recreateCluster();
  expect(harness.agents.desiredAccounts?.users).toMatchObject([
    { owner: "retail/late", name: "late", present: false, adopt: false },
  ]);
  expect(events()).toContainEqual(
    "Dropped the accounts of MySQLUsers that were deleted earlier: late (MySQLUser retail/late).",
  );
  expect(secret().data).toEqual({ password: btoa("x") });
});

test("cancels a pending drop when the MySQLUser is recreated", async () => {
  await leaveBehind();
  await remove();
  harness.applyUser("late");
  await recreateCluster();
  expect(harness.agents.desiredAccounts?.users).toMatchObject([{ owner: "retail/late", present: true }]);
  expect(readPendingAccountDrops(secret())).toEqual([]);
  expect(events()).toEqual([]);
});

test("records no pending drop with deletionPolicy: retain", async () => {
  await leaveBehind({ deletionPolicy: "retain" });
  await remove();
  expect(readPendingAccountDrops(secret())).toEqual([]);
});

test("keeps the MySQLUser and reports the error if the drop cannot be recorded", async () => {
  await leaveBehind();
  const { patch } = harness.kube;
  harness.kube.patch = async (ref, change) => {
    if (ref.name === "shop-system") throw new KubeError(403, "patch Secret shop-system", "denied by a rule");
    return patch.call(harness.kube, ref, change) as never;
  };
  await remove();
  expect(harness.describeStatus("MySQLUser retail/late")).toMatch(/^Deleting: .*denied by a rule/);
  harness.kube.patch = patch;
  await harness.reconcile();
  expect(harness.find("MySQLUser retail/late")).toBeUndefined();
  expect(readPendingAccountDrops(secret())).toHaveLength(1);
});

test("does not write to a user-managed system Secret, and warns that the account remains", async () => {
  harness.kube.put({ ...secret(), metadata: { name: "shop-system", namespace: "retail" } });
  await leaveBehind();
  await remove();
  expect(readPendingAccountDrops(secret())).toEqual([]);
  expect(events()).toEqual([
    expect.stringMatching(
      /^Account late remains on the retained volumes of cluster shop\. .* is not managed by Porpoise/,
    ),
  ]);
});
