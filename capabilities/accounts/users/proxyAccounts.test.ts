import { expect, test } from "vitest";
import { hashMysqlPassword } from "../../../api/mysql/passwordHash";
import { PROXY_ACCOUNTS_FILE } from "../../../api/wire/proxy";
import type { Secret } from "../../../lib/kube/objects";
import { FakeKube, buildSampleCluster } from "../../../test/kit/controller/fakes";
import { SAMPLE_PRIMARY_AGENT, AccountsTestHarness } from "../../../test/kit/controller/accountsHarness";
import {
  buildProxyAccounts,
  ProxyAccountPublisher,
  PROXY_PASSWORD_PROPAGATION_MS,
  type ProxyLogin,
} from "./proxyAccounts";

const NOW = Date.parse("2026-11-21T12:00:00Z");
const record = (...passwords: readonly string[]): Pick<ProxyLogin, "record"> => ({
  record: { hashes: passwords.map(hashMysqlPassword), changedAt: new Date(NOW).toISOString() },
});
const login = (passwords: readonly string[], more: Partial<ProxyLogin> = {}): ProxyLogin => ({
  name: "api",
  passwords,
  needsTls: false,
  ...more,
});
const passwordsOf = (accounts: ReturnType<typeof buildProxyAccounts>): unknown => accounts[0]?.passwords;

test("during a rotation, proxies get the next password early and keep the previous one while MySQL accepts it", () => {
  const staged = buildProxyAccounts([login(["old", "new"], record("old", "new"))], [], NOW);
  expect(passwordsOf(staged)).toEqual(["old", "new"]);
  const changed = buildProxyAccounts([login(["new"], record("new", "old"))], staged, NOW);
  expect(passwordsOf(changed)).toEqual(["new", "old"]);
  expect(passwordsOf(buildProxyAccounts([login(["new"], record("new"))], changed, NOW))).toEqual(["new"]);
});

test("proxies keep a manually replaced password until all members have the new one", () => {
  const before = buildProxyAccounts([login(["old"])], [], NOW);
  const after = buildProxyAccounts([login(["new"])], before, NOW + 1);
  expect(passwordsOf(after)).toEqual(["new", "old"]);
  expect(passwordsOf(buildProxyAccounts([login(["new"])], after, NOW + 600_000))).toEqual(["new"]);
});

const secret = (name: string, data: Readonly<Record<string, string>>): Secret => ({
  apiVersion: "v1",
  kind: "Secret",
  metadata: { name, namespace: "retail" },
  data: Object.fromEntries(
    Object.entries(data).map(([key, value]) => [key, Buffer.from(value).toString("base64")]),
  ),
});

function setUp() {
  const kube = new FakeKube();
  let nowMs = NOW;
  kube.put(secret("shop-app", { username: "app", password: "app-password" }));
  kube.put(secret("shop-root", { username: "root", password: "root-password" }));
  const accounts = new ProxyAccountPublisher({ kube, now: () => new Date(nowMs) });
  const stored = (): unknown => {
    const found = kube.find<Secret>("Secret retail/shop-proxy");
    return JSON.parse(Buffer.from(found?.data?.[PROXY_ACCOUNTS_FILE] ?? "bnVsbA==", "base64").toString());
  };
  return { kube, accounts, stored, pass: (ms: number) => void (nowMs += ms) };
}

test("the proxy Secret holds the application and declared accounts, and root only with remote access", async () => {
  const { accounts, stored } = setUp();
  await accounts.publish(buildSampleCluster({ proxy: { type: "proxysql" } }), [login(["one"])]);
  expect(stored()).toMatchObject([{ name: "api" }, { name: "app", passwords: ["app-password"] }]);
  await accounts.publish(buildSampleCluster({ proxy: { type: "proxysql" }, rootAccess: "remote" }), []);
  expect(stored()).toMatchObject([{ name: "app" }, { name: "root", needsTls: true }]);
});

test("creates no password Secret for proxies that pass logins through", async () => {
  const { accounts, stored } = setUp();
  await accounts.publish(buildSampleCluster({ proxy: { type: "haproxy" } }), [login(["one"])]);
  expect(stored()).toBeNull();
});

test("withholds a new password until it has had time to reach every proxy", async () => {
  const { accounts, pass } = setUp();
  const next = hashMysqlPassword("next");
  const rotated = login(["one", "next"], { record: { hashes: ["", next], changedAt: "" } });
  expect(accounts.hasPropagated("retail/shop", next)).toBe(true);
  await accounts.publish(buildSampleCluster({ proxy: { type: "proxysql" } }), [rotated]);
  expect(accounts.hasPropagated("retail/shop", next)).toBe(false);
  pass(PROXY_PASSWORD_PROPAGATION_MS);
  expect(accounts.hasPropagated("retail/shop", next)).toBe(true);
});

test("tells the primary about MySQL Router even when no account is declared", async () => {
  const harness = new AccountsTestHarness();
  const access = { leader: SAMPLE_PRIMARY_AGENT, caBundle: "CA", host: "shop", port: 3306 };
  harness.controller.clusterRegistry.update("retail/shop", { ...access, behindRouter: true });
  await harness.reconcile();
  expect(harness.agents.desiredAccounts).toMatchObject({ users: [], behindRouter: true });
});

test.each([true, false])(
  "a rotation waits for ProxySQL only if the account can log in (locked: %s)",
  async (locked) => {
    const harness = new AccountsTestHarness();
    harness.changeCluster({ proxy: { type: "proxysql" } });
    harness.applyUser("api", { locked });
    await harness.reconcile();
    const { password } = harness.readSecret("api-mysql");
    harness.now = new Date(harness.now.getTime() + 60_000);
    const annotations = { "porpoise.dev/rotate": harness.now.toISOString() };
    harness.kube.update(harness.find("MySQLUser retail/api"), { metadata: { annotations } });
    await harness.reconcile(4);
    expect(harness.readSecret("api-mysql")["password"] !== password).toBe(locked);
  },
);
