/** Converts the core's announcements to Kubernetes events. The reasons are in api/kinds/events.ts. */
import { EVENTS } from "../../api/kinds/events";
import { instanceOfMember } from "../../api/kinds/names";
import type { Announcement } from "../raft/types";
import type { EventText } from "../topology/surroundings";

/** A long GTID set would not fit in an event's 1,024 characters. The log has the full set. */
const GTIDS_MAX = 400;
const REASON_MAX = 400;

type Announced = Exclude<Announcement["what"], "VerbFailed">;
type Texts = {
  readonly [W in Announced]: (announcement: Announcement & { readonly what: W }, instance: string) => string;
};

const TEXTS: Texts = {
  PrimaryElected: ({ term, reason }, instance) =>
    `${instance} was elected primary in term ${term} (${reason})`,
  SwitchedOver: ({ term, reason }, instance) => tookOver(instance, term, reason),
  FailedOver: ({ term, reason }, instance) => tookOver(instance, term, reason),
  SwitchoverDropped: ({ reason }, instance) =>
    `${instance} accepted a switchover request but had to cancel it: ${reason}`,
  Fenced: ({ term, reason }, instance) =>
    `${instance} stopped accepting writes in term ${term}: ${reason.slice(0, REASON_MAX)}`,
  Rewound: ({ gtids, kept }, instance) =>
    `${instance} discarded unacknowledged transactions in order to rejoin: ${short(gtids)}${fate(kept)}`,
  TransactionsDiscarded: ({ gtids, kept }, instance) =>
    `${instance} is being cloned, which discards transactions that are not on the primary: ${short(gtids)}${fate(kept)}`,
  Diverged: ({ gtids }, instance) =>
    `${instance} has errant transactions that are not on the primary and were not caused by a crash: ${short(gtids)}; see docs/recover.md`,
  Cloned: ({ donor }, instance) => `${instance} was cloned from ${instanceOfMember(donor)}`,
  CloneFailed: ({ reason }, instance) =>
    `Cloning data to ${instance} failed and will be retried: ${reason.slice(0, REASON_MAX)}`,
  MemberJoined: ({ member, term }) => `${instanceOfMember(member)} joined the cluster in term ${term}`,
  MemberRemoved: ({ member, term }) =>
    `${instanceOfMember(member)} was removed from the cluster's voters in term ${term}`,
  Recovered: ({ clusterId, former }, instance) =>
    `Recovered from quorum loss: ${instance} is now the only member of cluster ${clusterId}. ` +
    `Transactions that existed only on the other members of cluster ${former} are lost.`,
  WritesBlocked: ({ by }, instance) => `Writes on ${instance} are waiting for ${by}`,
};

/** Returns undefined for announcements that are only logged. */
export function eventTextOf(announcement: Announcement, instance: string): EventText | undefined {
  if (announcement.what === "VerbFailed") return undefined; // It is retried, logged and counted in metrics.
  // TypeScript cannot infer that the index and the announcement have the same kind.
  const text = TEXTS[announcement.what] as (announcement: Announcement, instance: string) => string;
  return {
    type: EVENTS[announcement.what],
    reason: announcement.what,
    message: text(announcement, instance),
  };
}

const tookOver = (instance: string, term: number, reason: string): string =>
  `${instance} took over as primary in term ${term} (${reason})`;

/** `kept` says where a copy is on the member's volume, or why there is none. */
const fate = (kept: string): string => (kept === "" ? "" : `; ${kept}`);

function short(gtids: string): string {
  if (gtids === "") return "GTIDs unknown";
  return gtids.length <= GTIDS_MAX ? gtids : `${gtids.slice(0, GTIDS_MAX)}...`;
}
