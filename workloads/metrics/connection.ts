/** Opens the short-lived MySQL connections of a scrape. */
import { once } from "node:events";
import { readFile } from "node:fs/promises";
import { createConnection, type Connection } from "mysql2/promise";
import { connectWithAdminFallback } from "../../api/wire/fullServer";
import { MYSQL_ADMIN_PORT } from "../../api/wire/agent";
import type { ExporterConfig, MonitoredMember } from "../../api/wire/metrics";
import { readMountedLogin } from "./login";

const CONNECT_TIMEOUT_MS = 3_000;

type LoginFiles = Pick<ExporterConfig, "account" | "authority">;

async function connect(
  { account, authority }: LoginFiles,
  { host, port = 0 }: MonitoredMember,
): Promise<Connection> {
  const { username: user, password } = await readMountedLogin(account);
  const ssl = { ca: await readFile(authority, "utf8") };
  const options = { host, user, password, ssl, connectTimeout: CONNECT_TIMEOUT_MS };
  const connection = await connectWithAdminFallback(
    () => createConnection({ ...options, port }),
    () => createConnection({ ...options, port: MYSQL_ADMIN_PORT }),
  );
  // A connection error also rejects the pending query, which reports it.
  connection.on("error", () => undefined);
  return connection;
}

/** Rejects as soon as `signal` is aborted, even if the server never responds. */
export async function withMemberConnection<T>(
  login: LoginFiles,
  member: MonitoredMember,
  signal: AbortSignal,
  use: (connection: Connection) => Promise<T>,
): Promise<T> {
  signal.throwIfAborted();
  const connecting = connect(login, member);
  const aborted = once(signal, "abort").then(() => Promise.reject(new Error("the scrape timed out")));
  try {
    return await Promise.race([connecting.then(use), aborted]);
  } finally {
    void connecting.then(
      (connection) => connection.destroy(),
      () => undefined,
    );
  }
}
