/**
 * Handles a change of primary in a cluster that replicates from a remote cluster (agent/site). The former
 * primary drops its channel, and transactions that came through that channel do not count as errant.
 */
import type { GtidText } from "../../../api/mysql/gtid";
import type { Server } from "../../mysqld/server";
import { subtractText, unionText } from "../../raft/logComparison";
import { siteIn } from "../../site/channel";
import { isOneOfTwo } from "../../site/rows";
import { IS_SITE, LEAVE_SITE, SITE_SESSION } from "../../site/sql";
import type { MemberId } from "../../topology/member";
import type { Row } from "../../mysqld/session";
import { askPeerMysqld } from "../peerMysqld";
import type { VerbContext } from "./context";

/** Writers are blocked meanwhile. An applier that is waiting for an acknowledgement stops once it arrives. */
const LEAVE_MS = 1_000;

/** Before a switchover, the executed set must stop growing. */
export async function leaveOtherSite({
  server,
  check,
}: Pick<VerbContext, "server" | "check">): Promise<void> {
  if (!isOneOfTwo(server)) return;
  server.handsOver = true;
  server.session(SITE_SESSION).abort(new Error("a switchover has started"));
  await server.settled();
  const session = server.session("leaveSite");
  const leave = async (): Promise<void> => {
    if (siteIn(await session.query("SHOW REPLICA STATUS", LEAVE_MS)))
      await session.batch(LEAVE_SITE, LEAVE_MS);
  };
  // A channel that hangs is killed with the other sessions, and what it applies also reaches the switchover
  // target.
  await leave().catch(() => undefined);
  check();
}

/**
 * `status` lists all channels. A former primary, or a clone of the primary, has the remote channel too, and
 * statements meant for the default channel would affect both.
 */
export async function leaveSiteIn(context: VerbContext, status: readonly Row[] = []): Promise<void> {
  if (siteIn(status)) await context.batch(LEAVE_SITE);
}

/**
 * Narrows `errant`, the GTIDs that the primary did not have when it was elected, by those that it has since
 * received from a remote cluster. A former primary may be further ahead on the remote cluster's transactions
 * than the new one, and waits until the new one has received them too.
 * @throws Error while it is waiting
 */
export async function withoutOtherSites(
  context: VerbContext,
  errant: GtidText,
  leader: MemberId,
): Promise<GtidText> {
  const { server } = context;
  if (errant === "") return errant;
  const follows = server.followedSite !== undefined;
  if (!follows && (await context.query(IS_SITE)).length === 0) return errant;
  const left = subtractText(errant, await heldBy(server, leader));
  context.check();
  if (left === "" || !follows) return left;
  server.foreignSince ??= performance.now();
  if (performance.now() - server.foreignSince > server.limits.otherSiteMs) return left;
  throw new Error(
    "waiting for the primary to receive the source cluster's transactions that this member already has",
  );
}

/** Includes commits in progress, which may be waiting for this member's acknowledgement. */
export async function heldBy({ options }: Server, leader: MemberId): Promise<GtidText> {
  const { executed, owned } = await askPeerMysqld(options, leader);
  return unionText(executed, owned);
}
