/**
 * Handles a change of primary in a cluster that replicates from a remote cluster (agent/replicaCluster). The former
 * primary drops its channel, and transactions that came through that channel do not count as errant.
 */
import type { GtidText } from "../../../../api/mysql/gtid";
import type { MysqldServer } from "../../../mysqld/server";
import { subtractGtidText, unionGtidText } from "../../core/logComparison";
import { findSiteChannelRow } from "../../../replicaCluster/channel";
import { removeSiteChannel } from "../../../replicaCluster/removeChannel";
import { isSourceOrReplicaCluster } from "../../../replicaCluster/rows";
import {
  SITE_TABLE_EXISTS_SQL,
  REMOVE_SITE_CHANNEL_SQL,
  SITE_SESSION_NAME,
} from "../../../replicaCluster/sql";
import type { MemberId } from "../../../topology/member";
import type { SqlRow } from "../../../mysqld/connections/session";
import { queryPeerGtids } from "../peerMysqld";
import type { MysqldActionContext } from "./context";

/** Writers are blocked meanwhile. An applier that is waiting for an acknowledgement stops once it arrives. */
const STOP_TIMEOUT_MS = 1_000;

/** Before a switchover, the executed set must stop growing. */
export async function stopRemoteChannelForSwitchover({
  server,
  throwIfSuperseded,
}: Pick<MysqldActionContext, "server" | "throwIfSuperseded">): Promise<void> {
  if (!isSourceOrReplicaCluster(server)) return;
  server.isSwitchingOver = true;
  server.session(SITE_SESSION_NAME).abort(new Error("a switchover has started"));
  await server.waitForKilledStatements();
  const session = server.session("leaveSite");
  // A channel that hangs is killed with the other sessions, and what it applies also reaches the switchover
  // target.
  await removeSiteChannel(session, STOP_TIMEOUT_MS).catch(() => undefined);
  throwIfSuperseded();
}

/**
 * `status` lists all channels. A former primary, or a clone of the primary, has the remote channel too, and
 * statements meant for the default channel would affect both.
 */
export async function removeRemoteChannelIfPresent(
  context: MysqldActionContext,
  status: readonly SqlRow[] = [],
): Promise<void> {
  if (findSiteChannelRow(status)) await context.batch(REMOVE_SITE_CHANNEL_SQL);
}

/**
 * Narrows `errant`, the GTIDs that the primary did not have when it was elected, by those that it has since
 * received from a remote cluster. A former primary may be further ahead on the remote cluster's transactions
 * than the new one, and waits until the new one has received them too.
 * @throws Error while it is waiting
 */
export async function subtractRemoteClusterGtids(
  context: MysqldActionContext,
  errant: GtidText,
  leader: MemberId,
): Promise<GtidText> {
  const { server } = context;
  if (errant === "") return errant;
  const follows = server.sourceCluster !== undefined;
  if (!follows && (await context.query(SITE_TABLE_EXISTS_SQL)).length === 0) return errant;
  const remaining = subtractGtidText(errant, await readPrimaryGtids(server, leader));
  context.throwIfSuperseded();
  if (remaining === "" || !follows) return remaining;
  server.remoteCatchUpSince ??= performance.now();
  if (performance.now() - server.remoteCatchUpSince > server.limits.remoteCatchUpMs) return remaining;
  throw new Error(
    "waiting for the primary to receive the source cluster's transactions that this member already has",
  );
}

/** Includes commits in progress, which may be waiting for this member's acknowledgement. */
export async function readPrimaryGtids({ options }: MysqldServer, leader: MemberId): Promise<GtidText> {
  const { executed, owned } = await queryPeerGtids(options, leader);
  return unionGtidText(executed, owned);
}
