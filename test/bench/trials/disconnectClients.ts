/**
 * Isolates the reconnection cost of a switchover: clients are disconnected and reconnect to the same primary.
 */
import { createConnection, type RowDataPacket } from "mysql2/promise";
import { MYSQL_PORT } from "../../../api/wire/agent";
import type { InjectedFault } from "../../kit/faults/names";
import { sleep } from "../../kit/waits";
import type { ClientConnectionOptions } from "./trialCluster";

/** An account can list and kill its own sessions without extra privileges. */
const OTHER_SESSIONS_SQL =
  "SELECT id FROM information_schema.processlist WHERE user = ? AND id <> CONNECTION_ID()";
/** Keeps the cost of this session's own login out of the measurement. */
const SETTLE_MS = 200;

/** Kills all client sessions in one round trip, like `offline_mode`. Throws if no client is connected. */
export async function killClientSessions(
  { user, password, ca }: ClientConnectionOptions,
  host: string,
): Promise<InjectedFault> {
  const access = { host, port: MYSQL_PORT, user, password, ssl: { ca } };
  const connection = await createConnection({ ...access, multipleStatements: true });
  try {
    const [sessions] = await connection.query<RowDataPacket[]>(OTHER_SESSIONS_SQL, [user]);
    if (sessions.length === 0) throw new Error(`no client is connected to ${host}`);
    await sleep(SETTLE_MS);
    const at = Date.now();
    await connection.query(sessions.map(({ id }) => `KILL ${Number(id)}`).join(";"));
    return { at };
  } finally {
    connection.destroy();
  }
}
