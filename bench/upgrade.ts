/**
 * `make test-upgrade FROM=<commit>`: installs that release, creates a cluster, and upgrades the operator to
 * this checkout while clients write and send admission requests. The cluster must keep its pods, its mysqld
 * and agent processes, and its term. HAProxy pods may be replaced, one at a time and after draining.
 */
import { existsSync, mkdtempSync, readFileSync, rmSync, symlinkSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { names } from "../api/kinds/names";
import { buildModule } from "../images/porpoise";
import { CHECKOUT } from "../scripts/lib/directories";
import { IMAGES } from "../images/names";
import { paths } from "../sandbox/config";
import { loadTar, saveEngine } from "../sandbox/images";
import { kubectl } from "../sandbox/kube";
import { run } from "../sandbox/run";
import { isUp, up } from "../sandbox/up";
import { dryRuns } from "../testkit/apiserver/dryRuns";
import { awaitHealthy, readView, serviceIp, type ClusterRef } from "../testkit/cluster/read";
import { deleteNamespace, EXAMPLE, ensureNamespace } from "../testkit/cluster/create";
import { deploy } from "../testkit/cluster/install";
import { longestSilence } from "../testkit/clients/outage";
import { done, fail, LOOK, note, step } from "../testkit/command/terminal";
import { isGood, verdict, verdictText } from "../testkit/clients/verdict";
import { sleep } from "../testkit/waits";
import { Writers } from "../testkit/clients/writers";
import { loadHaproxy } from "../testkit/proxy/image";
import { awaitProxies, watchProxies, type ProxyRollout } from "./proxyRollout";

const CLUSTER: ClusterRef = { namespace: "porpoise-upgrade", name: "shop" };
const PROXIES = 2;
const WHOLE_MS = 180_000;
/** Covers three periodic reconciles, by which time the new controller would have started any restart. */
const WATCHED_MS = 95_000;
/** Allows for a concurrent build on two cores. An election is detected separately, by the term. */
const GAP_MAX_MS = 3_000;

async function main(): Promise<void> {
  const from = process.env["FROM"] ?? "";
  if (from === "") throw new Error("FROM is not set. Usage: make test-upgrade FROM=<commit>");
  if (!(await isUp())) await step("starting the three-node sandbox", up);
  const old = mkdtempSync(join(tmpdir(), "porpoise-former-"));
  try {
    await step(`checking out ${from}`, () => checkOut(from, old));
    await step("removing any existing installation", uninstall);
    await step(`building ${from} and loading its images`, () => loadOld(old));
    await step(`deploying ${from}`, () => deploy(old));
    await ensureNamespace(CLUSTER.namespace);
    await kubectl(["-n", CLUSTER.namespace, "apply", "-f", join(old, EXAMPLE)]);
    await step("waiting for the cluster to become healthy", () =>
      awaitHealthy(CLUSTER, { deadlineMs: WHOLE_MS }),
    );
    // Release 0.3.0 introduced proxies. Later releases keep their code in the network capability.
    const hasProxy = ["proxy", "network/proxy"].some((folder) =>
      existsSync(join(old, "capabilities", folder)),
    );
    if (hasProxy) await step("adding HAProxy to the cluster", addProxy);
    await upgrade(hasProxy);
  } finally {
    await run("git", ["worktree", "remove", "--force", old], { cwd: CHECKOUT }).catch(() => undefined);
    rmSync(old, { recursive: true, force: true });
  }
  await step("deleting the cluster", () => deleteNamespace(CLUSTER.namespace));
}

/** Uses this checkout's packages when both have the same lock file. */
async function checkOut(commit: string, directory: string): Promise<void> {
  await run("git", ["worktree", "add", "--force", "--detach", directory, commit], { cwd: CHECKOUT });
  const lock = (checkout: string): string => readFileSync(join(checkout, "package-lock.json"), "utf8");
  if (lock(directory) === lock(CHECKOUT))
    symlinkSync(join(CHECKOUT, "node_modules"), join(directory, "node_modules"));
  else await run("npm", ["ci", "--no-audit", "--no-fund"], { cwd: directory, timeoutMs: 600_000 });
}

/**
 * Uninstalls Porpoise, because an older release must not be installed over a newer one. Fails if any cluster
 * exists other than one left by a previous run.
 */
async function uninstall(): Promise<void> {
  await deleteNamespace(CLUSTER.namespace);
  const env = { KUBECONFIG: paths().kubeconfig };
  await run("npm", ["run", "--silent", "uninstall"], { cwd: CHECKOUT, env, timeoutMs: 180_000 });
}

async function loadOld(checkout: string): Promise<void> {
  const file = join(checkout, "former.tar");
  const save = ["--import", "tsx", "sandbox/main.ts", "save", file];
  await run(process.execPath, save, { cwd: checkout, timeoutMs: 600_000 });
  await loadTar(file);
  await saveEngine(file);
  await loadTar(file);
}

async function addProxy(): Promise<void> {
  await loadHaproxy();
  const patch = JSON.stringify({ spec: { proxy: { type: "haproxy", instances: PROXIES } } });
  await kubectl([
    "-n",
    CLUSTER.namespace,
    "patch",
    "mysqlcluster",
    CLUSTER.name,
    "--type=merge",
    "-p",
    patch,
  ]);
  await awaitProxies(CLUSTER, PROXIES, WHOLE_MS);
}

async function startProxiedWriters(): Promise<Writers> {
  const hosts = [await serviceIp(CLUSTER.namespace, names.proxy(CLUSTER.name))];
  return Writers.start(CLUSTER, { hosts, pauseMs: 100 });
}

function checkProxies(rollout: ProxyRollout, gapMs: number | undefined): void {
  const { replaced, drained, fewestServing, mostTerminating } = rollout;
  note(`proxy pods: ${replaced} replaced, ${drained} drained, at most ${mostTerminating} at a time`);
  note(`at least ${fewestServing} proxy pods ready; longest write gap through them ${gapMs} ms`);
  if (fewestServing < PROXIES)
    throw new Error("a proxy pod stopped serving before its replacement was ready");
  if (mostTerminating > 1) throw new Error("several proxy pods were terminated at the same time");
  if (drained < replaced) throw new Error("a proxy pod was replaced without draining");
  if (gapMs === undefined || gapMs > GAP_MAX_MS)
    throw new Error(`writes through the proxies stalled for more than ${GAP_MAX_MS} ms`);
}

async function upgrade(hasProxy: boolean): Promise<void> {
  const writers = await Writers.start(CLUSTER);
  const proxied = hasProxy ? await startProxiedWriters() : undefined;
  const allWriters = proxied ? [writers, proxied] : [writers];
  const admission = dryRuns(paths().kubeconfig);
  const before = await identities();
  const at = Date.now();
  let asked: Awaited<ReturnType<typeof admission.stop>> | undefined;
  let rollout: ProxyRollout;
  try {
    await step("building this checkout", buildModule);
    // Without this, the installer would keep using the previous release's image as the Node.js runtime.
    const node = { PORPOISE_NODE_IMAGE: IMAGES.node };
    rollout = await watchProxies(CLUSTER, async () => {
      await step("upgrading to this checkout without building an image", () => deploy(CHECKOUT, node));
      await step("waiting for three periodic reconciles by the new controller", () => sleep(WATCHED_MS));
      if (hasProxy) await awaitProxies(CLUSTER, PROXIES, WHOLE_MS);
    });
  } finally {
    asked = await admission.stop();
    await Promise.all(allWriters.map((one) => one.stop()));
  }
  const period = { from: at, to: Date.now() };
  const gap = longestSilence(writers.entries(), period);
  const after = await identities();
  note(`before: ${before}`);
  note(`after:  ${after}`);
  note(`longest write gap ${gap?.ms} ms; admission requests answered: ${asked.answered}`);
  if (proxied) checkProxies(rollout, longestSilence(proxied.entries(), period)?.ms);
  if (asked.refused.length > 0)
    throw new Error(`an admission request failed during the upgrade: ${asked.refused[0]}`);
  if (after !== before)
    throw new Error("the upgrade replaced a pod, restarted a process or caused an election");
  if (gap === undefined || gap.ms > GAP_MAX_MS)
    throw new Error(`writes stalled for more than ${GAP_MAX_MS} ms during the upgrade`);
  const judged = await verdict(
    CLUSTER,
    allWriters.map((one) => ({ run: one.run, entries: one.entries() })),
  );
  if (!isGood(judged)) throw new Error(verdictText(judged));
  done(`the upgrade caused no disruption; ${verdictText(judged)}`);
  for (const one of allWriters) one.forget();
}

/**
 * Describes what an upgrade must not change: the term, the primary, and each member's pod UID and process
 * IDs.
 */
async function identities(): Promise<string> {
  const { cluster, pods, members } = await readView(CLUSTER);
  const each = pods.map(({ instance, uid }) => {
    const { pid } = members.get(instance) ?? {};
    return `${instance} pod ${uid.slice(0, 8)} mysqld ${pid?.mysqld} agent ${pid?.agent}`;
  });
  return [`term ${cluster?.status?.term} ${cluster?.status?.primary}`, ...each].join(", ");
}

main().catch((cause: unknown) => fail(cause, existsSync(paths().kubeconfig) ? LOOK : []));
