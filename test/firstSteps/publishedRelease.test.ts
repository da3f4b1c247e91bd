/**
 * Publishes this checkout to a real registry on loopback, and runs the manual's Helm commands against it in an empty
 * sandbox. The user has an empty directory, and no Node.js. Each test builds on the previous one.
 */
import { existsSync, mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { dirname, join, relative } from "node:path";
import { dump, load } from "js-yaml";
import { afterAll, beforeAll, expect, test } from "vitest";
import { version } from "../../package.json";
import { getSandboxPaths } from "../../sandbox/config";
import { killPodProcess } from "../../sandbox/faults";
import { kubectl } from "../../sandbox/kube";
import { startSandbox, tearDownSandbox } from "../../sandbox/lifecycle";
import { SANDBOX_REGISTRY, startSandboxRegistry } from "../../sandbox/registry";
import { OCI_MEDIA_TYPES } from "../../scripts/images/oci";
import { installMissingAptPackages } from "../../scripts/lib/apt";
import { CHECKOUT_ROOT } from "../../scripts/lib/directories";
import { runHostCommand, writeFileWithParents } from "../../scripts/lib/run";
import { createBackupClaim } from "../e2e/support/backups";
import { expectControllerReconciles } from "../e2e/support/operatorUpgrade";
import {
  HEALTHY_TIMEOUT_MS,
  LIGHT_WRITE_LOAD,
  MAX_WRITE_OUTAGE_MS,
  clusterTest,
  runWithWriters,
} from "../e2e/support/sharedCluster";
import { readSecret, waitForHealthyCluster } from "../kit/cluster/read";
import { extractRelease } from "../kit/extractRelease";
import { getPrimaryAndTerm } from "../kit/faults/incident";
import { installHelm } from "../kit/gitOps/installHelm";
import { readDocCodeBlocks, readDocCommands } from "../samples/docCommands";

const RELEASE_0_7_0 = "9a3ef729a";
const SHOP = { namespace: "default", name: "shop" };
const BUILD_TIMEOUT_MS = 1_800_000;
const [INSTALL_OPERATOR, INSTALL_CLUSTER] = readDocCommands("published");
const [INSTALL_WITH_VALUES, WAIT_FOR_ACCOUNTS] = readDocCommands("install", "cluster-chart.md");
const [VALUES, DEPENDENCIES] = readDocCodeBlocks("cluster-chart.md")
  .filter(({ language }) => language === "yaml")
  .map(({ text }) => load(text.replace("REGISTRY", SANDBOX_REGISTRY)) as object);

const directory = mkdtempSync(join(tmpdir(), "porpoise-user-"));
let pinnedImage = "";

const scenario = (name: string, body: () => Promise<void>): void => clusterTest(name, body, SHOP);
const waitUntilHealthy = () => waitForHealthyCluster(SHOP, { deadlineMs: HEALTHY_TIMEOUT_MS });
const writeYaml = (file: string, value: object) => writeFileWithParents(join(directory, file), dump(value));

/** Runs the lines with only that major version of Helm and the Kubernetes binaries on the PATH. */
async function runAsUser(helm: 3 | 4, ...lines: string[]): Promise<string> {
  const { bin, kubeconfig } = getSandboxPaths();
  const script = lines.join("\n").replaceAll("oci://REGISTRY", `--plain-http oci://${SANDBOX_REGISTRY}`);
  const env = { HOME: directory, KUBECONFIG: kubeconfig, PATH: `${dirname(await installHelm(helm))}:${bin}` };
  return runHostCommand("/bin/sh", ["-ec", script], { cwd: directory, env, timeoutMs: 900_000 });
}

const runUnderLoad = (run: Parameters<typeof runWithWriters>[1]): Promise<void> =>
  runWithWriters({ ref: SHOP, instanceCount: 3, waitUntilSettled: waitUntilHealthy }, run, LIGHT_WRITE_LOAD);

/** Logs in from a pod, through the cluster's Service or, as root, through the socket. */
async function runSql({ username, password }: Record<string, string>, sql: string): Promise<string> {
  const host = username === "root" ? "" : "-h shop";
  const client = `read -r MYSQL_PWD; export MYSQL_PWD; mysql ${host} -u ${username} -Ne "$0"`;
  const { primary } = getPrimaryAndTerm(await waitUntilHealthy());
  const args = ["exec", "-i", `${primary}-0`, "-c", "mysql", "--", "sh", "-c", client, sql];
  return kubectl(args, { input: `${password}\n` });
}

const readOperatorImages = async (): Promise<string[]> =>
  (
    await kubectl(["-n", "pepr-system", "get", "deployments", "-o", "jsonpath={..containers[0].image}"])
  ).split(" ");

async function listMysqldProcesses() {
  const { pods, members } = await waitUntilHealthy();
  return pods.map(({ name, instance, uid }) => ({ name, uid, pid: members.get(instance)?.pid?.mysqld }));
}

beforeAll(async () => {
  await installMissingAptPackages([{ file: "/usr/bin/skopeo", package: "skopeo" }]);
  await tearDownSandbox();
  await startSandbox();
  await startSandboxRegistry();
});

afterAll(async () => {
  rmSync(directory, { recursive: true, force: true });
  await tearDownSandbox();
});

test("one command publishes an image for both architectures, and writes the files of the release", async () => {
  const env = { PATH: `${dirname(await installHelm(3))}:${process.env["PATH"]}` };
  const options = { cwd: CHECKOUT_ROOT, env, timeoutMs: BUILD_TIMEOUT_MS };
  await runHostCommand("make", ["publish", `REGISTRY=${SANDBOX_REGISTRY}`], options);
  const headers = { accept: OCI_MEDIA_TYPES.index };
  const response = await fetch(`http://${SANDBOX_REGISTRY}/v2/porpoise/manifests/${version}`, { headers });
  pinnedImage = `${SANDBOX_REGISTRY}/porpoise@${response.headers.get("docker-content-digest")}`;
  const { manifests } = await response.json();
  expect(manifests.map(({ platform }) => platform.architecture)).toEqual(["amd64", "arm64"]);
  const checked = await runHostCommand("sha256sum", ["--check", "SHA256SUMS"], {
    cwd: join(CHECKOUT_ROOT, "dist/release"),
  });
  for (const file of ["porpoise.yaml", `porpoise-${version}.tgz`, `porpoise-${version}.spdx.json`])
    expect(checked).toContain(`${file}: OK`);
});

scenario("two Helm commands give an empty sandbox the operator and a Ready cluster", async () => {
  expect(await runAsUser(4, "command -v node || :", "kubectl get crd -o name")).toBe("");
  await runAsUser(4, INSTALL_OPERATOR, INSTALL_CLUSTER);
  await kubectl(["wait", "mysqlcluster/shop", "--for=condition=Ready", "--timeout=0"]);
  expect(await readOperatorImages()).toEqual([pinnedImage, pinnedImage]);
  expect(await kubectl(["get", "configmaps", "-A", "-l", "porpoise.dev/package", "-o", "name"])).toBe("");
});

scenario("the cluster fails over and keeps every acknowledged row", async () => {
  const before = getPrimaryAndTerm(await waitUntilHealthy());
  await runUnderLoad(async (writers) => {
    await killPodProcess(`default/${before.primary}-0`, "mysqld");
    await expect
      .poll(async () => getPrimaryAndTerm(await waitUntilHealthy()).term, { timeout: HEALTHY_TIMEOUT_MS })
      .toBeGreaterThan(before.term);
    await writers.waitForCommit(Date.now(), MAX_WRITE_OUTAGE_MS);
  });
  expect(getPrimaryAndTerm(await waitUntilHealthy()).primary).not.toBe(before.primary);
});

scenario("the data and logins survive helm uninstall and a new installation as a dependency", async () => {
  await createBackupClaim("backups", SHOP.namespace);
  writeYaml("shop.yaml", VALUES);
  await runAsUser(4, INSTALL_WITH_VALUES, WAIT_FOR_ACCOUNTS);
  const readLogins = () =>
    Promise.all(["shop-root", "shop-app", "shop-api-mysql"].map((name) => readSecret("default", name)));
  const [root, app, api] = await readLogins();
  await runSql(root, "CREATE TABLE orders.items (id INT PRIMARY KEY)");
  await runSql(api, "INSERT INTO orders.items VALUES (7)");

  // The finalizer keeps the cluster in deletion for as long as the test needs.
  const setFinalizer = (finalizers: string[]) => {
    writeYaml("hold.yaml", {
      apiVersion: "porpoise.dev/v1",
      kind: "MySQLCluster",
      metadata: { ...SHOP, finalizers },
    });
    return runAsUser(4, "kubectl apply --server-side -f hold.yaml");
  };
  await setFinalizer(["example.com/hold"]);
  await runAsUser(4, "helm uninstall shop");
  const refusal = await runAsUser(4, INSTALL_WITH_VALUES).catch(String);
  await setFinalizer([]);
  expect(refusal).toContain("MySQLCluster shop is still being deleted");
  await runAsUser(4, refusal.slice(refusal.lastIndexOf("kubectl ")).split("\n")[0]);
  await runAsUser(4, WAIT_FOR_ACCOUNTS.replace("condition=Ready", "delete"));

  writeYaml("web/Chart.yaml", { apiVersion: "v2", name: "web", version: "1.0.0", ...DEPENDENCIES });
  writeYaml("web/values.yaml", { mysql: { ...VALUES, enabled: true, name: "shop" } });
  await runAsUser(3, "helm dependency update web --plain-http", "helm install web ./web", WAIT_FOR_ACCOUNTS);
  expect((await readLogins()).map(({ password }) => password)).toEqual(
    [root, app, api].map(({ password }) => password),
  );
  for (const login of [root, api]) expect(await runSql(login, "SELECT id FROM orders.items")).toBe("7\n");
  expect(await runSql(app, "SELECT CURRENT_USER()")).toBe("app@%\n");
  await kubectl(["wait", "mysqlbackupschedule/shop", "--for=condition=Ready"]);
});

scenario("a protected cluster keeps running through helm uninstall, and is adopted again", async () => {
  const before = await listMysqldProcesses();
  const protect = "helm upgrade --install web ./web --set mysql.spec.deletion.protect=true";
  await runAsUser(
    3,
    protect,
    "helm uninstall web --wait",
    WAIT_FOR_ACCOUNTS,
    protect,
    "helm upgrade web ./web --reset-values",
  );
  expect(await listMysqldProcesses()).toEqual(before);
});

scenario("helm upgrade from a 0.7.0 installation restarts no mysqld", async () => {
  await runAsUser(
    3,
    "kubectl delete mysqlusers,mysqldatabases,mysqlbackupschedules,mysqlclusters --all",
    "kubectl delete pvc,secret -l porpoise.dev/cluster=shop",
    "helm uninstall porpoise --namespace pepr-system --wait",
    "kubectl delete namespace pepr-system",
    "kubectl delete crd --all",
  );
  const released = extractRelease(RELEASE_0_7_0);
  if (!existsSync(join(released, "dist/porpoise-chart")))
    await runHostCommand("npm", ["run", "build"], { cwd: released, timeoutMs: BUILD_TIMEOUT_MS });
  const [, ...afterBuild] = readDocCommands(
    "programs",
    join("..", relative(CHECKOUT_ROOT, released), "docs/install.md"),
  );
  await runAsUser(3, `cd '${released}'`, ...afterBuild, "kubectl apply -f examples/cluster.yaml");
  expect(await runAsUser(3, "helm list --namespace pepr-system")).toContain("porpoise-0.7.0");
  const before = await listMysqldProcesses();
  expect(before.map(({ pid }) => pid)).toEqual(Array(3).fill(expect.any(Number)));
  await runUnderLoad(async () => {
    await runAsUser(3, INSTALL_OPERATOR);
    expect(await readOperatorImages()).toEqual([pinnedImage, pinnedImage]);
    await expectControllerReconciles(SHOP);
    await runAsUser(3, "kubectl wait mysqlcluster/shop --for=condition=Reconciling=False --timeout=3m");
  });
  expect(await listMysqldProcesses()).toEqual(before);
});

scenario(
  "after the upgrade, a deleted pod returns with the published image, and no other restarts",
  async () => {
    const before = await listMysqldProcesses();
    await runAsUser(3, "kubectl delete pod shop-2-0");
    expect((await listMysqldProcesses()).slice(0, 2)).toEqual(before.slice(0, 2));
    expect(await kubectl(["get", "pod", "shop-2-0", "-o", "jsonpath={.spec.initContainers[0].image}"])).toBe(
      pinnedImage,
    );
  },
);
