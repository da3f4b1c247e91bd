/** The controller as a whole: queue, sweep, heartbeat. Everything it touches is handed in. */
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
 * So many clusters at a time: most of a run is waiting, also for an agent that does not answer, which is as
 * its owner made it. A second's wait after the first failure, five minutes at most.
 */
const QUEUE: QueueOptions = { parallel: 16, ofNamespace: 12, baseMs: 1_000, maxMs: 300_000 };
/** Delivery of watch events is never trusted (pepr.md, Watches): everything is looked at this often. */
const SWEEP_MS = 30_000;
/** Not all at once: what a thousand looks cost is spread over most of the period. */
const SPREAD_MS = 24_000;
/** They are over by then. */
const CALM_MS = { afterFailover: 1_000, afterHandOver: HAND_OVER_MS } as const;
/** A lost race or a server that restarts is no error; what fails this often in a row needs a person. */
const NOISE_MAX = 3;

/** What a controller may have beyond its ports. */
export interface Extras {
  /** Looks at idle clusters without a call; absent = every run asks the API server. */
  readonly cachedRuns?: CachedRuns;
  /** Looks at all objects about clusters. @returns the keys of clusters that have something to do */
  readonly sweepRecords?: () => Promise<readonly string[]>;
}

export class Controller {
  private readonly queue: WorkQueue;
  private failedSweeps = 0;
  private readonly sweeps = new Sweeps(() => performance.now());
  /** A sweep has succeeded. */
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
          log.call(this.log, details, "reconcile failed; comes again");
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

  /** How its sweeps went. */
  get swept(): SweepFacts {
    return this.sweeps.facts;
  }

  /** Something about this cluster may have changed. What waits is run once, for all that is said until then. */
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

  /** Sweeps now and from now on. */
  start(): void {
    void this.sweep();
    this.timer = setInterval(() => void this.sweep(), SWEEP_MS);
  }

  /** Begins nothing more. @returns settled when what runs has ended */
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
      if (this.failedSweeps > 0) this.log.info({ failures: this.failedSweeps }, "sweeps again");
      this.failedSweeps = 0;
      this.sweeps.ended("done");
      this.hasSwept = true;
      this.count(clusters);
    } catch (error) {
      this.sweeps.ended(sweepEnd(error));
      this.failedSweeps += 1;
      this.log.warn({ failures: this.failedSweeps, error: errorText(error) }, "sweep failed");
    }
  }

  /** At the start all of them at once. */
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
    // A watch has told of what is new among them; one tenant's thousands are not to go before what others
    // change.
    keys.forEach((key) => this.queue.add(key, this.hasSwept ? "routine" : "news"));
  }

  private count(clusters: readonly MySQLCluster[]): void {
    this.metrics?.lastSweep.set(Date.now() / 1_000);
    this.metrics?.clusters.reset();
    clusters.forEach(({ status }) => this.metrics?.clusters.inc({ phase: status?.phase ?? "Creating" }));
  }
}
