/**
 * Takes a running cluster from before the previous release through the installer's refusal, an upgrade with kubectl,
 * and the commands in its Stalled condition, while clients write. A stopped cluster needs none of this.
 */
import assert from "node:assert/strict";
import { API_VERSION } from "../../../api/kinds/names";
import { getSandboxPaths } from "../../../sandbox/config";
import { kubectl, applyManifests } from "../../../sandbox/kube";
import { CHECKOUT_ROOT } from "../../../scripts/lib/directories";
import { runHostCommand } from "../../../scripts/lib/run";
import { killPodProcess } from "../../../sandbox/faults";
import { getErrorMessage } from "../../../utils/errorMessage";
import { WriteLoadGenerator } from "../../kit/clients/writers";
import { applyCluster } from "../../kit/cluster/create";
import { readCluster, readClusterCondition, readInstancePods } from "../../kit/cluster/read";
import { printProgressLine, runTimedStep } from "../../kit/command/terminal";
import { getPrimaryAndTerm } from "../../kit/faults/incident";
import {
  assertNoRowLost,
  CLUSTER,
  declareUser,
  INSTALL_SETTINGS,
  patchSpec,
  STEP_TIMEOUT_MS,
  waitForLogins,
  waitUntilHealthy,
  waitUntilNoProblem,
} from "./cluster";

const STOPPED = { ...CLUSTER, name: "idle" };
const { namespace } = CLUSTER;
const LONG = { timeoutMs: STEP_TIMEOUT_MS + 10_000 };

const waitForField = (resource: string, path: string, value: string): Promise<string> =>
  kubectl(["-n", namespace, "wait", resource, `--for=jsonpath={${path}}=${value}`, "--timeout=5m"], LONG);

const runInstaller = (...args: readonly string[]): Promise<string> =>
  runHostCommand(process.execPath, ["--import", "tsx", "scripts/porpoise.ts", ...args], {
    ...LONG,
    cwd: CHECKOUT_ROOT,
    env: { ...INSTALL_SETTINGS, KUBECONFIG: getSandboxPaths().kubeconfig },
  });

const listPodUids = async (): Promise<string[]> => (await readInstancePods(CLUSTER)).map(({ uid }) => uid);

export async function upgradeFromOlderRelease(): Promise<void> {
  await runTimedStep("adding a backup store and a stopped cluster", prepare);
  const logInAsLocked = await declareUser(namespace, "locked", {});
  const logInAsDropped = await declareUser(namespace, "dropped", {});
  const writers = await WriteLoadGenerator.start(CLUSTER, { pauseMs: 100 });
  try {
    const pods = await listPodUids();
    await runTimedStep("checking that porpoise upgrade refuses", checkRefusal);
    await runTimedStep("upgrading with kubectl", upgradeWithKubectl);
    await runTimedStep("locking one account and dropping another", async () => {
      await patchSpec("mysqluser/locked", { locked: true });
      await patchSpec("mysqluser/dropped", { ensure: "absent" });
      await waitForLogins("the lock", logInAsLocked, (code) => code === "ER_ACCOUNT_HAS_BEEN_LOCKED");
      await waitForLogins("the drop", logInAsDropped, (code) => code === "ER_ACCESS_DENIED_ERROR");
    });
    await runTimedStep("failing over", () => checkFailover(writers));
    await runTimedStep("taking a backup and archiving", checkBackups);
    assert.deepEqual(await listPodUids(), pods, "the new controller replaced a pod");
    await runTimedStep("deleting a pod, which must return with its own release", checkPodDeletion);
    await runTimedStep("running the commands in the Stalled condition", takeWayOut);
    await writers.waitForCommit(Date.now(), STEP_TIMEOUT_MS);
  } finally {
    await writers.stop();
  }
  await assertNoRowLost([writers]);
  await runTimedStep("starting the stopped cluster", async () => {
    await patchSpec(`mysql/${STOPPED.name}`, { stopped: false });
    await waitUntilHealthy(STOPPED, 1);
    assert.equal((await readClusterCondition(STOPPED, "Stalled"))?.status, "False");
  });
}

