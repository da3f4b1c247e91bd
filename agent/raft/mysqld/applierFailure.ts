/**
 * Remembers an applier's error until it gets past the transaction. MySQL clears the error on every restart, so
 * the member would otherwise look healthy during each attempt.
 */
import type { GtidText } from "../../../api/mysql/gtid";
import type { MysqlSession, SqlRow } from "../../mysqld/connections/session";
import { parseApplierError } from "../../replicaCluster/applierError";
import { buildWorkerErrorQuery } from "../../replicaCluster/sql";
import { containsGtidText } from "../core/logComparison";

const QUERY_TIMEOUT_MS = 2_000;

export interface ApplierFailure {
  readonly message: string;
  /** The transaction that failed or, if MySQL does not name it, all that had been received. */
  readonly unappliedGtids: GtidText;
}

/** Whether an error, rather than a statement, has stopped the applier. */
export const hasApplierFailed = (status: SqlRow | undefined): boolean =>
  status?.["Replica_SQL_Running"] === "No" && Number(status["Last_SQL_Errno"]) !== 0;

export async function updateApplierFailure(
  known: ApplierFailure | undefined,
  {
    status,
    received,
    executed,
  }: { readonly status: SqlRow | undefined; readonly received: GtidText; readonly executed: GtidText },
  session: Pick<MysqlSession, "query">,
): Promise<ApplierFailure | undefined> {
  if (known === undefined && !hasApplierFailed(status)) return undefined;
  if (status === undefined || containsGtidText(executed, received)) return undefined;
  if (known !== undefined && !containsGtidText(executed, known.unappliedGtids)) return known;
  if (!hasApplierFailed(status)) return undefined;
  // The workers have exited, so their table is safe to read (mysql.md, Half-received transactions).
  const [worker] = await session.query(buildWorkerErrorQuery(""), QUERY_TIMEOUT_MS);
  const error = parseApplierError(status, worker);
  return error && { message: error.message, unappliedGtids: error.gtid ?? received };
}
