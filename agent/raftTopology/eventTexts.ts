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
  PrimaryElected: ({ term, reason }, instance) => `${instance} is the primary of term ${term} (${reason})`,
  SwitchedOver: ({ term, reason }, instance) => tookOver(instance, term, reason),
  FailedOver: ({ term, reason }, instance) => tookOver(instance, term, reason),
  SwitchoverDropped: ({ reason }, instance) => `${instance} had agreed to hand over, and cannot: ${reason}`,
  Fenced: ({ term, reason }, instance) =>
    `${instance} no longer takes writes, term ${term}: ${reason.slice(0, REASON_MAX)}`,
  Rewound: ({ gtids, kept }, instance) =>
    `${instance} cut off transactions nobody had acknowledged: ${short(gtids)}${fate(kept)}`,
  TransactionsDiscarded: ({ gtids, kept }, instance) =>
    `${instance} takes a clone and discards what the primary lacks: ${short(gtids)}${fate(kept)}`,
  Diverged: ({ gtids }, instance) =>
    `${instance} holds transactions the primary lacks and that no crash explains: ${short(gtids)}`,
  Cloned: ({ donor }, instance) => `${instance} took a clone of ${instanceOfMember(donor)}'s data`,
  CloneFailed: ({ reason }, instance) =>
    `${instance} needs a copy of the data, gets none and tries again: ${reason.slice(0, REASON_MAX)}`,
  MemberJoined: ({ member, term }) => `${instanceOfMember(member)} joined the cluster in term ${term}`,
  MemberRemoved: ({ member, term }) => `${instanceOfMember(member)} left the configuration in term ${term}`,
  Recovered: ({ clusterId, former }, instance) =>
    `${instance} goes on alone as cluster ${clusterId}: what only the lost members of ${former} held is given up`,
  WritesBlocked: ({ by }, instance) => `writes on ${instance} wait for ${by}`,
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
  if (gtids === "") return "not known";
  return gtids.length <= GTIDS_MAX ? gtids : `${gtids.slice(0, GTIDS_MAX)}...`;
}
