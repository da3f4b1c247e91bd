/**
 * Logs in once to the local mysqld as a user's account, which puts the password into the authentication
 * cache.
 */
import { createHash } from "node:crypto";
import { createConnection, type ConnectionOptions } from "mysql2/promise";
import { CONNECT_MS } from "../../mysqld/connect";
import { errorNumber } from "../../mysqld/session";

export interface Login {
  readonly user: string;
  readonly password: string;
}

const OFFLINE = 3032;

/** Determines the client host that mysqld sees. */
export type LoginRoute = Pick<ConnectionOptions, "socketPath" | "host" | "port" | "ssl">;

/** The server's responses to the client's scramble in the caching_sha2_password protocol. */
const [KNOWN, ASKS] = [3, 4];

const sha256 = (...parts: readonly Buffer[]): Buffer =>
  createHash("sha256").update(Buffer.concat(parts)).digest();

/** Proves knowledge of the password without revealing it. mysqld can verify this only from its cache. */
function proof(password: string, scramble: Buffer): Buffer {
  const first = sha256(Buffer.from(password));
  const mask = sha256(sha256(first), scramble);
  return Buffer.from(first.map((byte, at) => byte ^ (mask[at] ?? 0)));
}

/**
 * Returns whether the password was already cached. The transport must be a socket or TLS, because the
 * password is sent over it. `onConnect` receives the connection ID.
 * @throws the server's error if the login is rejected.
 */
export async function logIn(
  { user, password }: Login,
  way: LoginRoute,
  opened: (id: number) => void,
): Promise<boolean> {
  let wasKnown: boolean | undefined;
  const authenticate = (data: Buffer): Buffer | null => {
    if (data.length >= 20) return proof(password, data.subarray(0, 20));
    if (data[0] === KNOWN || data[0] === ASKS) wasKnown = data[0] === KNOWN;
    return data[0] === ASKS ? Buffer.from(`${password}\0`) : null;
  };
  const authPlugins = { caching_sha2_password: () => authenticate };
  try {
    const connection = await createConnection({ ...way, user, authPlugins, connectTimeout: CONNECT_MS });
    opened(connection.threadId);
    connection.on("error", () => undefined);
    await connection.end().catch(() => undefined);
  } catch (error) {
    // mysqld checks the password before it rejects a client in offline mode.
    if (errorNumber(error) !== OFFLINE) throw error;
  }
  if (wasKnown === undefined) throw new Error("mysqld did not ask for a password");
  return wasKnown;
}
