/**
 * Caches all objects of one kind and keeps them up to date with a watch, so that reconciling thousands of
 * clusters in steady state needs no API requests. A reconcile that writes reads from the API server instead
 * (cachedRun.ts).
 *
 * A watch that ends is resumed at its last resourceVersion, or after a relist if that has expired (410).
 * While no watch is open, `synced` is false and the cache may be stale.
 *
 * Memory is bounded however much tenants store. For an oversized object, or one beyond its namespace's quota,
 * only the name is cached, and readers must fetch it from the API server.
 */
import { computeBackoffMs } from "../../utils/backoff";
import { LABEL } from "../../api/kinds/labels";
import type { KubeObject } from "./objects";
import { isUnknownKindError, isForbiddenError } from "./errors";
import { NamespaceMemoryQuotas } from "./memoryQuotas";
import { trimToObjectIdentity, withoutManagedFields } from "./trim";
import {
  WatchRejectedError,
  type KubeListPage,
  type KubeListQuery,
  type KubeWatchSource,
  type KubeWatchEvent,
} from "./port";

export interface InformerHooks {
  /** Called when an object is added, changed or deleted, except during the initial list. */
  onChange(object: KubeObject): void;
  /** Called when a relist finds a change that the watch missed. */
  onMissedChange?(query: KubeListQuery): void;
  /** Called after `onChange` when an object is deleted. */
  onDelete?(object: KubeObject): void;
  onInitialObject?(object: KubeObject): void;
  /** Called when a list or watch fails. The informer retries automatically. */
  onError(query: KubeListQuery, error: unknown): void;
  /** Called when a watch opens or delivers an event or bookmark. */
  onActivity?(query: KubeListQuery): void;
}

const PAGE_SIZE = 50;
/** Measured as JSON. A pod takes 10 KB, and a cluster with many instances less than 100 KB. */
const MAX_OBJECT_BYTES = 100_000;
/** How long the cache counts as synced while a watch is reopened, and therefore how stale it can be. */
const RESUME_GRACE_MS = 5_000;
const BACKOFF = { initialMs: 500, maxMs: 15_000 } as const;
/**
 * Missing permissions (403) or a missing kind (404) need an administrator, so retrying once a minute is
 * enough.
 */
const MAX_DENIED_BACKOFF_MS = 60_000;

interface CacheEntry {
  readonly object: KubeObject;
  readonly bytes: number;
  /** False if only the object's name is cached. */
  readonly isFullyCached: boolean;
}

export class KubeInformer {
  private readonly objects = new Map<string, CacheEntry>();
  private readonly quotas = new NamespaceMemoryQuotas();
  private readonly keysByCluster = new Map<string, Set<string>>();
  private readonly abortController = new AbortController();
  private resourceVersion = "";
  private isOpen = false;
  /**
   * The deadline (Unix milliseconds) for reopening a watch that the server closed normally, as it does every
   * few minutes.
   */
  private resumeDeadlineMs = 0;
  private failures = 0;
  private wasDenied = false;

  constructor(
    private readonly source: KubeWatchSource,
    readonly query: KubeListQuery,
    private readonly hooks: InformerHooks,
  ) {}

  /** True if the cache matches the API server, apart from events in flight. */
  get synced(): boolean {
    return this.isOpen || Date.now() < this.resumeDeadlineMs;
  }

  /** True if the last attempt was forbidden or the kind does not exist. */
  get isDenied(): boolean {
    return this.wasDenied;
  }

  get size(): number {
    return this.objects.size;
  }

  /** Runs until `stop` is called. */
  start(): void {
    void this.run();
  }

  stop(): void {
    this.abortController.abort();
  }

  /** Returns null if the object does not exist, and undefined if only its name is cached. */
  get(namespace: string | undefined, name: string): KubeObject | null | undefined {
    const kept = this.objects.get(buildKey(namespace, name));
    if (kept === undefined) return null;
    return kept.isFullyCached ? kept.object : undefined;
  }

  /** Returns undefined unless all objects are fully cached. */
  all(): KubeObject[] | undefined {
    return requireFullObjects([...this.objects.values()]);
  }

  /** Returns all objects, with name-only stubs for those that are not fully cached. */
  listIncludingStubs(): KubeObject[] {
    return [...this.objects.values()].map(({ object }) => object);
  }

  /**
   * Returns the namespace's objects with this cluster label, or undefined unless all of them are fully
   * cached.
   */
  listByCluster(namespace: string | undefined, cluster: string): KubeObject[] | undefined {
    const keys = this.keysByCluster.get(buildKey(namespace, cluster)) ?? [];
    return requireFullObjects([...keys].flatMap((key) => this.objects.get(key) ?? []));
  }

  private async run(): Promise<void> {
    while (!this.abortController.signal.aborted) {
      try {
        if (this.resourceVersion === "") await this.relist();
        await this.listen();
      } catch (error) {
        this.handleError(error);
      }
      this.isOpen = false;
      if (!this.abortController.signal.aborted) await this.backOff();
    }
  }

  private async listen(): Promise<void> {
    const sinceMs = Date.now();
    await this.source.watch(this.query, this.resourceVersion, {
      signal: this.abortController.signal,
      onOpen: () => {
        this.isOpen = true;
        this.wasDenied = false;
        this.hooks.onActivity?.(this.query);
      },
      onEvent: (event) => this.handleEvent(event),
    });
    // Back off if the server closes every watch immediately, as it does while shutting down.
    const isBrief = Date.now() - sinceMs < 1_000;
    this.failures = isBrief ? this.failures + 1 : 0;
    if (!isBrief) this.resumeDeadlineMs = Date.now() + RESUME_GRACE_MS;
  }

