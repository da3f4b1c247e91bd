/** Runs the cluster's chart with real Helm, an API server with garbage collection, the account controller and MySQL. */
import { cpSync, mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { dump } from "js-yaml";
import { createConnection } from "mysql2/promise";
import { afterAll, beforeAll, describe, expect, test } from "vitest";
import { ANNOTATION, buildClusterLabels } from "../../../../api/kinds/labels";
import { API_VERSION, buildInstanceHostname } from "../../../../api/kinds/names";
import { AccountController } from "../../../../capabilities/accounts/users/accountController";
import { readPendingAccountLocks } from "../../../../capabilities/accounts/users/pendingLocks";
import type { AccountResource } from "../../../../capabilities/accounts/users/resources";
import { decodeSecretValue, readSecret } from "../../../../capabilities/core/cluster/secrets/secrets";
import type { KubeClient } from "../../../../lib/kube/port";
import { CHECKOUT_ROOT } from "../../../../scripts/lib/directories";
import { runHostCommand } from "../../../../scripts/lib/run";
import { validateUser } from "../../../../webhooks/mysqluser/admission";
import { startApiServerWithCrds, type TestApiServer } from "../../../kit/apiserver/start";
import { SAMPLE_CONTROLLER_SETTINGS } from "../../../kit/controller/fakes";
import { installHelm } from "../../../kit/gitOps/installHelm";
import { startRelaxedCluster } from "../../../kit/loopback/steps";
import { LOOPBACK_PORTS, type LoopbackCluster } from "../../../kit/process/cluster";
import { createLoopbackAgentClient } from "../../../kit/process/controllerAgents";
import { waitFor } from "../../../kit/waits";

const CHART = join(CHECKOUT_ROOT, "charts/porpoise-cluster");
const [WRONG_PASSWORD, LOCKED] = [1045, 3118];
const USER = { grants: [{ scope: "app.*", preset: "readOnly" }] };

let api: TestApiServer;
let kube: KubeClient;
let cluster: LoopbackCluster;
let directory: string;

beforeAll(async () => {
  directory = mkdtempSync(join(tmpdir(), "porpoise-chart-"));
  cluster = await startRelaxedCluster({ subnet: 144, members: 1 });
  api = await startApiServerWithCrds({ controllers: ["garbage-collector-controller"] });
  kube = api.createClient();
}, 600_000);
afterAll(async () => {
  await api?.stop();
  await cluster?.close();
  rmSync(directory, { recursive: true, force: true });
});

describe.each([3, 4] as const)("the users of the cluster chart with Helm %i", (major) => {
  const namespace = `helm${major}`;
  let controller: AccountController;
  let known: readonly AccountResource[] = [];
  let hasPrimary = true;

  beforeAll(async () => {
    await api.kubectl("create", "namespace", namespace);
    const metadata = { name: "shop-system", namespace, labels: buildClusterLabels("shop", "secret") };
    await kube.create({ apiVersion: "v1", kind: "Secret", metadata });
    controller = new AccountController({
      kube,
      agents: createLoopbackAgentClient(cluster),
      settings: SAMPLE_CONTROLLER_SETTINGS,
      validators: { user: validateUser, database: () => [] },
      now: () => new Date(),
      readCluster: (_, name) =>
        kube.get({ apiVersion: API_VERSION, kind: "MySQLCluster", namespace, name }) as Promise<never>,
    });
    await controller.stop(); // The test triggers each reconcile.
  });

  /** Does the work of the watches and of the cluster's reconcile. */
  async function reconcile(): Promise<void> {
    const users = await kube.list<AccountResource>({ apiVersion: API_VERSION, kind: "MySQLUser", namespace });
    for (const one of known)
      if (!users.some(({ metadata }) => metadata.uid === one.metadata.uid)) controller.onDeleted(one);
    known = users;
    users.forEach((one) => controller.onChanged(one));
    const { name } = await (await cluster.waitForPrimary()).status();
    const leader = {
      name,
      leadership: name,
      address: { ip: "", host: buildInstanceHostname("shop", name, "retail") },
      credentials: { certificate: "", key: "", authority: "" },
      clusterId: cluster.intent.clusterId,
    };
    const pendingLocks = readPendingAccountLocks(await readSecret(kube, namespace, "shop-system"));
    const access = { caBundle: "CA", host: "shop", port: 3306, ...(hasPrimary && { leader }) };
    controller.clusterRegistry.update(`${namespace}/shop`, {
      ...access,
      ...(pendingLocks.length > 0 && { pendingLocks }),
    });
    await controller.reconcile(`${namespace}/shop`);
  }

  /** Runs Helm, and reconciles until every MySQLUser is released or, if there is a primary, Ready. */
  async function helm(args: readonly string[], input?: string): Promise<string> {
    const env = { HOME: directory, KUBECONFIG: api.kubeconfig };
    const output = await runHostCommand(await installHelm(major), [...args, "--namespace", namespace], {
      env,
      input,
    });
    await waitFor("the MySQLUsers to settle", { deadlineMs: 120_000 }, async () => {
      await reconcile();
      const open = known.find(
        ({ metadata, status }) =>
          metadata.deletionTimestamp !== undefined ||
          (hasPrimary && (status?.phase !== "Ready" || status.observedGeneration !== metadata.generation)),
      );
      return open ? JSON.stringify(open.status) : { value: true };
    });
    return output;
  }

  /** Both versions of Helm share one server, so each has its own account names. */
  function release(users: Record<string, object>, { protect = false, chart = CHART } = {}): Promise<string> {
    const named = Object.entries(users).map(([key, spec]) => [key, { ...spec, name: `${key}${major}` }]);
    const values = {
      users: Object.fromEntries(named),
      spec: { deletion: { protect } },
      annotations: { [ANNOTATION.initialised]: "true" },
    };
    return helm(["upgrade", "--install", "shop", chart, "--values=-"], dump(values));
  }

  const readPassword = async (key: string): Promise<string> =>
    decodeSecretValue(await readSecret(kube, namespace, `shop-${key}-mysql`), "password");

  /** Returns MySQL's error number, or "ok" if the account can use its database. */
  async function logIn(key: string, password: string): Promise<number | "ok"> {
    const { host } = await cluster.waitForPrimary();
    const login = { user: `${key}${major}`, password, database: "app", ssl: { rejectUnauthorized: false } };
    return createConnection({ host, port: LOOPBACK_PORTS.mysql, ...login }).then(
      async (connection) => (await connection.end(), "ok" as const),
      (error: { errno: number }) => error.errno,
    );
  }

  test("a removal locks the account unless it is retained, and a rollback unlocks it", async () => {
    await release({ api: USER, kept: { ...USER, deletionPolicy: "retain" } });
    const [password, keptPassword] = [await readPassword("api"), await readPassword("kept")];
    expect(await release({})).not.toContain("WARNING");
    expect([await logIn("api", password), await logIn("kept", keptPassword)]).toEqual([LOCKED, "ok"]);
    await helm(["rollback", "shop"]);
    expect([await readPassword("api"), await logIn("api", password)]).toEqual([password, "ok"]);
  });

  test("a rollback of ensure: absent does not bring the password back", async () => {
    await release({ api: USER });
    const password = await readPassword("api");
    await release({ api: { ...USER, ensure: "absent" } });
    await helm(["rollback", "shop"]);
    expect([await logIn("api", password), await logIn("api", await readPassword("api"))]).toEqual([
      WRONG_PASSWORD,
      "ok",
    ]);
  });

  test.each([
    { order: "together", before: async () => undefined, cascade: "background" },
    { order: "in the foreground", before: async () => undefined, cascade: "foreground" },
    { order: "users first", before: () => release({}), cascade: "background" },
  ])("a reinstallation keeps the password if the objects are deleted $order", async ({ before, cascade }) => {
    await release({ api: USER });
    const password = await readPassword("api");
    await before();
    await helm(["uninstall", "shop", "--cascade", cascade]);
    await api.kubectl("wait", "-n", namespace, "mysqlcluster/shop", "--for=delete", "--timeout=120s");
    await release({ api: USER });
    expect([await readPassword("api"), await logIn("api", password)]).toEqual([password, "ok"]);
  });

  test("a user that is removed while there is no primary is locked when there is one", async () => {
    await release({ api: USER });
    const password = await readPassword("api");
    hasPrimary = false;
    await release({});
    hasPrimary = true;
    await waitFor("the lock", { deadlineMs: 60_000 }, async () => {
      await reconcile();
      const result = await logIn("api", password);
      return result === LOCKED ? { value: result } : `the login gave ${result}`;
    });
    await release({ api: USER });
    expect(await logIn("api", password)).toBe("ok");
  });

  test("the first upgrade from chart 0.6.0 warns of a removed user, and its remedy locks the account", async () => {
    const chart = join(directory, `earlier${major}`);
    cpSync(CHART, chart, { recursive: true });
    const spec = { ...USER, cluster: "shop", name: `old${major}`, deletionPolicy: "retain" };
    writeFileSync(
      join(chart, "templates/accounts.yaml"),
      dump({ apiVersion: API_VERSION, kind: "MySQLUser", metadata: { name: "shop-old" }, spec }),
    );
    await release({}, { chart });
    const password = await readPassword("old");
    expect(await release({})).toContain(`WARNING: The account old${major} is not in the values`);
    await release({ old: USER });
    await release({});
    expect(await logIn("old", password)).toBe(LOCKED);
  });

  test("with a protected cluster, a removal locks the account and an uninstallation does not", async () => {
    const protect = { protect: true };
    await release({ api: USER }, protect);
    const password = await readPassword("api");
    for (const [users, expected] of [
      [{}, LOCKED],
      [{}, LOCKED],
      [{ api: USER }, "ok"],
    ] as const) {
      await release(users, protect);
      expect(await logIn("api", password)).toBe(expected);
    }
    await helm(["uninstall", "shop"]);
    expect(await logIn("api", password)).toBe("ok");
  });
});
