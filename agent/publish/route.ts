/**
 * Reports to proxies whether this member is the primary, whether it serves reads and, on the primary, which
 * other members do (api/wire/route.ts). Changes are reported immediately. This module makes no decisions.
 */
import { createHash } from "node:crypto";
import type { Intent } from "../../api/wire/intent";
import type { PublishedEndpoint } from "../../api/wire/publish";
import { ROUTE_HOLD_MS, type Route } from "../../api/wire/route";
import type { Publications } from "../topology/surroundings";
import type { Topology } from "../topology/topology";
import type { Holders } from "./holders";
import { replicasEndpoints } from "./replicas";

export interface RouteOptions {
  readonly self: PublishedEndpoint;
  readonly topology: Pick<Topology, "member" | "canCommit" | "readers">;
  readonly intent: () => Intent | undefined;
  /** True if clients may read from this member: it is replicating and within the lag limit. */
  readonly serves: () => boolean;
  /** Returns the addresses of the other agents. */
  readonly others: () => readonly string[];
  /** Monotonic ms. */
  readonly now: () => number;
  readonly holders?: Pick<Holders, "asked" | "answered">;
}

export interface Asking {
  /** The name of a proxy that can pause its clients (pauseProxies.ts). */
  readonly holder?: string | undefined;
  readonly holdMs?: number;
}

/**
 * Replicas repoint to a new leader within a second. Until then, proxies keep their previous list of readers.
 */
const SETTLE_MS = 1_000;

const tagOf = (text: string): string => createHash("sha256").update(text).digest("hex").slice(0, 16);

export class RouteTeller {
  /** The term in which this member is writable, and since when. */
  private opened: { readonly term: number; readonly at: number } | undefined;
  private readonly waiting = new Set<(route: Route) => void>();
  private last: { readonly text: string; readonly tag: string } | undefined;

  constructor(private readonly options: RouteOptions) {}

  /** Call this whenever the member's state may have changed. It is cheap while no proxy is polling. */
  follow(): void {
    const leads = this.options.topology.canCommit();
    const { epoch: term } = this.options.topology.member();
    if (!leads) this.opened = undefined;
    else if (this.opened?.term !== term) this.opened = { term, at: this.options.now() };
    if (this.waiting.size === 0) return;
    const route = this.now();
    for (const tell of this.waiting) tell(route);
  }

  /**
   * Resolves as soon as the route's tag differs from `after`, or after `holdMs` to show that the agent is
   * alive.
   */
  async answer(after: string | undefined, { holder, holdMs = ROUTE_HOLD_MS }: Asking = {}): Promise<Route> {
    const { holders } = this.options;
    if (holder === undefined || !holders) return this.next(after, holdMs);
    holders.asked(holder, after);
    const route = await this.next(after, holdMs);
    holders.answered(holder, route);
    return route;
  }

  private next(after: string | undefined, holdMs: number): Promise<Route> {
    const first = this.now();
    if (first.tag !== after) return Promise.resolve(first);
    return new Promise((resolve) => {
      const end = (route: Route): void => {
        clearTimeout(timer);
        this.waiting.delete(tell);
        resolve(route);
      };
      const tell = (route: Route): void => void (route.tag !== after && end(route));
      const timer = setTimeout(() => end(this.now()), holdMs);
      this.waiting.add(tell);
    });
  }

  private now(): Route {
    const { topology, self, serves, others } = this.options;
    const { clusterId, formerClusterIds, epoch: term, isEnding } = topology.member();
    const leads = topology.canCommit();
    const readers = leads ? this.readers() : undefined;
    const told = {
      instance: self.instance,
      clusterId,
      formerClusterIds,
      term,
      leads,
      serves: !isEnding && serves(),
      ip: self.ip,
      ...(readers && { readers }),
      others: [...others()].sort(),
    };
    const text = JSON.stringify(told);
    if (this.last?.text !== text) this.last = { text, tag: tagOf(text) };
    return { tag: this.last.tag, ...told };
  }

  /** Returns the members behind `<cluster>-replicas`. */
  private readers(): Route["readers"] {
    const { intent, self, topology, now } = this.options;
    const policy = intent();
    if (!policy || !this.opened || now() - this.opened.at < SETTLE_MS) return undefined;
    const { maxLagMs, usePrimary, members } = policy;
    const wanted = members.map(({ name }) => name);
    const input = { readers: topology.readers(), self, maxLagMs, usePrimary, wanted };
    return replicasEndpoints(input).map(({ instance, ip }) => ({ instance, ip }));
  }
}

/** Wraps `publications` so that proxies are notified before the slices are updated. */
export const tellingProxies = (publications: Publications, proxies: RouteTeller): Publications => ({
  publishPrimary: (epoch) => publications.publishPrimary(epoch),
  publishAhead: (epoch) => publications.publishAhead(epoch),
  announce: (event) => publications.announce(event),
  busyMs: () => publications.busyMs(),
  follow() {
    proxies.follow();
    publications.follow();
  },
});
