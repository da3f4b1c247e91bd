/** Starts and stops the sandbox, and checks whether it is running. */
import { existsSync, mkdirSync } from "node:fs";
import { buildModule } from "../images/porpoise";
import { requirePackages, requirePrivileges } from "./apt";
import { startDns, startStorage } from "./addons";
import { buildBinaries, linkBinaries } from "./build";
import { CHECKOUT } from "../scripts/lib/directories";
import { NODES, paths, TURN_FILE } from "./config";
import { apiReady, startApiServer, startControllers } from "./controlplane";
import { leftovers, removeSandbox } from "./down";
import { thawApi } from "./faults";
import { buildImages } from "./images";
import { kubectl } from "./kube";
import { checkMachine, exclusively, holder, holderAlive, releaseMachine, takeMachine } from "./lock";
import { say, step } from "./log";
import { createNetwork } from "./network";
import { copyStore, startContainerd, startKubelet } from "./node";
import { createPki } from "./pki";
import { daemonPid, usersOf } from "./processes";
import { until } from "./run";

/**
 * Builds anything that is missing, cleans up after a crash, starts the sandbox and waits until it is ready.
 */
export async function up(): Promise<void> {
  requirePrivileges();
  await exclusively(TURN_FILE, bringUp);
}

async function bringUp(): Promise<void> {
  if (await isUp()) {
    say(`the sandbox is already running; export KUBECONFIG=${paths().kubeconfig}`);
    return;
  }
  const dead = checkMachine();
  // Pepr's build takes 15 s after a source change, so it runs concurrently with the other builds.
  const module = buildModule();
  module.catch(() => undefined); // The promise is awaited below, but another step may fail first.
  await build();
  if (dead !== undefined) await step(`cleaned up the crashed sandbox of ${dead}`, () => removeSandbox(dead));
  if (holder() !== undefined || leftovers().length > 0 || existsSync(paths().state)) {
    await step("cleaned up the previous sandbox", () => removeSandbox(CHECKOUT, { keepLogs: true }));
  }
  takeMachine(process.pid);
  await start();
  await step("module built", () => module);
  say(
    `the sandbox is running. To use it, run make sandbox-shell, or: export KUBECONFIG=${paths().kubeconfig} PATH=${paths().bin}:$PATH`,
  );
}

/** Builds all binaries and images that are not cached. */
export async function build(): Promise<void> {
  // The builds overlap well: the compiler first waits for the network, while images wait for the disk.
  await Promise.all([buildBinaries(), requirePackages().then(buildImages)]);
}

async function start(): Promise<void> {
  const golden = await buildImages();
  mkdirSync(paths().state, { recursive: true });
  linkBinaries();
  await step("network", createNetwork);
  await step("certificates", createPki);
  const stores = Promise.all(NODES.map((node) => copyStore(golden, node).then(() => startContainerd(node))));
  stores.catch(() => undefined); // The promise is awaited below, but the API server may fail first.
  takeMachine(await step("API server", startApiServer));
  startControllers();
  await step("containerd", () => stores);
  for (const node of NODES) startKubelet(node);
  await step("DNS and volumes", async () => {
    await startDns();
    await startStorage();
  });
  await step(`${NODES.length} nodes Ready`, () => until("all nodes to become Ready", 120_000, nodesReady));
  await until("the default ServiceAccount to be created", 30_000, async () => {
    await kubectl(["get", "serviceaccount", "default"]);
    return true;
  });
}

async function nodesReady(): Promise<boolean> {
  const path = '{range .items[*]}{.status.conditions[?(@.type=="Ready")].status}{"\\n"}{end}';
  const states = (await kubectl(["get", "nodes", "-o", `jsonpath=${path}`])).trim().split("\n");
  return states.length === NODES.length && states.every((state) => state === "True");
}

export const DAEMONS = [
  "etcd",
  "kube-apiserver",
  "kube-controller-manager",
  "kube-scheduler",
  "coredns",
  "volumes",
  ...NODES.flatMap((node) => [`containerd-${node.name}`, `kubelet-${node.name}`]),
];

/** Checks that this checkout owns the machine's sandbox and that the sandbox works. */
export async function isUp(): Promise<boolean> {
  const held = holder();
  if (!held || held.checkout !== CHECKOUT || !holderAlive(held)) return false;
  if (!existsSync(paths().kubeconfig)) return false;
  if (!DAEMONS.every((name) => daemonPid(name) !== undefined)) return false;
  thawApi(); // An interrupted test may have left the API server frozen.
  // Allow for a busy API server. Mistaking it for a dead one would remove the user's cluster.
  return until("API server", 20_000, apiReady).then(
    () => true,
    () => false,
  );
}

/**
 * Removes the sandbox. With `force`, it also removes another checkout's sandbox, for example a forgotten one
 * that would block CI.
 * @throws if any resource remains.
 */
export async function down({ force = false } = {}): Promise<void> {
  requirePrivileges();
  await exclusively(TURN_FILE, async () => {
    if (force) await evict();
    await takeDown();
  });
}

/** How long to wait for the other checkout's processes to exit. A longer wait would block CI. */
const EVICTION_MS = 600_000;

async function evict(): Promise<void> {
  const held = holder();
  if (!held || held.checkout === CHECKOUT) return;
  const users = (): number[] => usersOf(held.checkout);
  if (users().length > 0) say(`waiting for the processes in ${held.checkout} to exit: ${users().join(", ")}`);
  const gone = until("the other checkout's processes to exit", EVICTION_MS, () => users().length === 0);
  await gone.catch(() =>
    say(`the processes did not exit within ${EVICTION_MS / 60_000} minutes; removing the sandbox anyway`),
  );
  await step(`removed the sandbox of ${held.checkout}`, () => removeSandbox(held.checkout));
  releaseMachine();
}

async function takeDown(): Promise<void> {
  const dead = checkMachine();
  if (dead !== undefined) await removeSandbox(dead);
  await step("sandbox removed", () => removeSandbox());
  releaseMachine();
  const left = leftovers();
  if (left.length > 0) throw new Error(`failed to remove parts of the sandbox: ${left.join("; ")}`);
}
