/** Tests `deletionPolicy: lock`. */
import { beforeEach, expect, test } from "vitest";
import { buildClusterLabels } from "../../../api/kinds/labels";
import type { DesiredUser } from "../../../api/wire/users";
import { AccountsTestHarness, SAMPLE_PRIMARY_AGENT } from "../../../test/kit/controller/accountsHarness";
import { readPendingAccountLocks } from "./pendingLocks";

const USER = "MySQLUser retail/api";
const SPEC = {
  deletionPolicy: "lock",
  hosts: ["10.%"],
  grants: [{ scope: "app.*", preset: "owner" }],
} as const;
const ACCESS = { caBundle: "CA", host: "shop", port: 3306 };

let harness: AccountsTestHarness;
let created: DesiredUser | undefined;
const readLocks = () => readPendingAccountLocks(harness.kube.find("Secret retail/shop-system"));
const losePrimary = (): void => harness.controller.clusterRegistry.update("retail/shop", ACCESS);

async function regainPrimary(): Promise<void> {
  harness.changeCluster({});
  const access = { ...ACCESS, leader: SAMPLE_PRIMARY_AGENT, pendingLocks: readLocks() };
  harness.controller.clusterRegistry.update("retail/shop", access);
  await harness.reconcile();
}

beforeEach(async () => {
  harness = new AccountsTestHarness();
  const metadata = { name: "shop-system", namespace: "retail", labels: buildClusterLabels("shop", "secret") };
  harness.kube.put({ apiVersion: "v1", kind: "Secret", metadata });
  harness.applyUser("api", SPEC);
  await harness.reconcile();
  created = harness.getSent();
});

test("deletion changes only the lock, and a new MySQLUser undoes it with the same password", async () => {
  expect(harness.kube.find("Secret retail/api-mysql")?.metadata.ownerReferences).toEqual([]);
  await harness.delete(USER);
  expect([harness.find(USER), harness.getSent()]).toEqual([undefined, { ...created, locked: true }]);
  harness.applyUser("api", SPEC);
  await harness.reconcile();
  expect(harness.getSent()).toEqual(created);
});

const OUTAGES = [
  { what: "has no primary", begin: losePrimary },
  { what: "does not exist", begin: () => void harness.kube.objects.delete("MySQLCluster retail/shop") },
];

test.each(OUTAGES)(
  "a deletion while the cluster $what completes, and locks the account later",
  async ({ begin }) => {
    begin();
    await harness.delete(USER);
    expect(harness.find(USER)).toBeUndefined();
    await regainPrimary();
    expect(harness.getSent()).toEqual({ ...created, hashes: [], locked: true });
    expect(readLocks()).toEqual([]);
  },
);

test.each(OUTAGES)(
  "a MySQLUser that is recreated while the cluster $what cancels the lock",
  async ({ begin }) => {
    begin();
    await harness.delete(USER);
    harness.applyUser("api", SPEC);
    await regainPrimary();
    expect([harness.getSent(), readLocks()]).toEqual([created, []]);
  },
);

test("with a user-managed system Secret, the deletion waits for a primary", async () => {
  harness.kube.putAt("Secret retail/shop-system");
  losePrimary();
  await harness.delete(USER);
  expect(harness.describeStatus(USER)).toMatch(/^Deleting: Waiting for cluster shop.*deletionPolicy: retain/);
  await regainPrimary();
  expect([harness.find(USER), harness.getSent()?.locked]).toEqual([undefined, true]);
});

test("ensure: absent drops the account and its Secret despite the policy", async () => {
  harness.applyUser("api", { ...SPEC, ensure: "absent" });
  await harness.delete(USER);
  expect([harness.getSent()?.present, harness.kube.find("Secret retail/api-mysql")]).toEqual([
    false,
    undefined,
  ]);
});
