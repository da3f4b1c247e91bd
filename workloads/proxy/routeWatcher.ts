/**
 * Long-polls every agent of the cluster on its own connection, so that each routing change arrives
 * immediately (api/wire/route.ts). DNS provides the first addresses, and each agent reports those of the
 * others.
 */
import { lookup } from "node:dns/promises";
import { setTimeout as sleep } from "node:timers/promises";
import type { ProxySidecarConfig } from "../../api/wire/proxy";
import type { AgentRoute } from "../../api/wire/route";
import { computeBackoffMs } from "../../utils/backoff";
import { pollAgentRoute } from "./routeClient";

/** Resolvers cache DNS answers for several seconds anyway. */
const DNS_REFRESH_MS = 2_000;
/** An address is dropped when neither DNS nor an agent has listed it for this long. */
const FORGET_MS = 30_000;
const RETRY_BACKOFF = { initialMs: 50, maxMs: 1_000 };

export interface RouteWatcherDependencies {
  readonly config: Pick<ProxySidecarConfig, "hosts" | "healthPort">;
  /** The agent is polled again only after this callback has applied the route. */
  readonly onRoute: (route: AgentRoute) => void | Promise<void>;
  /** The proxy's ID, if it can pause its clients. */
  readonly proxyId?: string;
  readonly isPreparingSwitchover?: () => boolean;
  readonly log: (message: string, about?: object) => void;
}

export class AgentRouteWatcher {
  /** When each address was last listed, in monotonic milliseconds. */
  private readonly lastListedAt = new Map<string, number>();
  /** The last route from each address. */
  private readonly lastRoutes = new Map<string, AgentRoute>();

  constructor(private readonly dependencies: RouteWatcherDependencies) {
    setInterval(() => void this.resolveHosts(), DNS_REFRESH_MS);
    void this.resolveHosts();
  }

  private async resolveHosts(): Promise<void> {
    const found = await Promise.all(
      this.dependencies.config.hosts.map((host) => lookup(host, { all: true }).catch(() => [])),
    );
    this.trackAddresses(found.flat().map(({ address }) => address));
  }

  private trackAddresses(addresses: readonly string[]): void {
    for (const address of addresses) {
      const isNew = !this.lastListedAt.has(address);
      this.lastListedAt.set(address, performance.now());
      if (isNew) void this.watchAgent(address);
    }
  }

  private async watchAgent(address: string): Promise<void> {
    const { config, onRoute, log, proxyId } = this.dependencies;
    const isKnown = (): boolean => performance.now() - (this.lastListedAt.get(address) ?? 0) < FORGET_MS;
    log("watching an agent for routing changes", { address });
    for (let retries = 0; isKnown();) {
      try {
        const { lastRoutes } = this;
        const route = await pollAgentRoute({
          address,
          port: config.healthPort,
          lastRoutes,
          isPreparingSwitchover:
            lastRoutes.get(address)?.plansSwitchover === true && this.dependencies.isPreparingSwitchover?.(),
          ...(proxyId && { proxyId }),
        });
        retries = 0;
        this.lastRoutes.set(address, route);
        this.trackAddresses(route.others);
        await onRoute(route);
      } catch {
        // An unreachable agent does not change the routing state.
        this.lastRoutes.delete(address);
        await sleep(computeBackoffMs(RETRY_BACKOFF, retries));
        retries += 1;
      }
    }
    this.lastListedAt.delete(address);
  }
}
