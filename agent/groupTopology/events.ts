/** Builds the Kubernetes events for changes in a group. The reasons are in api/kinds/events.ts. */
import { EVENTS, type EventReason } from "../../api/kinds/events";
import { instanceOfMember } from "../../api/kinds/names";
import type { EventText } from "../topology/surroundings";
import { memberByUuid, type GroupState } from "./state";

const event = (reason: EventReason, message: string): EventText => ({
  type: EVENTS[reason],
  reason,
  message,
});

/**
 * Returns at most one event. Of simultaneous changes, the one that is checked first is the most informative.
 */
export function announcementOf(
  before: GroupState,
  after: GroupState,
  instance: string,
): EventText | undefined {
  if (after.leadership === "open" && before.leadership !== "open") return opened(after, instance);
  if (after.leadership !== "open") return undefined;
  const [was, is] = [onlineIn(before), onlineIn(after)];
  const joined = is.find((id) => !was.includes(id));
  if (was.length > 0 && joined !== undefined)
    return event(
      "MemberJoined",
      `${instanceOfMember(joined)} joined the replication group, whose primary is ${instance}`,
    );
  const left = was.find((id) => !is.includes(id));
  if (is.length > 0 && left !== undefined)
    return event(
      "MemberRemoved",
      `${instanceOfMember(left)} left the replication group, whose primary is ${instance}`,
    );
  return undefined;
}

function opened({ durable: { term }, cause }: GroupState, instance: string): EventText | undefined {
  switch (cause) {
    case undefined: // Only the agent was restarted.
      return undefined;
    case "transfer":
      return event("SwitchedOver", `${instance} took over as primary in term ${term}`);
    case "bootstrap":
    case "restart":
      return event(
        "PrimaryElected",
        `${instance} bootstrapped the replication group and became primary in term ${term}`,
      );
    default:
      return event(
        "FailedOver",
        `${instance} took over as primary in term ${term} because the previous primary is unavailable`,
      );
  }
}

const onlineIn = (state: GroupState): readonly string[] =>
  (state.look?.members ?? [])
    .filter((listed) => listed.state === "ONLINE")
    .flatMap(({ uuid }) => memberByUuid(state, uuid) ?? []);
