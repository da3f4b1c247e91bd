/**
 * A cluster at rest costs no calls: it is looked at through the cache, by a run that must not write. As soon
 * as such a run wants to write anything, it ends, and the cluster is run again with the API server itself:
 * nothing is ever written, deleted or asked of an agent because of what a watch said some time ago. Only
 * figures of the status that move by themselves are written at once.
 */
import type { MySQLCluster } from "../../api/kinds/mysqlcluster";
import type { Intent } from "../../api/wire/intent";
import { Applier } from "../../kube/apply";
import type { Cache } from "../../kube/cache";
import type { Agents } from "../../agentClient/agents";
import type { KubeObject, Ref } from "../../kube/objects";
import type { RunResult } from "./queue";
import type { Ports } from "./ports";
import { wrapKube } from "../../kube/wrap";
import type { Meter } from "./runReconcilers";
import { isRoutine } from "./status/damped";
import type { Kube, Query } from "../../kube/port";

/** After a run that wrote, there is more to do: no use in asking the cache first. */
const BUSY_MS = 5_000;
/** At the start the cache is waited for; without it, everything goes the long way. */
const START_MS = 20_000;

type Run = (ports: Ports, key: string) => Promise<RunResult | undefined>;

export class CachedRuns {
  private readonly busyUntilMs = new Map<string, number>();
  private readonly started: Promise<boolean>;

  constructor(
    private readonly cache: Cache,
    private readonly reconcile: Run,
  ) {
    this.started = cache.whenSynced(START_MS);
  }

  /**
   * What a list just brought: a cluster of which the cache has another version is run without the cache, lest
   * a delivery that was lost is never made up for.
   */
  verify(listed: readonly KubeObject[], nowMs: number): void {
    for (const { apiVersion, kind, metadata } of listed) {
      const { name, namespace, resourceVersion } = metadata;
      const known = this.cache.get({ apiVersion, kind, name, namespace });
      if (known?.metadata.resourceVersion === resourceVersion) continue;
      this.busyUntilMs.set(`${namespace ?? ""}/${name}`, nowMs + BUSY_MS);
    }
  }

  /** One run of a cluster, through the cache when that is enough. */
  async run(ports: Ports, key: string): Promise<RunResult | undefined> {
    await this.started;
    const nowMs = ports.now().getTime();
    const [namespace] = key.split("/");
    if (this.cache.syncedIn(namespace) && nowMs >= (this.busyUntilMs.get(key) ?? 0)) {
      const look = new ReadOnlyRun(ports, this.cache);
      const outcome = await settle(this.reconcile(look.ports, key));
      if (!look.mustWrite) {
        this.busyUntilMs.delete(key);
        look.publish();
        return outcome();
      }
    }
    this.busyUntilMs.set(key, nowMs + BUSY_MS);
    return this.reconcile({ ...ports, kube: remembering(ports.kube, this.cache) }, key);
  }
}

/** The work's answer or error, to be had later. */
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

/** The API server, with the cache told of what is read and written. */
function remembering(kube: Kube, cache: Cache): Kube {
  const noted = <T extends KubeObject | undefined>(object: T): T => {
    cache.remember(object);
    return object;
  };
  return wrapKube(kube, {
    apply: async (object) => noted(await kube.apply(object)),
    get: async <T extends KubeObject>(ref: Ref) => noted(await kube.get<T>(ref)),
    list: async <T extends KubeObject>(query: Query) => (await kube.list<T>(query)).map(noted),
    patch: async <T extends KubeObject>(ref: Ref, change: object) => noted(await kube.patch<T>(ref, change)),
  });
}

/** Thrown at whoever wants to write. */
class WriteRefused extends Error {
  constructor(what: string) {
    super(`only looking, not to ${what}`);
    this.name = "WriteRefused";
  }
}

/** The ports of one such run. */
export class ReadOnlyRun {
  /** Something was to be written: what this run found out is not to be used. */
  mustWrite = false;
  readonly ports: Ports;
  private readonly said: (() => void)[] = [];

