/**
 * Tests the lifecycle of MySQLUser and MySQLDatabase: creation before the cluster, login with the Secret,
 * changes, failover and deletion.
 */
import type { Connection, RowDataPacket } from "mysql2/promise";
import { afterAll, beforeAll, expect } from "vitest";
import type { AccountResource } from "../../../../capabilities/accounts/users/resources";
import { API_VERSION, resourceNames } from "../../../../api/kinds/names";
import { applyManifests, kubectl, kubectlJson } from "../../../../sandbox/kube";
import { connectWithCredentials } from "../../../kit/clients/member";
import { deleteNamespace, ensureNamespace } from "../../../kit/cluster/create";
import { readInstancePods, readSecret } from "../../../kit/cluster/read";
import { sleep, waitFor } from "../../../kit/waits";
import { readPrimaryStatus } from "../../support/members";
import {
  kubectlInNamespace,
  E2E_NAMESPACE,
  clusterTest,
  SHOP_CLUSTER,
  HEALTHY_TIMEOUT_MS,
  waitForClusterRecovery,
  ensureHealthyCluster,
} from "../../support/sharedCluster";

const SALES = "porpoise-e2e-sales";

const buildResource = (kind: string, name: string, spec: object, namespace = E2E_NAMESPACE): object => ({
  apiVersion: API_VERSION,
  kind,
  metadata: { name, namespace },
  spec: { cluster: SHOP_CLUSTER.name, ...spec },
});
const user = (name: string, spec: object = {}): object => buildResource("MySQLUser", name, spec);
const database = (name: string, spec: object = {}): object => buildResource("MySQLDatabase", name, spec);

/** Waits for the Ready condition, and throws with its message on timeout. */
async function awaitReady(kind: string, name: string, namespace = E2E_NAMESPACE): Promise<AccountResource> {
  return waitFor(`${kind} ${name}`, { deadlineMs: HEALTHY_TIMEOUT_MS, intervalMs: 500 }, async () => {
    const object = await kubectlJson<AccountResource>(["-n", namespace, "get", kind, name]);
    const ready = object.status?.conditions?.find(({ type }) => type === "Ready");
    const isCurrent = ready?.observedGeneration === object.metadata.generation;
    return ready?.status === "True" && isCurrent
      ? { value: object }
      : (ready?.message ?? "not reconciled yet");
  });
}

/** Connects to the primary with the account's Secret. `password` overrides the password in the Secret. */
async function logIn(
  name: string,
  { password, namespace = E2E_NAMESPACE } = {} as Login,
): Promise<Connection> {
  const { name: leader } = await readPrimaryStatus(SHOP_CLUSTER);
  const pod = (await readInstancePods(SHOP_CLUSTER)).find(({ instance }) => instance === leader);
  const secret = await readSecret(namespace, `${name}-mysql`);
  const { username: user = "", database = "" } = secret;
  const ca = secret["ca.crt"] ?? "";
  return connectWithCredentials(
    { user, password: password ?? secret["password"] ?? "", database, ca },
    pod?.ip ?? "",
    5_000,
  );
}

interface Login {
  readonly password?: string;
  readonly namespace?: string;
}

async function queryAs(name: string, sql: string, login?: Login): Promise<RowDataPacket[]> {
  const connection = await logIn(name, login);
  try {
    return (await connection.query<RowDataPacket[]>(sql))[0];
  } finally {
    connection.destroy();
  }
}

const canLogIn = (name: string, login?: Login): Promise<boolean> =>
  queryAs(name, "SELECT 1", login).then(
    () => true,
    () => false,
  );

beforeAll(async () => {
  for (const name of [E2E_NAMESPACE, SALES]) await ensureNamespace(name);
}, 600_000);
afterAll(async () => {
  const all = ["-n", E2E_NAMESPACE, "delete", "mysqluser,mysqldatabase", "--all", "--timeout=300s"];
  await kubectl(all, { timeoutMs: 300_000 });
  await deleteNamespace(SALES);
}, 600_000);

clusterTest("users and databases applied before their cluster are created once it is ready", async () => {
  await applyManifests([
    user("orders-api", { grants: [{ scope: "orders.*", preset: "readWrite" }] }),
    user("dba", { grants: [{ scope: "*.*", preset: "admin", grantOption: true }] }),
    database("orders"),
  ]);
  await ensureHealthyCluster();
  for (const name of ["orders-api", "dba"]) await awaitReady("mysqluser", name);
  await awaitReady("mysqldatabase", "orders");
  await queryAs("dba", "CREATE TABLE IF NOT EXISTS orders.items (id INT PRIMARY KEY)");
  await queryAs("orders-api", "REPLACE INTO items VALUES (1)");
  await expect(queryAs("orders-api", "DROP TABLE items")).rejects.toThrow(/denied/);
});

