/**
 * Finds and ends the clones that a donor is serving. Agents and backup Jobs share this (docs/adr/0067).
 *
 * Jobs and members use the same account, so a Job identifies itself with a marker: an extra connection that
 * holds a user-level lock named after its own ID. Killing the marker tells the Job to try again later.
 */
import { getErrorMessage } from "./errorMessage";

type Row = Readonly<Record<string, unknown>>;
export type DonorQuery = (sql: string) => Promise<readonly Row[]>;

const MARKER_PREFIX = "porpoise.jobClone.";
const ER_NO_SUCH_THREAD = 1094;

export const MARK_JOB_CLONE_SQL = `DO GET_LOCK(CONCAT('${MARKER_PREFIX}', CONNECTION_ID()), 0)`;

/** The donor's error 3634 has no code on the recipient: MySQL only quotes it in the text of error 3862. */
export const isDonorBusyError = (error: unknown): boolean =>
  getErrorMessage(error).includes("Too many concurrent clone operations");

/** `processlist` is the result of SHOW PROCESSLIST. */
export const selectCloneSessionIds = (processlist: readonly Row[]): number[] =>
  processlist.filter((row) => row["Command"] === "clone").map((row) => Number(row["Id"]));

/** Any user can take such a lock, so only the sessions of the replication account count. */
export async function findJobMarkerIds(
  query: DonorQuery,
  processlist: readonly Row[],
  username: string,
): Promise<number[]> {
  const ids = processlist.filter((row) => row["User"] === username).map((row) => Number(row["Id"]));
  if (ids.length === 0) return [];
  const [holders] = await query(
    `SELECT ${ids.map((id) => `IS_USED_LOCK('${MARKER_PREFIX}${id}') lock${id}`).join(", ")}`,
  );
  return ids.filter((id) => Number(holders?.[`lock${id}`]) === id);
}

/** The markers go first, so that a Job knows the cause when its clone fails. */
export async function killCloneSessions(
  query: DonorQuery,
  markers: readonly number[],
  clones: readonly number[],
): Promise<void> {
  for (const id of [...markers, ...clones])
    await query(`KILL ${id}`).catch((error: unknown) => {
      if ((error as { errno?: number }).errno !== ER_NO_SUCH_THREAD) throw error;
    });
}
