/** The controller's metrics (docs/monitoring.md), which the health server exposes. */
import { Counter, Gauge, Histogram, Registry } from "prom-client";
import { isConditionAbnormal, type StatusCondition } from "../../../api/kinds/conditions";
import type { KubeRequestSample } from "../../../lib/kube/metered";
import type { WatchHealthStatus } from "../../../lib/kube/watchHealth";
import type { NamespaceAccessState } from "../../../lib/kube/namespaceAccess";
import { registerClusterMetrics, type ClusterMetricSources } from "./clusterMetrics";

/** These functions are called on each scrape. */
export interface ControllerMetricSources extends ClusterMetricSources {
  readonly queueDepth: () => number;
  readonly longestWaitMs: () => number;
  readonly watches: () => readonly WatchHealthStatus[];
  /** The watched namespaces. Empty if all namespaces are watched. */
  readonly namespaces: () => readonly NamespaceAccessState[];
  /** `cluster` is "namespace/name". */
  readonly backups?: () => readonly { readonly cluster: string; readonly endedSeconds: number }[];
  readonly archives?: () => readonly {
    readonly cluster: string;
    readonly lagSeconds?: number;
    readonly lagLimitSeconds?: number;
    readonly windowStartSeconds?: number;
    readonly windowEndSeconds?: number;
  }[];
}

export interface ControllerMetrics extends ReconcileMetricsRecorder {
  readonly registry: Registry;
  readonly runs: Counter<"result">;
  readonly runSeconds: Histogram;
  readonly retries: Counter;
  /** The last successful resync. An old value indicates a controller that is running but not working. */
  readonly lastResync: Gauge;
  readonly clusters: Gauge<"phase">;
  readonly recordApiRequest: (call: KubeRequestSample) => void;
  readonly certificateExpiry: Gauge;
  readonly certificateRenewals: Counter;
}

const DURATION_BUCKETS_SECONDS = [0.005, 0.01, 0.025, 0.05, 0.1, 0.25, 0.5, 1, 2.5, 5, 15];

export function createControllerMetrics(sources: ControllerMetricSources): ControllerMetrics {
  const registry = new Registry();
  const registers = [registry];
  registerQueueAndWatchMetrics(registers, sources);
  registerBackupMetrics(registers, sources);
  registerArchiveMetrics(registers, sources);
  registerClusterMetrics(registers, sources);
  registerConditionMetrics(registers, sources);
  return {
    registry,
    ...createReconcileMetrics(registers),
    ...createPerReconcilerMetrics(registers),
    recordApiRequest: createApiMetrics(registers),
    lastResync: createTimestampGauge(registers, {
      name: "porpoise_last_sweep_timestamp_seconds",
      help: "Unix time of the last successful resync of all clusters",
    }),
    clusters: new Gauge({
      name: "porpoise_clusters",
      help: "Number of clusters by phase, as of the last resync",
      labelNames: ["phase"],
      registers,
    }),
    certificateExpiry: createTimestampGauge(registers, {
      name: "porpoise_webhook_certificate_expiration_timestamp_seconds",
      help: "Unix time at which the stored webhook certificate expires",
    }),
    certificateRenewals: new Counter({
      name: "porpoise_webhook_certificate_renewals_total",
      help: "Number of webhook certificates issued by this process",
      registers,
    }),
  };
}

function createTimestampGauge(registers: Registry[], names: { name: string; help: string }): Gauge {
  const gauge = new Gauge({ ...names, registers });
  // Without this, the gauge would report 1970 until it is first set.
  gauge.remove();
  return gauge;
}

/** Backups and cached progress outlive their cluster, but its series must not. */
function omitDeletedClusters<T extends { readonly cluster: string }>(
  entries: readonly T[],
  known: ControllerMetricSources["cachedClusters"],
): readonly T[] {
  if (!known) return entries;
  const keys = new Set(known().map(({ metadata }) => `${metadata.namespace}/${metadata.name}`));
  return entries.filter(({ cluster }) => keys.has(cluster));
}

