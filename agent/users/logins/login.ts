/** One login at the own mysqld as somebody else's account, which makes mysqld keep the password in memory. */
import { createHash } from "node:crypto";
import { createConnection, type ConnectionOptions } from "mysql2/promise";
import { CONNECT_MS } from "../../mysqld/connect";
import { errorNumber } from "../../mysqld/session";

export interface Login {
  readonly user: string;
  readonly password: string;
}

const OFFLINE = 3032;

/** Where mysqld sees the client come from. */
export type LoginRoute = Pick<ConnectionOptions, "socketPath" | "host" | "port" | "ssl">;

/** Its answers to a client that has shown that it knows the password's digest (caching_sha2_password). */
const [KNOWN, ASKS] = [3, 4];

const sha256 = (...parts: readonly Buffer[]): Buffer =>
  createHash("sha256").update(Buffer.concat(parts)).digest();

/** What proves the password without telling it: mysqld can check that only from memory. */
function proof(password: string, scramble: Buffer): Buffer {
  const first = sha256(Buffer.from(password));
  const mask = sha256(sha256(first), scramble);
  return Buffer.from(first.map((byte, at) => byte ^ (mask[at] ?? 0)));
}

/**
 * The way must be a socket or TLS: the password goes over it. `opened`: with the connection's id. @returns
 * whether mysqld had it in memory @throws the server's error where it is not taken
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
    // mysqld has checked the password before it says that it lets nobody in now.
    if (errorNumber(error) !== OFFLINE) throw error;
  }
  if (wasKnown === undefined) throw new Error("mysqld did not ask for a password");
  return wasKnown;
}
