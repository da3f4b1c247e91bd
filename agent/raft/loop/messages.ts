/** Validates Raft messages, so that malformed ones and those from another cluster never reach the core. */
import { RAFT_MESSAGE_SCHEMAS, type RaftMessage } from "../../../api/wire/raft";
import { parseWireMessage } from "../../../api/wire/schema";

/** For these types, the newest message contains everything that older ones did. */
const NEWEST_WINS: ReadonlySet<RaftMessage["type"]> = new Set([
  "heartbeat",
  "heartbeatReply",
  "keepAlive",
  "keepAliveReply",
  "leaderQuery",
  "notLeader",
  "hello",
]);

/**
 * Returns the kind by which the send queue replaces older messages (agent/peers), or undefined if each must
 * be sent.
 */
export const getMessageCoalescingKey = ({ type }: RaftMessage): string | undefined =>
  NEWEST_WINS.has(type) ? type : undefined;

export type RaftMessageParseResult =
  | { readonly message: RaftMessage }
  | { readonly reason: string; readonly status: 400 | 409 };

/**
 * Returns the message in `body`, or an HTTP status and the reason for rejecting it. `clusterId` is this
 * member's cluster. If it is "", messages from any cluster are accepted.
 */
export function parseRaftMessage(body: unknown, clusterId: string): RaftMessageParseResult {
  const type = typeof body === "object" && body !== null ? (body as Partial<RaftMessage>).type : undefined;
  if (typeof type !== "string" || !Object.hasOwn(RAFT_MESSAGE_SCHEMAS, type))
    return { reason: `unknown message type: ${JSON.stringify(type)?.slice(0, 60)}`, status: 400 };
  const message = parseWireMessage(RAFT_MESSAGE_SCHEMAS[type], body);
  if (typeof message === "string") return { reason: `${type}: ${message}`, status: 400 };
  // Votes from another cluster must not count.
  if (clusterId !== "" && message.clusterId !== "" && message.clusterId !== clusterId)
    return {
      reason: `the ${type} message is from cluster ${message.clusterId}, but this is cluster ${clusterId}`,
      status: 409,
    };
  return { message };
}
