/** Starts and stops the sandbox, and checks whether it is running. */
import { existsSync, mkdirSync, rmSync, symlinkSync } from "node:fs";
import { join } from "node:path";
import config from "../package.json";
import { buildPeprModuleIfStale } from "../scripts/images/porpoise";
import { installMissingAptPackages, requireRootPrivileges } from "../scripts/lib/apt";
import { startCoreDns, startVolumeProvisioner } from "./addons";
import { buildSandboxBinaries, linkSandboxBinaries } from "./binaries";
import { CHECKOUT_ROOT } from "../scripts/lib/directories";
import { SANDBOX_NODES, getSandboxPaths, SANDBOX_LIFECYCLE_LOCK_FILE } from "./config";
import { isApiServerReady, startSandboxApiServer, startKubernetesControllers } from "./controlPlane";
import { listSandboxLeftovers, removeSandboxResources } from "./cleanup";
import { resumeApiServer } from "./faults";
import { buildSandboxImages } from "./images";
import { kubectl } from "./kube";
import {
  checkSandboxOwnership,
  releaseSandboxOwnership,
  claimSandboxOwnership,
  readSandboxOwner,
} from "./lock";
import { logProgress, runLoggedStep } from "../scripts/lib/log";
import { createSandboxNetwork } from "./network";
import { copyImageStoreToNode, startContainerd, startKubelet } from "./node";
import { createSandboxPki } from "./pki";
import { findDaemonPid, listCheckoutProcesses } from "./processes";
import { pollUntilTrue } from "../scripts/lib/run";
import { withFileLock, isLockHolderAlive } from "../scripts/lib/fileLock";

/**
 * Builds anything that is missing, cleans up after a crash, starts the sandbox and waits until it is ready.
 */
export async function startSandbox(): Promise<void> {
  requireRootPrivileges();
  await withFileLock(SANDBOX_LIFECYCLE_LOCK_FILE, startUnlessRunning);
}

/** Links this checkout's `porpoise` and kubectl plugin, and returns the directories to put in front of the PATH. */
export function prepareSandboxPath(): string {
  const { state, bin } = getSandboxPaths();
  const commands = join(state, "commands");
  mkdirSync(commands, { recursive: true });
  for (const [name, file] of Object.entries(config.bin)) {
    rmSync(join(commands, name), { force: true });
    symlinkSync(join(CHECKOUT_ROOT, file), join(commands, name));
  }
  return `${bin}:${commands}`;
}

const describeUsage = (): string =>
  `To use it, run make sandbox-shell, or: export KUBECONFIG=${getSandboxPaths().kubeconfig} PATH=${prepareSandboxPath()}:$PATH`;

async function startUnlessRunning(): Promise<void> {
  if (await isSandboxRunning()) {
    logProgress(`the sandbox is already running. ${describeUsage()}`);
    return;
  }
  const dead = checkSandboxOwnership();
  // Pepr's build takes 15 s after a source change, so it runs concurrently with the other builds.
  const module = buildPeprModuleIfStale();
  module.catch(() => undefined); // The promise is awaited below, but another step may fail first.
  await fillSandboxCache();
  if (dead !== undefined)
    await runLoggedStep(`cleaned up the crashed sandbox of ${dead}`, () => removeSandboxResources(dead));
  if (
    readSandboxOwner() !== undefined ||
    listSandboxLeftovers().length > 0 ||
    existsSync(getSandboxPaths().state)
  ) {
    await runLoggedStep("cleaned up the previous sandbox", () =>
      removeSandboxResources(CHECKOUT_ROOT, { keepLogs: true }),
    );
  }
  claimSandboxOwnership(process.pid);
  await startComponents();
  await runLoggedStep("module built", () => module);
  logProgress(`the sandbox is running. ${describeUsage()}`);
}

/** Builds all binaries and images that are not cached. */
export async function fillSandboxCache(): Promise<void> {
  // The builds overlap well: the compiler first waits for the network, while images wait for the disk.
  await Promise.all([buildSandboxBinaries(), installMissingAptPackages().then(buildSandboxImages)]);
}

