/**
 * What a change of the leader has to do with another site that the leader follows (agent/site): its channel
 * ends with the leadership, and what it has brought is foreign to nobody.
 */
import {
  containsGtid,
  formatGtidSet,
  parseGtidSet,
  subtractGtid,
  type GtidText,
} from "../../../api/mysql/gtid";
import { siteIn } from "../../site/channel";
import { isOneOfTwo } from "../../site/rows";
import { LEAVE_SITE, SITE_SESSION } from "../../site/sql";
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
 * A former leader may have executed more of the other site than its successor had when it was elected. The
 * successor gets the same from there: until then this member waits. Not for a commit that is under way: that
 * may wait for this member's acknowledgement. @throws Error while it waits
 */
export async function withoutOtherSites(
  { server, check }: VerbContext,
  errant: GtidText,
  leader: MemberId,
): Promise<GtidText> {
  if (errant === "" || server.followedSite === undefined) return errant;
  const { executed, owned } = await askPeerMysqld(server.options, leader);
  check();
  const left = subtractGtid(parseGtidSet(errant), parseGtidSet(`${executed},${owned}`));
  if (containsGtid(parseGtidSet(""), left)) return "";
  server.foreignSince ??= performance.now();
  if (performance.now() - server.foreignSince > server.limits.otherSiteMs) return formatGtidSet(left);
  throw new Error("the leader does not have yet what this member has of the other site");
}
