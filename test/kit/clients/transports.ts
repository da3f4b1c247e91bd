/** Finds out over which transports a port accepts a MySQL login. */
import { createConnection, type ConnectionOptions } from "mysql2/promise";

export type TransportProbeLogin = Pick<ConnectionOptions, "host" | "port" | "user" | "password" | "stream">;

/** Each outcome is "accepted", a MySQL error number, or the code of a network or TLS error. */
export type TransportProbeResults = Readonly<Record<"plainText" | "tls12" | "tls13", string | number>>;

export async function probeLoginTransports(login: TransportProbeLogin): Promise<TransportProbeResults> {
  const over = (version: string) =>
    tryLogin({ ...login, ssl: { rejectUnauthorized: false, minVersion: version, maxVersion: version } });
  return { tls13: await over("TLSv1.3"), tls12: await over("TLSv1.2"), plainText: await tryLogin(login) };
}

async function tryLogin(options: ConnectionOptions): Promise<string | number> {
  try {
    const connection = await createConnection({
      ...options,
      allowPublicKeyRetrieval: true,
      connectTimeout: 30_000,
    });
    await connection.query("SELECT 1").finally(() => connection.destroy());
    return "accepted";
  } catch (error) {
    const { errno = 0, code = String(error) } = error as NodeJS.ErrnoException;
    return errno > 0 ? errno : code;
  }
}

/** The code that mysql2 gives a failed TLS handshake. */
export const TLS_HANDSHAKE_ERROR_CODE = "HANDSHAKE_SSL_ERROR";
