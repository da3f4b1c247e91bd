/**
 * Removes endpoints whose pod no longer exists (staleEndpoint.ts), whether or not the cluster is being
 * reconciled. The cache only identifies candidates. Each removal is confirmed with the API server and is
 * conditional on the slice's resource version, so a concurrent write by a leader wins.
 */
import { LABEL } from "../../api/kinds/labels";
import type { Cache } from "../../kube/cache";
import { type Log } from "../../kube/log";
import { type KubeObject, type Pod, refOf } from "../../kube/objects";
import { isPublished, staleAfterMs, podOf, type Slice } from "./staleEndpoint";
import { type Kube, KubeError } from "../../kube/port";
import { errorText } from "../../api/kinds/errorText";

const SLICES = { apiVersion: "discovery.k8s.io/v1", kind: "EndpointSlice" };
const PODS = { apiVersion: "v1", kind: "Pod" };

const AGAIN_MS = 5_000;

export interface DeadEndpointsPorts {
  readonly cache: Pick<Cache, "list">;
  readonly kube: Pick<Kube, "get" | "list" | "patch">;
  readonly log: Log;
}

/** An endpoint that has no matching pod in the cache. */
interface Lost {
  readonly slice: Slice;
  readonly address: string;
  readonly patienceMs: number;
}

const keyOf = ({ slice, address }: Lost): string => `${slice.metadata.name} ${address}`;

export class DeadEndpoints {
  /** The removal deadline of each stale endpoint, in Unix milliseconds, by cluster. */
  private readonly ends = new Map<string, ReadonlyMap<string, number>>();
  /** The timer for each cluster's next check. */
  private readonly timers = new Map<string, NodeJS.Timeout>();
  private readonly busy = new Set<string>();

  constructor(private readonly ports: DeadEndpointsPorts) {}

  stop(): void {
    this.timers.forEach((timer) => clearTimeout(timer));
  }

  /**
   * Call this when an object of the cluster ("namespace/name") changes, and periodically in case a watch
   * event was lost. It makes no API request while every endpoint has its pod, and never throws.
   */
  async look(cluster: string): Promise<void> {
    const lost = await this.find(cluster).catch(() => undefined);
    if (lost === undefined) return this.lookIn(cluster, AGAIN_MS);
    const before = this.ends.get(cluster);
    const nowMs = Date.now();
    // Keep the earliest deadline: a recreated pod has a different address even before that is reported.
    const endOf = (one: Lost): number =>
      Math.min(before?.get(keyOf(one)) ?? Infinity, nowMs + one.patienceMs);
    const ends = new Map(lost.map((one) => [keyOf(one), endOf(one)]));
    if (ends.size === 0) this.ends.delete(cluster);
    else this.ends.set(cluster, ends);
    const later = [...ends.values()].filter((end) => end > nowMs);
    this.lookIn(cluster, later.length === 0 ? undefined : Math.min(...later) - nowMs);
    const due = lost.filter((one) => endOf(one) <= nowMs);
    for (const slice of new Set(due.map((one) => one.slice)))
      void this.takeOut(
        slice,
        due.filter((one) => one.slice === slice).map(({ address }) => address),
      );
  }

  /** Replaces the scheduled check, or cancels it if `ms` is undefined. */
  private lookIn(cluster: string, ms: number | undefined): void {
    clearTimeout(this.timers.get(cluster));
    this.timers.delete(cluster);
    if (ms !== undefined) this.timers.set(cluster, setTimeout(() => void this.look(cluster), ms).unref());
  }

  private async find(cluster: string): Promise<Lost[]> {
    const [namespace = "", name = ""] = cluster.split("/");
    const { cache, kube } = this.ports;
    const known = async <T extends KubeObject>(kind: typeof PODS): Promise<readonly T[]> => {
      const query = { ...kind, namespace, labels: { [LABEL.cluster]: name } };
      // Objects that do not fit in the cache are listed from the API server.
      return (cache.list(query) as readonly T[] | undefined) ?? kube.list<T>(query);
    };
    const slices = (await known<Slice>(SLICES)).filter(isPublished);
    if (slices.length === 0) return [];
    const pods = new Map((await known<Pod>(PODS)).map((pod) => [pod.metadata.name, pod]));
    return slices.flatMap((slice) =>
      (slice.endpoints ?? []).flatMap((endpoint) => {
        const pod = podOf(endpoint);
        const patienceMs = pod === undefined ? undefined : staleAfterMs(endpoint, pods.get(pod));
        const [address] = endpoint.addresses;
        return patienceMs === undefined || address === undefined ? [] : [{ slice, address, patienceMs }];
      }),
    );
  }

  private async takeOut(known: KubeObject, addresses: readonly string[]): Promise<void> {
    const { name, namespace = "", labels } = known.metadata;
    const key = `${namespace}/${name}`;
    if (this.busy.has(key)) return;
    this.busy.add(key);
    const { log } = this.ports;
    try {
      const gone = await this.remove(known, addresses);
      if (gone.length > 0)
        log.info({ service: key, addresses: gone }, "removed stale endpoints from the Service");
    } catch (error) {
      // A conflict means that the leader has just written the slice, and the watch will report that.
      if (!(error instanceof KubeError && error.status === 409)) {
        log.warn(
          { service: key, addresses, error: errorText(error) },
          "failed to remove stale endpoints from the Service",
        );
        this.lookIn(`${namespace}/${labels?.[LABEL.cluster] ?? ""}`, AGAIN_MS);
      }
    } finally {
      this.busy.delete(key);
    }
  }

  /**
   * Returns the addresses that were removed.
   * @throws KubeError
   */
  private async remove(known: KubeObject, addresses: readonly string[]): Promise<string[]> {
    const { kube } = this.ports;
    const ref = refOf(known);
    const slice = await kube.get<Slice>(ref);
    const endpoints = slice?.endpoints ?? [];
    const isGone = await Promise.all(
      endpoints.map(async (endpoint) => {
        const name = podOf(endpoint);
        if (name === undefined || !endpoint.addresses.some((one) => addresses.includes(one))) return false;
        const pod = await kube.get<Pod>({ ...PODS, namespace: ref.namespace, name });
        return staleAfterMs(endpoint, pod) !== undefined;
      }),
    );
    if (!isGone.includes(true)) return [];
    // Marking the endpoint as not ready is not enough: a leader that finds its address in the slice assumes
    // that the slice is up to date.
    await kube.patch(ref, {
      metadata: { resourceVersion: slice?.metadata.resourceVersion },
      endpoints: endpoints.filter((_, index) => isGone[index] === false),
    });
    return endpoints.filter((_, index) => isGone[index]).flatMap((endpoint) => endpoint.addresses);
  }
}
