/**
 * Manages the single mysqld child process: reports its exit immediately, and suspends or kills it when its lease expires.
 */
import { spawn, type ChildProcess } from "node:child_process";
import type { EventEmitter } from "node:events";
import { rmSync } from "node:fs";
import { setPriority } from "node:os";
import type { Readable } from "node:stream";
import type { MysqldCrashRecorder } from "./crashReason";
import { forwardOutputLines, createPodLogPrinter } from "./output";
import type { PodLogFormatter } from "./logFormat";
import { isProcessDying } from "./earlyExitDetection";
import type { SupervisorOptions } from "./options";
import {
  MYSQLD_RESTART_EXIT_CODE,
  type MysqldExit,
  type MysqldRunKind,
  type StartMysqldRequest,
  type SupervisorState,
} from "./protocol";
import { suspendProcess, type ProcessSuspension } from "./suspension";
import {
  DISARMED_WATCHDOG,
  evaluateLease,
  armWatchdog,
  extendWatchdogLease,
  type LeaseWatchdog,
} from "./watchdog";

/**
 * mysqld yields to the agent when the container is short of CPU. A heartbeat queued behind a hundred server
 * threads would lose the lease and cause a needless failover. CPU shares decide between containers, so mysqld
 * loses nothing to other pods.
 */
const MYSQLD_NICE = { inContainer: 15, onHost: 5 } as const;

/**
 * How often an armed mysqld is checked for an exit. With a memory holder the exit is reported immediately
 * anyway, unless the kernel killed both processes or refused to create the holder.
 */
const EXIT_POLL_MS = { held: 100, alone: 10 } as const;
/** How long a dead mysqld may take to free its memory, which takes about 0.2 s per GB. */
const EXIT_TIMEOUT_MS = 60_000;

/** The first messages usually name the cause; the rest are consequences. */
const MAX_ERROR_LINES = 10;
const ERROR_LINE = /\[ERROR\]|Assertion failure|got signal/;

/** Each mysqld with a holder leaves a zombie of a few KB. A crash loop must not fill the process table. */
const MAX_HOLDERS = 100;

/**
 * mysqld and its holder keep file descriptor 3 (`held`) open until both have exited. Nothing is written to
 * it.
 */
type Pipes = readonly [null, stdout: Readable, stderr: Readable, held: Readable];

interface RunningMysqld {
  readonly child: ChildProcess;
  /** Resolves when the process has been reaped and its memory is free. */
  readonly fullyExited: Promise<void>;
  readonly pid: number;
  readonly kind: MysqldRunKind;
  isExitRequested: boolean;
  isKilledByWatchdog: boolean;
  suspension?: ProcessSuspension;
}

export class MysqldChildProcess {
  private running: RunningMysqld | undefined;
  private lastExit: MysqldExit | undefined;
  private watchdog: LeaseWatchdog = DISARMED_WATCHDOG;
  private leaseTimer: NodeJS.Timeout | undefined;
  private exitPollTimer: NodeJS.Timeout | undefined;
  /** Processes that can no longer do anything but are not reaped yet, or still hold memory. */
  private readonly exitingProcesses = new Set<Promise<void>>();
  private memoryHolderCount = 0;
  private loggedErrors: readonly string[] = [];

  constructor(
    private readonly options: Pick<SupervisorOptions, "watchdogGraceMs"> & {
      /** The path of the memory holder library (holder.c). If it is undefined, mysqld gets no holder. */
      readonly memoryHolderPath?: string;
      readonly logFormatter: PodLogFormatter;
      readonly crashRecorder: MysqldCrashRecorder;
    },
    private readonly onExit: (exit: MysqldExit) => void,
    /** Called when a mysqld that was reported dead has released all its resources. */
    private readonly onFullyExited: () => void,
    private readonly log: (text: string) => void,
  ) {}

  get state(): Omit<SupervisorState, "shuttingDown" | "rssBytes" | "lastEnd"> {
    return {
      pid: this.running?.pid,
      kind: this.running?.kind,
      armed: this.watchdog.armed,
      lastExit: this.lastExit,
      complaints: this.loggedErrors,
    };
  }

