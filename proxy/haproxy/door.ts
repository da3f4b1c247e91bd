/**
 * Keeps HAProxy's servers in the desired state. Their state is read after each change and periodically,
 * because a restarted HAProxy has no servers.
 */
import { setTimeout as sleep } from "node:timers/promises";
import type { HaproxyGuide } from "../../api/wire/proxy";
import type { Wanted } from "../known";
import { commandsFor, serversIn, type Server } from "./servers";
import { order } from "./socket";

const LOOK_MS = 1_000;
/** Applies while HAProxy is starting, and after it rejects a command. */
const AGAIN_MS = 100;

export interface DoorPorts {
  readonly config: Pick<HaproxyGuide, "run" | "mysqlPort" | "check">;
  readonly log: (message: string, about?: object) => void;
}

export class Door {
  /** HAProxy's current servers, or undefined if they must be read again. */
  private found: readonly Server[] | undefined;
  private wanted: Wanted | undefined;
  private working = false;
  private answered = false;

  constructor(private readonly ports: DoorPorts) {
    setInterval(() => this.look(), LOOK_MS).unref();
    this.look();
  }

  /** Discards the cached state, because HAProxy may have restarted. */
  look(): void {
    this.found = undefined;
    this.work();
  }

  /** Returns true if the last request to HAProxy succeeded. */
  isUp(): boolean {
    return this.answered;
  }

  /** Returns immediately and applies the change in the background. */
  set(wanted: Wanted): void {
    this.wanted = wanted;
    this.work();
  }

  private work(): void {
    if (this.working) return;
    this.working = true;
    void this.settle().finally(() => (this.working = false));
  }

  private async settle(): Promise<void> {
    for (let isDone = false; !isDone;) {
      try {
        isDone = await this.step();
        this.answered = true;
      } catch {
        this.found = undefined;
        this.answered = false;
        await sleep(AGAIN_MS);
      }
    }
  }

  /** @returns true if HAProxy is in the desired state */
  private async step(): Promise<boolean> {
    const { config, log } = this.ports;
    const found = this.found ?? serversIn(await order(config.run, ["show servers state"]));
    this.found = found;
    const { wanted } = this;
    const commands = wanted === undefined ? [] : commandsFor({ found, wanted, config });
    if (commands.length === 0) return true;
    const answer = await order(config.run, commands);
    this.found = undefined;
    log("updated HAProxy's servers", { commands, answer: answer.split("\n").filter((line) => line !== "") });
    // Without a delay, a rejected command would be retried in a tight loop.
    if (/no such|can't|unable|must|require|invalid|unknown/i.test(answer)) await sleep(AGAIN_MS);
    return false;
  }
}
