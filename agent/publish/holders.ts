/**
 * Tracks the proxies that can pause their clients while there is no writable primary. They are notified
 * before a switchover, and mysqld stops accepting writes only once they have paused, so their clients see no
 * errors. A proxy confirms that it has applied a route by sending the route's tag with its next poll.
 */
import type { Route } from "../../api/wire/route";
import { ROUTE_HOLD_MS } from "../../api/wire/route";

/** A proxy that has not polled for this long is forgotten. */
const GONE_MS = 2 * ROUTE_HOLD_MS;
/** Bounds memory, because the endpoint is unauthenticated. */
const HOLDERS_MAX = 100;

interface Holder {
  /** Time of the last poll, in monotonic milliseconds. */
  readonly askedAt: number;
  /** The last route sent to the proxy. */
  readonly told?: Pick<Route, "tag" | "leads">;
  /** True if the proxy may still be sending writes to this member. */
  readonly isOpen: boolean;
}

export class Holders {
  private readonly known = new Map<string, Holder>();
  private readonly waiting = new Set<() => void>();

  /** `now` returns monotonic milliseconds. */
  constructor(private readonly now: () => number) {}

  asked(name: string, after: string | undefined): void {
    this.forget();
    if (!this.known.has(name) && this.known.size >= HOLDERS_MAX) return;
    const { told, isOpen = true } = this.known.get(name) ?? {};
    const hasDone = told !== undefined && told.tag === after;
    this.known.set(name, {
      askedAt: this.now(),
      isOpen: hasDone ? told.leads : isOpen,
      ...(told && { told }),
    });
    for (const look of this.waiting) look();
  }

  answered(name: string, { tag, leads }: Route): void {
    const holder = this.known.get(name);
    if (holder) this.known.set(name, { ...holder, told: { tag, leads } });
  }

  private forget(): void {
    for (const [name, { askedAt }] of this.known) if (askedAt < this.now() - GONE_MS) this.known.delete(name);
  }

  /**
   * Waits up to `limitMs` for all proxies to pause their clients. Returns false if there are no such proxies.
   */
  async hold(limitMs: number): Promise<boolean> {
    this.forget();
    if (this.known.size === 0) return false;
    await new Promise<void>((resolve) => {
      const end = (): void => {
        clearTimeout(timer);
        this.waiting.delete(look);
        resolve();
      };
      const look = (): void => {
        if ([...this.known.values()].every(({ isOpen }) => !isOpen)) end();
      };
      const timer = setTimeout(end, limitMs);
      this.waiting.add(look);
      look();
    });
    return true;
  }
}