function registerBackupMetrics(
  registers: Registry[],
  { backups = () => [], cachedClusters, backupHistory }: ControllerMetricSources,
): void {
  new Gauge({
    name: "porpoise_last_good_backup_timestamp_seconds",
    help: "Unix time at which the cluster's last successful backup completed, or 0 if a schedule expects one and none exists",
    labelNames: ["namespace", "cluster"],
    registers,
    collect() {
      this.reset();
      for (const { cluster: key, endedSeconds } of omitDeletedClusters(backups(), cachedClusters)) {
        const [namespace = "", cluster = ""] = key.split("/");
        this.set({ namespace, cluster }, endedSeconds);
      }
      // The cluster's own history also counts backups from the other namespaces that it allows.
      for (const cluster of cachedClusters?.() ?? []) {
        const { namespace, name } = cluster.metadata;
        const good = backupHistory?.(cluster)?.lastSuccessful;
        if (good) this.set({ namespace, cluster: name }, Math.floor(good.endedMs / 1_000));
      }
    },
  });
}

function registerArchiveMetrics(
  registers: Registry[],
  { archives = () => [], cachedClusters }: ControllerMetricSources,
): void {
  const gauge = (
    name: string,
    help: string,
    valueOf: (one: ReturnType<typeof archives>[number]) => number | undefined,
  ): Gauge<"namespace" | "cluster"> =>
    new Gauge({
      name,
      help,
      registers,
      labelNames: ["namespace", "cluster"],
      collect() {
        this.reset();
        for (const one of omitDeletedClusters(archives(), cachedClusters)) {
          const [namespace = "", cluster = ""] = one.cluster.split("/");
          const value = valueOf(one);
          if (value !== undefined) this.set({ namespace, cluster }, value);
        }
      },
    });
  gauge("porpoise_archive_lag_seconds", "Lag of the cluster's binary log archive", (one) => one.lagSeconds);
  gauge(
    "porpoise_archive_lag_limit_seconds",
    "Highest normal archive lag for the configured upload interval",
    (one) => one.lagLimitSeconds,
  );
  gauge(
    "porpoise_restorable_from_timestamp_seconds",
    "Unix time of the start of the point-in-time recovery window",
    (one) => one.windowStartSeconds,
  );
  gauge(
    "porpoise_restorable_to_timestamp_seconds",
    "Unix time of the end of the point-in-time recovery window",
    (one) => one.windowEndSeconds,
  );
}

/** Exports only unhealthy conditions, for alerting. */
function registerConditionMetrics(
  registers: Registry[],
  { cachedClusters = () => [] }: ControllerMetricSources,
): void {
  new Gauge({
    name: "porpoise_cluster_trouble",
    help: "1 for each unhealthy cluster condition, labelled with its reason",
    labelNames: ["namespace", "cluster", "condition", "reason"],
    registers,
    collect() {
      this.reset();
      for (const { metadata, status } of cachedClusters()) {
        const labels = { namespace: metadata.namespace, cluster: metadata.name };
        for (const one of (status?.conditions ?? []) as readonly StatusCondition[])
          if (isConditionAbnormal(one) && one.status !== "Unknown")
            this.set({ ...labels, condition: one.type, reason: one.reason }, 1);
      }
    },
  });
}

