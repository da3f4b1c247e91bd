/**
 * The supervisor: PID 1 of the MySQL container, and the parent of mysqld and the agent. It imports no
 * packages and no agent code.
 *
 * Its only decision is to suspend or kill a possibly writable mysqld whose lease has not been renewed in time.
 * Node.js reaps only the children that it started, so inherited orphans remain as zombies: one per exit of
 * mysqld (holder.c), up to a limit (mysqld.ts).
 *
 * SIGTERM and SIGINT start a shutdown. SIGHUP restarts the agent to load a new bundle, while mysqld keeps
 * running.
 */
import { dirname } from "node:path";
import { AgentChildProcess } from "./agentProcess";
import { installMemoryHolderLibrary } from "./holder";
import { MysqldCrashRecorder } from "./crashReason";
import { SupervisorSocketServer } from "./socketServer";
import { MysqldChildProcess } from "./mysqld";
import { PodLogFormatter } from "./logFormat";
import { createPodLogPrinter } from "./output";
import { readSupervisorOptions, type SupervisorOptions } from "./options";
import {
  SUPERVISOR_COMMAND,
  type SupervisorResponse,
  type SupervisorRequest,
  type SupervisorState,
  type MessageToSupervisor,
} from "./protocol";

const { PORPOISE_CLUSTER: cluster, PORPOISE_INSTANCE: instance, PORPOISE_DATA: data = "/data" } = process.env;
const logFormatter = new PodLogFormatter(
  { ...(cluster !== undefined && { cluster }), ...(instance !== undefined && { instance }) },
  `${data}/agent/output.json`,
);

const crashRecorder = new MysqldCrashRecorder(`${data}/agent/last-end.json`);

const log = createPodLogPrinter(logFormatter, "supervisor", process.stderr);

const FORCED_EXIT_DELAY_MS = 5_000;

const WRITE_TIMEOUT_MS = 1_000;

class Supervisor {
  private readonly mysqld: MysqldChildProcess;
  private readonly agent: AgentChildProcess;
  private readonly socketServer: SupervisorSocketServer;
  private shutdownDeadline: number | undefined;

  constructor(private readonly options: SupervisorOptions) {
    const memoryHolderPath = options.usesMemoryHolder
      ? installMemoryHolderLibrary(dirname(options.socket))
      : undefined;
    this.mysqld = new MysqldChildProcess(
      { ...options, memoryHolderPath, logFormatter, crashRecorder },
      (exit) => {
        this.socketServer.send({ notice: "exit", exit });
        this.exitIfShutdownComplete();
      },
      () => this.exitIfShutdownComplete(),
      log,
    );
    this.socketServer = new SupervisorSocketServer(
      options.socket,
      (message, isCurrent) => void this.onMessage(message, isCurrent),
      () => {
        this.agent.onConnected();
        this.notifyShutdown();
      },
    );
    const { bundle } = options.agent;
    const env = {
      PORPOISE_SUPERVISOR_SOCKET: options.socket,
      ...(bundle !== undefined && { PORPOISE_AGENT_BUNDLE: bundle }),
    };
    this.agent = new AgentChildProcess(
      { ...options.agent, logFormatter },
      env,
      () => this.onAgentExit(),
      log,
    );
    // During a node shutdown the readers of these streams may exit first. The supervisor must still stop
    // mysqld.
    for (const stream of [process.stdout, process.stderr]) stream.on("error", () => undefined);
    process.on("SIGTERM", () => this.shutdown());
    process.on("SIGINT", () => this.shutdown());
    process.on("SIGHUP", () => this.agent.restartWithNewBundle());
    this.socketServer.onListening(() => this.agent.start());
  }

  private async onMessage(message: MessageToSupervisor, isCurrent: () => boolean): Promise<void> {
    if (message.do === SUPERVISOR_COMMAND.renewLease)
      return this.mysqld.renewLease(message.forMs, message.suspendMs);
    if (message.do === "suspend") return this.mysqld.endLease();
    const { id } = message;
    const response = await this.execute(message, isCurrent).then(
      (): SupervisorResponse => ({ id, ok: true, state: this.state() }),
      (error: unknown): SupervisorResponse => ({
        id,
        ok: false,
        error: error instanceof Error ? error.message : String(error),
      }),
    );
    // A new agent restarts its request ids, and would mistake this response for one of its own.
    if (isCurrent()) this.socketServer.send(response);
  }

  private async execute(request: SupervisorRequest, isCurrent: () => boolean): Promise<void> {
    switch (request.do) {
      case "start":
        return this.mysqld.start(request, isCurrent);
      case "signal":
        if (!this.mysqld.signal(request.signal)) throw new Error("mysqld is not running");
        return;
      case "arm":
        return this.mysqld.setWatchdogArmed(request.armed);
      case SUPERVISOR_COMMAND.awaitExit:
        return this.mysqld.waitUntilExited();
      case SUPERVISOR_COMMAND.tryBundle:
        return this.agent.tryBundle(request.path);
      case SUPERVISOR_COMMAND.setLogSettings:
        return logFormatter.set(request.settings);
      case "state":
        return;
    }
  }

  private state(): SupervisorState {
    const shuttingDown = this.shutdownDeadline !== undefined;
    const refusedBundle = this.agent.rejectionReason;
    const rssBytes = process.memoryUsage.rss();
    const { lastCrash: lastEnd } = crashRecorder;
    return { ...this.mysqld.state, shuttingDown, rssBytes, refusedBundle, lastEnd };
  }

  private shutdown(): void {
    if (this.shutdownDeadline !== undefined) return;
    this.shutdownDeadline = performance.now() + this.options.shutdownLimitMs;
    log(`shutdown: waiting up to ${this.options.shutdownLimitMs / 1_000} s for the agent to stop mysqld`);
    this.agent.disableRestarts();
    this.notifyShutdown();
    setTimeout(() => {
      log("shutdown: timed out; killing the agent and mysqld");
      this.agent.kill();
      this.mysqld.signal("SIGKILL");
      this.exitIfShutdownComplete();
      // When PID 1 exits, the kernel kills every process that is left in the container.
      setTimeout(() => process.exit(1), FORCED_EXIT_DELAY_MS);
    }, this.options.shutdownLimitMs);
    if (!this.agent.isRunning) this.onAgentExit();
  }

  private notifyShutdown(): void {
    if (this.shutdownDeadline === undefined) return;
    this.socketServer.send({
      notice: "shutdown",
      limitMs: Math.max(0, this.shutdownDeadline - performance.now()),
    });
  }

  /**
   * During a shutdown the agent is not restarted. A mysqld that it left running gets SIGKILL, because SIGTERM
   * would confirm commits that are still waiting for acknowledgements.
   */
  private onAgentExit(): void {
    this.mysqld.forbidSuspension();
    if (this.shutdownDeadline === undefined) return;
    this.mysqld.signal("SIGKILL");
    this.exitIfShutdownComplete();
  }

  private exitIfShutdownComplete(): void {
    if (this.shutdownDeadline === undefined || this.agent.isRunning || this.mysqld.isPresent) return;
    log("shutdown: done");
    this.socketServer.close();
    // An unresponsive volume must not delay the exit.
    setTimeout(() => process.exit(0), WRITE_TIMEOUT_MS);
    void crashRecorder.waitUntilSaved().then(() => process.exit(0));
  }
}

new Supervisor(readSupervisorOptions(process.env, process.execPath, __dirname));
