/**
 * Answers MySQL Router's metadata queries with a fixed primary and replica. Both are ports of the proxy in
 * the same pod, which forwards to the current members. Router therefore makes no topology decisions and needs
 * no account in the cluster. Pure.
 */
import type { RouterMetadataConfig } from "../../../api/wire/proxy";

/** Rows of text values. Router ignores column names. */
export type RouterMetadataRows = readonly (readonly string[])[];

const CLUSTER = "porpoise";

interface RouterMember {
  readonly id: string;
  readonly address: string;
  readonly role: "PRIMARY" | "SECONDARY";
  readonly attributes: string;
}

/**
 * Router polls the first member, which must be this metadata server. It is listed as a primary, because those
 * come first, and is hidden from clients.
 */
const listMembers = (config: RouterMetadataConfig): readonly RouterMember[] => [
  { id: "asked", address: config.metadataAddress, role: "PRIMARY", attributes: '{"tags":{"_hidden":true}}' },
  { id: "write", address: config.primaryAddress, role: "PRIMARY", attributes: "{}" },
  { id: "read", address: config.replicaAddress, role: "SECONDARY", attributes: "{}" },
];

type Answer = (members: readonly RouterMember[]) => RouterMetadataRows;

/** Router sends this query in each refresh of its metadata. */
export const MEMBER_ROLES_QUERY = /^\s*select member_id\b/i;

/** The first matching pattern applies. Columns are in the order in which Router selects them. */
const ANSWERS: readonly (readonly [pattern: RegExp, answer: Answer])[] = [
  // From schema version 2.3, Router would also query routing guidelines.
  [/\bschema_version\b/, () => [["2", "2", "0"]]],
  [/\bcount\(clusterset_id\)/, () => [["0"]]],
  [/^select cluster_type\b/, () => [["gr"]]],
  // This stops Router from recording its check-in times.
  [/\bv2_router_options\b/, () => [['{"stats_updates_frequency":0}']]],
  [
    /\bv2_instances\b/,
    (members) =>
      members.map(({ id, address, attributes }) => [CLUSTER, CLUSTER, id, address, address, attributes, id]),
  ],
  [/^select member_state\b/, () => [["ONLINE"]]],
  [/^select sum\(/, (members) => [[String(members.length), "0", String(members.length)]]],
  [
    MEMBER_ROLES_QUERY,
    (members) =>
      members.map(({ id, address, role }) => [
        id,
        ...splitAddress(address),
        "ONLINE",
        role,
        EMULATED_SERVER_VERSION,
        "1",
      ]),
  ],
];

/** Router rejects servers of a later series than its own. */
export const EMULATED_SERVER_VERSION = "8.4.0";

function splitAddress(address: string): readonly [host: string, port: string] {
  const colon = address.lastIndexOf(":");
  return [address.slice(0, colon), address.slice(colon + 1)];
}

/** Returns undefined for anything but a SELECT, and no rows for an unrecognised SELECT. */
export function answerRouterMetadataQuery(
  statement: string,
  config: RouterMetadataConfig,
): RouterMetadataRows | undefined {
  const text = statement.trim().toLowerCase();
  if (!text.startsWith("select")) return undefined;
  const found = ANSWERS.find(([pattern]) => pattern.test(text));
  return found?.[1](listMembers(config)) ?? [];
}