function registerQueueAndWatchMetrics(
  registers: Registry[],
  { queueDepth, longestWaitMs, watches, namespaces }: ControllerMetricSources,
): void {
  new Gauge({
    name: "porpoise_namespace_refused",
    help: "1 if the controller is denied access to a watched namespace, because its permissions or the namespace are missing",
    labelNames: ["namespace"],
    registers,
    collect() {
      this.reset();
      for (const { namespace, isDenied } of namespaces()) this.set({ namespace }, isDenied ? 1 : 0);
    },
  });
  new Gauge({
    name: "porpoise_queue_depth",
    help: "Number of clusters waiting to be reconciled",
    registers,
    collect() {
      this.set(queueDepth());
    },
  });
  new Gauge({
    name: "porpoise_queue_oldest_seconds",
    help: "Longest time that a queued cluster has been waiting to be reconciled",
    registers,
    collect() {
      this.set(longestWaitMs() / 1_000);
    },
  });
  new Gauge({
    name: "porpoise_watch_silent_seconds",
    help: "Time since the watch's last list, event or connection",
    labelNames: ["watch"],
    registers,
    collect() {
      this.reset();
      for (const { watch, ageMs } of watches()) this.set({ watch }, ageMs / 1_000);
    },
  });
  new Counter({
    name: "porpoise_watch_missed_total",
    help: "Number of changes that the watch missed and a relist detected",
    labelNames: ["watch"],
    registers,
    collect() {
      this.reset();
      for (const { watch, missedChanges } of watches()) this.inc({ watch }, missedChanges);
    },
  });
}

function createReconcileMetrics(registers: Registry[]) {
  return {
    runs: new Counter({
      name: "porpoise_reconciles_total",
      help: "Number of reconciles by result (ok or failed)",
      labelNames: ["result"],
      registers,
    }),
    runSeconds: new Histogram({
      name: "porpoise_reconcile_seconds",
      help: "Duration of a complete cluster reconcile",
      buckets: DURATION_BUCKETS_SECONDS,
      registers,
    }),
    retries: new Counter({
      name: "porpoise_queue_retries_total",
      help: "Number of failed reconciles that were requeued with a backoff",
      registers,
    }),
  };
}

function createPerReconcilerMetrics(registers: Registry[]): ReconcileMetricsRecorder {
  const seconds = new Histogram({
    name: "porpoise_concern_seconds",
    help: "Duration of one reconciler within a reconcile",
    labelNames: ["concern"],
    buckets: DURATION_BUCKETS_SECONDS,
    registers,
  });
  const errors = new Counter({
    name: "porpoise_concern_errors_total",
    help: "Number of failures per reconciler. The other reconcilers still run after a failure",
    labelNames: ["concern"],
    registers,
  });
  const unreachable = new Map<string, number>();
  new Gauge({
    name: "porpoise_agents_unreachable",
    help: "Number of agents in running pods that did not respond during their cluster's last reconcile",
    registers,
    collect() {
      this.set([...unreachable.values()].reduce((sum, count) => sum + count, 0));
    },
  });
  return {
    recordReconciler: (name, duration, failed) => {
      seconds.observe({ concern: name }, duration);
      if (failed) errors.inc({ concern: name });
    },
    recordUnreachableAgents: (cluster, count) => {
      if (count === undefined || count === 0) unreachable.delete(cluster);
      else unreachable.set(cluster, count);
    },
  };
}

function createApiMetrics(registers: Registry[]): (call: KubeRequestSample) => void {
  const requests = new Counter({
    name: "porpoise_api_requests_total",
    help: "Number of the controller's API server requests by status code (0 if there was no response), excluding watches",
    labelNames: ["verb", "kind", "code"],
    registers,
  });
  const seconds = new Histogram({
    name: "porpoise_api_request_seconds",
    help: "Duration of the controller's requests to the API server",
    labelNames: ["verb"],
    buckets: DURATION_BUCKETS_SECONDS,
    registers,
  });
  return ({ verb, kind, status, seconds: duration }) => {
    requests.inc({ verb, kind, code: String(status) });
    seconds.observe({ verb }, duration);
  };
}

export interface ReconcileMetricsRecorder {
  recordReconciler(name: string, seconds: number, failed: boolean): void;
  /** Counts unresponsive agents in running pods. Pass undefined once the cluster is deleted. */
  recordUnreachableAgents(cluster: string, unreachable: number | undefined): void;
}
