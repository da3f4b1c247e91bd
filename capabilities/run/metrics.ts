/** The controller's metrics (docs/monitoring.md), which the health server exposes. */
import { Counter, Gauge, Histogram, Registry } from "prom-client";
import { isBad, type Condition } from "../../api/kinds/conditions";
import type { MySQLCluster } from "../../api/kinds/mysqlcluster";
import type { ApiCall } from "../../kube/metered";
import type { WatchAge } from "../../kube/watches";
import type { NamespaceState } from "../../kube/refusedNamespaces";
import type { Meter } from "./runReconcilers";

/** These functions are called on each scrape. */
export interface Sources {
  readonly depth: () => number;
  readonly oldestMs: () => number;
  readonly watches: () => readonly WatchAge[];
  /** The watched namespaces. Empty if all namespaces are watched. */
  readonly namespaces: () => readonly NamespaceState[];
  /** The cached clusters, whose conditions are exported. */
  readonly known?: () => readonly Pick<MySQLCluster, "metadata" | "status">[];
  /** `cluster` is "namespace/name". */
  readonly backups?: () => readonly { readonly cluster: string; readonly endedSeconds: number }[];
  readonly archives?: () => readonly {
    readonly cluster: string;
    readonly lagSeconds?: number;
    readonly fromSeconds?: number;
    readonly toSeconds?: number;
  }[];
}

export interface Metrics extends Meter {
  readonly registry: Registry;
  readonly runs: Counter<"result">;
  readonly runSeconds: Histogram;
  readonly retries: Counter;
  /**
   * The time of the last successful resync. An old value indicates a controller that is running but not
   * working.
   */
  readonly lastSweep: Time;
  readonly clusters: Gauge<"phase">;
  readonly api: (call: ApiCall) => void;
  readonly certificateEnd: Time;
  readonly certificateRenewals: Counter;
}

interface Time {
  /** Takes Unix time. */
  set(seconds: number): void;
}

const SECONDS = [0.005, 0.01, 0.025, 0.05, 0.1, 0.25, 0.5, 1, 2.5, 5, 15];

/** Creates the metrics in a new registry. */
export function makeMetrics(sources: Sources): Metrics {
  const registry = new Registry();
  const registers = [registry];
  watched(registers, sources);
  backupAges(registers, sources);
  archived(registers, sources);
  troubles(registers, sources);
  return {
    registry,
    ...ofReconciles(registers),
    ...ofReconcilers(registers),
    api: ofApi(registers),
    lastSweep: time(registers, {
      name: "porpoise_last_sweep_timestamp_seconds",
      former: "porpoise_last_sweep_seconds",
      help: "Unix time of the last successful resync of all clusters",
    }),
    clusters: new Gauge({
      name: "porpoise_clusters",
      help: "Number of clusters by phase, as of the last resync",
      labelNames: ["phase"],
      registers,
    }),
    certificateEnd: time(registers, {
      name: "porpoise_webhook_certificate_expiration_timestamp_seconds",
      former: "porpoise_webhook_certificate_end_seconds",
      help: "Unix time at which the stored webhook certificate expires",
    }),
    certificateRenewals: new Counter({
      name: "porpoise_webhook_certificate_renewals_total",
      help: "Number of webhook certificates issued by this process",
      registers,
    }),
  };
}

interface Names {
  readonly name: string;
  /** The previous name, which dashboards and alerts may still use. */
  readonly former: string;
  readonly help: string;
}

/** Exports the value under both names. */
function time(registers: Registry[], { name, former, help }: Names): Time {
  const gauges = [
    new Gauge({ name, help, registers }),
    new Gauge({ name: former, help: `Former name of ${name}`, registers }),
  ];
  return { set: (seconds) => gauges.forEach((gauge) => gauge.set(seconds)) };
}

function backupAges(registers: Registry[], { backups = () => [] }: Sources): void {
  new Gauge({
    name: "porpoise_last_good_backup_timestamp_seconds",
    help: "Unix time at which the cluster's last successful backup completed, or 0 if a schedule expects one and none exists",
    labelNames: ["namespace", "cluster"],
    registers,
    collect() {
      this.reset();
      for (const { cluster: key, endedSeconds } of backups()) {
        const [namespace = "", cluster = ""] = key.split("/");
        this.set({ namespace, cluster }, endedSeconds);
      }
    },
  });
}

