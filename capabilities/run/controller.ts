/** The controller's main loop: the work queue and the periodic resync. All dependencies are injected. */
import { MYSQLCLUSTER_KIND, type MySQLCluster } from "../../api/kinds/mysqlcluster";
import { API_VERSION } from "../../api/kinds/names";
import { type Log } from "../../kube/log";
import type { Metrics } from "./metrics";
import { HAND_OVER_MS } from "./pace";
import { WorkQueue, type QueueOptions } from "./queue";
import { reconcile } from "./reconcile";
import type { CachedRuns } from "./cachedRun";
import { Sweeps, sweepEnd, type SweepFacts } from "./sweeps";
import { phaseOnly } from "../../kube/trim";
import type { Haste } from "../../kube/watchEvents";
import { failedReconcilers } from "./runReconcilers";
import { keyOf, type Ports } from "./ports";
import { errorText } from "../../api/kinds/errorText";

/**
 * Concurrency is high because a reconcile mostly waits, possibly for an agent that a tenant has made
 * unresponsive. Failures are retried with a backoff from 1 s to 5 min.
 */
const QUEUE: QueueOptions = { parallel: 16, ofNamespace: 12, baseMs: 1_000, maxMs: 300_000 };
/** Watches can miss events (pepr.md, Watches), so every cluster is reconciled this often. */
const SWEEP_MS = 30_000;
/** The reconciles of a resync are spread over most of the interval. */
const SPREAD_MS = 24_000;
/** Long enough for a failover or a switchover to finish. */
const CALM_MS = { afterFailover: 1_000, afterHandOver: HAND_OVER_MS } as const;
/** Conflicts and API server restarts are normal, so the first consecutive failures are only warnings. */
const NOISE_MAX = 3;

export interface Extras {
  /** Without this, every reconcile reads from the API server. */
  readonly cachedRuns?: CachedRuns;
  /** Resyncs all resources that refer to clusters. Returns the keys of the clusters to reconcile. */
  readonly sweepRecords?: () => Promise<readonly string[]>;
}

export class Controller {
  private readonly queue: WorkQueue;
  private failedSweeps = 0;
  private readonly sweeps = new Sweeps(() => performance.now());
  /** At least one resync has succeeded. */
  hasSwept = false;
  private timer: NodeJS.Timeout | undefined;
  private readonly calm = new Map<string, { readonly haste: Haste; readonly timer: NodeJS.Timeout }>();
  metrics?: Metrics;

  constructor(
    private readonly ports: Ports,
    private readonly log: Log,
    private readonly more: Extras = {},
  ) {
    this.queue = new WorkQueue(
      {
        run: (key) => this.run(key),
        failed: (key, failures, error, retryMs) => {
          this.metrics?.retries.inc();
          const reconcilers = failedReconcilers(error);
          const details = {
            cluster: key,
            concerns: reconcilers,
            failures,
            retryMs: Math.round(retryMs),
            error: errorText(error),
          };
          const log = failures < NOISE_MAX ? this.log.warn : this.log.error;
          log.call(this.log, details, "failed to reconcile the cluster; retrying");
        },
      },
      QUEUE,
    );
  }

  get depth(): number {
    return this.queue.depth;
  }

  get oldestMs(): number {
    return this.queue.oldestMs;
  }

  get swept(): SweepFacts {
    return this.sweeps.facts;
  }

  /** Requests a reconcile. Requests that arrive during a delay are coalesced. */
  enqueue(key: string, haste: Haste = "now"): void {
    const waits = this.calm.get(key);
    if (waits?.haste === "afterHandOver" || waits?.haste === haste) return;
    if (haste === "now") return this.queue.add(key);
    clearTimeout(waits?.timer);
    const add = (): void => {
      this.calm.delete(key);
      this.queue.add(key);
    };
    this.calm.set(key, { haste, timer: setTimeout(add, CALM_MS[haste]).unref() });
  }

  /** Resyncs immediately, and then periodically. */
  start(): void {
    void this.sweep();
    this.timer = setInterval(() => void this.sweep(), SWEEP_MS);
  }

  /** Starts no more reconciles, and resolves when the current ones have finished. */
  stop(): Promise<void> {
    clearInterval(this.timer);
    this.calm.forEach(({ timer }) => clearTimeout(timer));
    return this.queue.stop();
  }

  private async run(key: string) {
    const startMs = performance.now();
    try {
      const result = await (this.more.cachedRuns?.run(this.ports, key) ?? reconcile(this.ports, key));
      this.metrics?.runs.inc({ result: "ok" });
      return result;
    } catch (error) {
      this.metrics?.runs.inc({ result: "failed" });
      throw error;
    } finally {
      this.metrics?.runSeconds.observe((performance.now() - startMs) / 1_000);
    }
  }

  private async sweep(): Promise<void> {
    try {
      const clusters = await this.ports.kube.list<MySQLCluster>({
        apiVersion: API_VERSION,
        kind: MYSQLCLUSTER_KIND,
        trim: phaseOnly,
      });
      this.more.cachedRuns?.verify(clusters, Date.now());
      this.look(clusters);
      await this.sweepRecords();
      if (this.failedSweeps > 0)
        this.log.info({ failures: this.failedSweeps }, "resync succeeded after earlier failures");
      this.failedSweeps = 0;
      this.sweeps.ended("done");
      this.hasSwept = true;
      this.count(clusters);
    } catch (error) {
      this.sweeps.ended(sweepEnd(error));
      this.failedSweeps += 1;
      this.log.warn(
        { failures: this.failedSweeps, error: errorText(error) },
        "failed to resync the clusters",
      );
    }
  }

  /** The first resync enqueues all clusters immediately. */
  private look(clusters: readonly MySQLCluster[]): void {
    const gapMs = this.hasSwept ? SPREAD_MS / clusters.length : 0;
    clusters.forEach((cluster, index) => {
      const look = (): void => this.queue.add(keyOf(cluster), "routine");
      if (gapMs === 0) look();
      else setTimeout(look, index * gapMs).unref();
    });
  }

  private async sweepRecords(): Promise<void> {
    const keys = (await this.more.sweepRecords?.()) ?? [];
    // The watch has already reported new records. One tenant's thousands of records must not take priority
    // over other tenants' changes.
    keys.forEach((key) => this.queue.add(key, this.hasSwept ? "routine" : "news"));
  }

  private count(clusters: readonly MySQLCluster[]): void {
    this.metrics?.lastSweep.set(Date.now() / 1_000);
    this.metrics?.clusters.reset();
    clusters.forEach(({ status }) => this.metrics?.clusters.inc({ phase: status?.phase ?? "Creating" }));
  }
}
