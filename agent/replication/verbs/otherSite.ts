/**
 * What a change of the leader has to do with another site that the leader follows (agent/site): its channel
 * ends with the leadership, and what it has brought is foreign to nobody.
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

/** Writers wait. An applier that waits for an acknowledgement ends when that comes. */
const LEAVE_MS = 1_000;

/** Before a planned hand-over: what is executed may no longer grow. */
export async function leaveOtherSite({
  server,
  check,
}: Pick<VerbContext, "server" | "check">): Promise<void> {
  if (!isOneOfTwo(server)) return;
  server.handsOver = true;
  server.session(SITE_SESSION).abort(new Error("the leader hands over"));
  await server.settled();
  const session = server.session("leaveSite");
  const leave = async (): Promise<void> => {
    if (siteIn(await session.query("SHOW REPLICA STATUS", LEAVE_MS)))
      await session.batch(LEAVE_SITE, LEAVE_MS);
  };
  // One that hangs is cut with the rest, and what it executes comes to the successor as well.
  await leave().catch(() => undefined);
  check();
}

/**
 * `status`: of all channels. This member led, or was copied from one that leads: statements for the default
 * channel would mean both.
 */
export async function leaveSiteIn(context: VerbContext, status: readonly Row[] = []): Promise<void> {
  if (siteIn(status)) await context.batch(LEAVE_SITE);
}

/**
 * Of what its leader was not elected with: a leader that follows another site, or did, has got more since.
 * A former leader may have executed more of that than its successor has. The successor gets the same from
 * there: until then this member waits. @throws Error while it waits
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
  throw new Error("the leader does not have yet what this member has of the other site");
}

/** With the commits that are under way: they may wait for this member's acknowledgement. */
export async function heldBy({ options }: Server, leader: MemberId): Promise<GtidText> {
  const { executed, owned } = await askPeerMysqld(options, leader);
  return unionText(executed, owned);
}
