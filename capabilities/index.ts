/**
 * Bindings: which events wake the controller, and what it is made of. A table of contents; every handler only
 * enqueues.
 */
import { Capability, Log } from "pepr";
import { admits } from "../api/kinds/allowedNamespaces";
import { MYSQLCLUSTER_KIND, type MySQLCluster } from "../api/kinds/mysqlcluster";
import { API_VERSION } from "../api/kinds/names";
import { MySQLClusterKind, MySQLOperationKind } from "../kinds";
import { ArchiveBook } from "./backup/archive/book";
import { neededBy } from "./backup/archive/needed";
import type { DeclaredRules } from "./users/kind";
import { DeclaredObjects } from "./users/loop";
import { BackupBook } from "./backup/copies/book";
import { openBackupsBy } from "./backup/copies/concern";
import type { BackupRules } from "./backup/copies/kind";
import { BackupSweeps } from "./backup/copies/sweep";
import { HttpAgents } from "../agentClient/agents";
import { errorText } from "../api/kinds/errorText";
import { readBundle, readLimits, readPiece, readSettings } from "./cluster/settings";
import { concernsWith, type RecordBooks } from "./concerns";
import { LIMITS, controllerTroubles, controllerUnready } from "./installation/health";
import type { Monitor } from "./installation/monitor";
import { FIELD_MANAGER, WebhookCertificates } from "./installation/renewal";
import { Applier } from "../kube/apply";
import type { Cache } from "../kube/cache";
import { HttpKube } from "../kube/client";
import { Secrecy, discreet, type Log as Ours } from "../kube/log";
import { meteredKube } from "../kube/metered";
import type { KubeObject } from "../kube/objects";
import { isRefusal } from "../kube/errors";
import type { Kube } from "../kube/port";
import { redactedKube } from "../kube/redacted";
import { RefusedNamespaces } from "../kube/refusedNamespaces";
import { dropWatches, limitedTo, watchedNamespaces } from "../kube/scope";
import { clusterOf } from "../kube/watchEvents";
import type { WatchBoard } from "../kube/watches";
import { openRestoresBy, sweepRestores } from "./backup/restores/concern";
import type { RestoreRules } from "./backup/restores/kind";
import { openOperationsBy, sweepOperations } from "./operations/concern";
import { PROCEDURES } from "./operations/procedures";
import { PoolBook } from "./pools/book";
import type { OperationRules } from "./operations/store";
import { CachedRuns } from "./run/cachedRun";
import { LOOK_MS, PackageMaps } from "./programs/packageMaps";
import { Controller } from "./run/controller";
import { makeMetrics, type Metrics } from "./run/metrics";
import type { Ports, Rules } from "./run/ports";
import { reconcile } from "./run/reconcile";
import { DeadEndpoints } from "./services/deadEndpoints";
import { keepCache } from "./watching";

/** What the process says of itself, and what it knows of its watches. */
export interface ProcessState {
  readonly monitor: Monitor;
  readonly watches: WatchBoard;
  readonly approvalKey?: Ports["approvalKey"];
}

/** The webhooks' own, run again on every object. */
export interface AllRules {
  readonly cluster: Rules;
  readonly operation: OperationRules;
  readonly backup: BackupRules;
  readonly restore: RestoreRules;
  readonly declared: DeclaredRules;
}

/**
 * The controller's capability. What it binds makes Pepr's build write a Deployment for it; in the running
 * process the watches are our own (scope.ts: dropWatches).
 */
export function controllerCapability(rules: AllRules, state: ProcessState): Capability {
  const capability = new Capability({ name: "controller", description: "Runs MySQL clusters" });
  const isWatcher = process.env["PEPR_WATCH_MODE"] === "true" || process.env["PEPR_MODE"] === "dev";
  const controller = isWatcher ? startController(rules, state) : undefined;
  for (const kind of [MySQLClusterKind, MySQLOperationKind])
    capability
      .When(kind)
      .IsCreatedOrUpdated()
      .Reconcile((object) => {
        const key = clusterOf(object);
        if (key !== undefined) controller?.enqueue(key);
      });
  if (isWatcher) dropWatches(capability.bindings);
  return capability;
}

