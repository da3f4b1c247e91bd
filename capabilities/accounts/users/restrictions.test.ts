/** Tests stored MySQLUsers that admission would reject, with the real admission rules. */
import { beforeEach, expect, test } from "vitest";
import type { MySQLUserSpec } from "../../../api/kinds/mysqluser";
import { rejectField } from "../../../api/kinds/problem";
import { AccountsTestHarness, SAMPLE_PRIMARY_AGENT } from "../../../test/kit/controller/accountsHarness";
import { validateUser } from "../../../webhooks/mysqluser/admission";
import type { Secret } from "../../../lib/kube/objects";

const USER = "MySQLUser sales/api";
const READ = { scope: "mine.*", privileges: ["SELECT"] };
const ESCALATION = { scope: "mine.*", privileges: ["SELECT", "ROLE_ADMIN"] };
const PERMITTED = [{ ...READ, grantOption: false }];

let harness: AccountsTestHarness;
const sent = () => harness.getSent("sales/api");
const enforceRules = (): void => void Object.assign(harness.validators, { user: validateUser });

function applyTenantUser(spec: Omit<MySQLUserSpec, "cluster">, name = "api"): void {
  harness.put(
    "MySQLUser",
    name,
    { cluster: "shop", clusterNamespace: "retail", ...spec },
    { namespace: "sales" },
  );
}

/** Creates the account while no rule rejects it, as an earlier release did. */
async function createAccount(spec: Omit<MySQLUserSpec, "cluster">): Promise<readonly string[]> {
  applyTenantUser(spec);
  await harness.reconcile();
  enforceRules();
  return harness.getSentHashes("sales/api");
}

beforeEach(() => {
  harness = new AccountsTestHarness();
  harness.changeCluster({ allowedNamespaces: ["sales"] });
  harness.agents.reportsByOwner.set("sales/api", { hosts: ["%"] });
});

test("revokes what a stored MySQLUser may not have, even if its status was lost", async () => {
  const hashes = await createAccount({ grants: [ESCALATION] });
  harness.kube.put({ ...harness.find(USER), status: undefined } as never);
  harness.restartController();
  await harness.reconcile(1);
  expect(harness.agents.desiredAccounts?.users).toMatchObject([
    { hashes, grants: PERMITTED, isTenant: true },
  ]);
  expect(harness.describeStatus(USER)).toMatch(
    /^Failed: spec.grants.*ROLE_ADMIN.* Revoked from account api: ROLE_ADMIN on mine\.\*\. The rest of the spec is applied\.$/,
  );
});

test("locks a stored MySQLUser whose hosts a proxy would bypass, until the proxy is removed", async () => {
  await createAccount({ grants: [READ], hosts: ["10.%"] });
  harness.changeCluster({ allowedNamespaces: ["sales"], proxy: { type: "haproxy" } });
  await harness.reconcile();
  expect(sent()).toMatchObject({ locked: true, grants: PERMITTED });
  expect(harness.describeStatus(USER)).toMatch(
    /^Failed: spec.hosts: .* or remove the proxy\. Revoked .* all logins/,
  );
  harness.changeCluster({ allowedNamespaces: ["sales"] });
  await harness.reconcile();
  expect([sent()?.locked, harness.find(USER).status?.phase]).toEqual([false, "Ready"]);
});

test("does not claim a revocation while the cluster has no primary", async () => {
  await createAccount({ grants: [ESCALATION] });
  harness.controller.clusterRegistry.update("retail/shop", { caBundle: "CA", host: "shop", port: 3306 });
  await harness.reconcile();
  expect(harness.describeStatus(USER)).toMatch(/^Failed: .* To be revoked from account api: ROLE_ADMIN/);
});

test("applies the password change, lock and drop of a rejected MySQLUser", async () => {
  const [before] = await createAccount({ grants: [ESCALATION] });
  const secret = harness.kube.find<Secret>("Secret sales/api-mysql")!;
  harness.kube.update(secret, { data: { password: btoa("edited") } });
  applyTenantUser({ grants: [ESCALATION], locked: true });
  await harness.reconcile(3);
  expect(sent()).toMatchObject({ locked: true, hashes: [expect.any(String), before] });
  applyTenantUser({ grants: [ESCALATION], ensure: "absent" });
  await harness.reconcile();
  expect(sent()?.present).toBe(false);
});

test("creates neither an account nor a Secret for a new MySQLUser that is rejected", async () => {
  enforceRules();
  harness.agents.reportsByOwner.clear();
  applyTenantUser({ grants: [ESCALATION], clientCertificate: true });
  await harness.reconcile(3);
  expect(harness.agents.desiredAccounts?.users).toEqual([]);
  expect(harness.kube.all("Secret")).toEqual([]);
  expect(harness.describeStatus(USER)).toMatch(/^Failed: (?!.*evoked)/);
});

