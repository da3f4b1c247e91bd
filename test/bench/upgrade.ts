/**
 * `make test-upgrade FROM=<commit>`: installs that release, creates a cluster, and upgrades the operator to
 * this checkout while clients write and send admission requests. The cluster must keep its pods, its mysqld
 * and agent processes, and its term. HAProxy pods may be replaced, one at a time and after draining.
 */
import { existsSync, mkdtempSync, readFileSync, rmSync, symlinkSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { resourceNames } from "../../api/kinds/names";
import { buildPeprModuleIfStale } from "../../scripts/images/porpoise";
import { CHECKOUT_ROOT } from "../../scripts/lib/directories";
import { LOCAL_IMAGE_NAMES } from "../../scripts/images/names";
import { getSandboxPaths } from "../../sandbox/config";
import { loadImageArchive } from "../../sandbox/images";
import { kubectl } from "../../sandbox/kube";
import { runHostCommand } from "../../scripts/lib/run";
import { isSandboxRunning, startSandbox } from "../../sandbox/lifecycle";
import { startAdmissionProbe } from "../kit/apiserver/admissionProbe";
import {
  waitForHealthyCluster,
  readClusterSnapshot,
  readServiceIp,
  type ClusterRef,
} from "../kit/cluster/read";
import { deleteNamespace, EXAMPLE_CLUSTER_PATH, ensureNamespace } from "../kit/cluster/create";
import { deployCheckoutToSandbox } from "../kit/cluster/install";
import { findLongestWriteGap } from "../kit/clients/outage";
import {
  printCompletedStep,
  reportCommandFailure,
  SANDBOX_TROUBLESHOOTING_HINTS,
  printProgressLine,
  runTimedStep,
} from "../kit/command/terminal";
import { isDataConsistent, checkDataConsistency, formatConsistencyReport } from "../kit/clients/consistency";
import { sleep } from "../kit/waits";
import { WriteLoadGenerator } from "../kit/clients/writers";
import { loadHaproxyImage } from "../kit/proxy/image";
import { waitForReadyProxyPods, observeProxyRollout, type ProxyRolloutStats } from "./proxyRollout";
import { uninstallFromSandbox } from "./uninstall";
import { saveMysqlImage } from "../../scripts/images/cache";

const CLUSTER: ClusterRef = { namespace: "porpoise-upgrade", name: "shop" };
const PROXIES = 2;
const HEALTHY_TIMEOUT_MS = 180_000;
/** Covers three periodic reconciles, by which time the new controller would have started any restart. */
const OBSERVATION_MS = 95_000;
/** Allows for a concurrent build on two cores. An election is detected separately, by the term. */
const MAX_WRITE_GAP_MS = 3_000;

async function main(): Promise<void> {
  const from = process.env["FROM"] ?? "";
  if (from === "") throw new Error("FROM is not set. Usage: make test-upgrade FROM=<commit>");
  if (!(await isSandboxRunning())) await runTimedStep("starting the three-node sandbox", startSandbox);
  const releaseCheckout = mkdtempSync(join(tmpdir(), "porpoise-former-"));
  try {
    await runTimedStep(`checking out ${from}`, () => checkOut(from, releaseCheckout));
    await runTimedStep("removing any existing installation", uninstall);
    await runTimedStep(`building ${from} and loading its images`, () => loadReleaseImages(releaseCheckout));
    await runTimedStep(`deploying ${from}`, () => deployCheckoutToSandbox(releaseCheckout));
    await ensureNamespace(CLUSTER.namespace);
    await kubectl(["-n", CLUSTER.namespace, "apply", "-f", join(releaseCheckout, EXAMPLE_CLUSTER_PATH)]);
    await runTimedStep("waiting for the cluster to become healthy", () =>
      waitForHealthyCluster(CLUSTER, { deadlineMs: HEALTHY_TIMEOUT_MS }),
    );
    // Release 0.3.0 introduced proxies. Later releases keep their code in the network capability.
    const hasProxy = ["proxy", "network/proxy"].some((folder) =>
      existsSync(join(releaseCheckout, "capabilities", folder)),
    );
    if (hasProxy) await runTimedStep("adding HAProxy to the cluster", addProxy);
    await upgradeAndVerify(hasProxy);
  } finally {
    await runHostCommand("git", ["worktree", "remove", "--force", releaseCheckout], {
      cwd: CHECKOUT_ROOT,
    }).catch(() => undefined);
    rmSync(releaseCheckout, { recursive: true, force: true });
  }
  await runTimedStep("deleting the cluster", () => deleteNamespace(CLUSTER.namespace));
}

/** Uses this checkout's packages when both have the same lock file. */
async function checkOut(commit: string, directory: string): Promise<void> {
  await runHostCommand("git", ["worktree", "add", "--force", "--detach", directory, commit], {
    cwd: CHECKOUT_ROOT,
  });
  const lock = (checkout: string): string => readFileSync(join(checkout, "package-lock.json"), "utf8");
  if (lock(directory) === lock(CHECKOUT_ROOT))
    symlinkSync(join(CHECKOUT_ROOT, "node_modules"), join(directory, "node_modules"));
  else await runHostCommand("npm", ["ci", "--no-audit", "--no-fund"], { cwd: directory, timeoutMs: 600_000 });
}

/** Fails if any cluster exists other than one left by a previous run. */
async function uninstall(): Promise<void> {
  await deleteNamespace(CLUSTER.namespace);
  await uninstallFromSandbox(CHECKOUT_ROOT);
}

async function loadReleaseImages(checkout: string): Promise<void> {
  const file = join(checkout, "former.tar");
  const save = ["--import", "tsx", "sandbox/main.ts", "save", file];
  await runHostCommand(process.execPath, save, { cwd: checkout, timeoutMs: 600_000 });
  await loadImageArchive(file);
  await saveMysqlImage(file);
  await loadImageArchive(file);
}

async function addProxy(): Promise<void> {
  await loadHaproxyImage();
  const patch = JSON.stringify({ spec: { proxy: { type: "haproxy", instances: PROXIES } } });
  const { namespace, name } = CLUSTER;
  await kubectl(["-n", namespace, "patch", "mysqlcluster", name, "--type=merge", "-p", patch]);
  await waitForReadyProxyPods(CLUSTER, PROXIES, HEALTHY_TIMEOUT_MS);
}

async function startProxiedWriters(): Promise<WriteLoadGenerator> {
  const hosts = [await readServiceIp(CLUSTER.namespace, resourceNames.proxy(CLUSTER.name))];
  return WriteLoadGenerator.start(CLUSTER, { hosts, pauseMs: 100 });
}

function checkProxies(rollout: ProxyRolloutStats, gapMs: number | undefined): void {
  const { replacedPods, drainedPods, minServing, maxTerminating } = rollout;
  printProgressLine(
    `proxy pods: ${replacedPods} replaced, ${drainedPods} drained, at most ${maxTerminating} at a time`,
  );
  printProgressLine(`at least ${minServing} proxy pods ready; longest write gap through them ${gapMs} ms`);
  if (minServing < PROXIES) throw new Error("a proxy pod stopped serving before its replacement was ready");
  if (maxTerminating > 1) throw new Error("several proxy pods were terminated at the same time");
  if (drainedPods < replacedPods) throw new Error("a proxy pod was replaced without draining");
  if (gapMs === undefined || gapMs > MAX_WRITE_GAP_MS)
    throw new Error(`writes through the proxies stalled for more than ${MAX_WRITE_GAP_MS} ms`);
}

async function upgradeAndVerify(hasProxy: boolean): Promise<void> {
  const writers = await WriteLoadGenerator.start(CLUSTER);
  const proxied = hasProxy ? await startProxiedWriters() : undefined;
  const allWriters = proxied ? [writers, proxied] : [writers];
  const admission = startAdmissionProbe(getSandboxPaths().kubeconfig);
  const before = await readClusterFingerprint();
  const at = Date.now();
  let admissionResults: Awaited<ReturnType<typeof admission.stop>> | undefined;
  let rollout: ProxyRolloutStats;
  try {
    await runTimedStep("building this checkout", buildPeprModuleIfStale);
    // Without this, the installer would keep using the previous release's image as the Node.js runtime.
    const node = { PORPOISE_NODE_IMAGE: LOCAL_IMAGE_NAMES.node };
    rollout = await observeProxyRollout(CLUSTER, async () => {
      await runTimedStep("upgrading to this checkout without building an image", () =>
        deployCheckoutToSandbox(CHECKOUT_ROOT, node),
      );
      await runTimedStep("waiting for three periodic reconciles by the new controller", () =>
        sleep(OBSERVATION_MS),
      );
      if (hasProxy) await waitForReadyProxyPods(CLUSTER, PROXIES, HEALTHY_TIMEOUT_MS);
    });
  } finally {
    admissionResults = await admission.stop();
    await Promise.all(allWriters.map((one) => one.stop()));
  }
  const period = { from: at, to: Date.now() };
  const gap = findLongestWriteGap(writers.entries(), period);
  const after = await readClusterFingerprint();
  printProgressLine(`before: ${before}`);
  printProgressLine(`after:  ${after}`);
  printProgressLine(
    `longest write gap ${gap?.durationMs} ms; admission requests answered: ${admissionResults.expectedCount}`,
  );
  if (proxied) checkProxies(rollout, findLongestWriteGap(proxied.entries(), period)?.durationMs);
  if (admissionResults.unexpectedResponses.length > 0)
    throw new Error(
      `an admission request failed during the upgrade: ${admissionResults.unexpectedResponses[0]}`,
    );
  if (after !== before)
    throw new Error("the upgrade replaced a pod, restarted a process or caused an election");
  if (gap === undefined || gap.durationMs > MAX_WRITE_GAP_MS)
    throw new Error(`writes stalled for more than ${MAX_WRITE_GAP_MS} ms during the upgrade`);
  const dataCheck = await checkDataConsistency(
    CLUSTER,
    allWriters.map((one) => ({ run: one.run, entries: one.entries() })),
  );
  if (!isDataConsistent(dataCheck)) throw new Error(formatConsistencyReport(dataCheck));
  printCompletedStep(`the upgrade caused no disruption; ${formatConsistencyReport(dataCheck)}`);
  for (const one of allWriters) one.deleteLog();
}

/**
 * Describes what an upgrade must not change: the term, the primary, and each member's pod UID and process
 * IDs.
 */
async function readClusterFingerprint(): Promise<string> {
  const { cluster, pods, members } = await readClusterSnapshot(CLUSTER);
  const each = pods.map(({ instance, uid }) => {
    const { pid } = members.get(instance) ?? {};
    return `${instance} pod ${uid.slice(0, 8)} mysqld ${pid?.mysqld} agent ${pid?.agent}`;
  });
  return [`term ${cluster?.status?.term} ${cluster?.status?.primary}`, ...each].join(", ");
}

main().catch((cause: unknown) =>
  reportCommandFailure(cause, existsSync(getSandboxPaths().kubeconfig) ? SANDBOX_TROUBLESHOOTING_HINTS : []),
);
