/** A hand-over without the hand-over: the clients lose their connections, and the same primary takes them again. */
import { createConnection, type RowDataPacket } from "mysql2/promise";
import { MYSQL_PORT } from "../../api/wire/agent";
import type { InjectedFault } from "../../testkit/faults/names";
import { sleep } from "../../testkit/waits";
import type { Target } from "./subject";

/** An account sees its own sessions, and may end them. */
const OTHERS = "SELECT id FROM information_schema.processlist WHERE user = ? AND id <> CONNECTION_ID()";
/** The work of this login is over before the cut. */
const REST_MS = 200;

/** All in one round trip, as `offline_mode` does it. @throws the server's error, or that nobody was there */
export async function cutClients({ user, password, ca }: Target, host: string): Promise<InjectedFault> {
  const access = { host, port: MYSQL_PORT, user, password, ssl: { ca } };
  const connection = await createConnection({ ...access, multipleStatements: true });
  try {
    const [sessions] = await connection.query<RowDataPacket[]>(OTHERS, [user]);
    if (sessions.length === 0) throw new Error(`no client is connected to ${host}`);
    await sleep(REST_MS);
    const at = Date.now();
    await connection.query(sessions.map(({ id }) => `KILL ${Number(id)}`).join(";"));
    return { at };
  } finally {
    connection.destroy();
  }
}
