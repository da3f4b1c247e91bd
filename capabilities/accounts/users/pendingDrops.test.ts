/** Tests MySQLUsers that are deleted while their cluster does not exist but its volumes are retained. */
import { beforeEach, expect, test } from "vitest";
import { buildClusterLabels } from "../../../api/kinds/labels";
import { SAMPLE_PRIMARY_AGENT, AccountsTestHarness } from "../../../test/kit/controller/accountsHarness";
import { buildSampleCluster } from "../../../test/kit/controller/fakes";
import type { KubeObject, Secret } from "../../../lib/kube/objects";
import { KubeError } from "../../../lib/kube/port";
import { readPendingAccountDrops } from "./pendingDrops";

const SYSTEM = "Secret retail/shop-system";
const CLUSTER = "MySQLCluster retail/shop";

let w: AccountsTestHarness;
const secret = (): Secret => w.kube.find<Secret>(SYSTEM)!;

beforeEach(async () => {
  w = new AccountsTestHarness();
  const metadata = { name: "shop-system", namespace: "retail", labels: buildClusterLabels("shop", "secret") };
  w.kube.put({ apiVersion: "v1", kind: "Secret", metadata, data: { password: btoa("x") } } as Secret);
});

/** Creates an account, then deletes its cluster and retains the volumes. */
async function leaveBehind(spec = {}): Promise<void> {
  w.applyUser("late", spec);
  await w.reconcile();
  const user = w.find("MySQLUser retail/late");
  w.kube.put({ ...user, status: { ...user.status, hosts: ["%"] } } as KubeObject);
  w.kube.objects.delete(CLUSTER);
}

async function remove(): Promise<void> {
  const user = w.find("MySQLUser retail/late");
  w.kube.put({ ...user, metadata: { ...user.metadata, deletionTimestamp: "2026-11-21T12:00:00Z" } });
  await w.reconcile();
  if (!w.find("MySQLUser retail/late")) w.controller.gone(user);
}

async function recreateCluster(): Promise<void> {
  w.kube.put(buildSampleCluster({}, { annotations: { "porpoise.dev/initialised": "true" } }));
  const place = { leader: SAMPLE_PRIMARY_AGENT, authority: "CA", host: "shop", port: 3306 };
  w.controller.places.update("retail/shop", { ...place, withdrawn: readPendingAccountDrops(secret()) });
  await w.reconcile();
}

const events = (): unknown[] => w.kube.all("Event").map((event) => (event as { message?: string }).message);

test("deletes the MySQLUser immediately and drops its account when the cluster is recreated", async () => {
  await leaveBehind();
  await remove();
  expect(w.find("MySQLUser retail/late")).toBeUndefined();
  expect(readPendingAccountDrops(secret())).toEqual([{ owner: "retail/late", name: "late" }]);
  await recreateCluster();
  expect(w.agents.wantedAccounts?.users).toMatchObject([
    { owner: "retail/late", name: "late", present: false, adopt: false },
  ]);
  expect(events()).toContainEqual(
    "Dropped the accounts of MySQLUsers that were deleted while the cluster did not exist: late (MySQLUser retail/late).",
  );
  expect(secret().data).toEqual({ password: btoa("x") });
});

test("cancels a pending drop when the MySQLUser is recreated", async () => {
  await leaveBehind();
  await remove();
  w.applyUser("late");
  await recreateCluster();
  expect(w.agents.wantedAccounts?.users).toMatchObject([{ owner: "retail/late", present: true }]);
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
  const { patch } = w.kube;
  w.kube.patch = async (ref, change) => {
    if (ref.name === "shop-system") throw new KubeError(403, "patch Secret shop-system", "denied by a rule");
    return patch.call(w.kube, ref, change) as never;
  };
  await remove();
  expect(w.describeStatus("MySQLUser retail/late")).toMatch(/^Deleting: .*denied by a rule/);
  w.kube.patch = patch;
  await w.reconcile();
  expect([w.find("MySQLUser retail/late"), readPendingAccountDrops(secret()).length]).toEqual([undefined, 1]);
});

test("does not write to a user-managed system Secret, and warns that the account remains", async () => {
  w.kube.put({ ...secret(), metadata: { name: "shop-system", namespace: "retail" } });
  await leaveBehind();
  await remove();
  expect(readPendingAccountDrops(secret())).toEqual([]);
  expect(events()).toEqual([
    expect.stringMatching(
      /^Account late remains on the retained volumes of cluster shop\. .* is not managed by Porpoise/,
    ),
  ]);
});
