/** Replicas that keep applying one transaction until the test lets them finish. */
import { expect, onTestFinished } from "vitest";
import type { LoopbackCluster, LoopbackInstance } from "../process/cluster";
import { waitUntil } from "../waits";
import { waitForRoles, type ClusterRoles } from "./stalls";
import {
  NO_DATA_LOSS,
  checkDataIntegrity,
  runFaultUnderWrites,
  type UniqueIdWriter,
} from "../clients/loopbackWriters";
import { queryExecutedGtidText } from "../process/checksums";

const ROWS = 40_000;
/**
 * The update takes 5 ms per row, or 200 s in total, wherever the lock is held. Unlike a blocked applier, it
 * keeps making progress, so a leader neither gives up on it nor ends the delay by disconnecting clients.
 */
const SLOW_UPDATE = "UPDATE app.slow SET n = n + 1 + IF(IS_FREE_LOCK('lag'), 0, SLEEP(0.005))";

export interface LaggingReplicas extends ClusterRoles {
  /** Lets one replica finish the update at full speed. */
  release(replica: LoopbackInstance): void;
  /** Releases all replicas, and expects that every member gets the update and the rows written after it. */
  expectNoDataLoss(): Promise<void>;
}

/** Resolves when both replicas have received the update and later writes, and have applied none of them. */
export async function makeReplicasLag(cluster: LoopbackCluster): Promise<LaggingReplicas> {
  const roles = await waitForRoles(cluster);
  const { primary, replicas } = roles;
  const session = await connectAsAgent(primary);
  const numbers = "WITH RECURSIVE n (i) AS (SELECT 0 UNION ALL SELECT i + 1 FROM n WHERE i < 199)";
  await session.query("CREATE TABLE app.slow (id INT PRIMARY KEY, n INT)");
  await session.query(
    `INSERT INTO app.slow ${numbers} SELECT a.i * 200 + b.i, 0 FROM n a, n b LIMIT ${ROWS}`,
  );
  const holders = await Promise.all(replicas.map(connectAsAgent));
  for (const holder of holders) await holder.query("DO GET_LOCK('lag', 0)");
  await session.query("SET SESSION binlog_format = STATEMENT");
  await session.query(SLOW_UPDATE);
  session.destroy();
  const { writers } = await runFaultUnderWrites(cluster, "lag", () => Promise.resolve());
  await waitUntil("both replicas to receive everything", () => haveReceivedAll(roles));
  return {
    ...roles,
    release: (replica) => holders[replicas.indexOf(replica)]?.destroy(),
    expectNoDataLoss() {
      for (const holder of holders) holder.destroy();
      return expectAllRows(cluster, writers);
    },
  };
}

export async function hasAppliedUpdate(instance: LoopbackInstance): Promise<boolean> {
  const [row] = await instance.sql("SELECT COUNT(*) updated FROM app.slow WHERE n = 1");
  return row?.["updated"] === ROWS;
}

/** Waits until one of the replicas has won an election, which leaves it applying the update. */
export async function waitForLaggingLeader({ replicas, term }: ClusterRoles): Promise<LoopbackInstance> {
  let leader: LoopbackInstance | undefined;
  await waitUntil("a replica to win the election", async () => {
    const statuses = await Promise.all(replicas.map((replica) => replica.status()));
    leader =
      replicas[statuses.findIndex((status) => status.term > term && status.leader === status.memberId)];
    return leader !== undefined;
  });
  return leader as LoopbackInstance;
}

/** Releases the replica that lost the election, and expects it to open while the winner is still applying. */
export async function expectHandOverToReplica(cluster: LoopbackCluster, lag: LaggingReplicas): Promise<void> {
  const leader = await waitForLaggingLeader(lag);
  const current = lag.replicas.find((replica) => replica !== leader) as LoopbackInstance;
  lag.release(current);
  await waitForHandOver(cluster, leader, current);
}

export async function waitForHandOver(
  cluster: LoopbackCluster,
  laggard: LoopbackInstance,
  target: LoopbackInstance,
): Promise<void> {
  await waitUntil(`${target.name} to serve as the primary`, async () => {
    const isPublished = (await cluster.endpoint())?.instance === target.name;
    return isPublished && (await target.probe("/primary")) === 200;
  });
  expect(await hasAppliedUpdate(target)).toBe(true);
  const client = await target.connect();
  await client.query("INSERT INTO app.ids VALUES ('after the hand-over')").finally(() => client.destroy());
  expect(await hasAppliedUpdate(laggard), `${laggard.name} has applied the update`).toBe(false);
}

async function haveReceivedAll({ primary, replicas }: ClusterRoles): Promise<boolean> {
  const executed = await queryExecutedGtidText(primary);
  const query = `SELECT GTID_SUBSET('${executed}', CONCAT(@@global.gtid_executed, ',', received_transaction_set)) complete
    FROM performance_schema.replication_connection_status WHERE channel_name = ''`;
  const results = await Promise.all(replicas.map((replica) => replica.sql(query)));
  return results.every(([row]) => row?.["complete"] === 1);
}

async function expectAllRows(cluster: LoopbackCluster, writers: readonly UniqueIdWriter[]): Promise<void> {
  const { primary } = await waitForRoles(cluster);
  expect(await checkDataIntegrity(cluster, primary, writers)).toEqual(NO_DATA_LOSS);
  for (const instance of cluster.instances)
    expect(await hasAppliedUpdate(instance), instance.name).toBe(true);
}

async function connectAsAgent(instance: LoopbackInstance) {
  const connection = await instance.connectAsAgent();
  onTestFinished(() => connection.destroy());
  return connection;
}
