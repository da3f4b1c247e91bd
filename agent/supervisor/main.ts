/**
 * The supervisor: PID 1 of the MySQL container, and the parent of mysqld and the agent. It imports no
 * packages and no agent code.
 *
 * Its only decision is to kill a possibly writable mysqld whose agent has not renewed the lease in time.
 * Node.js reaps only the children that it started, so inherited orphans remain as zombies: one per exit of
 * mysqld (holder.c), up to a limit (mysqld.ts).
 *
 * SIGTERM and SIGINT start a shutdown. SIGHUP restarts the agent to load a new bundle, while mysqld keeps
 * running.
 */
import { dirname } from "node:path";
import { AgentProcess } from "./agentProcess";
import { writeHolder } from "./holder";
import { LastWords } from "./lastWords";
import { Link } from "./link";
import { Mysqld } from "./mysqld";
import { Printed } from "./printed";
import { printerOf } from "./output";
import { readOptions, type SupervisorOptions } from "./options";
import type { Answer, Request, SupervisorState, ToSupervisor } from "./protocol";

const { PORPOISE_CLUSTER: cluster, PORPOISE_INSTANCE: instance, PORPOISE_DATA: data = "/data" } = process.env;
const printed = new Printed(
  { ...(cluster !== undefined && { cluster }), ...(instance !== undefined && { instance }) },
  `${data}/agent/output.json`,
);

const lastWords = new LastWords(`${data}/agent/last-end.json`);

const log = printerOf(printed, "supervisor", process.stderr);

/** How long the supervisor waits for killed processes after the shutdown deadline. */
const FINISH_MS = 5_000;

/** How long the supervisor waits for the record of mysqld's exit to be written. */
const WRITE_MS = 1_000;

class Supervisor {
  private readonly mysqld: Mysqld;
  private readonly agent: AgentProcess;
  private readonly link: Link;
  private shutdownEnds: number | undefined;

  constructor(private readonly options: SupervisorOptions) {
    const holder = options.isHeld ? writeHolder(dirname(options.socket)) : undefined;
    this.mysqld = new Mysqld(
      { ...options, holder, printed, lastWords },
      (exit) => {
        this.link.send({ notice: "exit", exit });
        this.finish();
      },
      () => this.finish(),
      log,
    );
    this.link = new Link(
      options.socket,
      (message, isCurrent) => void this.onMessage(message, isCurrent),
      () => {
        this.agent.connected();
        this.tellShutdown();
      },
    );
    const { bundle } = options.agent;
    const env = {
      PORPOISE_SUPERVISOR_SOCKET: options.socket,
      ...(bundle !== undefined && { PORPOISE_AGENT_BUNDLE: bundle }),
    };
    this.agent = new AgentProcess({ ...options.agent, printed }, env, () => this.onAgentEnd(), log);
    // During a node shutdown the readers of these streams may exit first. The supervisor must still stop
    // mysqld.
    for (const stream of [process.stdout, process.stderr]) stream.on("error", () => undefined);
    process.on("SIGTERM", () => this.shutdown());
    process.on("SIGINT", () => this.shutdown());
    process.on("SIGHUP", () => this.agent.renew());
    this.link.onListening(() => this.agent.start());
  }

  private async onMessage(message: ToSupervisor, isCurrent: () => boolean): Promise<void> {
    if (message.do === "beat") return this.mysqld.beat(message.forMs);
    const { id } = message;
    const answer = await this.carryOut(message, isCurrent).then(
      (): Answer => ({ id, ok: true, state: this.state() }),
      (error: unknown): Answer => ({
        id,
        ok: false,
        error: error instanceof Error ? error.message : String(error),
      }),
    );
    // A new agent restarts its request ids, and would mistake this response for one of its own.
    if (isCurrent()) this.link.send(answer);
  }

  private async carryOut(request: Request, isCurrent: () => boolean): Promise<void> {
    switch (request.do) {
      case "start":
        return this.mysqld.start(request, isCurrent);
      case "signal":
        if (!this.mysqld.signal(request.signal)) throw new Error("mysqld is not running");
        return;
      case "arm":
        return this.mysqld.arm(request.armed);
      case "gone":
        return this.mysqld.gone();
      case "bundle":
        return this.agent.tryBundle(request.path);
      case "output":
        return printed.set(request.settings);
      case "state":
        return;
    }
  }

  private state(): SupervisorState {
    const shuttingDown = this.shutdownEnds !== undefined;
    const refusedBundle = this.agent.refused;
    const rssBytes = process.memoryUsage.rss();
    const { end: lastEnd } = lastWords;
    return { ...this.mysqld.state, shuttingDown, rssBytes, refusedBundle, lastEnd, output: printed.current };
  }

  private shutdown(): void {
    if (this.shutdownEnds !== undefined) return;
    this.shutdownEnds = performance.now() + this.options.shutdownLimitMs;
    log(`shutdown: waiting up to ${this.options.shutdownLimitMs / 1_000} s for the agent to stop mysqld`);
    this.agent.lastRun();
    this.tellShutdown();
    setTimeout(() => {
      log("shutdown: timed out; killing the agent and mysqld");
      this.agent.kill();
      this.mysqld.signal("SIGKILL");
      this.finish();
      // When PID 1 exits, the kernel kills every process that is left in the container.
      setTimeout(() => process.exit(1), FINISH_MS);
    }, this.options.shutdownLimitMs);
    if (!this.agent.runs) this.onAgentEnd();
  }

  private tellShutdown(): void {
    if (this.shutdownEnds === undefined) return;
    this.link.send({ notice: "shutdown", limitMs: Math.max(0, this.shutdownEnds - performance.now()) });
  }

  /**
   * During a shutdown the agent is not restarted. A mysqld that it left running gets SIGKILL, because SIGTERM
   * would confirm commits that are still waiting for acknowledgements.
   */
  private onAgentEnd(): void {
    if (this.shutdownEnds === undefined) return;
    this.mysqld.signal("SIGKILL");
    this.finish();
  }

  private finish(): void {
    if (this.shutdownEnds === undefined || this.agent.runs || this.mysqld.present) return;
    log("shutdown: done");
    this.link.close();
    // An unresponsive volume must not delay the exit.
    setTimeout(() => process.exit(0), WRITE_MS);
    void lastWords.saved().then(() => process.exit(0));
  }
}

new Supervisor(readOptions(process.env, process.execPath, __dirname));
