/**
 * Tracks when each watch was last active. Pepr's /healthz always reports OK, even when its watches are dead
 * (pepr.md, Watches). A list, an event or a connection counts as activity, and relists provide one every
 * minute.
 */

export interface WatchHealthStatus {
  /** The collection's path. A second watch of the same collection has the suffix "#2". */
  readonly watch: string;
  readonly ageMs: number;
  /** The number of changes that the stream missed and a relist found. */
  readonly missedChanges: number;
  /**
   * True if the last attempt was forbidden (403) or the kind does not exist. Such a watch is idle but not
   * dead.
   */
  readonly isDenied: boolean;
}

/** The event emitter of kubernetes-fluent-client's Watcher. */
export interface FluentWatcherEvents {
  on(event: string, listener: (argument: unknown) => void): unknown;
}

export interface WatchHealthReporter {
  /** Reports a list, an event or a connection. */
  recordActivity(): void;
  /** Reports a change that a relist found and the stream missed. */
  recordMissedChange(): void;
  /** Reports that the watch is forbidden (403) or the kind does not exist. */
  recordDenied(): void;
}

interface WatchState {
  name: string;
  lastActiveAtMs: number;
  missedChanges: number;
  isDenied: boolean;
}

/** kubernetes-fluent-client's errors have no status code, so the message has to be matched. */
const FORBIDDEN_ERROR = /\b(list|watch) failed: 403\b/;

/** Pepr's store is unused and is listed only every ten minutes, so its watch is not tracked. */
const PEPR_STORE = /peprstores?(list)?$/i;

export class WatchHealthTracker {
  private watches: WatchState[] = [];

  constructor(private readonly nowMs: () => number) {}

  /** Starts tracking a watch, which must report activity from now on. */
  register(name: string): WatchHealthReporter {
    return this.createReporter(this.add(name));
  }

  trackFluentWatcher(events: FluentWatcherEvents): void {
    const watch = this.add(`watch ${this.watches.length + 1}`);
    const { recordActivity, recordMissedChange, recordDenied } = this.createReporter(watch);
    let lists = 0;
    events.on("list", (list) => {
      lists += 1;
      this.ignoreIfPeprStore(watch, String((list as { readonly kind?: unknown }).kind));
      recordActivity();
    });
    events.on("data", recordActivity);
    events.on("connect", (path) => {
      this.ignoreIfPeprStore(watch, String(path));
      watch.name = this.assignName(watch, String(path));
      recordActivity();
    });
    for (const failed of ["list_error", "watch_error"])
      events.on(failed, (error) => {
        if (FORBIDDEN_ERROR.test(String(error))) recordDenied();
      });
    // Every object of the first list is a cache miss.
    events.on("cache_miss", () => {
      if (lists > 1) recordMissedChange();
    });
  }

  statuses(): WatchHealthStatus[] {
    const nowMs = this.nowMs();
    return this.watches.map(({ name, lastActiveAtMs, missedChanges, isDenied }) => ({
      watch: name,
      ageMs: nowMs - lastActiveAtMs,
      missedChanges,
      isDenied,
    }));
  }

  private add(name: string): WatchState {
    const watch = { name, lastActiveAtMs: this.nowMs(), missedChanges: 0, isDenied: false };
    this.watches.push(watch);
    return watch;
  }

  private createReporter(watch: WatchState): WatchHealthReporter {
    return {
      recordActivity: () => {
        watch.lastActiveAtMs = this.nowMs();
        watch.isDenied = false;
      },
      recordMissedChange: () => void (watch.missedChanges += 1),
      recordDenied: () => void (watch.isDenied = true),
    };
  }

  private ignoreIfPeprStore(watch: WatchState, kindOrPath: string): void {
    if (PEPR_STORE.test(kindOrPath)) this.watches = this.watches.filter((one) => one !== watch);
  }

  private assignName(watch: WatchState, path: string): string {
    const plain = (name: string) => name.replace(/#\d+$/, "");
    if (plain(watch.name) === path) return watch.name;
    const others = this.watches.filter((one) => one !== watch && plain(one.name) === path).length;
    return others === 0 ? path : `${path}#${others + 1}`;
  }
}