function startController(rules: AllRules, { monitor, watches, approvalKey }: ProcessState): Controller {
  const secrecy = new Secrecy();
  const log = discreet(Log.child({ component: "controller" }), secrecy);
  const namespaces = watchedNamespaces(process.env);
  const refusals = new RefusedNamespaces(namespaces, log, () => Date.now());
  const book = new BackupBook();
  const archives = new ArchiveBook();
  const metrics = makeMetrics({
    backups: () => book.ages(),
    archives: () => archives.figures(new Date()),
    known: () => clustersIn(cache),
    depth: () => controller.depth,
    oldestMs: () => controller.oldestMs,
    watches: () => watches.ages(),
    namespaces: () => refusals.states,
  });
  const server = HttpKube.fromEnvironment();
  const plain = limitedTo(redactedKube(meteredKube(server, metrics.api), secrecy), namespaces, refusals);
  const kube = withPackages(plain, log);
  const isAdmitted = (key: string, namespace: string): boolean => admitsNow(cache, key, namespace);
  const open = openOperationsBy(isAdmitted);
  const isNeeded = neededBy(archives, (key) => clusterIn(cache, key));
  const backups = { open: openBackupsBy(isAdmitted), book, rules: rules.backup, isNeeded };
  const restores = { open: openRestoresBy(isAdmitted), rules: rules.restore };
  const backupSweeps = new BackupSweeps(
    { kube, log, now: () => new Date() },
    readSettings(process.env),
    backups,
  );
  const agents = new HttpAgents();
  const pools = new PoolBook((key) => controller.enqueue(key));
  const declared = declaredObjects({ kube, agents, log, cache: () => cache }, rules.declared);
  const cache = keepCache(server, {
    ...{ namespaces, refusals, log, declared, board: watches },
    records: [open, backups.open, restores.open],
    loops: [...backupSweeps.loops, pools],
    wake: (key, haste) => {
      controller.enqueue(key, haste);
      // Not left to the run: that may wait for tens of seconds, behind an agent that does not answer.
      void deadEndpoints.look(key);
    },
  });
  const deadEndpoints = new DeadEndpoints({ cache, kube, log });
  const operations = { open, rules: rules.operation, procedures: PROCEDURES };
  const known = { operations, backups, archives, restores, places: declared.places, pools };
  const ports = { ...portsOf({ kube, cache, agents, log, metrics }, rules.cluster, known), approvalKey };
  const run: typeof reconcile = (own, key) => {
    // No event tells of a pod that went before this process began, or while there is no watch.
    void deadEndpoints.look(key);
    return reconcile(own, key);
  };
  const controller = new Controller(ports, log, {
    cachedRuns: new CachedRuns(cache, run),
    sweepRecords: async () => {
      const now = new Date();
      const keys = await Promise.all([
        sweepOperations({ kube, log, open }, now),
        sweepRestores({ kube, log, open: restores.open }, now),
        backupSweeps.sweep(now),
        declared.sweep(),
      ]);
      return [...new Set(keys.flat())];
    },
  });
  controller.metrics = metrics;
  monitor.expose(metrics.registry);
  tellHealth(controller, { monitor, watches });
  cache.start();
  controller.start();
  endWell(log, [controller, declared], keepCertificates(metrics, log));
  return controller;
}

/**
 * Where no image has our programs, what pods need of them is made before the pods. Where one has, those that
 * pods had before are looked after until the last is gone.
 */
function withPackages(kube: Kube, log: Ours): Kube {
  const { packages = [] } = readSettings(process.env);
  const maps = new PackageMaps(kube, { packages, read: readPiece, nowMs: () => Date.now() });
  const look = (): Promise<void> =>
    maps
      .look()
      .catch((error: unknown) => log.warn({ error: errorText(error) }, "programs of pods not looked after"));
  setInterval(() => void look(), LOOK_MS).unref();
  return maps.door();
}

function tellHealth(controller: Controller, { monitor, watches }: ProcessState): void {
  const limits = { ...LIMITS, ...readLimits(process.env) };
  monitor.live(() => controllerTroubles({ watches: watches.ages(), sweeps: controller.swept }, limits));
  monitor.ready(() => controllerUnready(controller.hasSwept, controller.swept));
}

