/**
 * Logs in once to the local mysqld as a user's account, which puts the password into the authentication
 * cache.
 */
import { createHash } from "node:crypto";
import { createConnection, type ConnectionOptions } from "mysql2/promise";
import { MYSQL_CONNECT_TIMEOUT_MS } from "../../../mysqld/connections/connect";
import { getMysqlErrorNumber } from "../../../mysqld/connections/session";

export interface CacheWarmingCredentials {
  readonly user: string;
  readonly password: string;
}

const ER_SERVER_OFFLINE_MODE = 3032;

/** Determines the client host that mysqld sees. */
export type MysqlLoginTransport = Pick<ConnectionOptions, "socketPath" | "host" | "port" | "ssl">;

/** The server's responses to the client's scramble in the caching_sha2_password protocol. */
const [FAST_AUTH_SUCCESS, PERFORM_FULL_AUTH] = [3, 4];

const sha256 = (...parts: readonly Buffer[]): Buffer =>
  createHash("sha256").update(Buffer.concat(parts)).digest();

/** Proves knowledge of the password without revealing it. mysqld can verify this only from its cache. */
function computeScramble(password: string, scramble: Buffer): Buffer {
  const first = sha256(Buffer.from(password));
  const mask = sha256(sha256(first), scramble);
  return Buffer.from(first.map((byte, at) => byte ^ (mask[at] ?? 0)));
}

/**
 * Returns whether the password was already cached. The transport must be a socket or TLS, because the
 * password is sent over it. `onConnect` receives the connection ID.
 * @throws the server's error if the login is rejected.
 */
export async function logInToWarmCache(
  { user, password }: CacheWarmingCredentials,
  transport: MysqlLoginTransport,
  onConnect: (id: number) => void,
): Promise<boolean> {
  let wasCached: boolean | undefined;
  const authenticate = (data: Buffer): Buffer | null => {
    if (data.length >= 20) return computeScramble(password, data.subarray(0, 20));
    if (data[0] === FAST_AUTH_SUCCESS || data[0] === PERFORM_FULL_AUTH)
      wasCached = data[0] === FAST_AUTH_SUCCESS;
    return data[0] === PERFORM_FULL_AUTH ? Buffer.from(`${password}\0`) : null;
  };
  const authPlugins = { caching_sha2_password: () => authenticate };
  try {
    const connection = await createConnection({
      ...transport,
      user,
      authPlugins,
      connectTimeout: MYSQL_CONNECT_TIMEOUT_MS,
    });
    onConnect(connection.threadId);
    connection.on("error", () => undefined);
    await connection.end().catch(() => undefined);
  } catch (error) {
    // mysqld checks the password before it rejects a client in offline mode.
    if (getMysqlErrorNumber(error) !== ER_SERVER_OFFLINE_MODE) throw error;
  }
  if (wasCached === undefined) throw new Error("mysqld did not ask for a password");
  return wasCached;
}
