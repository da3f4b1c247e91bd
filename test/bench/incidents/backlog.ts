/**
 * Makes replicas lag with one UPDATE of a table without a key. A replica scans the table once for each row
 * event, so its work grows with the square of the number of rows.
 */
import type { Connection, RowDataPacket } from "mysql2/promise";
import { containsGtidSet, parseGtidSet } from "../../../api/mysql/gtid";
import { readMemberStatus } from "../../kit/cluster/read";
import { waitFor } from "../../kit/waits";
import type { IncidentCluster, Member } from "./cluster";

export const KEYLESS_TABLE = "keyless";
const CALIBRATION_ROWS = 8_000;
/** In a shorter measurement, the delay of polling would be a large part of the result. */
const MIN_CALIBRATION_MS = 2_500;
const APPLY_TIMEOUT_MS = 300_000;

export interface Backlog {
  readonly startedAt: number;
  /** The primary's executed GTIDs just after the UPDATE. */
  readonly gtids: string;
}

async function withConnection<T>(
  cluster: IncidentCluster,
  member: Member,
  work: (connection: Connection) => Promise<T>,
): Promise<T> {
  const connection = await cluster.connect(member);
  return work(connection).finally(() => connection.destroy());
}

async function readExecutedGtids(connection: Connection): Promise<string> {
  const [[row]] = await connection.query<RowDataPacket[]>("SELECT @@GLOBAL.gtid_executed AS gtids");
  return String(row?.["gtids"]);
}

/** Creates the table with this many rows of 200 bytes, and waits until the replicas have it. */
export async function createKeylessTable(cluster: IncidentCluster, rows: number): Promise<void> {
  const { primary, replicas } = await cluster.readRoles();
  const gtids = await withConnection(cluster, primary, async (connection) => {
    await connection.query(`DROP TABLE IF EXISTS ${KEYLESS_TABLE}`);
    await connection.query(`CREATE TABLE ${KEYLESS_TABLE} (id INT, n INT, v VARCHAR(200))`);
    const values = Array.from({ length: rows }, (_, id) => [id, 0, "x".repeat(200)]);
    await connection.query(`INSERT INTO ${KEYLESS_TABLE} VALUES ?`, [values]);
    return readExecutedGtids(connection);
  });
  await Promise.all(replicas.map((one) => measureBacklogMs(one, { startedAt: Date.now(), gtids })));
}

export function startBacklog(cluster: IncidentCluster, primary: Member, updates = 1): Promise<Backlog> {
  return withConnection(cluster, primary, async (connection) => {
    for (let done = 0; done < updates; done++)
      await connection.query(`UPDATE ${KEYLESS_TABLE} SET n = n + 1`);
    return { startedAt: Date.now(), gtids: await readExecutedGtids(connection) };
  });
}

/** Waits until a replica has applied the backlog, and returns how long that took. */
export function measureBacklogMs(replica: Member, { startedAt, gtids }: Backlog): Promise<number> {
  return waitFor(
    `${replica.pod.instance} to apply its backlog`,
    { deadlineMs: APPLY_TIMEOUT_MS, intervalMs: 200 },
    async () => {
      // The agent reports the GTIDs without a session on the replica, which could delay its promotion.
      const executed = (await readMemberStatus(replica.ip))?.executed ?? "";
      return containsGtidSet(parseGtidSet(executed), parseGtidSet(gtids))
        ? { value: Date.now() - startedAt }
        : `it has executed ${executed}`;
    },
  );
}

export const measureShortestBacklogMs = async (
  replicas: readonly Member[],
  backlog: Backlog,
): Promise<number> =>
  Math.min(...(await Promise.all(replicas.map((replica) => measureBacklogMs(replica, backlog)))));

/** Times a smaller UPDATE, and returns the number of rows for which a replica needs about `targetMs`. */
export async function calibrateBacklogRows(cluster: IncidentCluster, targetMs: number): Promise<number> {
  const scale = (rows: number, factor: number): number => Math.ceil((rows * Math.sqrt(factor)) / 100) * 100;
  const firstMs = await timeUpdate(cluster, CALIBRATION_ROWS);
  if (firstMs >= MIN_CALIBRATION_MS) return scale(CALIBRATION_ROWS, targetMs / firstMs);
  const rows = scale(CALIBRATION_ROWS, (2 * MIN_CALIBRATION_MS) / firstMs);
  return scale(rows, targetMs / (await timeUpdate(cluster, rows)));
}

async function timeUpdate(cluster: IncidentCluster, rows: number): Promise<number> {
  await createKeylessTable(cluster, rows);
  const { primary, replicas } = await cluster.readRoles();
  // The writers slow the replicas down, so they run here as they do in a trial.
  await cluster.startWriters();
  const backlogMs = await measureShortestBacklogMs(replicas, await startBacklog(cluster, primary));
  await cluster.clients.stopRun();
  cluster.clients.deleteLog();
  return backlogMs;
}
