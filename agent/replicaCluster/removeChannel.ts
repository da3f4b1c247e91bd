/** Removes the channel that replicates from another site. */
import type { MysqlSession } from "../mysqld/connections/session";
import { findSiteChannelRow } from "./channel";
import { REMOVE_SITE_CHANNEL_SQL } from "./sql";

/** Does nothing if the server has no such channel. */
export async function removeSiteChannel(
  session: Pick<MysqlSession, "query" | "batch">,
  queryTimeoutMs: number,
  stopTimeoutMs = queryTimeoutMs,
): Promise<void> {
  if (findSiteChannelRow(await session.query("SHOW REPLICA STATUS", queryTimeoutMs)))
    await session.batch(REMOVE_SITE_CHANNEL_SQL, stopTimeoutMs);
}
