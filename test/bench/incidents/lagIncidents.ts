/** Rows 2 to 4: the primary is lost, deleted or evicted while replicas have a backlog. */
import type { Connection, RowDataPacket } from "mysql2/promise";
import { containsGtidSet, parseGtidSet, unionGtidSets, type GtidSet } from "../../../api/mysql/gtid";
import { evictPod } from "../../../sandbox/faults";
import { readMemberStatus } from "../../kit/cluster/read";
import type { InjectedFault } from "../../kit/faults/names";
import { sleep, waitFor } from "../../kit/waits";
import { waitForStableEndpoints } from "../trials/trial";
import {
  KEYLESS_TABLE,
  measureBacklogMs,
  measureShortestBacklogMs,
  startBacklog,
  type Backlog,
} from "./backlog";
import { RECOVERY_TIMEOUT_MS, type Member } from "./cluster";
import type { IncidentFindings } from "./record";
import { waitForFailover, type Incident, type IncidentContext } from "./trial";

type PrimaryLoss = "mysqld-sigkill" | "cable-pulled";

/** An agent that reports less lag than this has caught up. */
const VISIBLE_LAG_MS = 1_000;
/** More than an ordinary switchover accepts (MAX_SWITCHOVER_LAG_MS). */
const LAG_AT_TERMINATION_MS = 3_000;
/** The default of `failover.drainDelay`. */
const DRAIN_DELAY_MS = 15_000;
/** The last events reach the relay logs within this time after a fault, and no promotion is as fast. */
const IN_FLIGHT_MS = 20;

/** The comparison for `losePrimaryWhileOneLags`. */
export const losePrimary =
  (fault: PrimaryLoss): Incident =>
  async (context) => {
    const { cluster, primary } = context;
    const inject = await cluster.trialCluster.prepareFault(fault, primary.pod.instance);
    await waitForStableEndpoints(cluster.trialCluster);
    const { at, undo } = await inject();
    await waitForFailover(context, at).finally(undo);
    return { at };
  };

/**
 * A lock holds up one replica's applier until the other replica has applied the UPDATE. The lock is released
 * just before the fault, so the laggard's backlog is real work.
 */
export const losePrimaryWhileOneLags =
  (fault: PrimaryLoss): Incident =>
  async (context) => {
    const { cluster, primary, replicas, index } = context;
    const [laggard, current] = (index % 2 === 0 ? replicas : [...replicas].reverse()) as [Member, Member];
    const sessions = await Promise.all([
      cluster.connect(laggard),
      cluster.connectAsRoot(laggard),
      cluster.connectAsRoot(current),
    ]);
    const [lock, ...observers] = sessions;
    try {
      await lock.query(`LOCK TABLES ${KEYLESS_TABLE} READ`);
      const backlog = await startBacklog(cluster, primary);
      const inject = await cluster.trialCluster.prepareFault(fault, primary.pod.instance);
      const backlogMs = await measureBacklogMs(current, backlog);
      await waitForLag(current, (lagMs) => lagMs < VISIBLE_LAG_MS);
      await waitForStableEndpoints(cluster.trialCluster);
      await lock.query("UNLOCK TABLES");
      const { at, undo } = await inject();
      const [onlyLaggardHadLastCommits, after] = await Promise.all([
        hasReceivedMore(...observers),
        waitForFailover(context, at).finally(undo),
      ]);
      const winners: Record<string, IncidentFindings["winner"]> = {
        [laggard.pod.instance]: "laggard",
        [current.pod.instance]: "replica",
        [primary.pod.instance]: "former",
      };
      await measureBacklogMs(laggard, backlog);
      return { at, backlogMs, winner: winners[after.primary], onlyLaggardHadLastCommits };
    } finally {
      for (const session of sessions) session.destroy();
    }
  };

/** Returns undefined if a promotion has already closed one of the sessions. */
async function hasReceivedMore(laggard: Connection, current: Connection): Promise<boolean | undefined> {
  await sleep(IN_FLIGHT_MS);
  return Promise.all([readReceivedGtids(laggard), readReceivedGtids(current)]).then(
    ([laggardGtids, currentGtids]) => !containsGtidSet(currentGtids, laggardGtids),
    () => undefined,
  );
}

