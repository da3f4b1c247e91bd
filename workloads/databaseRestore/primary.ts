/**
 * Connects to the cluster's primary with the account that the controller created for this Job
 * (capabilities/backup/restores/login.ts).
 */
import { readFile } from "node:fs/promises";
import { join } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import { createConnection, type Connection, type ConnectionOptions } from "mysql2/promise";
import { computeBackoffMs } from "../../utils/backoff";
import { getErrorMessage } from "../../utils/errorMessage";
import type { SqlResultRow, SqlQueryFunction } from "../job/mysqld";
import type { MysqlClientConfig } from "../dump/client";

const CONNECT_TIMEOUT_MS = 10_000;
/** A failover takes seconds. The Job does not wait for a cluster that has lost its quorum. */
const PRIMARY_WAIT_MS = 300_000;
/** The first attempts follow each other closely, because a new account or primary is usually about to be ready. */
const RETRY_BACKOFF = { initialMs: 50, maxMs: 1_000 };
/**
 * Cannot connect, server has gone away, lost connection, shutdown, read-only, offline, connection killed, and
 * ProxySQL has found no server.
 */
const FAILOVER_ERROR_NUMBERS = [2002, 2003, 2006, 2013, 1053, 1290, 1836, 3032, 1927, 9001];

export type PrimaryLogin = Extract<MysqlClientConfig, { readonly host: string }>;

/** Reads the connection details from a MySQLUser's mounted Secret. */
export async function readPrimaryLogin(
  folder: string,
  { signal, clients }: Pick<MysqlClientConfig, "signal" | "clients">,
): Promise<PrimaryLogin> {
  const read = async (key: string): Promise<string> => (await readFile(join(folder, key), "utf8")).trim();
  return {
    host: await read("host"),
    port: Number(await read("port")),
    ca: join(folder, "ca.crt"),
    user: await read("username"),
    password: await read("password"),
    signal,
    clients,
  };
}

/** Runs `work` in one session on the primary, waiting for a primary if there is none. */
export async function withPrimarySession<T>(
  address: PrimaryLogin,
  work: (query: SqlQueryFunction) => Promise<T>,
): Promise<T> {
  const connection = await connectWithRetries(address);
  const end = (): void => connection.destroy();
  address.signal.addEventListener("abort", end);
  // A broken connection also fails the running statement.
  connection.on("error", () => undefined);
  try {
    // Literals and commits must not depend on the cluster's defaults, such as NO_BACKSLASH_ESCAPES.
    await connection.query("SET SESSION sql_mode='', autocommit=1, explicit_defaults_for_timestamp=ON");
    return await work(async (statement) => {
      const [rows] = await connection.query(statement);
      return Array.isArray(rows) ? (rows as SqlResultRow[]) : [];
    });
  } catch (error) {
    address.signal.throwIfAborted();
    throw error;
  } finally {
    address.signal.removeEventListener("abort", end);
    end();
  }
}

export async function connectWithRetries(
  { host, port, user, password, ca, signal }: PrimaryLogin,
  options: Pick<ConnectionOptions, "flags"> = {},
): Promise<Connection> {
  const authority = await readFile(ca);
  const sinceMs = performance.now();
  for (let retries = 0; ; retries += 1) {
    try {
      const ssl = { ca: authority };
      return await createConnection({
        ...options,
        host,
        port,
        user,
        password,
        ssl,
        connectTimeout: CONNECT_TIMEOUT_MS,
      });
    } catch (error) {
      if (performance.now() - sinceMs > PRIMARY_WAIT_MS)
        throw new Error(`cannot connect to the primary as ${user}: ${getErrorMessage(error)}`, {
          cause: error,
        });
      await sleep(computeBackoffMs(RETRY_BACKOFF, retries), undefined, { signal });
    }
  }
}

/**
 * Checks whether a failover or switchover caused the error, so that a retry on the new primary may succeed.
 */
export function isFailoverError(error: unknown): boolean {
  if (error instanceof Error) {
    // The driver gives this error neither a code nor a number.
    if (error.message === "Can't add new command when connection is in closed state") return true;
    if ("code" in error && /^(ECONN|EPIPE$|PROTOCOL_CONNECTION_LOST$)/.test(String(error.code))) return true;
    if ("errno" in error && error.errno !== undefined)
      return FAILOVER_ERROR_NUMBERS.includes(Number(error.errno));
    if (error.cause !== undefined && isFailoverError(error.cause)) return true;
  }
  // The mysql client reports only text. The error number comes first, and the rest may quote the user's data.
  const [, number] = /\bERROR (\d+)\b/.exec(getErrorMessage(error)) ?? [];
  return FAILOVER_ERROR_NUMBERS.includes(Number(number));
}
