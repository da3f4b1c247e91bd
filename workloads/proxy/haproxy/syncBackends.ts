/**
 * Keeps HAProxy's servers in the desired state. Their state is read after each change and periodically,
 * because a restarted HAProxy has no servers.
 */
import { setTimeout as sleep } from "node:timers/promises";
import type { HaproxySidecarConfig } from "../../../api/wire/proxy";
import type { DesiredBackends } from "../routingState";
import { planHaproxyCommands, parseHaproxyServers, type HaproxyServer } from "./servers";
import { sendHaproxyCommands } from "./socket";

const RESYNC_INTERVAL_MS = 1_000;
/** Applies while HAProxy is starting, and after it rejects a command. */
const RETRY_DELAY_MS = 100;

export interface HaproxySyncDependencies {
  readonly config: Pick<HaproxySidecarConfig, "run" | "mysqlPort" | "check">;
  readonly log: (message: string, fields?: object) => void;
}

export class HaproxyBackendSync {
  /** HAProxy's current servers, or undefined if they must be read again. */
  private observedServers: readonly HaproxyServer[] | undefined;
  private desiredBackends: DesiredBackends | undefined;
  private isSyncing = false;
  private isResponding = false;

  constructor(private readonly dependencies: HaproxySyncDependencies) {
    setInterval(() => this.resync(), RESYNC_INTERVAL_MS).unref();
    this.resync();
  }

  /** Discards the cached state, because HAProxy may have restarted. */
  resync(): void {
    this.observedServers = undefined;
    this.startSync();
  }

  /** Returns true if the last request to HAProxy succeeded. */
  isUp(): boolean {
    return this.isResponding;
  }

  /** Returns immediately and applies the change in the background. */
  setBackends(desired: DesiredBackends): void {
    this.desiredBackends = desired;
    this.startSync();
  }

  private startSync(): void {
    if (this.isSyncing) return;
    this.isSyncing = true;
    void this.converge().finally(() => (this.isSyncing = false));
  }

  private async converge(): Promise<void> {
    for (let isDone = false; !isDone;) {
      try {
        isDone = await this.step();
        this.isResponding = true;
      } catch {
        this.observedServers = undefined;
        this.isResponding = false;
        await sleep(RETRY_DELAY_MS);
      }
    }
  }

  /** @returns true if HAProxy is in the desired state */
  private async step(): Promise<boolean> {
    const { config, log } = this.dependencies;
    const observed =
      this.observedServers ??
      parseHaproxyServers(await sendHaproxyCommands(config.run, ["show servers state"]));
    this.observedServers = observed;
    const { desiredBackends: desired } = this;
    const commands = desired === undefined ? [] : planHaproxyCommands({ observed, desired, config });
    if (commands.length === 0) return true;
    const answer = await sendHaproxyCommands(config.run, commands);
    this.observedServers = undefined;
    log("updated HAProxy's servers", { commands, answer: answer.split("\n").filter((line) => line !== "") });
    // Without a delay, a rejected command would be retried in a tight loop.
    if (/no such|can't|unable|must|require|invalid|unknown/i.test(answer)) await sleep(RETRY_DELAY_MS);
    return false;
  }
}
