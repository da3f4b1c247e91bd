/**
 * GET /route on an agent's plain port returns this member's view of where clients should connect. A proxy
 * long-polls it with the tag of the last response (`?after=`). The agent responds when the route changes, or
 * after ROUTE_LONG_POLL_MS, so the proxy learns of an election immediately.
 */
import { count, fields, flag, listOf, maybe, name, shortListOf, text, type MessageOf } from "./schema";

export const ROUTE_PATH = "/route";
/** This also bounds the time that a proxy needs to notice an unresponsive agent. */
export const ROUTE_HOLD_MS = 2_500;

const MEMBERS_MAX = 100;
const FORMER_MAX = 100;

const PLACE = fields({ instance: name, ip: name });
/** A mysqld that clients can be sent to. */
export type Place = MessageOf<typeof PLACE>;

export const ROUTE = fields({
  /** Changes whenever another field does. */
  tag: text,
  instance: name,
  /** "" until the member belongs to a cluster. */
  clusterId: text,
  /** The cluster's earlier IDs. Routes reported under them are obsolete. */
  formerClusterIds: shortListOf(text, FORMER_MAX),
  /** 0 until the first election. */
  term: count,
  /** Whether the member accepts writes, which it will do for the duration of its lease. */
  leads: flag,
  /** Whether the member serves reads. */
  serves: flag,
  /** The pod's IP address. */
  ip: text,
  /** The endpoints of `<c>-replicas`. Only the leader reports them, once it has selected them. */
  readers: maybe(shortListOf(PLACE, MEMBERS_MAX)),
  /** The known addresses of the other agents. */
  others: listOf(name),
});
export type Route = MessageOf<typeof ROUTE>;
