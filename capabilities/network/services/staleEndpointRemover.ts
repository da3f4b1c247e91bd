/**
 * Removes endpoints whose pod no longer exists (staleEndpoint.ts), whether or not the cluster is being
 * reconciled. The cache only identifies candidates. Each removal is confirmed with the API server and is
 * conditional on the slice's resource version, so a concurrent write by a leader wins.
 */
import { LABEL } from "../../../api/kinds/labels";
import type { KubeObjectCache } from "../../../lib/kube/cache";
import type { ControllerLogger } from "../../../lib/kube/log";
import { type KubeObject, type Pod, toObjectRef } from "../../../lib/kube/objects";
import {
  isAgentWrittenSlice,
  getStaleEndpointGraceMs,
  getEndpointPodName,
  type EndpointSlice,
} from "./staleEndpoint";
import { type KubeClient, KubeError } from "../../../lib/kube/port";
import { getErrorMessage } from "../../../utils/errorMessage";
import { POD_TYPE } from "../../core/cluster/objects";

const SLICES = { apiVersion: "discovery.k8s.io/v1", kind: "EndpointSlice" };

const RETRY_DELAY_MS = 5_000;

export interface StaleEndpointRemoverDependencies {
  readonly cache: Pick<KubeObjectCache, "list">;
  readonly kube: Pick<KubeClient, "get" | "list" | "patch">;
  readonly log: ControllerLogger;
}

/** An endpoint that has no matching pod in the cache. */
interface StaleEndpoint {
  readonly slice: EndpointSlice;
  readonly address: string;
  readonly graceMs: number;
}

const getEndpointKey = ({ slice, address }: StaleEndpoint): string => `${slice.metadata.name} ${address}`;

export class StaleEndpointRemover {
  /** The removal deadline of each stale endpoint, in Unix milliseconds, by cluster. */
  private readonly deadlines = new Map<string, ReadonlyMap<string, number>>();
  private readonly timers = new Map<string, NodeJS.Timeout>();
  private readonly removalsInProgress = new Set<string>();

  constructor(private readonly dependencies: StaleEndpointRemoverDependencies) {}

  stop(): void {
    this.timers.forEach((timer) => clearTimeout(timer));
  }

  /**
   * Call this when an object of the cluster ("namespace/name") changes, and periodically in case a watch
   * event was lost. It makes no API request while every endpoint has its pod, and never throws.
   */
  async checkCluster(cluster: string): Promise<void> {
    const stale = await this.findStale(cluster).catch(() => undefined);
    if (stale === undefined) return this.scheduleCheck(cluster, RETRY_DELAY_MS);
    const before = this.deadlines.get(cluster);
    const nowMs = Date.now();
    // Keep the earliest deadline: a recreated pod has a different address even before that is reported.
    const getDeadline = (one: StaleEndpoint): number =>
      Math.min(before?.get(getEndpointKey(one)) ?? Infinity, nowMs + one.graceMs);
    const deadlines = new Map(stale.map((one) => [getEndpointKey(one), getDeadline(one)]));
    if (deadlines.size === 0) this.deadlines.delete(cluster);
    else this.deadlines.set(cluster, deadlines);
    const later = [...deadlines.values()].filter((end) => end > nowMs);
    this.scheduleCheck(cluster, later.length === 0 ? undefined : Math.min(...later) - nowMs);
    const due = stale.filter((one) => getDeadline(one) <= nowMs);
    for (const slice of new Set(due.map((one) => one.slice)))
      void this.tryRemove(
        slice,
        due.filter((one) => one.slice === slice).map(({ address }) => address),
      );
  }

  /** Replaces the scheduled check, or cancels it if `ms` is undefined. */
  private scheduleCheck(cluster: string, ms: number | undefined): void {
    clearTimeout(this.timers.get(cluster));
    this.timers.delete(cluster);
    if (ms !== undefined)
      this.timers.set(cluster, setTimeout(() => void this.checkCluster(cluster), ms).unref());
  }

  private async findStale(cluster: string): Promise<StaleEndpoint[]> {
    const [namespace = "", name = ""] = cluster.split("/");
    const { cache, kube } = this.dependencies;
    const listObjects = async <T extends KubeObject>(kind: typeof SLICES): Promise<readonly T[]> => {
      const query = { ...kind, namespace, labels: { [LABEL.cluster]: name } };
      // Objects that do not fit in the cache are listed from the API server.
      return (cache.list(query) as readonly T[] | undefined) ?? kube.list<T>(query);
    };
    const slices = (await listObjects<EndpointSlice>(SLICES)).filter(isAgentWrittenSlice);
    if (slices.length === 0) return [];
    const pods = new Map((await listObjects<Pod>(POD_TYPE)).map((pod) => [pod.metadata.name, pod]));
    return slices.flatMap((slice) =>
      (slice.endpoints ?? []).flatMap((endpoint) => {
        const pod = getEndpointPodName(endpoint);
        const graceMs = pod === undefined ? undefined : getStaleEndpointGraceMs(endpoint, pods.get(pod));
        const [address] = endpoint.addresses;
        return graceMs === undefined || address === undefined ? [] : [{ slice, address, graceMs }];
      }),
    );
  }

  private async tryRemove(known: KubeObject, addresses: readonly string[]): Promise<void> {
    const { name, namespace = "", labels } = known.metadata;
    const key = `${namespace}/${name}`;
    if (this.removalsInProgress.has(key)) return;
    this.removalsInProgress.add(key);
    const { log } = this.dependencies;
    try {
      const removed = await this.remove(known, addresses);
      if (removed.length > 0)
        log.info({ service: key, addresses: removed }, "removed stale endpoints from the Service");
    } catch (error) {
      // A conflict means that the leader has just written the slice, and the watch will report that.
      if (!(error instanceof KubeError && error.status === 409)) {
        log.warn(
          { service: key, addresses, error: getErrorMessage(error) },
          "failed to remove stale endpoints from the Service",
        );
        this.scheduleCheck(`${namespace}/${labels?.[LABEL.cluster] ?? ""}`, RETRY_DELAY_MS);
      }
    } finally {
      this.removalsInProgress.delete(key);
    }
  }

  /**
   * Returns the addresses that were removed.
   * @throws KubeError
   */
  private async remove(known: KubeObject, addresses: readonly string[]): Promise<string[]> {
    const { kube } = this.dependencies;
    const ref = toObjectRef(known);
    const slice = await kube.get<EndpointSlice>(ref);
    const endpoints = slice?.endpoints ?? [];
    const isGone = await Promise.all(
      endpoints.map(async (endpoint) => {
        const name = getEndpointPodName(endpoint);
        if (name === undefined || !endpoint.addresses.some((one) => addresses.includes(one))) return false;
        const pod = await kube.get<Pod>({ ...POD_TYPE, namespace: ref.namespace, name });
        return getStaleEndpointGraceMs(endpoint, pod) !== undefined;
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
