/**
 * Long-polls every agent of the cluster on its own connection, so that each routing change arrives
 * immediately (api/wire/route.ts). DNS provides the first addresses, and each agent reports those of the
 * others.
 */
import { lookup } from "node:dns/promises";
import { setTimeout as sleep } from "node:timers/promises";
import type { GuideConfig } from "../api/wire/proxy";
import type { Route } from "../api/wire/route";
import { computeBackoffMs } from "../lib/backoff";
import { askRoute } from "./ask";

/** Resolvers cache DNS answers for several seconds anyway. */
const LOOK_MS = 2_000;
/** An address is dropped when neither DNS nor an agent has listed it for this long. */
const FORGET_MS = 30_000;
const AGAIN_MS = { initialMs: 50, maxMs: 1_000 };

export interface AgentsPorts {
  readonly config: Pick<GuideConfig, "hosts" | "healthPort">;
  /** The agent is polled again only after this callback has applied the route. */
  readonly heard: (route: Route) => void | Promise<void>;
  /** The proxy's ID, if it can pause its clients. */
  readonly holder?: string;
  readonly log: (message: string, about?: object) => void;
}

export class Agents {
  /** When each address was last listed, in monotonic milliseconds. */
  private readonly named = new Map<string, number>();
  /** The last route from each address. */
  private readonly last = new Map<string, Route>();

  constructor(private readonly ports: AgentsPorts) {
    setInterval(() => void this.look(), LOOK_MS);
    void this.look();
  }

  private async look(): Promise<void> {
    const found = await Promise.all(
      this.ports.config.hosts.map((host) => lookup(host, { all: true }).catch(() => [])),
    );
    this.name(found.flat().map(({ address }) => address));
  }

  private name(addresses: readonly string[]): void {
    for (const address of addresses) {
      const isNew = !this.named.has(address);
      this.named.set(address, performance.now());
      if (isNew) void this.follow(address);
    }
  }

  private async follow(address: string): Promise<void> {
    const { config, heard, log, holder } = this.ports;
    const isKnown = (): boolean => performance.now() - (this.named.get(address) ?? 0) < FORGET_MS;
    log("watching an agent for routing changes", { address });
    for (let retries = 0; isKnown();) {
      try {
        const { last } = this;
        const route = await askRoute({ address, port: config.healthPort, last, ...(holder && { holder }) });
        retries = 0;
        this.last.set(address, route);
        this.name(route.others);
        await heard(route);
      } catch {
        // An unreachable agent does not change the routing state.
        this.last.delete(address);
        await sleep(computeBackoffMs(AGAIN_MS, retries));
        retries += 1;
      }
    }
    this.named.delete(address);
  }
}
