/** Manages a real mysqld for the Raft topology. agent/memberMysqld.ts calls `createRaftMysqld`. */
import { readFile } from "node:fs/promises";
import { errorText } from "../../api/kinds/errorText";
import { openFenceSessions } from "../mysqld/boot";
import { hasForeignTables } from "../mysqld/foreignTables";
import { saveRunning } from "../mysqld/lastGoodOptions";
import type { MysqlOptions } from "../mysqld/options";
import type { Server } from "../mysqld/server";
import type { Session } from "../mysqld/session";
import type { MysqldSnapshot } from "../mysqld/snapshot";
import { START_APPLIER, STOP_APPLIER } from "../mysqld/sql";
import { isStartupUnfinished, reapplyStartupSettings } from "../mysqld/startupSteps";
import type { Event, Term, Verb } from "../raft/types";
import { dataUnsafe } from "../store/record";
import { withTimeout } from "../timeout";
import type { Epoch } from "../topology/member";
import { createDumpThreadPort } from "./acknowledgers/dumpThreads";
import { AcknowledgerGuard } from "./acknowledgers/guard";
import type { DelayControl, MemberMysqld } from "./control";
import { setDelay } from "./delay";
import { lookEarly, rehearseArm } from "./verbs/arm";
import { KeptMysqld } from "./keptMysqld";
import { untilNobodyComes } from "./lateWriters";
import { CLIENTS_MS, Monitor } from "./monitor";
import { Observer } from "./observer";
import type { MysqlPort } from "./port";
import { VerbRunner } from "./runner";
import { OPEN_FOR_READERS } from "./verbs/follow";
import { stopReplica } from "./verbs/stopReplica";

export type { MysqlOptions, Secrets } from "../mysqld/options";
export { cachedSecrets } from "../mysqld/secrets";

/** Reads the kernel's boot id. If it has changed, unflushed writes were lost. */
export async function readBootId(): Promise<string> {
  return (await readFile("/proc/sys/kernel/random/boot_id", "utf8")).trim();
}

export type Mysql = MysqlPort & MemberMysqld & DelayControl;

/** Connects to the supervisor. No event is delivered until `inspect` has returned. */
export function createMysql(options: MysqlOptions): Mysql {
  return new RealMysql(options);
}

class RealMysql extends KeptMysqld implements Mysql {
  private readonly guard: AcknowledgerGuard;
  private readonly monitor: Monitor;
  private readonly observer: Observer;
  private readonly runner: VerbRunner;
  private listener: ((event: Event) => void) | undefined;
  /** Readers are admitted when this resolves. If it is undefined, they wait for the next `follow`. */
  private lateWriters: Promise<void> | undefined;
  /** The term for which clients have connected ahead of a switchover. */
  private expected: Term | undefined;
  private early: Event[] | undefined = [];

  constructor(options: MysqlOptions) {
    super(options, {
      onExit: () => {
        this.monitor.stop();
        this.observer.stop();
        this.emit({ type: "mysqldExited" });
      },
      onShutdown: () => this.emit({ type: "shutdown" }),
    });
    this.guard = new AcknowledgerGuard(createDumpThreadPort(this.server), options.log);
    this.monitor = new Monitor(this.server, (event) => this.emit(event), this.guard);
    this.observer = new Observer(
      this.server,
      (event) => this.emit(event),
      (error) => this.restartApplier(error),
    );
    this.runner = new VerbRunner(this.server, this.monitor, (event) => this.onVerbEnd(event));
  }

  start(term: Term, verb: Verb): void {
    if (verb.verb !== "readReceived" && verb.verb !== "closeAhead") this.observer.following = undefined;
    if (verb.verb === "follow") this.lateWriters = untilNobodyComes(this.server);
    if (verb.verb === "closeAhead") this.lateWriters = undefined;
    this.runner.start(term, verb);
    if (verb.verb === "stopReceiver" && verb.awaits !== undefined) lookEarly(this.server, term, verb.awaits);
  }

  supersede(term: Term): void {
    this.runner.supersede(term);
  }

  listen(listener: (event: Event) => void): void {
    this.listener = listener;
  }

  async inspect(): Promise<{ mysqld: "running" | "down"; writable: boolean; unsafeData: boolean }> {
    const state = await this.server.state();
    if (state.kind === "initialise") await this.server.kill(); // Left by a dead agent; it starts again.
    if (state.kind === "serve") await this.takeOver();
    const isFenced = state.kind === "serve" && (await fenceIfStartupUnfinished(this.server, this.monitor));
    const running = isFenced ? this.server.runningPid !== undefined : state.kind === "serve";
    const unsafeData = dataUnsafe(this.options.host.host, this.options.bootId);
    const writable = running && !isFenced && (state.armed || (await this.mayWrite()));
    // Start observing here, because a running mysqld may be fenced and reused without a restart.
    if (running) this.observer.start();
    // `started` must be the first event the core sees.
    setImmediate(() => this.flush());
    return { mysqld: running ? "running" : "down", writable, unsafeData: unsafeData && !running };
  }

  beat(untilMs: number): void {
    this.server.supervisor.beat(Math.max(0, untilMs - performance.now()));
  }

  override async stop(how: { clean: boolean; limitMs?: number }): Promise<void> {
    this.monitor.stop();
    this.observer.stop();
    await super.stop(how);
  }

  protected openTerm(): Epoch | undefined {
    return this.monitor.openTerm;
  }

  protected seen(): MysqldSnapshot {
    return this.observer.snapshot;
  }

  protected aside(what: string, work: (session: Session) => Promise<void>): void {
    this.runner.aside(what, work);
  }

