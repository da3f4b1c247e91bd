/**
 * Stops mysqld with its pod so that this member needs no copy of another's data afterwards.
 *
 * A replica's mysqld flushes lazily (verbs/follow.ts): on another node, or after a reboot, what it held
 * counts as lost. But the kernel has what a dead process has written, and a sync brings it to the disk. So
 * that is done before mysqld is asked to stop, and a kill from then on costs a crash recovery and no copy;
 * and again when mysqld has ended, in whatever way.
 */
import { open, readdir } from "node:fs/promises";
import { join } from "node:path";
import { errorText } from "../../api/kinds/errorText";
import { sleep } from "../sleep";
import type { Server } from "./server";
import { DURABLE } from "./sql";
import { isClosed } from "./gate";
import { isGone } from "./session";
import { withTimeout } from "../timeout";

/** Time that is left for a killed mysqld to be gone, and for its logs to be synced. */
const AFTER_MS = 5_000;
/** As a share of a short limit. */
const AFTER = 0.2;
/** For the logs of a slow disk. After that mysqld is asked to stop all the same. */
const DURABLE_MS = 15_000;
/**
 * A mysqld that was told to stop by another process cannot be made durable first. That is usually a node's
 * service manager, which kills every process 90 s after it has asked (systemd's DefaultTimeoutStopSec).
 */
const SIGNALLED_MS = 75_000;
/** For the applier. One that takes longer undoes a large transaction, and mysqld's end waits for that, too. */
const APPLIER_MS = 5_000;
const LOOK_MS = 50;

export interface StopOptions {
  /** No client can write there: it may end by itself. */
  readonly clean: boolean;
  /** Until this process ends, too. */
  readonly limitMs: number;
  /** Resolves when no `follow` is at work, which would have it flush lazily again. */
  readonly endFollow: () => Promise<void>;
  /**
   * A mysqld that ends cuts its receiver off wherever that is, and then waits a minute for the rest of the
   * transaction (mysql.md, Half-received transactions).
   */
  readonly stopApplying: () => Promise<void>;
}

/** Resolves when mysqld has ended. Failures that only cost time later do not reject. */
export async function stopMysqld(server: Server, options: StopOptions): Promise<void> {
  const { clean, limitMs } = options;
  const killAt = performance.now() + limitMs - Math.min(AFTER_MS, AFTER * limitMs);
  const next = server.nextExit(); // Before it is looked at: it may be about to end.
  const { pid } = await server.state();
  if (pid !== undefined) {
    const standing = clean ? await standingOf(server) : "open";
    if (standing === "open") await server.kill();
    else await end(server, { ...options, standing, killAt, exit: next.exit });
  }
  next.forget();
  await keepWhatItWrote(server).catch((error: unknown) =>
    server.options.log("what mysqld wrote may not be on disk", { error: errorText(error) }),
  );
}

/** open: clients that wait for an acknowledgement would get an OK. leaving: it is shutting down already. */
type Standing = "open" | "closed" | "leaving";

/** What cannot be seen counts as open. */
async function standingOf(server: Server): Promise<Standing> {
  const endsAt = performance.now() + server.limits.readOnlyMs;
  for (;;) {
    try {
      return (await isClosed(server, "control")) ? "closed" : "open";
    } catch (error) {
      // A mysqld that never let the agent in is still starting, and would take long to stop.
      if (server.hasServed && (server.runningPid === undefined || isGone(error))) return "leaving";
      if (!server.hasServed || performance.now() > endsAt) {
        server.options.log("cannot see whether mysqld is closed", { error: errorText(error) });
        return "open";
      }
      await sleep(LOOK_MS); // A connection broke: the next one shows why.
    }
  }
}

interface Ending extends StopOptions {
  readonly standing: Standing;
  readonly killAt: number;
  readonly exit: Promise<unknown>;
}

/** Gives it the time that is left; then it is killed. */
async function end(server: Server, ending: Ending): Promise<void> {
  const { standing, killAt, exit, endFollow, stopApplying } = ending;
  const startedAt = performance.now();
  const left = (): number => killAt - performance.now();
  const isDurable = standing === "closed" && (await makeDurable(server, { endFollow, limitMs: left() / 2 }));
  const limitMs = Math.min(left(), isDurable ? Infinity : startedAt + SIGNALLED_MS - performance.now());
  const timer = setTimeout(() => {
    server.options.log("mysqld has not stopped in time: killing it", { isDurable });
    void server.kill();
  }, limitMs);
  if (standing === "closed") {
    const late = (): Error => new Error("it takes long");
    await withTimeout(stopApplying(), Math.min(APPLIER_MS, left() / 4), late).catch((error: unknown) =>
      server.options.log("mysqld is stopped before its applier", { error: errorText(error) }),
    );
    server.closeSessions();
    // Refused when it has ended meanwhile.
    await server.supervisor.request({ do: "signal", signal: "SIGTERM" }).catch(() => undefined);
  }
  await exit.finally(() => clearTimeout(timer));
}

/**
 * From here on all that this replica acknowledges or executes is on disk first, and so is everything before;
 * then the record says so. FLUSH BINARY LOGS waits for commits that began before, which may still use the old
 * settings.
 */
async function makeDurable(
  server: Server,
  { endFollow, limitMs }: Pick<StopOptions, "endFollow" | "limitMs">,
): Promise<boolean> {
  const { host, paths, log } = server.options;
  const work = async (): Promise<void> => {
    await endFollow();
    if (!host.host.relaxed || !host.mustHaveData) return; // A previous primary's clients wait for its port.
    await server.settled();
    const flushes = ["FLUSH BINARY LOGS", "FLUSH LOCAL ENGINE LOGS"];
    await server.session("stop").batch([...DURABLE, "SET GLOBAL sync_relay_log=1", ...flushes]);
    await syncLogs(paths.datadir);
    await host.saveHost({ ...host.host, relaxed: false });
  };
  const late = (): Error => new Error("the disk is slow");
  try {
    await withTimeout(work(), Math.min(limitMs, DURABLE_MS), late);
    return true;
  } catch (error) {
    log("mysqld is stopped before its logs are on disk", { error: errorText(error) });
    return false;
  }
}

/** mysqld wrote everything since this kernel booted, so the kernel or the disk has it. */
async function keepWhatItWrote(server: Server): Promise<void> {
  const { host, bootId, paths } = server.options;
  if (!host.host.running || host.host.bootId !== bootId) return;
  await server.gone();
  await syncLogs(paths.datadir);
  await host.saveHost({ ...host.host, running: false });
}

/** InnoDB's redo log is all that its other files need after a power cut. */
async function syncLogs(datadir: string): Promise<void> {
  const redo = join(datadir, "#innodb_redo");
  const logs = (await readdir(datadir)).filter((name) => /^(binlog|relay)\./.test(name));
  const files = [...(await readdir(redo)).map((name) => join(redo, name)), redo];
  for (const path of [...logs.map((name) => join(datadir, name)), ...files, datadir]) await sync(path);
}

/** mysqld may have removed a file meanwhile; nothing is lost by that. */
async function sync(path: string): Promise<void> {
  const file = await open(path, "r").catch((error: unknown) => {
    if (error instanceof Error && "code" in error && error.code === "ENOENT") return undefined;
    throw error;
  });
  await file?.sync().finally(() => file.close());
}