test("a namespace that loses its trust loses its roles and privileged grants, until it is trusted again", async () => {
  harness.changeCluster({ trustedNamespaces: ["sales"] });
  await createAccount({ grants: [READ, { scope: "*.*", preset: "admin" }], roles: ["app"] });
  const trusted = sent();
  harness.changeCluster({ allowedNamespaces: ["sales"] });
  Object.assign(harness.validators, {
    user: () => [rejectField(["spec"], "needs trust", { remedy: "Ask." })],
  });
  await harness.reconcile();
  expect(sent()).toMatchObject({ grants: PERMITTED, roles: [], locked: false, hashes: trusted?.hashes });
  expect(harness.describeStatus(USER)).toContain("Revoked from account api: preset admin on *.*; role app.");
  harness.changeCluster({ trustedNamespaces: ["sales"] });
  enforceRules();
  await harness.reconcile();
  expect(sent()).toEqual(trusted);
  expect(harness.describeStatus(USER)).toMatch(/^Ready/);
});

test("a revert of ensure: absent creates the account again after its namespace has lost its trust", async () => {
  const spec = { grants: [READ], roles: ["reader"] };
  harness.changeCluster({ trustedNamespaces: ["sales"] });
  await createAccount(spec);
  harness.changeCluster({ allowedNamespaces: ["sales"] });
  harness.agents.reportsByOwner.set("sales/api", { hosts: [] });
  applyTenantUser({ ...spec, ensure: "absent" });
  await harness.reconcile();
  expect(harness.kube.all("Secret")).toEqual([]);
  applyTenantUser(spec);
  await harness.reconcile();
  expect(sent()).toMatchObject({ present: true, grants: PERMITTED, roles: [], hashes: [expect.any(String)] });
  expect(harness.describeStatus(USER)).toMatch(/^Failed: .*trustedNamespaces/);
});

test("locks the accounts of an unlisted namespace until it is listed again, and tells it nothing", async () => {
  const hashes = await createAccount({ grants: [READ] });
  const secret = harness.readSecret("api-mysql", "sales");
  harness.changeCluster({});
  const access = { leader: SAMPLE_PRIMARY_AGENT, caBundle: "new CA", host: "shop", port: 3306 };
  harness.controller.clusterRegistry.update("retail/shop", access);
  harness.agents.reportsByOwner.set("sales/api", { hosts: ["%"], brokenObjects: ["view other.v"] });
  await harness.reconcile();
  expect(harness.agents.desiredAccounts?.users).toMatchObject([{ locked: true, hashes }]);
  expect(harness.readSecret("api-mysql", "sales")).toEqual(secret);
  expect(harness.describeStatus(USER)).toMatch(/^Pending: .*does not allow namespace sales/);
  expect(JSON.stringify([harness.find(USER), harness.listEvents()])).not.toContain("other.v");
  harness.changeCluster({ allowedNamespaces: ["sales"] });
  await harness.reconcile();
  expect(sent()).toMatchObject({ locked: false, hashes });
});

test("a malformed hash in a tenant's Secret is not sent, and does not prevent its lock", async () => {
  await createAccount({});
  const record = JSON.stringify({ hashes: ["x"], changedAt: "2026-11-21T12:00:00Z" });
  harness.kube.update(harness.kube.find("Secret sales/api-mysql")!, {
    data: { "password-hashes": btoa(record) },
  });
  harness.changeCluster({});
  await harness.reconcile();
  expect(harness.agents.desiredAccounts).toMatchObject({
    users: [],
    usersWithoutPassword: [{ locked: true }],
  });
});

test("a tenant cannot drop another account or database by deleting a resource with adopt", async () => {
  const spec = { cluster: "shop", clusterNamespace: "retail", adopt: true, deletionPolicy: "delete" };
  const metadata = { namespace: "sales", deletionTimestamp: "2026-11-21T12:00:00Z" };
  harness.put("MySQLUser", "app", spec, metadata);
  harness.put("MySQLDatabase", "app", spec, metadata);
  await harness.reconcile(1);
  const dropped = [{ present: false, adopt: false }];
  expect(harness.agents.desiredAccounts).toMatchObject({ users: dropped, databases: dropped });
});

test("a duplicate MySQLUser gets no password and cannot adopt the owner's account", async () => {
  harness.applyUser("first", { name: "api" });
  harness.applyUser("second", { name: "api", adopt: true });
  await harness.reconcile();
  enforceRules();
  await harness.reconcile();
  expect(harness.agents.desiredAccounts).toMatchObject({
    users: [{ owner: "retail/first" }],
    usersWithoutPassword: [{ owner: "retail/second", adopt: false, hashes: [] }],
  });
});

test("locks a user and revokes its grants while its password Secret is missing", async () => {
  harness.applyUser("api", { password: { secretName: "missing" }, locked: true });
  await harness.reconcile();
  expect(harness.agents.desiredAccounts?.usersWithoutPassword).toMatchObject([{ locked: true, grants: [] }]);
});
