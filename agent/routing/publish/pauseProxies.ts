/**
 * Tracks the proxies that can pause their clients while there is no writable primary. They are notified
 * before a switchover, and mysqld stops accepting writes only once they have paused, so their clients see no
 * errors. A proxy confirms that it has applied a route by sending the route's tag with its next poll.
 */
import { ROUTE_LONG_POLL_MS, type AgentRoute } from "../../../api/wire/route";

/** A proxy that has not polled for this long is forgotten. */
const PROXY_EXPIRY_MS = 2 * ROUTE_LONG_POLL_MS;
/** Bounds memory, because the endpoint is unauthenticated. */
const MAX_PROXIES = 100;

interface ProxyState {
  /** Time of the last poll, in monotonic milliseconds. */
  readonly polledAt: number;
  readonly lastSentRoute?: Pick<AgentRoute, "tag" | "leads" | "plansSwitchover">;
  readonly maySendWrites: boolean;
  /** True if the proxy knows of the planned switchover and needs no more time. */
  readonly isPrepared: boolean;
}

export class ProxyPauseTracker {
  private readonly proxies = new Map<string, ProxyState>();
  private readonly waiters = new Set<() => void>();

  /** `now` returns monotonic milliseconds. */
  constructor(private readonly now: () => number) {}

  recordPoll(name: string, after: string | undefined, isPreparing = false): void {
    this.removeExpired();
    if (!this.proxies.has(name) && this.proxies.size >= MAX_PROXIES) return;
    const { lastSentRoute, maySendWrites = true } = this.proxies.get(name) ?? {};
    const hasApplied = lastSentRoute !== undefined && lastSentRoute.tag === after;
    this.proxies.set(name, {
      polledAt: this.now(),
      maySendWrites: hasApplied ? lastSentRoute.leads : maySendWrites,
      isPrepared: hasApplied && lastSentRoute.plansSwitchover === true && !isPreparing,
      ...(lastSentRoute && { lastSentRoute }),
    });
    for (const check of this.waiters) check();
  }

  recordResponse(name: string, { tag, leads, plansSwitchover }: AgentRoute): void {
    const proxy = this.proxies.get(name);
    if (proxy) this.proxies.set(name, { ...proxy, lastSentRoute: { tag, leads, plansSwitchover } });
  }

  arePrepared(): boolean {
    this.removeExpired();
    return [...this.proxies.values()].every(({ isPrepared }) => isPrepared);
  }

  private removeExpired(): void {
    for (const [name, { polledAt }] of this.proxies)
      if (polledAt < this.now() - PROXY_EXPIRY_MS) this.proxies.delete(name);
  }

  /** Returns false if there are no proxies that can pause their clients. */
  async waitUntilPaused(limitMs: number): Promise<boolean> {
    this.removeExpired();
    if (this.proxies.size === 0) return false;
    await new Promise<void>((resolve) => {
      const end = (): void => {
        clearTimeout(timer);
        this.waiters.delete(check);
        resolve();
      };
      const check = (): void => {
        if ([...this.proxies.values()].every(({ maySendWrites }) => !maySendWrites)) end();
      };
      const timer = setTimeout(end, limitMs);
      this.waiters.add(check);
      check();
    });
    return true;
  }
}