async function readReceivedGtids(connection: Connection): Promise<GtidSet> {
  const sql = `SELECT received_transaction_set AS gtids FROM performance_schema.replication_connection_status
    UNION ALL SELECT @@GLOBAL.gtid_executed`;
  const [rows] = await connection.query<RowDataPacket[]>({ sql, timeout: 2_000 });
  return rows.map(({ gtids }) => parseGtidSet(String(gtids))).reduce(unionGtidSets);
}

export const killPrimaryWhileBothLag: Incident = async (context) => {
  const { cluster, primary } = context;
  const inject = await cluster.trialCluster.prepareFault("mysqld-sigkill", primary.pod.instance);
  const backlog = await makeBothLag(context, VISIBLE_LAG_MS, 1);
  const { at } = await inject();
  const [restartedAt, backlogMs] = await Promise.all([
    waitForRestart(primary),
    measureShortestBacklogMs(context.replicas, { ...backlog, startedAt: at }),
    waitForFailover(context, at),
  ]);
  return { at, restartMs: restartedAt - at, backlogMs };
};

/** Returns the time at which the agent reported that a new mysqld is running. */
function waitForRestart({ ip, status: before }: Member): Promise<number> {
  return waitFor(`mysqld to restart on ${before.name}`, { deadlineMs: RECOVERY_TIMEOUT_MS }, async () => {
    const status = await readMemberStatus(ip);
    const isNew = status?.pid?.mysqld !== undefined && status.pid.mysqld !== before.pid?.mysqld;
    return isNew && status.mysqld === "running" ? { value: Date.now() } : `mysqld is ${status?.mysqld}`;
  });
}

/**
 * An evicted primary keeps serving for `failover.drainDelay`, which would hide a short backlog. Further UPDATEs
 * therefore cover that delay, and the backlog is measured from its end. `updateMs` is the cost of one UPDATE.
 */
export const terminatePrimaryWhileBothLag =
  (removal: "deleted" | "evicted", updateMs: number): Incident =>
  async (context) => {
    const { cluster, primary } = context;
    // Preparing the deletion also serves an eviction, because `waitForRejoin` then waits for a new pod.
    const deletePod = await cluster.trialCluster.prepareFault("pod-deleted", primary.pod.instance);
    const delayMs = removal === "evicted" ? DRAIN_DELAY_MS : 0;
    const backlog = await makeBothLag(context, LAG_AT_TERMINATION_MS, 1 + Math.ceil(delayMs / updateMs));
    const [injected, backlogMs] = await Promise.all([
      (removal === "deleted" ? deletePod() : evictWithRetries(primary)).then(async (fault) => {
        await waitForFailover(context, fault.at);
        return fault;
      }),
      measureShortestBacklogMs(context.replicas, { ...backlog, startedAt: Date.now() + delayMs }),
    ]);
    await cluster.trialCluster.waitForRejoin(primary.pod.instance, RECOVERY_TIMEOUT_MS);
    return { ...injected, backlogMs };
  };

/** Repeats a refused eviction, as `kubectl drain` does. */
async function evictWithRetries({ podKey }: Member): Promise<InjectedFault & IncidentFindings> {
  const at = Date.now();
  let attempts = 0;
  await waitFor(
    `the eviction of ${podKey}`,
    { deadlineMs: RECOVERY_TIMEOUT_MS, intervalMs: 1_000 },
    async () => {
      attempts += 1;
      return { value: await evictPod(podKey) };
    },
  );
  return { at, refusedEvictions: attempts - 1 };
}

async function makeBothLag(
  { cluster, primary, replicas }: IncidentContext,
  leastLagMs: number,
  updates: number,
): Promise<Backlog> {
  await waitForStableEndpoints(cluster.trialCluster);
  const backlog = await startBacklog(cluster, primary, updates);
  await Promise.all(replicas.map((replica) => waitForLag(replica, (lagMs) => lagMs >= leastLagMs)));
  return backlog;
}

function waitForLag({ ip, pod }: Member, isExpected: (lagMs: number) => boolean): Promise<void> {
  return waitFor(`the expected lag on ${pod.instance}`, { deadlineMs: 60_000 }, async () => {
    const lagMs = (await readMemberStatus(ip))?.lagMs;
    return lagMs !== undefined && isExpected(lagMs) ? { value: undefined } : `the lag is ${lagMs} ms`;
  });
}
