/** Manages the agent child process, and restarts it with backoff when it exits. mysqld is not affected. */
import { spawn, type ChildProcess } from "node:child_process";
import { renameSync, rmSync } from "node:fs";
import { FIRST, onAgentExit, type BackOff } from "./backoff";
import {
  bundleToRun,
  CONNECT_LIMIT_MS,
  onEnd,
  onlyProven,
  onProven,
  onStart,
  onTrial,
  PROVEN_MS,
  type Bundles,
} from "./bundles";
import type { AgentCommand } from "./options";
import { passOn, printerOf } from "./output";
import type { Printed } from "./printed";
import { nextBundle } from "./protocol";

export class AgentProcess {
  private child: ChildProcess | undefined;
  private backOff: BackOff = FIRST;
  private timer: NodeJS.Timeout | undefined;
  /** Times a canary bundle: first the deadline to connect, then the period before its promotion. */
  private trialTimer: NodeJS.Timeout | undefined;
  private ending = false;
  private bundles: Bundles | undefined;

  constructor(
    private readonly command: AgentCommand & { readonly printed: Printed },
    private readonly env: Readonly<Record<string, string>>,
    private readonly onEnd: () => void,
    private readonly log: (text: string) => void,
  ) {
    if (command.bundle === undefined) return;
    this.bundles = onlyProven(command.bundle);
    rmSync(nextBundle(command.bundle), { force: true }); // A previous supervisor may have left a canary.
  }

  get runs(): boolean {
    return this.child !== undefined;
  }

  /** Why the last bundle that was sent is not in use. */
  get refused(): string | undefined {
    return this.bundles?.refused;
  }

  start(): void {
    this.timer = undefined;
    const [program = "", ...args] = this.command.words;
    this.bundles = this.bundles && onStart(this.bundles);
    const bundle = this.bundles === undefined ? [] : [bundleToRun(this.bundles)];
    const startedAt = performance.now();
    const child = spawn(program, [...args, ...bundle], {
      // A glibc arena for each of V8's threads would cost 4 MB.
      env: { MALLOC_ARENA_MAX: "1", ...process.env, ...this.env },
      stdio: ["ignore", "pipe", "pipe"],
    });
    this.child = child;
    const { printed } = this.command;
    passOn(child.stdout, printerOf(printed, "agent", process.stdout));
    passOn(child.stderr, printerOf(printed, "agent", process.stderr));
    const ended = (how: string): void => {
      if (this.child !== child) return;
      this.child = undefined;
      this.log(`agent ${child.pid ?? "?"} exited: ${how}`);
      this.tried(how);
      this.onEnd();
      if (!this.ending) this.restart(performance.now() - startedAt);
    };
    child.once("error", (error) => ended(error.message));
    child.once("exit", (code, signal) => ended(signal ?? `code ${code}`));
    this.log(`agent started, pid ${child.pid ?? "?"}`);
    if (this.bundles?.trial !== undefined) this.watchTrial(CONNECT_LIMIT_MS, () => child.kill("SIGKILL"));
  }

  /** Starts the next agent from this bundle. @throws Error if the agent does not run from a bundle */
  tryBundle(path: string): void {
    if (this.bundles === undefined)
      throw new Error("the agent cannot be updated in place because it does not run from a bundle");
    this.bundles = onTrial(this.bundles, path);
    this.backOff = FIRST;
    this.log(`agent update: the next start will try ${path}`);
  }

  connected(): void {
    if (this.bundles?.trial !== undefined && this.trialTimer !== undefined)
      this.watchTrial(PROVEN_MS, () => this.prove());
  }

  private watchTrial(ms: number, then: () => void): void {
    clearTimeout(this.trialTimer);
    this.trialTimer = setTimeout(then, ms);
  }

  private prove(): void {
    this.trialTimer = undefined;
    const { bundles } = this;
    if (bundles?.trial === undefined) return;
    try {
      renameSync(bundles.trial, bundles.proven);
      this.bundles = onProven(bundles);
      this.log(`agent update: ${bundles.trial} is stable and has replaced ${bundles.proven}`);
    } catch (error) {
      this.log(
        `agent update: ${bundles.trial} is stable, but failed to replace ${bundles.proven}: ${String(error)}`,
      );
    }
  }

  private tried(how: string): void {
    clearTimeout(this.trialTimer);
    this.trialTimer = undefined;
    const before = this.bundles;
    if (before === undefined) return;
    this.bundles = onEnd(before, how);
    if (before.trial === undefined || this.bundles.trial !== undefined) return;
    this.backOff = FIRST;
    rmSync(before.trial, { force: true });
    this.log(`agent update: rolled back to ${before.proven}: ${this.bundles.refused}`);
  }

  private restart(livedMs: number): void {
    const { waitMs, next } = onAgentExit(this.backOff, livedMs);
    this.backOff = next;
    this.timer = setTimeout(() => this.start(), waitMs);
  }

  /** Restarts the agent so that it loads a new bundle. mysqld keeps serving. */
  renew(): void {
    this.child?.kill("SIGTERM");
  }

  /**
   * Makes the agent's next exit final. If it is waiting for a restart, it is started once more to handle the
   * shutdown.
   */
  lastRun(): void {
    if (this.timer !== undefined) {
      clearTimeout(this.timer);
      this.start();
    }
    this.ending = true;
  }

  kill(): void {
    this.ending = true;
    this.child?.kill("SIGKILL");
  }
}
