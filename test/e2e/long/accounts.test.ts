/**
 * Tests the lifecycle of MySQLUser and MySQLDatabase: creation before the cluster, login with the Secret,
 * changes, failover and deletion.
 */
import type { Connection, RowDataPacket } from "mysql2/promise";
import { afterAll, beforeAll, expect } from "vitest";
import type { Declared } from "../../../capabilities/users/kind";
import { API_VERSION, names } from "../../../api/kinds/names";
import { applyManifests, kubectl, kubectlJson } from "../../../sandbox/kube";
import { connectTo } from "../../../testkit/clients/member";
import { deleteNamespace, ensureNamespace } from "../../../testkit/cluster/create";
import { readPods, readSecret } from "../../../testkit/cluster/read";
import { sleep, waitFor } from "../../../testkit/waits";
import { leaderOf } from "../members";
import { NAMESPACE, scenario, SHOP, WHOLE_MS, wholeAgain, wholeShop } from "../shop";

const SALES = "porpoise-e2e-sales";

const declared = (kind: string, name: string, spec: object, namespace = NAMESPACE): object => ({
  apiVersion: API_VERSION,
  kind,
  metadata: { name, namespace },
  spec: { cluster: SHOP.name, ...spec },
});
const user = (name: string, spec: object = {}): object => declared("MySQLUser", name, spec);
const database = (name: string, spec: object = {}): object => declared("MySQLDatabase", name, spec);

/** Waits for the Ready condition, and throws with its message on timeout. */
async function awaitReady(kind: string, name: string, namespace = NAMESPACE): Promise<Declared> {
  return waitFor(`${kind} ${name}`, { deadlineMs: WHOLE_MS, everyMs: 500 }, async () => {
    const object = await kubectlJson<Declared>(["-n", namespace, "get", kind, name]);
    const ready = object.status?.conditions?.find(({ type }) => type === "Ready");
    const isCurrent = ready?.observedGeneration === object.metadata.generation;
    return ready?.status === "True" && isCurrent
      ? { value: object }
      : (ready?.message ?? "not reconciled yet");
  });
}

/** Connects to the primary with the account's Secret. `password` overrides the password in the Secret. */
async function logIn(name: string, { password, namespace = NAMESPACE } = {} as Login): Promise<Connection> {
  const { name: leader } = await leaderOf(SHOP);
  const pod = (await readPods(SHOP)).find(({ instance }) => instance === leader);
  const secret = await readSecret(namespace, `${name}-mysql`);
  const { username: user = "", database = "" } = secret;
  const ca = secret["ca.crt"] ?? "";
  return connectTo(
    { user, password: password ?? secret["password"] ?? "", database, ca },
    pod?.ip ?? "",
    5_000,
  );
}

interface Login {
  readonly password?: string;
  readonly namespace?: string;
}

async function run(name: string, sql: string, login?: Login): Promise<RowDataPacket[]> {
  const connection = await logIn(name, login);
  try {
    return (await connection.query<RowDataPacket[]>(sql))[0];
  } finally {
    connection.destroy();
  }
}

const works = (name: string, login?: Login): Promise<boolean> =>
  run(name, "SELECT 1", login).then(
    () => true,
    () => false,
  );

beforeAll(async () => {
  for (const name of [NAMESPACE, SALES]) await ensureNamespace(name);
}, 600_000);
afterAll(async () => {
  const all = ["-n", NAMESPACE, "delete", "mysqluser,mysqldatabase", "--all", "--timeout=300s"];
  await kubectl(all, { timeoutMs: 300_000 });
  await deleteNamespace(SALES);
}, 600_000);

scenario("users and databases applied before their cluster are created once it is ready", async () => {
  await applyManifests([
    user("orders-api", { grants: [{ scope: "orders.*", preset: "readWrite" }] }),
    user("dba", { grants: [{ scope: "*.*", preset: "admin", grantOption: true }] }),
    database("orders"),
  ]);
  await wholeShop();
  for (const name of ["orders-api", "dba"]) await awaitReady("mysqluser", name);
  await awaitReady("mysqldatabase", "orders");
  await run("dba", "CREATE TABLE IF NOT EXISTS orders.items (id INT PRIMARY KEY)");
  await run("orders-api", "REPLACE INTO items VALUES (1)");
  await expect(run("orders-api", "DROP TABLE items")).rejects.toThrow(/denied/);
});