clusterTest("a manual GRANT is reverted, even after a failover", async () => {
  const view = await ensureHealthyCluster();
  const { name: leader } = await readPrimaryStatus(SHOP_CLUSTER);
  await kubectlInNamespace("delete", "pod", resourceNames.pod(leader), "--grace-period=0", "--force");
  await waitForClusterRecovery(view, { allowSameTerm: false });
  await awaitReady("mysqluser", "orders-api");
  await queryAs("dba", "GRANT DROP ON orders.* TO `orders-api`@`%`");
  await waitFor(
    "the grant to be revoked",
    { deadlineMs: HEALTHY_TIMEOUT_MS, intervalMs: 1_000 },
    async () => {
      const grants = await queryAs("orders-api", "SHOW GRANTS");
      const text = JSON.stringify(grants);
      return text.includes("DROP") ? text : { value: undefined };
    },
  );
  await waitFor("the event", { deadlineMs: HEALTHY_TIMEOUT_MS, intervalMs: 1_000 }, async () => {
    const events = await kubectlInNamespace(
      "get",
      "events",
      "--field-selector=reason=Reverted",
      "-o",
      "jsonpath={.items[*].message}",
    );
    return /DROP on `orders`\.\* revoked/.test(events) ? { value: undefined } : "none yet";
  });
});

clusterTest("an edited password works within seconds while the previous password stays valid", async () => {
  const { password: former = "" } = await readSecret(E2E_NAMESPACE, "orders-api-mysql");
  const password = "edited-by-hand-4711";
  const patch = JSON.stringify({ stringData: { password } });
  await kubectlInNamespace("patch", "secret", "orders-api-mysql", "--type=merge", "-p", patch);
  const refused: string[] = [];
  await waitFor("the new password", { deadlineMs: HEALTHY_TIMEOUT_MS, intervalMs: 250 }, async () => {
    if (!(await canLogIn("orders-api", { password: former }))) refused.push(new Date().toISOString());
    return (await canLogIn("orders-api", { password })) ? { value: undefined } : "refused";
  });
  expect(await canLogIn("orders-api", { password: former })).toBe(true);
  expect(refused).toEqual([]);
  // MySQL is updated before the Secret's other keys.
  await waitFor(
    "the URI to contain the new password",
    { deadlineMs: HEALTHY_TIMEOUT_MS, intervalMs: 250 },
    async () => {
      const { uri = "", ...secret } = await readSecret(E2E_NAMESPACE, "orders-api-mysql");
      const isPresent = uri.includes(`orders-api:${password}@`) && secret["password"] === password;
      return isPresent ? { value: undefined } : "the Secret still has the previous password";
    },
  );
  const logs = await Promise.all([
    kubectl(["-n", "pepr-system", "logs", "-l", "app=pepr-porpoise-watcher", "--tail=-1"]),
    ...(await readInstancePods(SHOP_CLUSTER)).map(({ name }) =>
      kubectlInNamespace("logs", name, "--tail=-1"),
    ),
  ]);
  for (const secret of [password, former]) expect(logs.some((text) => text.includes(secret))).toBe(false);
});

/** Time for the kubelet to update a mounted Secret and for the primary to read it. */
const MOUNTED_MS = 100_000;

clusterTest("with passwords.rotate, the application's previous password stays valid", async () => {
  const secret = resourceNames.appSecret(SHOP_CLUSTER.name);
  const tryLogin = async (password: string): Promise<string> => {
    const { name: leader } = await readPrimaryStatus(SHOP_CLUSTER);
    const pod = (await readInstancePods(SHOP_CLUSTER)).find(({ instance }) => instance === leader);
    const { username: user = "", database = "", "ca.crt": ca = "" } = await readSecret(E2E_NAMESPACE, secret);
    const login = connectWithCredentials({ user, password, database, ca }, pod?.ip ?? "", 5_000);
    return login.then((connection) => (connection.destroy(), "in"), String);
  };
  const change = (kind: string, name: string, patch: object): Promise<string> =>
    kubectlInNamespace("patch", kind, name, "--type=merge", "-p", JSON.stringify(patch));
  await change("mysqlcluster", SHOP_CLUSTER.name, { spec: { passwords: { rotate: "90d" } } });
  await waitFor(
    "the password hashes in the Secret",
    { deadlineMs: HEALTHY_TIMEOUT_MS, intervalMs: 500 },
    async () =>
      "password-hashes" in (await readSecret(E2E_NAMESPACE, secret)) ? { value: undefined } : "none yet",
  );
  const { password: former = "" } = await readSecret(E2E_NAMESPACE, secret);
  const password = "the-application-s-next";
  await change("secret", secret, { stringData: { password } });
  const from = Date.now();
  await waitFor("the new password to work", { deadlineMs: HEALTHY_TIMEOUT_MS, intervalMs: 250 }, async () => {
    const end = await tryLogin(password);
    return end === "in" ? { value: undefined } : end;
  });
  console.log(`the application's edited password works after ${Date.now() - from} ms`);
  expect(await tryLogin(former)).toBe("in");
  await sleep(MOUNTED_MS);
  expect([await tryLogin(password), await tryLogin(former)]).toEqual(["in", "in"]);
});

