/**
 * Reconciles an idle cluster from the cache, with read-only clients and no API requests. If that reconcile
 * attempts a write, it is discarded and repeated against the API server, so that stale data never causes a
 * write, a deletion or an agent action. Only volatile status values are written directly.
 */
import type { MySQLCluster } from "../../../api/kinds/mysqlcluster";
import type { ClusterIntent } from "../../../api/wire/intent";
import { KubeObjectApplier } from "../../../lib/kube/apply";
import type { KubeObjectCache } from "../../../lib/kube/cache";
import type { AgentClient } from "../../../lib/agentClient/client";
import type { KubeObject, KubeObjectRef } from "../../../lib/kube/objects";
import type { ReconcileResult } from "./queue";
import type { ReconcileDependencies } from "./dependencies";
import { overrideKubeMethods } from "../../../lib/kube/wrap";
import type { ReconcileMetricsRecorder } from "./runReconcilers";
import { isRoutineStatusUpdate } from "./status/throttle";
import type { KubeClient, KubeListQuery } from "../../../lib/kube/port";

/** More work usually follows a write, so the cache is skipped for this long. */
const CACHE_BYPASS_MS = 5_000;
/** If the cache has not synced by then, reconciles use the API server. */
const CACHE_SYNC_TIMEOUT_MS = 20_000;

type ReconcileFunction = (ports: ReconcileDependencies, key: string) => Promise<ReconcileResult | undefined>;

export class CachedReconcileRunner {
  private readonly busyUntilMs = new Map<string, number>();
  private readonly started: Promise<boolean>;

  constructor(
    private readonly cache: KubeObjectCache,
    private readonly reconcile: ReconcileFunction,
  ) {
    this.started = cache.whenSynced(CACHE_SYNC_TIMEOUT_MS);
  }

  /**
   * Bypasses the cache for each listed cluster whose cached version differs, which makes up for a lost watch
   * event.
   */
  verify(listed: readonly KubeObject[], nowMs: number): void {
    for (const { apiVersion, kind, metadata } of listed) {
      const { name, namespace, resourceVersion } = metadata;
      const known = this.cache.get({ apiVersion, kind, name, namespace });
      if (known?.metadata.resourceVersion === resourceVersion) continue;
      this.busyUntilMs.set(`${namespace ?? ""}/${name}`, nowMs + CACHE_BYPASS_MS);
    }
  }

  /** Reconciles one cluster, from the cache if possible. */
  async run(ports: ReconcileDependencies, key: string): Promise<ReconcileResult | undefined> {
    await this.started;
    const nowMs = ports.now().getTime();
    const [namespace] = key.split("/");
    if (this.cache.syncedIn(namespace) && nowMs >= (this.busyUntilMs.get(key) ?? 0)) {
      const attempt = new ReadOnlyReconcile(ports, this.cache);
      const outcome = await settle(this.reconcile(attempt.ports, key));
      if (!attempt.mustWrite) {
        this.busyUntilMs.delete(key);
        attempt.flushMetrics();
        return outcome();
      }
    }
    this.busyUntilMs.set(key, nowMs + CACHE_BYPASS_MS);
    return this.reconcile({ ...ports, kube: withCacheUpdates(ports.kube, this.cache) }, key);
  }
}

/** Returns a function that yields the promise's value or throws its error. */
async function settle<T>(work: Promise<T>): Promise<() => T> {
  try {
    const value = await work;
    return () => value;
  } catch (error) {
    return () => {
      throw error;
    };
  }
}

/** Wraps the client so that its responses update the cache. */
function withCacheUpdates(kube: KubeClient, cache: KubeObjectCache): KubeClient {
  const noted = <T extends KubeObject | undefined>(object: T): T => {
    cache.remember(object);
    return object;
  };
  return overrideKubeMethods(kube, {
    apply: async (object) => noted(await kube.apply(object)),
    get: async <T extends KubeObject>(ref: KubeObjectRef) => noted(await kube.get<T>(ref)),
    list: async <T extends KubeObject>(query: KubeListQuery) => (await kube.list<T>(query)).map(noted),
    patch: async <T extends KubeObject>(ref: KubeObjectRef, change: object) =>
      noted(await kube.patch<T>(ref, change)),
  });
}

class WriteRefused extends Error {
  constructor(what: string) {
    super(`cannot ${what} during a read-only reconcile`);
    this.name = "WriteRefused";
  }
}

/** Provides the read-only dependencies for one cached reconcile. */
export class ReadOnlyReconcile {
  /** A write was attempted, so the result of this reconcile must be discarded. */
  mustWrite = false;
  readonly ports: ReconcileDependencies;
  private readonly pendingMetrics: (() => void)[] = [];

