/**
 * Stops mysqld when its pod terminates, in a way that does not require a clone afterwards.
 *
 * A replica flushes lazily (actions/follow.ts), so its data counts as lost after a reboot or a move to
 * another node. But the kernel keeps what a dead process wrote, and a sync makes it durable. The logs are
 * synced before mysqld is asked to stop, so that a later kill costs only a crash recovery, and again after it
 * has exited in any way.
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

/** The time reserved for a killed mysqld to exit and for its logs to be synced. */
const AFTER_MS = 5_000;
/** With a short deadline, at most this fraction of it is reserved. */
const AFTER = 0.2;
/** If syncing the logs takes longer, mysqld is asked to stop anyway. */
const DURABLE_MS = 15_000;
/**
 * A mysqld that was told to stop by another process cannot be made durable first. That is usually a node's
 * service manager, which kills every process 90 s after it has asked (systemd's DefaultTimeoutStopSec).
 */
const SIGNALLED_MS = 75_000;
/**
 * An applier that takes longer is rolling back a large transaction, which mysqld's shutdown also waits for.
 */
const APPLIER_MS = 5_000;
const LOOK_MS = 50;

export interface StopOptions {
  /** No client can write, so mysqld may shut down gracefully. */
  readonly clean: boolean;
  /** The time until the agent itself is killed. */
  readonly limitMs: number;
  /** Resolves when no `follow` action is running. That action would relax durability again. */
  readonly endFollow: () => Promise<void>;
  /**
   * Stops replication first. A shutdown would interrupt the receiver mid-transaction and then wait a minute
   * for the rest (mysql.md, Half-received transactions).
   */
  readonly stopApplying: () => Promise<void>;
}

/** Resolves when mysqld has exited. Failures that only make the next start slower are logged, not thrown. */
export async function stopMysqld(server: Server, options: StopOptions): Promise<void> {
  const { clean, limitMs } = options;
  const killAt = performance.now() + limitMs - Math.min(AFTER_MS, AFTER * limitMs);
  const next = server.nextExit(); // Subscribe first, because mysqld may be about to exit.
  const { pid } = await server.state();
  if (pid !== undefined) {
    const standing = clean ? await standingOf(server) : "open";
    if (standing === "open") await server.kill();
    else await end(server, { ...options, standing, killAt, exit: next.exit });
  }
  next.forget();
  await keepWhatItWrote(server).catch((error: unknown) =>
    server.options.log("failed to sync mysqld's logs to disk after it exited", { error: errorText(error) }),
  );
}

/**
 * "open": SIGTERM would confirm commits that await acknowledgement. "leaving": mysqld is already shutting
 * down.
 */
type Standing = "open" | "closed" | "leaving";

/** A state that cannot be determined counts as open. */
async function standingOf(server: Server): Promise<Standing> {
  const endsAt = performance.now() + server.limits.readOnlyMs;
  for (;;) {
    try {
      return (await isClosed(server, "control")) ? "closed" : "open";
    } catch (error) {
      // A mysqld that has never accepted the agent's login is still starting, and would take long to stop.
      if (server.hasServed && (server.runningPid === undefined || isGone(error))) return "leaving";
      if (!server.hasServed || performance.now() > endsAt) {
        server.options.log(
          "failed to check whether mysqld is read-only; killing it instead of shutting it down",
          { error: errorText(error) },
        );
        return "open";
      }
      await sleep(LOOK_MS); // The connection broke. The next attempt shows why.
    }
  }
}

interface Ending extends StopOptions {
  readonly standing: Standing;
  readonly killAt: number;
  readonly exit: Promise<unknown>;
}

/** Lets mysqld shut down in the remaining time, and then kills it. */
async function end(server: Server, ending: Ending): Promise<void> {
  const { standing, killAt, exit, endFollow, stopApplying } = ending;
  const startedAt = performance.now();
  const left = (): number => killAt - performance.now();
  const isDurable = standing === "closed" && (await makeDurable(server, { endFollow, limitMs: left() / 2 }));
  const limitMs = Math.min(left(), isDurable ? Infinity : startedAt + SIGNALLED_MS - performance.now());
  const timer = setTimeout(() => {
    server.options.log("mysqld did not shut down in time; killing it", { isDurable });
    void server.kill();
  }, limitMs);
  if (standing === "closed") {
    const late = (): Error => new Error("timed out stopping the replication applier");
    await withTimeout(stopApplying(), Math.min(APPLIER_MS, left() / 4), late).catch((error: unknown) =>
      server.options.log("shutting down mysqld although the replication applier has not stopped", {
        error: errorText(error),
      }),
    );
    server.closeSessions();
    // The request fails if mysqld has already exited.
    await server.supervisor.request({ do: "signal", signal: "SIGTERM" }).catch(() => undefined);
  }
  await exit.finally(() => clearTimeout(timer));
}

/**
 * Makes everything that this replica has acknowledged or executed durable, as well as everything that
 * follows, and records that in the saved state. FLUSH BINARY LOGS waits for earlier commits, which may still
 * use the old settings.
 */
async function makeDurable(
  server: Server,
  { endFollow, limitMs }: Pick<StopOptions, "endFollow" | "limitMs">,
): Promise<boolean> {
  const { host, paths, log } = server.options;
  const work = async (): Promise<void> => {
    await endFollow();
    if (!host.host.relaxed || !host.mustHaveData) return; // A former primary's clients wait for its port.
    await server.settled();
    const flushes = ["FLUSH BINARY LOGS", "FLUSH LOCAL ENGINE LOGS"];
    await server.session("stop").batch([...DURABLE, "SET GLOBAL sync_relay_log=1", ...flushes]);
    await syncLogs(paths.datadir);
    await host.saveHost({ ...host.host, relaxed: false });
  };
  const late = (): Error => new Error("timed out syncing the logs to disk");
  try {
    await withTimeout(work(), Math.min(limitMs, DURABLE_MS), late);
    return true;
  } catch (error) {
    log("shutting down mysqld although its logs are not synced to disk", { error: errorText(error) });
    return false;
  }
}

/**
 * If mysqld ran under the current boot of the kernel, everything it wrote is in the page cache or on disk.
 */
async function keepWhatItWrote(server: Server): Promise<void> {
  const { host, bootId, paths } = server.options;
  if (!host.host.running || host.host.bootId !== bootId) return;
  await server.gone();
  await syncLogs(paths.datadir);
  await host.saveHost({ ...host.host, running: false });
}

/** InnoDB can recover its other files from the redo log after a power loss. */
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
