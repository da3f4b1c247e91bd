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
  private restartTimer: NodeJS.Timeout | undefined;
  /** Times a canary bundle: first the deadline to connect, then the period before its promotion. */
  private canaryTimer: NodeJS.Timeout | undefined;
  private isShuttingDown = false;
  private bundles: AgentBundleState | undefined;

  constructor(
    private readonly command: AgentCommand & { readonly logFormatter: PodLogFormatter },
    private readonly env: Readonly<Record<string, string>>,
    private readonly onExit: () => void,
    private readonly log: (text: string) => void,
  ) {
    if (command.bundle === undefined) return;
    this.bundles = createStableBundleState(command.bundle);
    rmSync(getCanaryBundlePath(command.bundle), { force: true }); // A previous supervisor may have left a canary.
  }

  get isRunning(): boolean {
    return this.child !== undefined;
  }

  get rejectionReason(): string | undefined {
    return this.bundles?.rejectionReason;
  }

  start(): void {
    this.restartTimer = undefined;
    const [program = "", ...args] = this.command.args;
    this.bundles = this.bundles && recordAgentStart(this.bundles);
    const bundle = this.bundles === undefined ? [] : [selectBundleToRun(this.bundles)];
    const startedAt = performance.now();
    const child = spawn(program, [...args, ...bundle], {
      // A glibc arena for each of V8's threads would cost 4 MB.
      env: { MALLOC_ARENA_MAX: "1", ...process.env, ...this.env },
      stdio: ["ignore", "pipe", "pipe"],
    });
    this.child = child;
    const { logFormatter } = this.command;
    forwardOutputLines(child.stdout, createPodLogPrinter(logFormatter, "agent", process.stdout));
    forwardOutputLines(child.stderr, createPodLogPrinter(logFormatter, "agent", process.stderr));
    const handleExit = (exitStatus: string): void => {
      if (this.child !== child) return;
      this.child = undefined;
      this.log(`agent ${child.pid ?? "?"} exited: ${exitStatus}`);
      this.recordExit(exitStatus);
      this.onExit();
      if (!this.isShuttingDown) this.restart(performance.now() - startedAt);
    };
    child.once("error", (error) => handleExit(error.message));
    child.once("exit", (code, signal) => handleExit(signal ?? `code ${code}`));
    this.log(`agent started, pid ${child.pid ?? "?"}`);
    if (this.bundles?.canaryPath !== undefined)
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
    if (this.bundles?.canaryPath !== undefined && this.canaryTimer !== undefined)
      this.setCanaryTimer(CANARY_STABLE_AFTER_MS, () => this.promoteCanary());
  }

  private setCanaryTimer(ms: number, callback: () => void): void {
    clearTimeout(this.canaryTimer);
    this.canaryTimer = setTimeout(callback, ms);
  }

  private promoteCanary(): void {
    this.canaryTimer = undefined;
    const { bundles } = this;
    if (bundles?.canaryPath === undefined) return;
    try {
      renameSync(bundles.canaryPath, bundles.stablePath);
      this.bundles = promoteCanaryBundle(bundles);
      this.log(`agent update: ${bundles.canaryPath} is stable and has replaced ${bundles.stablePath}`);
    } catch (error) {
      this.log(
        `agent update: ${bundles.canaryPath} is stable, but failed to replace ${bundles.stablePath}: ${String(error)}`,
      );
    }
  }

  private recordExit(exitStatus: string): void {
    clearTimeout(this.canaryTimer);
    this.canaryTimer = undefined;
    const before = this.bundles;
    if (before === undefined) return;
    this.bundles = recordAgentExit(before, exitStatus);
    if (before.canaryPath === undefined || this.bundles.canaryPath !== undefined) return;
    this.backOff = INITIAL_AGENT_RESTART_BACKOFF;
    rmSync(before.canaryPath, { force: true });
    this.log(`agent update: rolled back to ${before.stablePath}: ${this.bundles.rejectionReason}`);
  }

  private restart(livedMs: number): void {
    const { waitMs, next } = planAgentRestart(this.backOff, livedMs);
    this.backOff = next;
    this.restartTimer = setTimeout(() => this.start(), waitMs);
  }

  /** Restarts the agent so that it loads a new bundle. mysqld keeps serving. */
  restartWithNewBundle(): void {
    this.child?.kill("SIGTERM");
  }

  /**
   * Makes the agent's next exit final. If it is waiting for a restart, it is started once more to handle the
   * shutdown.
   */
  disableRestarts(): void {
    if (this.restartTimer !== undefined) {
      clearTimeout(this.restartTimer);
      this.start();
    }
    this.isShuttingDown = true;
  }

  kill(): void {
    this.isShuttingDown = true;
    this.child?.kill("SIGKILL");
  }
}
