/**
 * Applies everything that a newly elected leader has received. This happens before semi-sync is enabled,
 * because the applier would then wait forever (mysql.md, Semi-sync).
 */
import { REMOVE_COMMIT_SIZE_LIMIT_SQL } from "../commitLimit";
import {
  GTID_SETS_QUERIES,
  readReplicaStatus,
  parseReplicaGtidSets,
  redactMysqlError,
} from "../../../mysqld/server";
import { hasUnappliedTransactions } from "../gtidSets";
import { START_APPLIER_SQL, buildWaitForGtidsQuery } from "../../../mysqld/sql";
import { updateApplierProgress, INNODB_ACTIVITY_QUERY, type ApplierProgressSample } from "../applierProgress";
import { killStaleDumpThreads } from "./killStaleDumpThreads";
import type { MysqldActionHandler, MysqldActionContext } from "./context";
import { disableSemiSyncSource } from "./disarm";
import { endClonesBlockingApplier } from "../../../mysqld/storage/blockingClones";
import { closeMysqldToClients } from "../../../mysqld/clients/gate";
import { removeRemoteChannelIfPresent } from "./remoteCluster";
import { stopReplicationThreads } from "./stopReplica";

const WAIT_SLICE_S = 0.2;

export const drainRelayLog: MysqldActionHandler<"drain"> = async (context) => {
  const { server, session, term } = context;
  // The applier is idle and holds no locks, so it is stopped later, when writers are no longer waiting
  // (index.ts).
  if (server.fullyAppliedTerm === term && server.loginHold.areHeld) return { type: "drained", term };
  if (server.hasPendingRepoint) await killStaleDumpThreads(context);
  server.hasPendingRepoint = false;
  // The receiver was stopped for the vote, so nothing more will arrive.
  const results = await session.batch(GTID_SETS_QUERIES);
  context.throwIfSuperseded();
  await removeRemoteChannelIfPresent(context, results[0]);
  const sets = parseReplicaGtidSets(results);
  // No lease depends on this step, so it gets the applier's long timeout. Another election would cost more.
  const close = async (): Promise<void> => {
    if (!server.loginHold.areHeld) await closeMysqldToClients(server, "drain", server.limits.drainStallMs);
    context.emit({ type: "closedForDrain", term });
  };
  // A partly received transaction holds its locks for as long as the applier runs.
  const stop = (): Promise<void> => stopReplicationThreads(session, server.session("stopper"));
  if (!hasUnappliedTransactions(sets)) await Promise.all([close(), stop()]);
  else {
    await close(); // Readers hold locks that the applier would wait for.
    context.throwIfSuperseded();
    await disableSemiSyncSource(context);
    await context.batch([REMOVE_COMMIT_SIZE_LIMIT_SQL, START_APPLIER_SQL]);
    await applyAll(context, sets.retrieved);
    await stop();
  }
  context.throwIfSuperseded();
  return { type: "drained", term };
};

/**
 * Waits until all of `retrieved` is executed; never skips. @throws Error when the applier died or makes no
 * progress.
 */
async function applyAll(context: MysqldActionContext, retrieved: string): Promise<void> {
  const { drainStallMs } = context.server.limits;
  let progress: ApplierProgressSample | undefined;
  for (;;) {
    const [row] = await context.query(
      `${buildWaitForGtidsQuery(retrieved, WAIT_SLICE_S)}, @@global.gtid_executed executed`,
    );
    if (Number(row?.["late"]) === 0) return;
    await endClonesBlockingApplier(context.query, context.server.options);
    const innodbActivity = Number((await context.query(INNODB_ACTIVITY_QUERY))[0]?.["work"]);
    progress = updateApplierProgress(progress, {
      executed: String(row?.["executed"]),
      innodbActivity,
      sampledAt: performance.now(),
    });
    const status = await readReplicaStatus(context.session);
    context.throwIfSuperseded();
    if (status?.["Replica_SQL_Running"] !== "Yes")
      throw new Error(`the replication applier stopped: ${redactMysqlError(status?.["Last_SQL_Error"])}`);
    if (performance.now() - progress.sampledAt > drainStallMs)
      throw new Error(`the replication applier has made no progress for ${drainStallMs / 1_000} s`);
  }
}
