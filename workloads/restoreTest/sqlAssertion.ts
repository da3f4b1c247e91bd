/**
 * Runs the user's query on the restored data. The Job's pod holds the store's credentials and the encryption
 * keys, so the query gets an account that can only read the application databases.
 */
import { createConnection, type QueryError } from "mysql2";
import { quoteIdentifier } from "../../api/mysql/quote";
import { formatDuration } from "../../api/kinds/duration";
import { isReservedDatabase } from "../../api/kinds/reservedNames";
import type { RestoredDataFault, SqlAssertion } from "../../api/wire/restoreTest";
import {
  buildCreateUser,
  generateAccount,
  startWithGrantTables,
  type TemporaryAccount,
} from "../dataDirectory/grantTables";
import type { JobMysqld } from "../job/mysqld";
import type { CopiedDataDirectory } from "../dataDirectory/verify";

const FIELD = "spec.restoreTest.assertion";
const MAX_DATABASE_NAME_LENGTH = 64;
/** Syntax, name and privilege errors quote only the query. Other errors may quote values from the data. */
const STATES_WITHOUT_DATA = /^(42|3D)/;

/** Returns undefined if the assertion holds. The data directory must be discarded afterwards. */
export async function runSqlAssertion(
  copy: CopiedDataDirectory,
  assertion: SqlAssertion,
): Promise<RestoredDataFault | undefined> {
  const server = await startWithGrantTables(copy);
  let minutes = 0;
  // A query has its own time limit, so the Job must not take it for a stall.
  const heartbeat = setInterval(
    () => copy.mysqld.progress?.describeStep?.(`the assertion, minute ${++minutes}`),
    60_000,
  );
  try {
    const reader = await createReader(server);
    // A view can call a function that runs with its definer's privileges.
    await server.query("SET GLOBAL super_read_only = ON");
    const fault = await evaluate(server.socket, reader, assertion);
    // If mysqld has exited, this throws the cause, which the query must not be blamed for.
    await server.query("DO 0");
    return fault;
  } finally {
    clearInterval(heartbeat);
    await server.kill();
  }
}

async function createReader(server: JobMysqld): Promise<TemporaryAccount> {
  const account = generateAccount("porpoise_test_reader");
  await server.query(buildCreateUser(account));
  const databases = await server.query(
    "SELECT schema_name name, @@partial_revokes isLiteral FROM information_schema.schemata",
  );
  for (const { name, isLiteral } of databases) {
    if (isReservedDatabase(String(name))) continue;
    const scope = Number(isLiteral) === 1 ? String(name) : toGrantPattern(String(name));
    await server.query(`GRANT SELECT ON ${quoteIdentifier(scope)}.* TO ${account.user}@localhost`);
  }
  return account;
}

/**
 * Without partial_revokes, the name in a grant is a pattern, which must not match `mysql`. If the escapes do not
 * fit, the pattern matches only names of the same length, and no system database has such a long name.
 */
function toGrantPattern(name: string): string {
  const escaped = name.replace(/[\\_%]/g, "\\$&");
  return escaped.length <= MAX_DATABASE_NAME_LENGTH ? escaped : name.replace(/[\\%]/g, "_");
}

/**
 * Stops reading at the second row, so a large result uses no memory. The client enforces the time limit,
 * because an optimizer hint can override max_execution_time.
 */
function evaluate(
  socketPath: string,
  account: TemporaryAccount,
  { sql, database, timeoutMs }: SqlAssertion,
): Promise<RestoredDataFault | undefined> {
  const connection = createConnection({ socketPath, ...account, database, rowsAsArray: true });
  return new Promise((resolve) => {
    const timer = setTimeout(() => finish(describeTimeout(timeoutMs)), timeoutMs);
    const finish = (fault: RestoredDataFault | undefined): void => {
      clearTimeout(timer);
      connection.destroy();
      resolve(fault);
    };
    const fail = (error: QueryError): void => finish(describeSqlError(error));
    const rows: unknown[] = [];
    connection.on("error", fail);
    connection
      .query(sql)
      .on("error", fail)
      .on("result", (row) => {
        if (rows.length > 1) return;
        if (rows.push(row) > 1) finish(evaluateRows(rows));
      })
      .on("end", () => finish(evaluateRows(rows)));
  });
}

/** Only 1 passes, so that a count of faulty rows is not mistaken for TRUE. */
function evaluateRows([row, ...others]: readonly unknown[]): RestoredDataFault | undefined {
  if (row === undefined) return describeFalseResult("no rows");
  if (!Array.isArray(row)) return describeWrongShape("a statement without a result");
  if (others.length > 0) return describeWrongShape("several rows");
  if (row.length > 1) return describeWrongShape(`${row.length} columns`);
  if (row[0] === null) return describeFalseResult("NULL");
  if (String(row[0]) === "0") return describeFalseResult("0 (FALSE)");
  return String(row[0]) === "1" ? undefined : describeWrongShape("another value");
}

const describeFalseResult = (result: string): RestoredDataFault => ({
  reason: "AssertionFailed",
  message: `The query in ${FIELD}.sql returned ${result} on the restored data. Run it on the cluster to see whether the backup differs.`,
});

const describeWrongShape = (got: string): RestoredDataFault => ({
  reason: "AssertionInvalid",
  message: `${FIELD}.sql: must return a single TRUE or FALSE; got ${got}. Use a query such as SELECT COUNT(*) > 0 FROM app.orders.`,
});

const describeTimeout = (timeoutMs: number): RestoredDataFault => ({
  reason: "AssertionTimedOut",
  message: `The query did not finish within ${formatDuration(timeoutMs)}. Simplify it, or raise ${FIELD}.timeout.`,
});

function describeSqlError({ errno, code, sqlState = "", message }: QueryError): RestoredDataFault {
  const cause = STATES_WITHOUT_DATA.test(sqlState) ? message : code;
  return {
    reason: "AssertionInvalid",
    message: `MySQL rejected the query with error ${errno} (${cause}). Correct ${FIELD}.`,
  };
}
