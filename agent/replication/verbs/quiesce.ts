/**
 * Quiesces the primary before a switchover. Afterwards no client is connected, no commit is waiting, and the
 * executed set cannot grow.
 */
import { sleep } from "../../sleep";
import { clean, type Server } from "../../mysqld/server";
import { KEPT_SESSIONS } from "../../mysqld/ownConnections";
import { processlistRow, countWaitingForAcks } from "../../mysqld/processlist";
import { errorNumber, LOCK_WAIT_TIMEOUT, TimedOut } from "../../mysqld/session";
import type { Handler, VerbContext } from "./context";
import { clientsAmong, closeGate, stays } from "../../mysqld/gate";
import { leaveOtherSite } from "./otherSite";

const POLL_MS = 10;
/**
 * The longest time that writers wait for the rollback of a killed statement, which takes as long as the
 * statement had run. After that mysqld is killed, which changes the primary immediately, and the rollback
 * resumes at its next start.
 */
const UNDO_MS = 2_000;
/** The time that running statements get to finish after the proxies have paused their clients. */
const END_MS = 300;

export const quiesce: Handler<"quiesce"> = async (context) => {
  const { server, term } = context;
  // Open the sessions before writers are blocked. Any that fails here is opened on first use.
  await server.openSessions(KEPT_SESSIONS.replica).catch(() => undefined);
  await letStatementsEnd(context);
  await leaveOtherSite(context);
  const begunAt = performance.now();
  for (let close = closeAtOnce; ; close = closeStepwise) {
    const executed = await unlessBusy(context, close);
    if (executed !== undefined) {
      server.quiesced = true;
      return { type: "quiesced", term, executed };
    }
    if (performance.now() - begunAt >= UNDO_MS && (await isUndoing(server))) {
      await server.kill();
      throw new Error("killed mysqld because the rollback of a long statement was delaying the switchover");
    }
    await sleep(POLL_MS);
  }
};

/**
 * With proxies pausing their clients, this avoids interrupting those that are idle or in a short statement.
 */
async function letStatementsEnd({ server, check }: VerbContext): Promise<void> {
  const isHeld = await server.options.holdClients?.();
  check();
  if (isHeld !== true) return;
  for (const endAt = performance.now() + END_MS; performance.now() < endAt; await sleep(POLL_MS)) {
    const list = await server.processlist("quiesce", server.limits.readOnlyMs);
    const clients = await clientsAmong(server, list);
    check();
    if (clients.every(({ command }) => command === "Sleep")) return;
  }
}

/** Whether only killed sessions remain, and no commit is waiting for an acknowledgement. */
async function isUndoing(server: Server): Promise<boolean> {
  const list = await server.processlist("quiesce", server.limits.readOnlyMs).catch(() => []);
  const left = await clientsAmong(server, list);
  return left.length > 0 && !left.some(stays) && countWaitingForAcks(list) === 0;
}

type Close = (context: VerbContext) => Promise<string | undefined>;

const CLOSE = [
  "SET SESSION lock_wait_timeout=1",
  "SET GLOBAL super_read_only=ON",
  "SELECT @@global.gtid_executed executed",
];

/**
 * super_read_only waits for pending commits, so mysqld's response proves that they are done. It cannot
 * succeed if an acknowledgement was lost, because it also blocks the nudge.
 */
const closeAtOnce: Close = async ({ server, check, batch }) => {
  const [, , , rows, list = []] = await batch(["SET GLOBAL offline_mode=ON", ...CLOSE, "SHOW PROCESSLIST"]);
  // Privileged clients, which offline_mode does not disconnect, could make mysqld writable again.
  if ((await clientsAmong(server, list.map(processlistRow))).some(stays)) {
    await closeGate(server, "quiesce", server.limits.readOnlyMs);
    check();
  }
  return clean(rows?.[0]?.["executed"]);
};

const closeStepwise: Close = async ({ server, check, batch }) => {
  const rest = await closeGate(server, "quiesce", server.limits.readOnlyMs);
  check();
  if (countWaitingForAcks(rest) > 0) return undefined;
  const [, , rows] = await batch(CLOSE);
  return clean(rows?.[0]?.["executed"]);
};

/**
 * Returns the executed set, or undefined if the attempt should be repeated: commits are waiting, a nudge or
 * probe was committing, or reconnecting clients made mysqld too slow. The Raft core limits the total time.
 * @throws any other error from the server
 */
async function unlessBusy(context: VerbContext, close: Close): Promise<string | undefined> {
  try {
    return await close(context);
  } catch (error) {
    if (!(error instanceof TimedOut) && errorNumber(error) !== LOCK_WAIT_TIMEOUT) throw error;
    context.check();
    return undefined;
  }
}