clusterTest("a MySQLUser in another namespace works only if allowedNamespaces lists it", async () => {
  const spec = { clusterNamespace: E2E_NAMESPACE, grants: [{ scope: "orders.*", preset: "readOnly" }] };
  const admit = (allowedNamespaces: readonly string[] | null): Promise<string> =>
    kubectlInNamespace("patch", "mysqlcluster", SHOP_CLUSTER.name, "--type=merge", "-p", JSON.stringify({ spec: { allowedNamespaces } })); // prettier-ignore
  await expect(applyManifests([buildResource("MySQLUser", "reports", spec, SALES)])).rejects.toThrow(
    /does not allow namespace/,
  );
  await admit([SALES]);
  try {
    await applyManifests([buildResource("MySQLUser", "reports", spec, SALES)]);
    await awaitReady("mysqluser", "reports", SALES);
    expect(await queryAs("reports", "SELECT id FROM items", { namespace: SALES })).toEqual([{ id: 1 }]);
    await kubectl(["-n", SALES, "delete", "mysqluser", "reports", "--timeout=120s"]);
  } finally {
    await admit(null);
  }
  expect(await queryAs("dba", "SELECT user FROM mysql.user WHERE user = 'reports'")).toEqual([]);
});

clusterTest("deleting users and databases honours their deletionPolicy", async () => {
  await applyManifests([database("scratch", { deletionPolicy: "delete" }), user("temp")]);
  await awaitReady("mysqldatabase", "scratch");
  await awaitReady("mysqluser", "temp");
  await kubectlInNamespace("delete", "mysqldatabase", "scratch", "orders", "--timeout=120s");
  await kubectlInNamespace("delete", "mysqluser", "temp", "--timeout=120s");
  const found = await queryAs("dba", "SHOW DATABASES WHERE `Database` IN ('orders', 'scratch')");
  expect(found).toEqual([{ Database: "orders" }]);
  expect(await queryAs("dba", "SELECT user FROM mysql.user WHERE user = 'temp'")).toEqual([]);
});

/** Counts the statements that the primary has received since it started, including the test's own. */
async function countStatements(): Promise<number> {
  const [row] = await queryAs("dba", "SHOW GLOBAL STATUS LIKE 'Questions'");
  return Number(row?.["Value"]);
}

const USER_COUNT = 500;
const IDLE_MS = 60_000;
/** Generous enough for a busy machine. */
const BULK_TIMEOUT_MS = 300_000;

clusterTest(`${USER_COUNT} users applied together become Ready and add little idle load`, async () => {
  const grants = [{ scope: "orders.*", preset: "readWrite" }];
  const all = Array.from({ length: USER_COUNT }, (_, at) => `crowd-${at}`);
  const before = await measureIdleStatementRate();
  const from = Date.now();
  const manifests = all.map((name) => user(name, { grants }));
  await applyManifests(manifests, { timeoutMs: BULK_TIMEOUT_MS });
  const appliedMs = Date.now() - from;
  const ready = [
    "wait",
    "mysqluser",
    "--all",
    "--for=condition=Ready",
    `--timeout=${BULK_TIMEOUT_MS / 1_000}s`,
  ];
  await kubectl(["-n", E2E_NAMESPACE, ...ready], { timeoutMs: BULK_TIMEOUT_MS });
  // Use the conditions' timestamps, because kubectl wait checks the objects one at a time.
  const { items } = await kubectlJson<{ items: AccountResource[] }>([
    "-n",
    E2E_NAMESPACE,
    "get",
    "mysqluser",
  ]);
  const since = items.map(({ status }) => status?.conditions?.find(({ type }) => type === "Ready"));
  const readyMs = Math.max(...since.map((ready) => Date.parse(ready?.lastTransitionTime ?? ""))) - from;
  expect(await canLogIn(`crowd-${USER_COUNT - 1}`)).toBe(true);
  const after = await measureIdleStatementRate();
  const summary = `${USER_COUNT} users: applied in ${appliedMs} ms, all Ready after ${readyMs} ms`;
  console.log(`${summary}; idle statements per minute: ${before} before, ${after} after`);
  expect(after - before).toBeLessThan(60);
});

async function measureIdleStatementRate(): Promise<number> {
  const from = await countStatements();
  await sleep(IDLE_MS);
  return Math.round(((await countStatements()) - from) / (IDLE_MS / 60_000));
}