function archived(registers: Registry[], { archives = () => [] }: Sources): void {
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
        for (const one of archives()) {
          const [namespace = "", cluster = ""] = one.cluster.split("/");
          const value = valueOf(one);
          if (value !== undefined) this.set({ namespace, cluster }, value);
        }
      },
    });
  gauge("porpoise_archive_lag_seconds", "Lag of the cluster's binary log archive", (one) => one.lagSeconds);
  gauge(
    "porpoise_restorable_from_timestamp_seconds",
    "Unix time of the start of the point-in-time recovery window",
    (one) => one.fromSeconds,
  );
  gauge(
    "porpoise_restorable_to_timestamp_seconds",
    "Unix time of the end of the point-in-time recovery window",
    (one) => one.toSeconds,
  );
}

/** Exports only unhealthy conditions, for alerting. */
function troubles(registers: Registry[], { known = () => [] }: Sources): void {
  new Gauge({
    name: "porpoise_cluster_trouble",
    help: "1 for each unhealthy cluster condition, labelled with its reason",
    labelNames: ["namespace", "cluster", "condition", "reason"],
    registers,
    collect() {
      this.reset();
      for (const { metadata, status } of known())
        for (const one of (status?.conditions ?? []) as readonly Condition[])
          if (isBad(one) && one.status !== "Unknown")
            this.set(
              {
                namespace: metadata.namespace,
                cluster: metadata.name,
                condition: one.type,
                reason: one.reason,
              },
              1,
            );
    },
  });
}

function watched(registers: Registry[], { depth, oldestMs, watches, namespaces }: Sources): void {
  new Gauge({
    name: "porpoise_namespace_refused",
    help: "1 if the controller is denied access to a watched namespace, because its permissions or the namespace are missing",
    labelNames: ["namespace"],
    registers,
    collect() {
      this.reset();
      for (const { namespace, refused } of namespaces()) this.set({ namespace }, refused ? 1 : 0);
    },
  });
  new Gauge({
    name: "porpoise_queue_depth",
    help: "Number of clusters waiting to be reconciled",
    registers,
    collect() {
      this.set(depth());
    },
  });
  new Gauge({
    name: "porpoise_queue_oldest_seconds",
    help: "Longest time that a queued cluster has been waiting to be reconciled",
    registers,
    collect() {
      this.set(oldestMs() / 1_000);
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
      for (const { watch, missed } of watches()) this.inc({ watch }, missed);
    },
  });
  new Gauge({
    name: "porpoise_watch_missed",
    help: "Former name of porpoise_watch_missed_total",
    labelNames: ["watch"],
    registers,
    collect() {
      this.reset();
      for (const { watch, missed } of watches()) this.set({ watch }, missed);
    },
  });
}

function ofReconciles(registers: Registry[]) {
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
      buckets: SECONDS,
      registers,
    }),
    retries: new Counter({
      name: "porpoise_queue_retries_total",
      help: "Number of failed reconciles that were requeued with a backoff",
      registers,
    }),
  };
}

function ofReconcilers(registers: Registry[]): Meter {
  const seconds = new Histogram({
    name: "porpoise_concern_seconds",
    help: "Duration of one reconciler within a reconcile",
    labelNames: ["concern"],
    buckets: SECONDS,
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
    reconciler: (name, duration, failed) => {
      seconds.observe({ concern: name }, duration);
      if (failed) errors.inc({ concern: name });
    },
    agents: (cluster, count) => {
      if (count === undefined || count === 0) unreachable.delete(cluster);
      else unreachable.set(cluster, count);
    },
  };
}

function ofApi(registers: Registry[]): (call: ApiCall) => void {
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
    buckets: SECONDS,
    registers,
  });
  return ({ verb, kind, status, seconds: duration }) => {
    requests.inc({ verb, kind, code: String(status) });
    seconds.observe({ verb }, duration);
  };
}