  /** Whether a mysqld process exists, even a dying one. */
  get isPresent(): boolean {
    return this.running !== undefined || this.exitingProcesses.size > 0;
  }

  /** Resolves when no dead mysqld holds file locks or memory any longer. @throws Error after 60 s */
  async waitUntilExited(): Promise<void> {
    if (this.exitingProcesses.size === 0) return;
    let timer: NodeJS.Timeout | undefined;
    const timeout = new Promise<never>((_, reject) => {
      const reason = `the previous mysqld process has not finished exiting after ${EXIT_TIMEOUT_MS / 1000} s; check whether its volume is unresponsive`;
      timer = setTimeout(() => reject(new Error(reason)), EXIT_TIMEOUT_MS);
    });
    await Promise.race([Promise.all(this.exitingProcesses), timeout]).finally(() => clearTimeout(timer));
  }

  /**
   * Starts mysqld once the previous process has fully exited. The requesting agent may be replaced during
   * that wait.
   * @throws Error if the agent was replaced, or if mysqld is already running or cannot be executed
   */
  async start(request: StartMysqldRequest, isCurrent: () => boolean): Promise<void> {
    await this.waitUntilExited();
    if (!isCurrent()) throw new Error("the agent that requested the start of mysqld has disconnected");
    if (this.running !== undefined) throw new Error(`mysqld is already running (pid ${this.running.pid})`);
    for (const file of request.remove) rmSync(file, { force: true });
    const child = spawn(request.command, request.args, {
      // With MYSQLD_PARENT_PID, CLONE and RESTART make mysqld exit with code 16 instead of failing (mysql.md,
      // Clone).
      env: {
        ...process.env,
        ...request.env,
        ...this.buildPreloadEnv(request),
        MYSQLD_PARENT_PID: String(process.pid),
      },
      stdio: ["ignore", "pipe", "pipe", "pipe"],
    });
    const [, stdout, stderr, held] = child.stdio as unknown as Pipes;
    const fullyExited = waitForFullExit(child, held);
    const { pid } = child;
    if (pid !== undefined) {
      // Record the process synchronously. Other requests that waited for the same exit run next, and must not
      // start a second mysqld that no agent can fence.
      this.running = {
        child,
        fullyExited,
        pid,
        kind: request.kind,
        isExitRequested: false,
        isKilledByWatchdog: false,
      };
      yieldToAgent(pid);
    }
    const loggedErrors: string[] = [];
    this.loggedErrors = loggedErrors;
    const { logFormatter, crashRecorder } = this.options;
    if (request.kind === "serve") crashRecorder.recordStart();
    const recordError = (line: string): void => {
      if (!ERROR_LINE.test(line)) return;
      if (loggedErrors.length < MAX_ERROR_LINES) loggedErrors.push(line.slice(0, 1_000));
      if (request.kind === "serve") crashRecorder.recordError(line);
    };
    forwardOutputLines(stdout, createPodLogPrinter(logFormatter, "mysqld", process.stdout));
    forwardOutputLines(stderr, createPodLogPrinter(logFormatter, "mysqld", process.stderr), recordError);
    // Register before the next await, so that the exit of a short-lived process is not missed.
    child.once("exit", (code, signal) => this.handleExit(child, code, signal));
    await new Promise<void>((resolve, reject) => {
      child.once("error", reject);
      child.once("spawn", () => resolve());
    });
    this.log(`mysqld started, pid ${pid} (${request.kind})`);
  }

  /** Porpoise's libraries go after those that the pod's environment preloads, because some of those must be first. */
  private buildPreloadEnv({ kind, env }: StartMysqldRequest): NodeJS.ProcessEnv {
    const libraries = [process.env["LD_PRELOAD"], env["LD_PRELOAD"], this.claimMemoryHolder(kind)].filter(
      Boolean,
    );
    return libraries.length === 0 ? {} : { LD_PRELOAD: libraries.join(":") };
  }