scenario("a manual GRANT is reverted, even after a failover", async () => {
  const view = await wholeShop();
  const { name: leader } = await leaderOf(SHOP);
  await kubectl(["-n", NAMESPACE, "delete", "pod", names.pod(leader), "--grace-period=0", "--force"]);
  await wholeAgain(view, { sameTerm: false });
  await awaitReady("mysqluser", "orders-api");
  await run("dba", "GRANT DROP ON orders.* TO `orders-api`@`%`");
  await waitFor("the grant to be revoked", { deadlineMs: WHOLE_MS, everyMs: 1_000 }, async () => {
    const grants = await run("orders-api", "SHOW GRANTS");
    const text = JSON.stringify(grants);
    return text.includes("DROP") ? text : { value: undefined };
  });
  await waitFor("the event", { deadlineMs: WHOLE_MS, everyMs: 1_000 }, async () => {
    const events = await kubectl([
      "-n",
      NAMESPACE,
      "get",
      "events",
      "--field-selector=reason=Reverted",
      "-o",
      "yaml",
    ]);
    return /DROP on `orders`\.\* revoked/.test(events) ? { value: undefined } : "none yet";
  });
});

scenario("an edited password works within seconds while the previous password stays valid", async () => {
  const { password: former = "" } = await readSecret(NAMESPACE, "orders-api-mysql");
  const password = "edited-by-hand-4711";
  const patch = JSON.stringify({ stringData: { password } });
  await kubectl(["-n", NAMESPACE, "patch", "secret", "orders-api-mysql", "--type=merge", "-p", patch]);
  const refused: string[] = [];
  await waitFor("the new password", { deadlineMs: WHOLE_MS, everyMs: 250 }, async () => {
    if (!(await works("orders-api", { password: former }))) refused.push(new Date().toISOString());
    return (await works("orders-api", { password })) ? { value: undefined } : "refused";
  });
  expect(await works("orders-api", { password: former })).toBe(true);
  expect(refused).toEqual([]);
  // MySQL is updated before the Secret's other keys.
  await waitFor("the URI to contain the new password", { deadlineMs: WHOLE_MS, everyMs: 250 }, async () => {
    const { uri = "", ...secret } = await readSecret(NAMESPACE, "orders-api-mysql");
    const isThere = uri.includes(`orders-api:${password}@`) && secret["password"] === password;
    return isThere ? { value: undefined } : "the Secret still has the previous password";
  });
  const logs = await Promise.all([
    kubectl(["-n", "pepr-system", "logs", "-l", "app=pepr-porpoise-watcher", "--tail=-1"]),
    ...(await readPods(SHOP)).map(({ name }) => kubectl(["-n", NAMESPACE, "logs", name, "--tail=-1"])),
  ]);
  for (const secret of [password, former]) expect(logs.some((text) => text.includes(secret))).toBe(false);
});

/** Time for the kubelet to update a mounted Secret and for the primary to read it. */
const MOUNTED_MS = 100_000;

scenario("with passwords.rotate, the application's previous password stays valid", async () => {
  const secret = names.appSecret(SHOP.name);
  const enter = async (password: string): Promise<string> => {
    const { name: leader } = await leaderOf(SHOP);
    const pod = (await readPods(SHOP)).find(({ instance }) => instance === leader);
    const { username: user = "", database = "", "ca.crt": ca = "" } = await readSecret(NAMESPACE, secret);
    const login = connectTo({ user, password, database, ca }, pod?.ip ?? "", 5_000);
    return login.then((connection) => (connection.destroy(), "in"), String);
  };
  const change = (kind: string, name: string, patch: object): Promise<string> =>
    kubectl(["-n", NAMESPACE, "patch", kind, name, "--type=merge", "-p", JSON.stringify(patch)]);
  await change("mysqlcluster", SHOP.name, { spec: { passwords: { rotate: "90d" } } });
  await waitFor("the password hashes in the Secret", { deadlineMs: WHOLE_MS, everyMs: 500 }, async () =>
    "password-hashes" in (await readSecret(NAMESPACE, secret)) ? { value: undefined } : "none yet",
  );
  const { password: former = "" } = await readSecret(NAMESPACE, secret);
  const password = "the-application-s-next";
  await change("secret", secret, { stringData: { password } });
  const from = Date.now();
  await waitFor("the new password to work", { deadlineMs: WHOLE_MS, everyMs: 250 }, async () => {
    const end = await enter(password);
    return end === "in" ? { value: undefined } : end;
  });
  console.log(`the application's edited password works after ${Date.now() - from} ms`);
  expect(await enter(former)).toBe("in");
  await sleep(MOUNTED_MS);
  expect([await enter(password), await enter(former)]).toEqual(["in", "in"]);
});

