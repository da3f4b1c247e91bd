/**
 * Reports to proxies whether this member is the primary, whether it serves reads and, on the primary, which
 * other members do (api/wire/route.ts). Changes are reported immediately. This module makes no decisions.
 */
import { createHash } from "node:crypto";
import { computeProxyPoolSize } from "../../../api/plan/proxyPool";
import type { ClusterIntent } from "../../../api/wire/intent";
import type { PublishedEndpoint } from "../../../api/wire/publish";
import { ROUTE_LONG_POLL_MS, type AgentRoute, type BackendAddress } from "../../../api/wire/route";
import type { TopologyPublisher } from "../../topology/dependencies";
import type { ReplicationTopology } from "../../topology/topology";
import type { ProxyPauseTracker } from "./pauseProxies";
import { selectReplicaEndpoints } from "./selectEndpoints";

export interface ProxyRouteNotifierOptions {
  readonly self: PublishedEndpoint;
  readonly topology: Pick<ReplicationTopology, "member" | "canCommit" | "readers">;
  readonly intent: () => ClusterIntent | undefined;
  /** True if clients may read from this member: it is replicating and within the lag limit. */
  readonly serves: () => boolean;
  /** True if mysqld is a replica that accepts clients, whether or not it is replicating. */
  readonly acceptsReaders?: () => boolean;
  readonly plansSwitchover?: () => boolean;
  /** Returns the addresses of the other agents. */
  readonly others: () => readonly string[];
  /** Monotonic ms. */
  readonly now: () => number;
  readonly holders?: Pick<ProxyPauseTracker, "recordPoll" | "recordResponse">;
}

export interface RoutePollOptions {
  /** The name of a proxy that can pause its clients (pauseProxies.ts). */
  readonly holder?: string | undefined;
  /** The proxy needs more time before the planned switchover. */
  readonly isPreparing?: boolean;
  readonly holdMs?: number;
}

/**
 * Replicas repoint to a new leader within a second. Until then, proxies keep their previous list of readers.
 */
const SETTLE_MS = 1_000;

/** A replica that repoints is not replicating for a moment, when it may be the only reader. */
const REPOINT_GRACE_MS = 1_500;
/** A proxy can report that it is prepared only with its next poll. */
const PREPARING_POLL_MS = 100;

const computeTag = (text: string): string => createHash("sha256").update(text).digest("hex").slice(0, 16);

export class ProxyRouteNotifier {
  /** The term in which this member is writable, and since when. */
  private opened: { readonly term: number; readonly at: number } | undefined;
  private servedAt = -Infinity;
  private readonly waiting = new Set<(route: AgentRoute) => void>();
  private last: { readonly text: string; readonly tag: string } | undefined;

  constructor(private readonly options: ProxyRouteNotifierOptions) {}

  /** Call this whenever the member's state may have changed. It is cheap while no proxy is polling. */
  follow(): void {
    const leads = this.options.topology.canCommit();
    const { epoch: term } = this.options.topology.member();
    if (!leads) this.opened = undefined;
    else if (this.opened?.term !== term) this.opened = { term, at: this.options.now() };
    if (this.waiting.size === 0) return;
    const route = this.buildRoute();
    for (const notify of this.waiting) notify(route);
  }

  /**
   * Resolves as soon as the route's tag differs from `after`, or after `holdMs` to show that the agent is
   * alive.
   */
  async poll(
    after: string | undefined,
    {
      holder,
      isPreparing,
      holdMs = isPreparing ? PREPARING_POLL_MS : ROUTE_LONG_POLL_MS,
    }: RoutePollOptions = {},
  ): Promise<AgentRoute> {
    const { holders } = this.options;
    if (holder === undefined || !holders) return this.waitForChange(after, holdMs);
    holders.recordPoll(holder, after, isPreparing);
    const route = await this.waitForChange(after, holdMs);
    holders.recordResponse(holder, route);
    return route;
  }

  private waitForChange(after: string | undefined, holdMs: number): Promise<AgentRoute> {
    const first = this.buildRoute();
    if (first.tag !== after) return Promise.resolve(first);
    return new Promise((resolve) => {
      const end = (route: AgentRoute): void => {
        clearTimeout(timer);
        this.waiting.delete(notify);
        resolve(route);
      };
      const notify = (route: AgentRoute): void => void (route.tag !== after && end(route));
      const timer = setTimeout(() => end(this.buildRoute()), holdMs);
      this.waiting.add(notify);
    });
  }

  private buildRoute(): AgentRoute {
    const { topology, self, others, plansSwitchover } = this.options;
    const { clusterId, formerClusterIds, epoch: term, isEnding, handsOver } = topology.member();
    const leads = topology.canCommit();
    // While the replicas repoint, proxies keep their previous list.
    const readers = leads && handsOver !== true ? this.readers() : undefined;
    const draining = readers ? this.listDrainingReaders() : [];
    const intent = this.options.intent();
    const poolSize = intent && computeProxyPoolSize(intent);
    const fields = {
      instance: self.instance,
      clusterId,
      formerClusterIds,
      term,
      leads,
      serves: !isEnding && this.servesReads(),
      ip: self.ip,
      ...(readers && { readers }),
      ...(draining.length > 0 && { draining }),
      ...(plansSwitchover?.() === true && { plansSwitchover: true }),
      ...(poolSize !== undefined && { poolSize }),
      others: [...others()].sort(),
    };
    const text = JSON.stringify(fields);
    if (this.last?.text !== text) this.last = { text, tag: computeTag(text) };
    return { tag: this.last.tag, ...fields };
  }

  private servesReads(): boolean {
    const { serves, acceptsReaders, now } = this.options;
    if (!serves()) return now() - this.servedAt < REPOINT_GRACE_MS && acceptsReaders?.() === true;
    this.servedAt = now();
    return true;
  }

  private listDrainingReaders(): BackendAddress[] {
    const stopped = this.options.topology.readers().filter(({ serving, ip }) => !serving && ip !== "");
    return stopped.map(({ instance, ip }) => ({ instance, ip }));
  }

  /** Returns the members behind `<cluster>-replicas`. */
  private readers(): AgentRoute["readers"] {
    const { intent, self, topology, now } = this.options;
    const policy = intent();
    if (!policy || !this.opened || now() - this.opened.at < SETTLE_MS) return undefined;
    const { maxLagMs, usePrimary, members } = policy;
    const wanted = members.map(({ name }) => name);
    const input = { readers: topology.readers(), self, maxLagMs, usePrimary, wanted };
    return selectReplicaEndpoints(input).map(({ instance, ip }) => ({ instance, ip }));
  }
}

/** Wraps `publications` so that proxies are notified before the slices are updated. */
export const withProxyNotifications = (
  publications: TopologyPublisher,
  proxies: ProxyRouteNotifier,
): TopologyPublisher => ({
  publishPrimary: (epoch) => publications.publishPrimary(epoch),
  publishAhead: (epoch) => publications.publishAhead(epoch),
  announce: (event) => publications.announce(event),
  busyMs: () => publications.busyMs(),
  follow() {
    proxies.follow();
    publications.follow();
  },
});
