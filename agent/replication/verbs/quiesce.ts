/**
 * Before a planned transfer: no client is connected, no commit waits, and the executed set can no longer
 * grow.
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
 * Writers must not wait longer than this for the rollback of a statement that was cut off, which takes as
 * long as the statement had run. mysqld is killed instead: that hands over at once, and the rollback
 * continues when it is back.
 */
const UNDO_MS = 2_000;
/** For statements that run when all proxies hold their clients. */
const END_MS = 300;

export const quiesce: Handler<"quiesce"> = async (context) => {
  const { server, term } = context;
  // Now, and not while writers wait. Who needs one that is not there opens it.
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
      throw new Error("a long statement was being undone: mysqld was killed");
    }
    await sleep(POLL_MS);
  }
};

/** Where proxies hold their clients, nobody is cut off who is between two statements, or in a short one. */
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

/** Only sessions that were cut are left, and no commit waits that could still be acknowledged. */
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
 * In one round trip: super_read_only waits for the commits that wait, and mysqld's answer shows that they are
 * done. It never answers where an acknowledgement was lost, since it also blocks the nudge.
 */
const closeAtOnce: Close = async ({ server, check, batch }) => {
  const [, , , rows, list = []] = await batch(["SET GLOBAL offline_mode=ON", ...CLOSE, "SHOW PROCESSLIST"]);
  // Clients that offline_mode does not cut could open it again.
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
 * The executed set; undefined: commits wait, a row of our own (a nudge or a probe) was being committed, or
 * mysqld was too slow, because clients that are cut reconnect at once. The core limits the total time.
 * @throws the server's error otherwise.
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