  constructor(
    private readonly real: Ports,
    private readonly cache: Cache,
  ) {
    const kube = this.kube();
    this.ports = {
      ...real,
      kube,
      agents: this.agents(),
      applier: new Applier(
        kube,
        () => real.now().getTime(),
        (ref) => cache.get(ref) ?? undefined,
        real.applier.rewritten,
      ),
      bundleSentAtByPod: new Overlay(real.bundleSentAtByPod),
      meter: real.meter && this.meter(real.meter),
    };
  }

  /** What it told the metrics. */
  publish(): void {
    this.said.forEach((say) => say());
  }

  private refuse(what: string): never {
    this.mustWrite = true;
    throw new WriteRefused(what);
  }

  private kube(): Kube {
    const refuse = async (what: string): Promise<never> => this.refuse(what);
    const real = remembering(this.real.kube, this.cache);
    const reads: Pick<Kube, "get" | "list"> = {
      get: async <T extends KubeObject>(ref: Ref) => {
        const known = this.cache.get(ref);
        return known === undefined ? real.get<T>(ref) : ((known ?? undefined) as T | undefined);
      },
      list: async <T extends KubeObject>(query: Query) => {
        const known = this.cache.list(query);
        return known === undefined ? real.list<T>(query) : ([...known] as T[]);
      },
    };
    const told: Pick<Kube, "patchStatus"> = {
      patchStatus: async (ref, status, read) => {
        if (isMoment(status)) return real.patchStatus(ref, status, read);
        const version = this.versionForFigures(ref, status);
        if (version === undefined) return refuse("patchStatus");
        return real.patchStatus(ref, status, version).catch(() => refuse("patchStatus"));
      },
    };
    // Only these write nothing, or nothing that could be wrong; whatever else there is, or will be, has to
    // wait.
    return new Proxy({ ...reads, ...told } as Kube, {
      get: (known, name) => Reflect.get(known, name) ?? (() => refuse(String(name))),
    });
  }

  /**
   * Figures are the agents' word of this moment, and may be written where the rest of the status is still as
   * the watch has it: in this version. Undefined: the change is about more.
   */
  private versionForFigures(ref: Ref, change: object): string | undefined {
    const { status, metadata } = (this.cache.get(ref) ?? {}) as Partial<MySQLCluster>;
    const moment = { now: this.real.now(), uid: metadata?.uid };
    return status && isRoutine(status, { ...status, ...change }, moment)
      ? metadata?.resourceVersion
      : undefined;
  }

  private agents(): Agents {
    const { agents } = this.real;
    const refuse = async (what: string): Promise<never> => this.refuse(what);
    // Every act is refused but two: to ask, and to tell an intent, which is monotonic: an agent keeps what is
    // newer. "Not yet initialised" is the one word of it that must not be said from memory.
    return new Proxy(agents, {
      get: (target, name) => {
        if (name === "status") return target.status.bind(target);
        if (name !== "putIntent") return () => refuse(`ask an agent: ${String(name)}`);
        return (...args: Parameters<Agents["putIntent"]>) => {
          const intent: Intent = args[2];
          return intent.initialised ? target.putIntent(...args) : refuse("tell an intent");
        };
      },
    });
  }

  private meter(real: Meter): Meter {
    return {
      reconciler: (...of) => void this.said.push(() => real.reconciler(...of)),
      agents: (...of) => void this.said.push(() => real.agents(...of)),
    };
  }
}

/**
 * Up to when a cluster can be restored moves on for as long as somebody writes. What a watch said of it some
 * time ago is true all the same: it costs this one request, and no run of its own.
 */
function isMoment(status: object): boolean {
  const { backup, ...others } = status as { readonly backup?: object };
  const fields = Object.keys(backup ?? {});
  const isOnly = fields.every((field) => field === "restorableTo" || field === "archiveLag");
  return Object.keys(others).length === 0 && fields.length > 0 && isOnly;
}

/** A map over another, which stays as it is. */
class Overlay<K, V> extends Map<K, V> {
  constructor(private readonly below: ReadonlyMap<K, V>) {
    super();
  }

  override get(key: K): V | undefined {
    return super.get(key) ?? this.below.get(key);
  }
}
