/**
 * Applies everything that a newly elected leader has received. This happens before semi-sync is enabled,
 * because the applier would then wait forever (mysql.md, Semi-sync).
 */
import { UNLIMITED } from "../commitLimit";
import { READ_SETS, replicaStatus, setsOf, withoutValues } from "../../mysqld/server";
import { leftToApply } from "../gtidSets";
import { START_APPLIER, untilExecuted } from "../../mysqld/sql";
import { progressAfter, READ_WORK, type Progress } from "../applierProgress";
import { endDumpThreads } from "./calledOffTurn";
import type { Handler, VerbContext } from "./context";
import { disarm } from "./disarm";
import { closeGate } from "../../mysqld/gate";
import { leaveSiteIn } from "./otherSite";
import { stopReplica } from "./stopReplica";

const SLICE_S = 0.2;

export const drain: Handler<"drain"> = async (context) => {
  const { server, session, term } = context;
  // The applier is idle and holds no locks, so it is stopped later, when writers are no longer waiting
  // (index.ts).
  if (server.wholeIn === term && server.logins.areHeld) return { type: "drained", term };
  if (server.hasOpenTurn) await endDumpThreads(context);
  server.hasOpenTurn = false;
  // The receiver was stopped for the vote, so nothing more will arrive.
  const answers = await session.batch(READ_SETS);
  context.check();
  await leaveSiteIn(context, answers[0]);
  const sets = setsOf(answers);
  // No lease depends on this step, so it gets the applier's long timeout. Another election would cost more.
  const closed = server.logins.areHeld
    ? Promise.resolve()
    : closeGate(server, "drain", server.limits.drainStallMs);
  // A partly received transaction holds its locks for as long as the applier runs.
  const stop = (): Promise<void> => stopReplica(session, server.session("stopper"));
  if (!leftToApply(sets)) await Promise.all([closed, stop()]);
  else {
    await closed; // Readers hold locks that the applier would wait for.
    context.check();
    await disarm(context);
    await context.batch([UNLIMITED, START_APPLIER]);
    await applyAll(context, sets.retrieved);
    await stop();
  }
  context.check();
  return { type: "drained", term };
};

/**
 * Waits until all of `retrieved` is executed; never skips. @throws Error when the applier died or makes no
 * progress.
 */
async function applyAll(context: VerbContext, retrieved: string): Promise<void> {
  const { drainStallMs } = context.server.limits;
  let progress: Progress | undefined;
  for (;;) {
    const [row] = await context.query(
      `${untilExecuted(retrieved, SLICE_S)}, @@global.gtid_executed executed`,
    );
    if (Number(row?.["late"]) === 0) return;
    const work = Number((await context.query(READ_WORK))[0]?.["work"]);
    progress = progressAfter(progress, { executed: String(row?.["executed"]), work, at: performance.now() });
    const status = await replicaStatus(context.session);
    context.check();
    if (status?.["Replica_SQL_Running"] !== "Yes")
      throw new Error(`the replication applier stopped: ${withoutValues(status?.["Last_SQL_Error"])}`);
    if (performance.now() - progress.at > drainStallMs)
      throw new Error(`the replication applier has made no progress for ${drainStallMs / 1_000} s`);
  }
}