  constructor(
    private readonly real: ReconcileDependencies,
    private readonly cache: KubeObjectCache,
  ) {
    const kube = this.kube();
    this.ports = {
      ...real,
      kube,
      agents: this.agents(),
      applier: new KubeObjectApplier(
        kube,
        () => real.now().getTime(),
        (ref) => cache.get(ref) ?? undefined,
        real.applier.rewritten,
      ),
      bundleSentAtByPod: new Overlay(real.bundleSentAtByPod),
      meter: real.meter && this.meter(real.meter),
    };
  }

  flushMetrics(): void {
    this.pendingMetrics.forEach((record) => record());
  }

  private refuse(what: string): never {
    this.mustWrite = true;
    throw new WriteRefused(what);
  }

  private kube(): KubeClient {
    const refuse = async (what: string): Promise<never> => this.refuse(what);
    const real = withCacheUpdates(this.real.kube, this.cache);
    const reads: Pick<KubeClient, "get" | "list"> = {
      get: async <T extends KubeObject>(ref: KubeObjectRef) => {
        const known = this.cache.get(ref);
        return known === undefined ? real.get<T>(ref) : ((known ?? undefined) as T | undefined);
      },
      list: async <T extends KubeObject>(query: KubeListQuery) => {
        const known = this.cache.list(query);
        return known === undefined ? real.list<T>(query) : ([...known] as T[]);
      },
    };
    const statusWrites: Pick<KubeClient, "patchStatus"> = {
      patchStatus: async (ref, status, read) => {
        if (isRecoveryWindowUpdate(status)) return real.patchStatus(ref, status, read);
        const version = this.getVersionForVolatileUpdate(ref, status);
        if (version === undefined) return refuse("patchStatus");
        return real.patchStatus(ref, status, version).catch(() => refuse("patchStatus"));
      },
    };
    // Only these methods are safe with stale data. All others, including future ones, are rejected.
    return new Proxy({ ...reads, ...statusWrites } as KubeClient, {
      get: (known, name) => Reflect.get(known, name) ?? (() => refuse(String(name))),
    });
  }

  /**
   * Returns the cached resourceVersion if only volatile values change. They come fresh from the agents, and
   * the version ensures that the rest of the status still matches the cache.
   */
  private getVersionForVolatileUpdate(ref: KubeObjectRef, change: object): string | undefined {
    const { status, metadata } = (this.cache.get(ref) ?? {}) as Partial<MySQLCluster>;
    const moment = { now: this.real.now(), uid: metadata?.uid };
    return status && isRoutineStatusUpdate(status, { ...status, ...change }, moment)
      ? metadata?.resourceVersion
      : undefined;
  }

  private agents(): AgentClient {
    const { agents } = this.real;
    const refuse = async (what: string): Promise<never> => this.refuse(what);
    // Only reading the status and sending an intent are allowed. Intents are monotonic, because an agent
    // keeps the newest. The exception is `initialised: false`, which must never come from stale data.
    return new Proxy(agents, {
      get: (target, name) => {
        if (name === "status") return target.status.bind(target);
        if (name !== "putIntent") return () => refuse(`call ${String(name)} on an agent`);
        return (...args: Parameters<AgentClient["putIntent"]>) => {
          const intent: ClusterIntent = args[2];
          return intent.initialised ? target.putIntent(...args) : refuse("send an intent");
        };
      },
    });
  }

  private meter(real: ReconcileMetricsRecorder): ReconcileMetricsRecorder {
    return {
      reconciler: (...of) => void this.pendingMetrics.push(() => real.reconciler(...of)),
      agents: (...of) => void this.pendingMetrics.push(() => real.agents(...of)),
    };
  }
}

/**
 * The end of the recovery window advances with every commit. A stale value is still true, so it is written
 * with one request instead of an uncached reconcile.
 */
function isRecoveryWindowUpdate(status: object): boolean {
  const { backup, ...others } = status as { readonly backup?: object };
  const fields = Object.keys(backup ?? {});
  const isOnly = fields.every((field) => field === "restorableTo" || field === "archiveLag");
  return Object.keys(others).length === 0 && fields.length > 0 && isOnly;
}

/** Reads fall through to the underlying map, which is never modified. */
class Overlay<K, V> extends Map<K, V> {
  constructor(private readonly below: ReadonlyMap<K, V>) {
    super();
  }

  override get(key: K): V | undefined {
    return super.get(key) ?? this.below.get(key);
  }
}