  private claimMemoryHolder(kind: MysqldRunKind): string | undefined {
    const { memoryHolderPath } = this.options;
    if (memoryHolderPath === undefined || kind !== "serve") return undefined;
    this.memoryHolderCount += 1;
    if (this.memoryHolderCount > MAX_HOLDERS) {
      this.log(
        `mysqld has been started more than ${MAX_HOLDERS} times in this container; until the pod is restarted, clients will take longer to notice a crash`,
      );
      return undefined;
    }
    return memoryHolderPath;
  }

  /** Returns false if mysqld is not running. */
  signal(signal: NodeJS.Signals): boolean {
    if (this.running === undefined) return false;
    // The agent kills a mysqld that refuses connections. If it has already crashed, the crash must be recorded.
    this.running.isExitRequested ||= !isProcessDying(this.running.pid);
    this.running.child.kill(signal);
    return true;
  }

  /** Only a renewed lease resumes a suspended mysqld (I7). */
  renewLease(forMs: number, maxSuspendMs: number): void {
    if (forMs <= 0) return;
    this.watchdog = { ...extendWatchdogLease(this.watchdog, performance.now(), forMs), maxSuspendMs };
    if (this.running?.suspension === undefined) this.scheduleLeaseCheck();
    else this.checkLease();
  }

  /** The agent's clock decides, because a renewal that was read late seems to last longer than it does. */
  endLease(): void {
    // The agent has sent SIGSTOP, and without an armed watchdog nothing would ever resume or kill mysqld.
    if (!this.watchdog.armed) return this.killByWatchdog("its lease has expired");
    this.watchdog = { ...this.watchdog, expiresAt: Math.min(this.watchdog.expiresAt, performance.now()) };
    // A renewal that was read late may have resumed mysqld after the agent's signal, so it is sent again.
    this.checkLease();
  }

  /** A new agent never resumes leadership, so its predecessor's lease cannot be renewed. */
  forbidSuspension(): void {
    this.watchdog = { ...this.watchdog, maxSuspendMs: 0 };
    if (this.running?.suspension !== undefined) this.checkLease();
  }

  setWatchdogArmed(armed: boolean): void {
    if (!armed && this.running?.suspension !== undefined)
      this.killByWatchdog("the agent stepped down while mysqld was suspended");
    this.watchdog = armed
      ? armWatchdog(this.watchdog, performance.now(), this.options.watchdogGraceMs)
      : DISARMED_WATCHDOG;
    this.scheduleLeaseCheck();
    clearInterval(this.exitPollTimer);
    const hasMemoryHolder =
      this.options.memoryHolderPath !== undefined && this.memoryHolderCount <= MAX_HOLDERS;
    const intervalMs = hasMemoryHolder ? EXIT_POLL_MS.held : EXIT_POLL_MS.alone;
    this.exitPollTimer = armed ? setInterval(() => this.detectEarlyExit(), intervalMs) : undefined;
  }

  /**
   * Without a holder, a killed mysqld of 5 GB is reaped, and its sockets close, only after a second, because
   * the kernel frees its memory first. The failover need not wait for that. The extra SIGKILL guarantees that
   * a process reported as dead is dead.
   */
  private detectEarlyExit(): void {
    const { running } = this;
    if (running === undefined || !isProcessDying(running.pid)) return;
    const { child } = running;
    child.kill("SIGKILL");
    this.handleExit(child, null, running.isKilledByWatchdog ? "SIGKILL" : "dying");
  }

  /** The timer is reset only when it fires, so a heartbeat does not cost a timer. */
  private scheduleLeaseCheck(): void {
    const verdict = evaluateLease(this.watchdog, performance.now());
    if (!this.watchdog.armed) this.clearTimer();
    else this.checkLeaseAfter(verdict.action === "run" ? (verdict.recheckAfterMs ?? 0) : 0);
  }