  protected beforeStop(): Promise<void> {
    return this.runner.endFollow();
  }

  protected override stopApplying(): Promise<void> {
    return stopReplica(this.server.session("stopReceiver"), this.server.session("stopper"));
  }

  setLeaderHolds(term: Term, held: string): void {
    this.observer.heard = { term, held, at: performance.now() };
  }

  expectReceivers(): void {
    this.server.hasOpenTurn = true;
    this.observer.shortenLog();
  }

  override snapshot(): MysqldSnapshot {
    const { waiting, waits, blocked } = this.monitor;
    return { ...super.snapshot(), waiting, waits, blocked, externalAcknowledgers: this.guard.report };
  }

  setDelay(delayMs: number): void {
    if (this.server.delayMs === delayMs) return;
    this.server.delayMs = delayMs;
    if (this.server.runningPid === undefined) return;
    this.runner.aside("failed to set the replication delay", (session) => setDelay(session, delayMs));
  }

  slowCommits(delayMs: number | undefined): void {
    this.keeper.slowCommits(delayMs);
  }

  private restartApplier(error: string): void {
    this.options.log("the replication applier stopped with an error; restarting it", { error });
    this.runner.aside("failed to restart the replication applier", async (session) => {
      // If an action has started in the meantime, it decides what should run.
      if (this.observer.following === undefined) return;
      // Account changes keep failing until a restart has repaired the grant tables.
      if (await hasForeignTables(this.server, session)) await this.server.kill();
      else await session.query(START_APPLIER);
    });
  }

  /** Never rejects, because an unreachable mysqld must still be fenced. */
  private async takeOver(): Promise<void> {
    this.server.logins.takeOver();
    const late = (): Error => new Error("mysqld is not responding");
    const ended = withTimeout(this.server.endPreviousAgent(), this.server.limits.readOnlyMs, late);
    await ended.catch((error: unknown) =>
      this.options.log("the previous agent's sessions have not been killed yet", { error: errorText(error) }),
    );
    await openFenceSessions(this.server);
    void saveRunning(this.options.paths.datadir, this.server.configFile).catch(() => undefined);
  }

  /** mysqld counts as writable unless it is shown to be fenced. */
  private async mayWrite(): Promise<boolean> {
    const sql = "SELECT @@global.super_read_only ro, @@global.rpl_semi_sync_source_enabled semi";
    try {
      const row = await this.server.session("control").row(sql, this.server.limits.readOnlyMs);
      return Number(row["ro"]) !== 1 || Number(row["semi"]) !== 0;
    } catch (error) {
      this.options.log("failed to check whether mysqld is writable; assuming that it is", {
        error: errorText(error),
      });
      return true;
    }
  }

  private onVerbEnd(event: Event): void {
    this.observer.changed();
    if (event.type === "mysqldReady") {
      this.server.startErrorReason = undefined;
      this.observer.start();
      this.keeper.set();
    }
    if (event.type === "followed") {
      this.observer.following = event.term;
      this.openForReaders(event.term);
    }
    if (event.type === "closedAhead") this.expectClients(event.term + 1);
    if (event.type === "opened") this.server.keepSessions("primary");
    if (event.type === "quiesced") this.writeDown();
    // Clients cannot log in from here on, so opening these sessions delays none of them.
    if (event.type === "quiesced" || event.type === "fenced") this.server.keepSessions("replica");
    this.emit(event);
    if (event.type === "opened") this.onOpened(event.term);
    if (event.type === "followed" || (event.type === "fenced" && !event.killed)) void this.scheduler.stop();
  }

  private onOpened(term: Term): void {
    this.opened(term === this.expected ? CLIENTS_MS : 0);
    if (this.server.wholeIn !== term) return;
    const stop = async (session: Session): Promise<void> => {
      if (this.monitor.openTerm === term) await session.query(`${STOP_APPLIER} FOR CHANNEL ''`);
    };
    setTimeout(
      () => this.runner.aside("failed to stop the idle replication applier", stop),
      CLIENTS_MS,
    ).unref();
  }

  private expectClients(term: Term): void {
    this.expected = term;
    void rehearseArm(this.server);
    void this.server.openSessions(["monitor"]).catch(() => undefined);
  }

  /** Handles a recent primary. On any other member, the `follow` action has already admitted readers. */
  private openForReaders(term: Term): void {
    if (this.server.lateMs === 0) return;
    const { lateWriters } = this;
    const open = async (session: Session): Promise<void> => {
      const isDue = this.observer.following === term && this.lateWriters === lateWriters;
      if (isDue) await session.query(OPEN_FOR_READERS);
    };
    void lateWriters?.then(() => this.runner.aside("failed to turn off offline_mode for readers", open));
  }

  private emit(event: Event): void {
    if (this.early !== undefined) this.early.push(event);
    else this.listener?.(event);
  }

  private flush(): void {
    const early = this.early ?? [];
    this.early = undefined;
    for (const event of early) this.emit(event);
  }
}

/**
 * The core fences a writable mysqld and then uses it without `startMysqld`, the action that completes an
 * unfinished startup. Such a mysqld is therefore fenced here, before it is reported to the core.
 * @returns whether it was fenced, which may have killed it
 */
async function fenceIfStartupUnfinished(server: Server, monitor: Monitor): Promise<boolean> {
  if (!(await isStartupUnfinished(server))) {
    reapplyStartupSettings(server);
    return false;
  }
  await server.withoutExitReports(
    () => new Promise((resolve) => new VerbRunner(server, monitor, resolve).start(0, { verb: "fence" })),
  );
  await server.supervisor.request({ do: "arm", armed: false });
  return true;
}
