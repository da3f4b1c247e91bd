/** Assembles the controller from the capabilities, which share one client, one cache and one cluster queue. */
import { HttpAgents } from "../../agentClient/agents";
import { Applier } from "../../kube/apply";
import type { Cache } from "../../kube/cache";
import { HttpKube } from "../../kube/client";
import { Secrecy, discreet, type Log } from "../../kube/log";
import { meteredKube } from "../../kube/metered";
import { redactedKube } from "../../kube/redacted";
import { RefusedNamespaces } from "../../kube/refusedNamespaces";
import { limitedTo, watchedNamespaces } from "../../kube/scope";
import { newsOf } from "../../kube/watchEvents";
import type { WatchBoard } from "../../kube/watches";
import { validateCluster } from "../../webhooks/mysqlcluster/validate";
import type {
  BackgroundReconciler,
  CapabilityDefinition,
  CapabilityDependencies,
  CapabilityRuntime,
} from "../capability";
import { readBundle, readLimits, readPiece, readSettings } from "../cluster/settings";
import { PackageMaps } from "../programs/packageMaps";
import { CachedRuns } from "../run/cachedRun";
import { ClusterLookup, type CacheReader } from "../run/clusterLookup";
import { Controller } from "../run/controller";
import { makeMetrics } from "../run/metrics";
import type { Ports } from "../run/ports";
import { reconcile } from "../run/reconcile";
import { sortReconcilers } from "../run/reconcilerOrder";
import { createWatchCache } from "../watching";
import { LIMITS, controllerTroubles, controllerUnready } from "./health";
import type { Monitor } from "./monitor";

interface ControllerOptions {
  readonly log: Log;
  readonly monitor: Monitor;
  readonly board: WatchBoard;
  readonly approvalKey: Ports["approvalKey"];
}

export function startController(
  capabilities: readonly CapabilityDefinition[],
  options: ControllerOptions,
): void {
  const { monitor, board, approvalKey } = options;
  const secrecy = new Secrecy();
  const log = discreet(options.log, secrecy);
  const namespaces = watchedNamespaces(process.env);
  const refusals = new RefusedNamespaces(namespaces, log, () => Date.now());
  const metrics = makeMetrics({
    backups: () => runtimes.flatMap(({ gauges }) => gauges?.backups?.() ?? []),
    archives: () => runtimes.flatMap(({ gauges }) => gauges?.archives?.() ?? []),
    known: () => dependencies.clusters.listCached(),
    depth: () => controller.depth,
    oldestMs: () => controller.oldestMs,
    watches: () => board.ages(),
    namespaces: () => refusals.states,
  });
  const server = HttpKube.fromEnvironment();
  const kube = limitedTo(redactedKube(meteredKube(server, metrics.api), secrecy), namespaces, refusals);
  const dependencies = createDependencies(
    { kube, log, metrics, enqueue: (key) => controller.enqueue(key) },
    () => cache,
  );

  const runtimes = capabilities.map((capability) => capability.setUp(dependencies));
  const background = runtimes.flatMap((runtime) => runtime.background ?? []);
  const checkCluster = (key: string) => background.forEach((task) => task.checkCluster?.(key));
  const cache: Cache = createWatchCache(server, {
    watches: runtimes.flatMap(({ watches }) => watches),
    namespaces,
    refusals,
    log,
    board,
    enqueue(key, urgency) {
      controller.enqueue(key, urgency);
      checkCluster(key);
    },
  });
  const controller: Controller = new Controller(
    { ...createPorts(dependencies, runtimes), approvalKey },
    log,
    {
      cachedRuns: new CachedRuns(cache, (ports, key) => {
        checkCluster(key);
        return reconcile(ports, key);
      }),
      sweepRecords: () => resyncAll(background),
    },
  );

  controller.metrics = metrics;
  monitor.expose(metrics.registry);
  registerProbes(controller, options);
  cache.start();
  controller.start();
  background.forEach((task) => task.start?.());
  stopOnSigterm([controller, ...background], log);
}

/** The cache is resolved lazily, because it is built from the watches that the capabilities return. */
function createDependencies(
  base: Pick<CapabilityDependencies, "kube" | "log" | "metrics" | "enqueue">,
  getCache: () => Cache,
): CapabilityDependencies {
  const settings = readSettings(process.env);
  const { packages = [] } = settings;
  const bundles = new PackageMaps(base.kube, { packages, read: readPiece, nowMs: () => Date.now() });
  // This client creates a pod's bundle ConfigMaps before it creates the pod.
  const kube = bundles.door();
  const cache: CacheReader = {
    get: (ref) => getCache().get(ref),
    list: (query) => getCache().list(query),
    syncedIn: (namespace) => getCache().syncedIn(namespace),
  };
  return {
    ...base,
    kube,
    cache,
    bundles,
    settings,
    agents: new HttpAgents(),
    clusters: new ClusterLookup(kube, cache),
    hasRecordChanged: newsOf(),
    now: () => new Date(),
  };
}

function createPorts(
  { kube, cache, agents, settings, log, metrics, now }: CapabilityDependencies,
  runtimes: readonly CapabilityRuntime[],
): Ports {
  return {
    kube,
    agents,
    // While a watch is down, the cache may be stale and must not be a reason to skip an apply.
    applier: new Applier(
      kube,
      () => Date.now(),
      (ref) => (cache.syncedIn(ref.namespace) ? (cache.get(ref) ?? undefined) : undefined),
    ),
    settings,
    rules: (cluster, previous) => validateCluster(cluster, previous),
    reconcilers: sortReconcilers(runtimes.flatMap(({ reconcilers }) => reconcilers)),
    lastIntentByPod: new Map<string, string>(),
    bundleSentAtByPod: new Map<string, number>(),
    bundle: readBundle(process.env),
    log,
    meter: metrics,
    now,
  };
}

async function resyncAll(background: readonly BackgroundReconciler[]): Promise<readonly string[]> {
  const now = new Date();
  const keys = await Promise.all(background.flatMap((task) => task.resync?.(now) ?? []));
  return [...new Set(keys.flat())];
}

function registerProbes(controller: Controller, { monitor, board }: ControllerOptions): void {
  const limits = { ...LIMITS, ...readLimits(process.env) };
  monitor.live(() => controllerTroubles({ watches: board.ages(), sweeps: controller.swept }, limits));
  monitor.ready(() => controllerUnready(controller.hasSwept, controller.swept));
}

/** An interrupted reconcile would be repeated, but its partial result would be visible until then. */
function stopOnSigterm(tasks: readonly Pick<BackgroundReconciler, "stop">[], log: Log): void {
  process.once("SIGTERM", () => {
    log.info({}, "shutting down after the running reconciles finish");
    void Promise.all(tasks.map(async (task) => task.stop?.())).then(() => process.exit(143));
  });
}
