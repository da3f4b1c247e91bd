/**
 * Describes why the applier stopped, for the cluster's status. MySQL's messages quote statements, password
 * hashes and row values, so only the parts that are known to be identifiers are passed on. Pure.
 */
import type { SqlRow } from "../mysqld/connections/session";

export interface ApplierError {
  /** Absent when the applier failed between transactions, for example on a damaged relay log. */
  readonly gtid: string | undefined;
  readonly message: string;
  /** The transaction only waited too long for a lock. */
  readonly isLockTimeout?: true;
}

/** Errors about missing, duplicate or unsupported schema objects. Their messages contain no values. */
const SCHEMA_ERRORS: ReadonlySet<number> = new Set([
  1007, 1008, 1049, 1050, 1051, 1060, 1061, 1067, 1071, 1072, 1091, 1101, 1146, 1235, 1273, 1286, 1304, 1305,
  1418, 3161, 3763, 3822, 6125,
]);

/** MySQL records ER_XA_REPLICATION_FILTERS for a partly filtered XA transaction, but applies it and continues. */
const isWarning = (errno: number, status: SqlRow): boolean =>
  errno === 3898 && status["Replica_SQL_Running"] === "Yes";

const ER_LOCK_WAIT_TIMEOUT = 1205;

/** A failed write to a binary log cache (EE_WRITE or ER_ERROR_ON_WRITE), or to the files of an index build. */
const TEMPORARY_FILE_ERRORS: ReadonlySet<number> = new Set([3, 1026, 1878]);
const TEMPORARY_FILE_REMEDY = ": expand the volume or, with spec.encryption, add memory and restart";

const STATEMENT_TYPE =
  /Query: '\s*(GRANT|REVOKE|SET PASSWORD|(?:CREATE|ALTER|DROP|RENAME)(?: (?:TABLE|DATABASE|INDEX|USER|VIEW))?)\b/i;

/**
 * @param status the channel's row of SHOW REPLICA STATUS
 * @param worker the row of READ_WORKER_ERROR; absent when the coordinator itself failed
 */
export function parseApplierError(status: SqlRow, worker: SqlRow | undefined): ApplierError | undefined {
  const errno = Number(worker?.["errno"] ?? status["Last_SQL_Errno"] ?? 0);
  if (errno === 0 || isWarning(errno, status)) return undefined;
  const text = String(worker?.["message"] ?? status["Last_SQL_Error"]);
  const gtid = /failed executing transaction '([0-9a-f-]{36}(?::[a-z_]\w*)?:\d+)'/.exec(text)?.[1];
  const subject = gtid === undefined ? "the applier" : `transaction ${gtid}`;
  const symbol = typeof worker?.["symbol"] === "string" ? ` (${worker["symbol"]})` : "";
  const cause = text.replace(/^Worker \d+ failed[^;]*; /, "");
  return {
    gtid,
    message: `${subject} failed with error ${errno}${symbol}${describeCause(errno, cause)}`,
    ...(errno === ER_LOCK_WAIT_TIMEOUT && { isLockTimeout: true }),
  };
}

function describeCause(errno: number, cause: string): string {
  if (TEMPORARY_FILE_ERRORS.has(errno)) return TEMPORARY_FILE_REMEDY;
  const table = /^(?:Could not execute \w+ event on|Column \d+ of) table '?([^;']+)/.exec(cause)?.[1];
  if (table !== undefined) return ` on table ${table}`;
  const type = STATEMENT_TYPE.exec(cause)?.[1]?.toUpperCase();
  const detail = SCHEMA_ERRORS.has(errno)
    ? /^Error (?:executing row event: )?'(.*?)\.?'(?: on query\.|$)/.exec(cause)?.[1]
    : undefined;
  return `${type === undefined ? "" : ` in ${type}`}${detail === undefined ? "" : `: ${detail}`}`;
}