async function startComponents(): Promise<void> {
  const golden = await buildSandboxImages();
  mkdirSync(getSandboxPaths().state, { recursive: true });
  linkSandboxBinaries();
  await runLoggedStep("network", createSandboxNetwork);
  await runLoggedStep("certificates", createSandboxPki);
  const stores = Promise.all(
    SANDBOX_NODES.map((node) => copyImageStoreToNode(golden, node).then(() => startContainerd(node))),
  );
  stores.catch(() => undefined); // The promise is awaited below, but the API server may fail first.
  claimSandboxOwnership(await runLoggedStep("API server", startSandboxApiServer));
  startKubernetesControllers();
  await runLoggedStep("containerd", () => stores);
  const nodes = startKubeletsInTurn();
  nodes.catch(() => undefined); // The promise is awaited below, but DNS may fail first.
  await runLoggedStep("DNS and volumes", async () => {
    await startCoreDns();
    await startVolumeProvisioner();
  });
  await runLoggedStep(`${SANDBOX_NODES.length} nodes Ready`, () => nodes);
  await pollUntilTrue("the default ServiceAccount to be created", 30_000, async () => {
    await kubectl(["get", "serviceaccount", "default"]);
    return true;
  });
}

/**
 * Every kubelet removes and then binds the same device plugin socket, whose path is not configurable. If two
 * do so at the same time, one exits with "address already in use".
 */
async function startKubeletsInTurn(): Promise<void> {
  for (const node of SANDBOX_NODES) {
    startKubelet(node);
    await pollUntilTrue(`${node.name} to become Ready`, 120_000, () => isNodeReady(node.name));
  }
}

async function isNodeReady(name: string): Promise<boolean> {
  const path = '{.status.conditions[?(@.type=="Ready")].status}';
  return (await kubectl(["get", "node", name, "-o", `jsonpath=${path}`])).trim() === "True";
}

export const REQUIRED_SANDBOX_DAEMONS = [
  "etcd",
  "kube-apiserver",
  "kube-controller-manager",
  "kube-scheduler",
  "coredns",
  "volumes",
  ...SANDBOX_NODES.flatMap((node) => [`containerd-${node.name}`, `kubelet-${node.name}`]),
];

/** Checks that this checkout owns the machine's sandbox and that the sandbox works. */
export async function isSandboxRunning(): Promise<boolean> {
  const held = readSandboxOwner();
  if (!held || held.checkout !== CHECKOUT_ROOT || !isLockHolderAlive(held)) return false;
  if (!existsSync(getSandboxPaths().kubeconfig)) return false;
  if (!REQUIRED_SANDBOX_DAEMONS.every((name) => findDaemonPid(name) !== undefined)) return false;
  resumeApiServer(); // An interrupted test may have left the API server frozen.
  // Allow for a busy API server. Mistaking it for a dead one would remove the user's cluster.
  return pollUntilTrue("API server", 20_000, isApiServerReady).then(
    () => true,
    () => false,
  );
}

/**
 * Removes the sandbox. With `force`, it also removes another checkout's sandbox, for example a forgotten one
 * that would block CI.
 * @throws if any resource remains.
 */
export async function tearDownSandbox({ force = false } = {}): Promise<void> {
  requireRootPrivileges();
  await withFileLock(SANDBOX_LIFECYCLE_LOCK_FILE, async () => {
    if (force) await evictOtherCheckout();
    await takeDown();
  });
}

/** How long to wait for the other checkout's processes to exit. A longer wait would block CI. */
const EVICTION_TIMEOUT_MS = 600_000;

async function evictOtherCheckout(): Promise<void> {
  const held = readSandboxOwner();
  if (!held || held.checkout === CHECKOUT_ROOT) return;
  const users = (): number[] => listCheckoutProcesses(held.checkout);
  if (users().length > 0)
    logProgress(`waiting for the processes in ${held.checkout} to exit: ${users().join(", ")}`);
  const gone = pollUntilTrue(
    "the other checkout's processes to exit",
    EVICTION_TIMEOUT_MS,
    () => users().length === 0,
  );
  await gone.catch(() =>
    logProgress(
      `the processes did not exit within ${EVICTION_TIMEOUT_MS / 60_000} minutes; removing the sandbox anyway`,
    ),
  );
  await runLoggedStep(`removed the sandbox of ${held.checkout}`, () => removeSandboxResources(held.checkout));
  releaseSandboxOwnership();
}

async function takeDown(): Promise<void> {
  const dead = checkSandboxOwnership();
  if (dead !== undefined) await removeSandboxResources(dead);
  await runLoggedStep("sandbox removed", () => removeSandboxResources());
  releaseSandboxOwnership();
  const left = listSandboxLeftovers();
  if (left.length > 0) throw new Error(`failed to remove parts of the sandbox: ${left.join("; ")}`);
}
