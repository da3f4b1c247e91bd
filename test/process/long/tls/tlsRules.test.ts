/** The cluster's TLS rules on the ports with a TLS context of their own: MySQL Router's and MySQL's admin port. */
import { execFileSync } from "node:child_process";
import { copyFile, mkdir } from "node:fs/promises";
import { join } from "node:path";
import { afterAll, beforeAll, expect, test } from "vitest";
import { hashMysqlPassword } from "../../../../api/mysql/passwordHash";
import { MYSQL_ADMIN_PORT } from "../../../../api/wire/agent";
import { PROXY_PORTS } from "../../../../api/wire/proxy";
import { buildAccountsDocument } from "../../../../capabilities/accounts/users/desiredAccounts";
import { TLS_HANDSHAKE_ERROR_CODE, probeLoginTransports } from "../../../kit/clients/transports";
import { TestProcessGroup } from "../../../kit/monitoring/processes";
import { TEST_MYSQL_ACCOUNTS, LoopbackCluster, type LoopbackInstance } from "../../../kit/process/cluster";
import { HAPROXY_PACKAGES, MYSQL_ROUTER_PACKAGES } from "../../../kit/proxy/packages";
import { waitForProxyReady, startProxyPod, type ProxyPodOptions } from "../../../kit/proxy/processes";
import { waitUntil } from "../../../kit/waits";
import { waitForWritableCluster, PROXY_TEST_TIMEOUT_MS } from "../../../kit/proxy/scenarios";
import { startRelaxedCluster } from "../../../kit/loopback/steps";
import { buildTestUser } from "../../../kit/desiredUser";

const SUBNET = 163;
const ACCESS_DENIED = 1045;
const TLS_REQUIRED = 2026;
const { username: APP, password } = TEST_MYSQL_ACCOUNTS.app;
const ALL_ACCEPTED = { plainText: "accepted", tls12: "accepted", tls13: "accepted" };

let cluster: LoopbackCluster;
let primary: LoopbackInstance;
let processes: TestProcessGroup;
let nextHost = 100;

beforeAll(async () => {
  await HAPROXY_PACKAGES.install();
  await MYSQL_ROUTER_PACKAGES.install();
  processes = await TestProcessGroup.createTemporary("tls");
  const config = { admin_port: String(MYSQL_ADMIN_PORT) };
  cluster = await startRelaxedCluster({ subnet: SUBNET, members: 1, config });
  primary = await waitForWritableCluster(cluster);
  const cwd = join(processes.directory, "tls");
  await mkdir(cwd);
  await copyFile(join(cluster.directory, "tls/ca.crt"), join(cwd, "ca.crt"));
  const request = "req -x509 -newkey rsa:2048 -nodes -subj /CN=shop -keyout tls.key -out tls.crt";
  execFileSync("openssl", request.split(" "), { cwd, stdio: "ignore" });
}, 2 * PROXY_TEST_TIMEOUT_MS);

afterAll(async () => {
  await processes.close();
  await cluster?.close();
  await processes.removeDirectory();
});

/** Starts a Router pod, and returns a function that tries an account at its port. */
async function startRouter(key: "rsa" | "ecdsa", overrides: Partial<ProxyPodOptions> = {}) {
  const host = `127.0.${SUBNET}.${nextHost++}`;
  const { directory } = key === "rsa" ? processes : cluster;
  const members = { hosts: { [primary.name]: primary.host }, intent: cluster.intent, directory };
  await waitForProxyReady(
    await startProxyPod(processes, members, { host, proxy: { type: "router" }, ...overrides }),
  );
  const probe = (user = APP) => probeLoginTransports({ host, port: PROXY_PORTS.split, user, password });
  await waitUntil("a login through Router", async () => (await probe()).tls13 === "accepted");
  return probe;
}

test("Router enforces tls.required and tls.minVersion", async () => {
  const probe = await startRouter("rsa", { tlsRules: { required: true, minVersion: "1.3" } });
  expect(await probe()).toEqual({
    plainText: TLS_REQUIRED,
    tls12: TLS_HANDSHAKE_ERROR_CODE,
    tls13: "accepted",
  });
});

test("Router tells a plain-text client that TLS is required when its key is not RSA", async () => {
  const probe = await startRouter("ecdsa");
  expect(await probe()).toEqual({ ...ALL_ACCEPTED, plainText: TLS_REQUIRED });
});

test("Router enforces REQUIRE SSL per account, and other accounts still log in without TLS", async () => {
  const probe = await startRouter("rsa");
  await primary.sql(`CREATE USER 'manual' IDENTIFIED BY '${password}' REQUIRE SSL`);
  const declare = async (require: "ssl" | "none") => {
    const user = buildTestUser("declared", { hashes: [hashMysqlPassword(password)], require });
    const document = buildAccountsDocument(cluster.intent.clusterId, { users: [user], behindRouter: true });
    expect((await primary.requestAgent("PUT", "/v1/accounts", document)).status).toBe(200);
    const isApplied = async () =>
      JSON.parse((await primary.requestAgent("GET", "/v1/accounts")).body).isComplete;
    await waitUntil("the accounts to be applied", isApplied);
  };
  await declare("ssl");
  expect(await probe("declared")).toEqual({ ...ALL_ACCEPTED, plainText: ACCESS_DENIED });
  expect(await probe("manual")).toEqual({ ...ALL_ACCEPTED, plainText: ACCESS_DENIED });
  expect(await probe()).toEqual(ALL_ACCEPTED);
  await declare("none");
  expect(await probe("declared")).toEqual(ALL_ACCEPTED);
});

test("the admin port follows an online change of tls_version, in both directions", async () => {
  await primary.sql(`CREATE USER operator IDENTIFIED BY '${password}'`);
  await primary.sql("GRANT SERVICE_CONNECTION_ADMIN ON *.* TO operator");
  const probe = () =>
    probeLoginTransports({ host: primary.host, port: MYSQL_ADMIN_PORT, user: "operator", password });
  const polling = { timeout: 20_000, interval: 1_000 };
  await cluster.putIntent({ onlineConfig: { tls_version: "TLSv1.3" } });
  await expect.poll(probe, polling).toMatchObject({ tls12: TLS_HANDSHAKE_ERROR_CODE, tls13: "accepted" });
  await cluster.putIntent({ onlineConfig: {} });
  await expect.poll(probe, polling).toMatchObject({ tls12: "accepted" });
});