scenario("a MySQLUser in another namespace works only if allowedNamespaces lists it", async () => {
  const spec = { clusterNamespace: NAMESPACE, grants: [{ scope: "orders.*", preset: "readOnly" }] };
  const admit = (allowedNamespaces: readonly string[] | null): Promise<string> =>
    kubectl(["-n", NAMESPACE, "patch", "mysqlcluster", SHOP.name, "--type=merge", "-p", JSON.stringify({ spec: { allowedNamespaces } })]); // prettier-ignore
  await expect(applyManifests([declared("MySQLUser", "reports", spec, SALES)])).rejects.toThrow(
    /does not allow namespace/,
  );
  await admit([SALES]);
  try {
    await applyManifests([declared("MySQLUser", "reports", spec, SALES)]);
    await awaitReady("mysqluser", "reports", SALES);
    expect(await run("reports", "SELECT id FROM items", { namespace: SALES })).toEqual([{ id: 1 }]);
    await kubectl(["-n", SALES, "delete", "mysqluser", "reports", "--timeout=120s"]);
  } finally {
    await admit(null);
  }
  expect(await run("dba", "SELECT user FROM mysql.user WHERE user = 'reports'")).toEqual([]);
});

scenario("deleting users and databases honours their deletionPolicy", async () => {
  await applyManifests([database("scratch", { deletionPolicy: "delete" }), user("temp")]);
  await awaitReady("mysqldatabase", "scratch");
  await awaitReady("mysqluser", "temp");
  await kubectl(["-n", NAMESPACE, "delete", "mysqldatabase", "scratch", "orders", "--timeout=120s"]);
  await kubectl(["-n", NAMESPACE, "delete", "mysqluser", "temp", "--timeout=120s"]);
  const found = await run("dba", "SHOW DATABASES WHERE `Database` IN ('orders', 'scratch')");
  expect(found).toEqual([{ Database: "orders" }]);
  expect(await run("dba", "SELECT user FROM mysql.user WHERE user = 'temp'")).toEqual([]);
});

/** Counts the statements that the primary has received since it started, including the test's own. */
async function statements(): Promise<number> {
  const [row] = await run("dba", "SHOW GLOBAL STATUS LIKE 'Questions'");
  return Number(row?.["Value"]);
}

const CROWD = 500;
const REST_MS = 60_000;
/** Generous enough for a busy machine. */
const CROWD_MS = 300_000;

scenario(`${CROWD} users applied together become Ready and add little idle load`, async () => {
  const grants = [{ scope: "orders.*", preset: "readWrite" }];
  const all = Array.from({ length: CROWD }, (_, at) => `crowd-${at}`);
  const before = await statementsAtRest();
  const from = Date.now();
  const manifests = all.map((name) => user(name, { grants }));
  await applyManifests(manifests, { timeoutMs: CROWD_MS });
  const appliedMs = Date.now() - from;
  const ready = ["wait", "mysqluser", "--all", "--for=condition=Ready", `--timeout=${CROWD_MS / 1_000}s`];
  await kubectl(["-n", NAMESPACE, ...ready], { timeoutMs: CROWD_MS });
  // Use the conditions' timestamps, because kubectl wait checks the objects one at a time.
  const { items } = await kubectlJson<{ items: Declared[] }>(["-n", NAMESPACE, "get", "mysqluser"]);
  const since = items.map(({ status }) => status?.conditions?.find(({ type }) => type === "Ready"));
  const readyMs = Math.max(...since.map((ready) => Date.parse(ready?.lastTransitionTime ?? ""))) - from;
  expect(await works(`crowd-${CROWD - 1}`)).toBe(true);
  const after = await statementsAtRest();
  const told = `${CROWD} users: applied in ${appliedMs} ms, all Ready after ${readyMs} ms`;
  console.log(`${told}; idle statements per minute: ${before} before, ${after} after`);
  expect(after - before).toBeLessThan(60);
});

async function statementsAtRest(): Promise<number> {
  const from = await statements();
  await sleep(REST_MS);
  return Math.round(((await statements()) - from) / (REST_MS / 60_000));
}
