/** Manages the agent child process, and restarts it with backoff when it exits. mysqld is not affected. */
import { spawn, type ChildProcess } from "node:child_process";
import { renameSync, rmSync } from "node:fs";
import { INITIAL_AGENT_RESTART_BACKOFF, planAgentRestart, type AgentRestartBackoff } from "./backoff";
import {
  selectBundleToRun,
  CANARY_CONNECT_TIMEOUT_MS,
  recordAgentExit,
  createStableBundleState,
  promoteCanaryBundle,
  recordAgentStart,
  stageCanaryBundle,
  CANARY_STABLE_AFTER_MS,
  type AgentBundleState,
} from "./bundles";
import type { AgentCommand } from "./options";
import { forwardOutputLines, createPodLogPrinter } from "./output";
import type { PodLogFormatter } from "./logFormat";
import { getCanaryBundlePath } from "./protocol";

export class AgentChildProcess {
  private child: ChildProcess | undefined;
  private backOff: AgentRestartBackoff = INITIAL_AGENT_RESTART_BACKOFF;
  private timer: NodeJS.Timeout | undefined;
  /** Times a canary bundle: first the deadline to connect, then the period before its promotion. */
  private canaryTimer: NodeJS.Timeout | undefined;
  private isShuttingDown = false;
  private bundles: AgentBundleState | undefined;

  constructor(
    private readonly command: AgentCommand & { readonly printed: PodLogFormatter },
    private readonly env: Readonly<Record<string, string>>,
    private readonly onEnd: () => void,
    private readonly log: (text: string) => void,
  ) {
    if (command.bundle === undefined) return;
    this.bundles = createStableBundleState(command.bundle);
    rmSync(getCanaryBundlePath(command.bundle), { force: true }); // A previous supervisor may have left a canary.
  }

  get isRunning(): boolean {
    return this.child !== undefined;
  }

  /** Why the last bundle that was sent is not in use. */
  get rejectionReason(): string | undefined {
    return this.bundles?.refused;
  }

  start(): void {
    this.timer = undefined;
    const [program = "", ...args] = this.command.words;
    this.bundles = this.bundles && recordAgentStart(this.bundles);
    const bundle = this.bundles === undefined ? [] : [selectBundleToRun(this.bundles)];
    const startedAt = performance.now();
    const child = spawn(program, [...args, ...bundle], {
      // A glibc arena for each of V8's threads would cost 4 MB.
      env: { MALLOC_ARENA_MAX: "1", ...process.env, ...this.env },
      stdio: ["ignore", "pipe", "pipe"],
    });
    this.child = child;
    const { printed } = this.command;
    forwardOutputLines(child.stdout, createPodLogPrinter(printed, "agent", process.stdout));
    forwardOutputLines(child.stderr, createPodLogPrinter(printed, "agent", process.stderr));
    const handleExit = (exitStatus: string): void => {
      if (this.child !== child) return;
      this.child = undefined;
      this.log(`agent ${child.pid ?? "?"} exited: ${exitStatus}`);
      this.recordExit(exitStatus);
      this.onEnd();
      if (!this.isShuttingDown) this.restart(performance.now() - startedAt);
    };
    child.once("error", (error) => handleExit(error.message));
    child.once("exit", (code, signal) => handleExit(signal ?? `code ${code}`));
    this.log(`agent started, pid ${child.pid ?? "?"}`);
    if (this.bundles?.trial !== undefined)
      this.setCanaryTimer(CANARY_CONNECT_TIMEOUT_MS, () => child.kill("SIGKILL"));
  }

  /** Starts the next agent from this bundle. @throws Error if the agent does not run from a bundle */
  tryBundle(path: string): void {
    if (this.bundles === undefined)
      throw new Error("the agent cannot be updated in place because it does not run from a bundle");
    this.bundles = stageCanaryBundle(this.bundles, path);
    this.backOff = INITIAL_AGENT_RESTART_BACKOFF;
    this.log(`agent update: the next start will try ${path}`);
  }

  onConnected(): void {
    if (this.bundles?.trial !== undefined && this.canaryTimer !== undefined)
      this.setCanaryTimer(CANARY_STABLE_AFTER_MS, () => this.promoteCanary());
  }

  private setCanaryTimer(ms: number, then: () => void): void {
    clearTimeout(this.canaryTimer);
    this.canaryTimer = setTimeout(then, ms);
  }

  private promoteCanary(): void {
    this.canaryTimer = undefined;
    const { bundles } = this;
    if (bundles?.trial === undefined) return;
    try {
      renameSync(bundles.trial, bundles.proven);
      this.bundles = promoteCanaryBundle(bundles);
      this.log(`agent update: ${bundles.trial} is stable and has replaced ${bundles.proven}`);
    } catch (error) {
      this.log(
        `agent update: ${bundles.trial} is stable, but failed to replace ${bundles.proven}: ${String(error)}`,
      );
    }
  }

  private recordExit(exitStatus: string): void {
    clearTimeout(this.canaryTimer);
    this.canaryTimer = undefined;
    const before = this.bundles;
    if (before === undefined) return;
    this.bundles = recordAgentExit(before, exitStatus);
    if (before.trial === undefined || this.bundles.trial !== undefined) return;
    this.backOff = INITIAL_AGENT_RESTART_BACKOFF;
    rmSync(before.trial, { force: true });
    this.log(`agent update: rolled back to ${before.proven}: ${this.bundles.refused}`);
  }

  private restart(livedMs: number): void {
    const { waitMs, next } = planAgentRestart(this.backOff, livedMs);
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
  disableRestarts(): void {
    if (this.timer !== undefined) {
      clearTimeout(this.timer);
      this.start();
    }
    this.isShuttingDown = true;
  }

  kill(): void {
    this.isShuttingDown = true;
    this.child?.kill("SIGKILL");
  }
}
