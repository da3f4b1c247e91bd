/** Classifies the errors of SQL statements. Pure. */

/** Distinguishes an error returned by the server from a connection failure. */
export const isMysqlServerError = (error: unknown): error is Error & { readonly errno: number } =>
  error instanceof Error && "errno" in error && Number(error.errno) > 0 && "sqlState" in error;

/** Errors that describe the server's state at that moment, not the statement. A retry may succeed. */
const TRANSIENT_ERRORS: ReadonlySet<number> = new Set([
  1021, // ER_DISK_FULL
  1030, // ER_GET_ERRNO
  1037, // Out of memory
  1041, // ER_OUT_OF_RESOURCES
  1053, // ER_SERVER_SHUTDOWN
  1114, // ER_RECORD_FILE_FULL
  1180, // ER_ERROR_DURING_COMMIT
  1205, // ER_LOCK_WAIT_TIMEOUT
  1213, // ER_LOCK_DEADLOCK
  1290, // ER_OPTION_PREVENTS_STATEMENT
  1317, // ER_QUERY_INTERRUPTED
  1836, // ER_READ_ONLY_MODE
  3032, // ER_SERVER_OFFLINE_MODE
  3100, // ER_RUN_HOOK_ERROR
  3101, // ER_TRANSACTION_ROLLBACK_DURING_COMMIT
  3169, // ER_SESSION_WAS_KILLED
  3989, // ER_SCHEMA_READ_ONLY
]);

/** Whether MySQL rejects the statement itself, so that the restore has to continue without it. */
export const isPermanentStatementError = (error: unknown): boolean =>
  isMysqlServerError(error) && !TRANSIENT_ERRORS.has(error.errno);