function admitsNow(cache: Cache, key: string, namespace: string): boolean {
  const cluster = clusterIn(cache, key);
  return cluster ? admits(cluster, namespace) : false;
}

const clustersIn = (cache: Cache): readonly MySQLCluster[] =>
  (cache.list({ apiVersion: API_VERSION, kind: MYSQLCLUSTER_KIND }) ?? []) as readonly MySQLCluster[];

/** null = there is none; undefined = no watch knows. */
function clusterIn(cache: Cache, key: string): MySQLCluster | null | undefined {
  const [namespace = "", name = ""] = key.split("/");
  const ref = { apiVersion: API_VERSION, kind: MYSQLCLUSTER_KIND, namespace, name };
  return cache.get(ref) as MySQLCluster | null | undefined;
}

function declaredObjects(
  { kube, agents, log, cache }: Omit<Process, "metrics" | "cache"> & { readonly cache: () => Cache },
  rules: DeclaredRules,
): DeclaredObjects {
  return new DeclaredObjects({
    ...{ kube, agents, log, rules, settings: readSettings(process.env) },
    readCluster: (namespace, name) => readCluster({ kube, cache: cache() }, namespace, name),
    now: () => new Date(),
  });
}

/** undefined = there is none, or it is in a namespace that Porpoise does not look after. */
async function readCluster(
  { kube, cache }: Pick<Process, "kube" | "cache">,
  namespace: string,
  name: string,
): Promise<MySQLCluster | undefined> {
  const known = cache.syncedIn(namespace) ? clusterIn(cache, `${namespace}/${name}`) : undefined;
  if (known !== undefined) return known ?? undefined;
  const ref = { apiVersion: API_VERSION, kind: MYSQLCLUSTER_KIND, namespace, name };
  return kube.get<MySQLCluster & KubeObject>(ref).catch((error: unknown) => {
    if (isRefusal(error)) return undefined;
    throw error;
  });
}

interface Process {
  readonly kube: Kube;
  readonly agents: HttpAgents;
  readonly cache: Cache;
  readonly log: Ours;
  readonly metrics: Metrics;
}

function portsOf(
  { kube, cache, agents, log, metrics }: Process,
  rules: Rules,
  known: Required<RecordBooks>,
): Ports {
  return {
    kube,
    agents,
    // What a dead watch said of an object is not worth an apply that is not made.
    applier: new Applier(
      kube,
      () => Date.now(),
      (ref) => (cache.syncedIn(ref.namespace) ? (cache.get(ref) ?? undefined) : undefined),
    ),
    settings: readSettings(process.env),
    rules,
    concerns: concernsWith(known),
    lastIntentByPod: new Map<string, string>(),
    bundleSentAtByPod: new Map<string, number>(),
    bundle: readBundle(process.env),
    log,
    meter: metrics,
    now: () => new Date(),
  };
}

function keepCertificates(metrics: Metrics, log: Ours): WebhookCertificates {
  const certificates = new WebhookCertificates({
    kube: meteredKube(HttpKube.fromEnvironment(FIELD_MANAGER), metrics.api),
    log,
    now: () => new Date(),
    pause: (ms) => new Promise((resume) => setTimeout(resume, ms)),
    told: ({ ends, renewed }) => {
      if (ends) metrics.certificateEnd.set(ends.getTime() / 1_000);
      if (renewed) metrics.certificateRenewals.inc();
    },
  });
  // Another's (cert-manager's, a person's) is another's to renew.
  if (process.env["PORPOISE_WEBHOOK_CERTIFICATE"] !== "external") certificates.start();
  return certificates;
}

/** What runs may end: a reconcile that is cut off is done again, but its half would be seen meanwhile. */
function endWell(
  log: Ours,
  queues: readonly Pick<Controller, "stop">[],
  certificates: WebhookCertificates,
): void {
  process.once("SIGTERM", () => {
    log.info({}, "ends: begins nothing more");
    certificates.stop();
    void Promise.all(queues.map((queue) => queue.stop())).then(() => process.exit(143));
  });
}