  /** After a 410 the missed events are no longer available, so the next attempt relists. */
  private handleError(error: unknown): void {
    if (this.abortController.signal.aborted) return;
    this.failures += 1;
    this.resumeDeadlineMs = 0;
    this.wasDenied = isForbiddenError(error) || isUnknownKindError(error);
    if (error instanceof WatchRejectedError && error.status === 410) this.resourceVersion = "";
    this.hooks.onError(this.query, error);
  }

  private async backOff(): Promise<void> {
    const maxMs = this.wasDenied ? MAX_DENIED_BACKOFF_MS : BACKOFF.maxMs;
    const full = computeBackoffMs({ ...BACKOFF, maxMs }, this.failures);
    const waitMs = this.failures === 0 ? 0 : full / 2 + Math.random() * (full / 2);
    await new Promise((wake) => setTimeout(wake, waitMs).unref());
  }

  private async relist(): Promise<void> {
    const isFirst = this.objects.size === 0;
    const seen = new Set<string>();
    let page: KubeListPage | undefined;
    do {
      page = await this.source.page(this.query, {
        limit: page?.limit ?? PAGE_SIZE,
        continueToken: page?.continueToken,
      });
      for (const object of page.items) {
        const { namespace, name, resourceVersion } = object.metadata;
        const known = this.objects.get(buildKey(namespace, name))?.object.metadata.resourceVersion;
        if (!isFirst && known !== resourceVersion) this.hooks.onMissedChange?.(this.query);
        seen.add(this.put(object, !isFirst));
      }
    } while (page.continueToken !== undefined);
    for (const [key, { object }] of this.objects) if (!seen.has(key)) this.remove(key, object);
    this.resourceVersion = page.resourceVersion;
  }

  private handleEvent({ type, object }: KubeWatchEvent): void {
    this.hooks.onActivity?.(this.query);
    if (type === "ERROR") {
      // This is usually a 410 within the stream, which requires a relist.
      this.resourceVersion = "";
      throw new Error(object.message ?? "watch ended with an error");
    }
    this.resourceVersion = object.metadata.resourceVersion ?? this.resourceVersion;
    if (type === "BOOKMARK") return;
    const complete = { ...object, apiVersion: this.query.apiVersion, kind: this.query.kind };
    if (type === "DELETED") this.remove(buildKey(object.metadata.namespace, object.metadata.name), complete);
    else this.put(complete, true);
  }

  private put(object: KubeObject, shouldNotify: boolean): string {
    const trimmed = (this.query.trim ?? withoutManagedFields)(object);
    const { namespace, name, resourceVersion } = trimmed.metadata;
    const key = buildKey(namespace, name);
    const before = this.forget(key);
    this.store(key, trimmed);
    if (!shouldNotify) this.hooks.onInitialObject?.(trimmed);
    else if (before?.metadata.resourceVersion !== resourceVersion) this.hooks.onChange(trimmed);
    return key;
  }

  private remove(key: string, object: KubeObject): void {
    if (!this.forget(key)) return;
    const trimmed = (this.query.trim ?? withoutManagedFields)(object);
    this.hooks.onChange(trimmed);
    this.hooks.onDelete?.(trimmed);
  }

  private store(key: string, object: KubeObject): void {
    const { namespace = "" } = object.metadata;
    const bytes = JSON.stringify(object).length;
    const isFullyCached = bytes <= MAX_OBJECT_BYTES && this.quotas.tryReserve(namespace, bytes);
    const kept = isFullyCached ? { object, bytes } : { object: trimToObjectIdentity(object), bytes: 0 };
    this.objects.set(key, { ...kept, isFullyCached });
    this.link(key, object);
  }

  /** Returns the removed object. */
  private forget(key: string): KubeObject | undefined {
    const kept = this.objects.get(key);
    if (!kept) return undefined;
    const { object, bytes } = kept;
    const { namespace = "" } = object.metadata;
    this.quotas.release(namespace, bytes);
    this.unlink(key, object);
    this.objects.delete(key);
    return object;
  }

  private link(key: string, object: KubeObject): void {
    const cluster = getClusterKey(object);
    if (cluster === undefined) return;
    const keys = this.keysByCluster.get(cluster) ?? new Set();
    this.keysByCluster.set(cluster, keys.add(key));
  }

  private unlink(key: string, object: KubeObject): void {
    const cluster = getClusterKey(object);
    const keys = cluster === undefined ? undefined : this.keysByCluster.get(cluster);
    keys?.delete(key);
    if (cluster !== undefined && keys?.size === 0) this.keysByCluster.delete(cluster);
  }
}

function buildKey(namespace: string | undefined, name: string): string {
  return `${namespace ?? ""}/${name}`;
}

function getClusterKey({ metadata }: KubeObject): string | undefined {
  const cluster = metadata.labels?.[LABEL.cluster];
  return cluster === undefined ? undefined : buildKey(metadata.namespace, cluster);
}

function requireFullObjects(entries: readonly CacheEntry[]): KubeObject[] | undefined {
  return entries.every((one) => one.isFullyCached) ? entries.map(({ object }) => object) : undefined;
}