async function prepare(): Promise<void> {
  const spec = { accessModes: ["ReadWriteOnce"], resources: { requests: { storage: "5Gi" } } };
  const metadata = { name: "backups", namespace };
  await applyManifests([{ apiVersion: "v1", kind: "PersistentVolumeClaim", metadata, spec }]);
  const stores = [{ name: "disk", pvc: { claimName: metadata.name } }];
  await patchSpec(`mysql/${CLUSTER.name}`, { backup: { stores, archive: { interval: "5s" } } });
  await applyCluster(STOPPED, { instances: 1 });
  await waitUntilHealthy(STOPPED, 1);
  await patchSpec(`mysql/${STOPPED.name}`, { stopped: true });
  await waitForField(`mysql/${STOPPED.name}`, ".status.phase", "Stopped");
}

async function checkRefusal(): Promise<void> {
  const readGenerations = (): Promise<string> =>
    kubectl([
      "-n",
      "pepr-system",
      "get",
      "deployments,crds",
      "-o",
      "jsonpath={.items[*].metadata.generation}",
    ]);
  const before = await readGenerations();
  const refusal = await runInstaller("upgrade").catch(getErrorMessage);
  printProgressLine(refusal);
  const listed = [...refusal.matchAll(/porpoise-upgrade\/(\S+) of cluster/g)].map(([, pod]) => pod);
  assert.deepEqual(listed, ["shop-0-0", "shop-1-0", "shop-2-0"]);
  assert.equal(await readGenerations(), before, "the refused upgrade changed the installation");
}

async function upgradeWithKubectl(): Promise<void> {
  const input = await runInstaller("install", "--dry-run");
  await kubectl(["apply", "--server-side", "--force-conflicts", "-f", "-"], { ...LONG, input });
  await kubectl(["-n", "pepr-system", "rollout", "status", "deployment", "--timeout=5m"], LONG);
  await waitUntilNoProblem("the new controller to report the pods", async () => {
    const stalled = await readClusterCondition(CLUSTER, "Stalled");
    return stalled?.reason === "PodsTooOld" ? undefined : `Stalled: ${stalled?.message}`;
  });
}

async function checkFailover(writers: WriteLoadGenerator): Promise<void> {
  const { primary, term } = getPrimaryAndTerm(await waitUntilHealthy());
  await killPodProcess(`${namespace}/${primary}-0`, "mysqld");
  await waitUntilNoProblem("a new primary", async () =>
    getPrimaryAndTerm(await waitUntilHealthy()).term > term ? undefined : `the term is still ${term}`,
  );
  await writers.waitForCommit(Date.now(), STEP_TIMEOUT_MS);
}

async function checkBackups(): Promise<void> {
  const metadata = { name: "held", namespace };
  await applyManifests([
    { apiVersion: API_VERSION, kind: "MySQLBackup", metadata, spec: { cluster: CLUSTER.name } },
  ]);
  await waitForField(`mysqlbackup/${metadata.name}`, ".status.phase", "Succeeded");
  const now = Date.now();
  await waitUntilNoProblem("the archive", async () => {
    const { restorableTo = "not set" } = (await readCluster(CLUSTER))?.status?.backup ?? {};
    return Date.parse(restorableTo) >= now ? undefined : `restorableTo is ${restorableTo}`;
  });
}

async function checkPodDeletion(): Promise<void> {
  await kubectl(["-n", namespace, "delete", "pod", "shop-1-0"], LONG);
  await waitUntilHealthy();
  assert.match((await readClusterCondition(CLUSTER, "Stalled"))?.message ?? "", /shop-0, shop-1, shop-2/);
}

async function takeWayOut(): Promise<void> {
  const { message = "" } = (await readClusterCondition(CLUSTER, "Stalled")) ?? {};
  printProgressLine(message);
  const { bin, kubeconfig } = getSandboxPaths();
  const commands = message.slice(message.indexOf("kubectl "));
  await runHostCommand("/bin/sh", ["-ec", commands], { ...LONG, env: { KUBECONFIG: kubeconfig, PATH: bin } });
  await waitUntilHealthy();
  assert.equal((await readClusterCondition(CLUSTER, "Stalled"))?.status, "False");
  assert.equal((await readClusterCondition(CLUSTER, "AgentsPatched"))?.status, "True");
}