  private checkLeaseAfter(ms: number): void {
    // If this process was delayed, renewals may be waiting in its socket. Node.js reads them after the timers.
    this.leaseTimer ??= setTimeout(() => setImmediate(() => this.checkLease()), ms);
  }

  private clearTimer(): void {
    clearTimeout(this.leaseTimer);
    this.leaseTimer = undefined;
  }

  private checkLease(): void {
    this.clearTimer();
    const verdict = evaluateLease(this.watchdog, performance.now());
    if (verdict.action === "kill") return this.killByWatchdog("its lease was not renewed in time");
    if (verdict.action === "suspend") this.suspend();
    else this.resume();
    if (verdict.recheckAfterMs !== undefined) this.checkLeaseAfter(verdict.recheckAfterMs);
  }

  private suspend(): void {
    const { running } = this;
    if (running === undefined || running.suspension !== undefined) return;
    running.suspension = suspendProcess(running.child, () =>
      this.killByWatchdog("it kept running after SIGSTOP"),
    );
    this.log(`watchdog: suspending mysqld ${running.pid} because its lease has expired`);
  }

  private resume(): void {
    const { running } = this;
    if (running?.suspension === undefined) return;
    const ms = running.suspension.resume();
    running.suspension = undefined;
    this.log(`watchdog: resumed mysqld ${running.pid} after ${Math.round(ms)} ms, with a renewed lease`);
  }

  private killByWatchdog(reason: string): void {
    this.watchdog = DISARMED_WATCHDOG;
    const { running } = this;
    if (running === undefined) return;
    running.suspension = running.suspension?.abandon();
    running.isKilledByWatchdog = true;
    this.log(`watchdog: killing mysqld ${running.pid} because ${reason}`);
    running.child.kill("SIGKILL");
  }

  private handleExit(child: ChildProcess, code: number | null, signal: string | null): void {
    const { running } = this;
    if (running?.child !== child) return;
    this.running = undefined;
    running.suspension?.abandon();
    const { fullyExited } = running;
    this.exitingProcesses.add(fullyExited);
    void fullyExited.then(() => {
      this.exitingProcesses.delete(fullyExited);
      this.onFullyExited();
    });
    this.setWatchdogArmed(false);
    const { pid, kind, isExitRequested, isKilledByWatchdog } = running;
    this.lastExit = { pid, kind, code, signal, wanted: isExitRequested, watchdog: isKilledByWatchdog };
    const isPlanned = isExitRequested || code === MYSQLD_RESTART_EXIT_CODE;
    if (kind === "serve")
      this.options.crashRecorder.recordExit(isPlanned ? undefined : describeExit(this.lastExit));
    this.log(`mysqld ${pid} exited: ${signal ?? `code ${code}`}${isExitRequested ? " (requested)" : ""}`);
    this.onExit(this.lastExit);
  }
}

/** Returns text that follows the word "mysqld". The supervisor cannot tell why a lease was not renewed. */
function describeExit({ code, signal, watchdog }: MysqldExit): string {
  if (watchdog)
    return "was killed because its lease as primary expired: the pod was stalled or cut off from the other members";
  return signal === "dying" ? "exited unexpectedly" : `exited unexpectedly: ${signal ?? `code ${code}`}`;
}

function yieldToAgent(pid: number): void {
  try {
    // Outside a container, as in the process tests, mysqld would also yield to unrelated processes.
    setPriority(pid, process.pid === 1 ? MYSQLD_NICE.inContainer : MYSQLD_NICE.onHost);
  } catch {
    // The pod already runs at a higher nice value and is not permitted to lower it.
  }
}

/** Resolves when the process is reaped and no process has `held` open: then its memory is free. */
async function waitForFullExit(child: ChildProcess, held: Readable): Promise<void> {
  held.resume();
  const waitForEvent = (emitter: EventEmitter, event: string): Promise<void> =>
    new Promise((resolve) => emitter.once(event, () => resolve()));
  await Promise.all([waitForEvent(child, "exit"), waitForEvent(held, "close")]);
}
