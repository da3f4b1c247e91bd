/** Checks that enough replicas are connected to acknowledge an account change. */
import type { MysqldServer } from "../../mysqld/server";
import type { MysqlSession } from "../../mysqld/connections/session";

/** Long because a backup may block account management statements. */
const QUERY_TIMEOUT_MS = 30_000;

/**
 * Until its commit is acknowledged, CREATE USER or ALTER USER holds a lock that every login needs. With too
 * few replicas connected, none could log in to acknowledge it.
 * @throws if too few replicas are connected.
 */
export async function assertReplicasCanAcknowledge(
  server: MysqldServer,
  session: MysqlSession,
): Promise<void> {
  if (!(await canReplicasAcknowledge(server, session)))
    throw new Error("too few replicas are connected to acknowledge account changes");
}

export async function canReplicasAcknowledge(
  { requiredAcks, awaitsLogins }: MysqldServer,
  session: MysqlSession,
): Promise<boolean> {
  if (awaitsLogins) return false;
  const row = await session.row("SHOW GLOBAL STATUS LIKE 'Rpl_semi_sync_source_clients'", QUERY_TIMEOUT_MS);
  return Number(row["Value"]) >= requiredAcks;
}
