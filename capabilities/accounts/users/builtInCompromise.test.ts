/** Tests a compromise of `<cluster>-app` and `<cluster>-root`, and the cluster's AccountsSettled condition. */
import { beforeEach, expect, test } from "vitest";
import { ANNOTATION } from "../../../api/kinds/labels";
import { matchesPasswordHash } from "../../../api/mysql/passwordHash";
import type { DeclaredObjectState } from "../../../api/wire/accountsReport";
import type { Secret } from "../../../lib/kube/objects";
import { ClusterTestHarness } from "../../../test/kit/controller/clusterHarness";
import { createTestReconcilers } from "../../../test/kit/controller/reconcilers";
import { decodeSecretValue } from "../../core/cluster/secrets/secrets";
import { ClusterAccountRegistry } from "./reconciler";

const REQUEST = "2020-01-01T00:00:00Z";

let harness: ClusterTestHarness;
let registry: ClusterAccountRegistry;
const find = (name: string): Secret => harness.kube.find<Secret>(`Secret retail/${name}`)!;
const getLogin = (name: string) =>
  registry.get("retail/shop")?.logins?.find(({ owner }) => owner === `Secret ${name}`);
const accepts = (name: string, password: string): boolean | undefined =>
  getLogin(name)?.hashes.some((hash) => matchesPasswordHash(hash, password));

function restartController(): void {
  registry = new ClusterAccountRegistry();
  harness.dependencies = {
    ...harness.dependencies,
    reconcilers: createTestReconcilers({ accountRegistry: registry }),
  };
}

async function edit(name: string, change: object): Promise<void> {
  harness.kube.update(find(name), change);
  await harness.reconcile();
}

const annotate = (name: string, value: string | null) =>
  edit(name, { metadata: { annotations: { [ANNOTATION.compromised]: value } } });

async function report(state: DeclaredObjectState): Promise<void> {
  registry.recordReport("retail/shop", registry.get("retail/shop"), {
    isComplete: true,
    users: [state],
    databases: [],
  });
  await harness.reconcile();
}

beforeEach(() => {
  harness = new ClusterTestHarness();
  restartController();
});

test.each([
  ["shop-app", undefined],
  ["shop-root", { rotate: "30d" }],
])("replaces the password in %s at once, and never accepts it again", async (name, passwords) => {
  await harness.createReadyCluster({ passwords });
  const leaked = decodeSecretValue(find(name), "password");
  await annotate(name, REQUEST);
  const [login, password] = [getLogin(name), decodeSecretValue(find(name), "password")];
  expect(login).toMatchObject({ compromisedAt: REQUEST, hashes: [expect.any(String)] });
  expect([accepts(name, leaked), accepts(name, password)]).toEqual([false, true]);
  await harness.reconcile();
  expect(
    Object.values(find(name).data ?? {})
      .map(atob)
      .join(),
  ).not.toContain(encodeURIComponent(leaked));
  expect(find(name).metadata.annotations?.[ANNOTATION.compromiseHandled]).toBeUndefined();
  await report({ owner: `Secret ${name}`, state: "applied", hasPasswords: true, hasEndedSessions: true });
  expect(find(name).metadata.annotations?.[ANNOTATION.compromiseHandled]).toBe(REQUEST);

  restartController();
  await annotate(name, null);
  expect(getLogin(name)).toEqual(login);
  await edit(name, { data: { password: btoa(leaked) } });
  expect(accepts(name, leaked)).toBe(false);
  expect(decodeSecretValue(find(name), "password")).not.toBe(leaked);
});

test("a user-managed app Secret cannot log in after a compromise until it has a different password", async () => {
  const data = { username: btoa("app"), password: btoa("leaked"), database: btoa("app") };
  harness.kube.put({
    apiVersion: "v1",
    kind: "Secret",
    metadata: { name: "shop-app", namespace: "retail" },
    data,
  });
  await harness.createReadyCluster({});
  await annotate("shop-app", REQUEST);
  expect([accepts("shop-app", "leaked"), find("shop-app").data?.["password"]]).toEqual([
    false,
    data.password,
  ]);
  expect(harness.condition("AccountsSettled")).toMatchObject({
    status: "False",
    reason: "PasswordCompromised",
  });
  await edit("shop-app", { data: { password: btoa("new") } });
  expect([accepts("shop-app", "new"), harness.condition("AccountsSettled").status]).toEqual([
    true,
    undefined,
  ]);
});

test("the cluster names the accounts that a member refuses through the proxy, until it is removed", async () => {
  await harness.createReadyCluster({});
  harness.agents.updateAllMembers({ accountsRefusedBehindProxy: ["legacy@10.%"] });
  await harness.reconcileSpec({ ...harness.cluster().spec, proxy: { type: "haproxy" } });
  expect(harness.condition("AccountsSettled")).toMatchObject({
    reason: "HostBehindProxy",
    message: expect.stringContaining("clients: legacy@10.%. Connect them to Service shop-primary"),
  });
  expect(harness.condition("Ready").reason).not.toBe("HostBehindProxy");
  await harness.reconcileSpec({ ...harness.cluster().spec, proxy: { type: "none" } });
  expect(harness.condition("AccountsSettled").status).toBeUndefined();
});

test("the cluster stays Ready and lists the objects of deleted definers until they are gone", async () => {
  await harness.createReadyCluster({});
  await edit("shop-system", { data: { "withdrawn-accounts": btoa("retail/api api\n") } });
  await report({ owner: "retail/api", state: "absent", keptDefiners: ["view app.v (api@%)"] });
  restartController();
  await harness.reconcile();
  expect(harness.condition("AccountsSettled").message).toContain("view app.v (api@%)");
  expect(harness.condition("Ready").status).toBe("True");
  await report({ owner: "retail/api", state: "absent" });
  expect(harness.condition("AccountsSettled").status).toBeUndefined();
});
