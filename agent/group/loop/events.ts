/** Builds the Kubernetes events for changes in a group. The reasons are in api/kinds/events.ts. */
import { EVENT_TYPE_BY_REASON, type EventReason } from "../../../api/kinds/events";
import { getInstanceName } from "../../../api/kinds/names";
import type { KubernetesEventText } from "../../topology/dependencies";
import { findMemberByServerUuid, type GroupMemberState } from "./state";

const buildEvent = (reason: EventReason, message: string): KubernetesEventText => ({
  type: EVENT_TYPE_BY_REASON[reason],
  reason,
  message,
});

/**
 * Returns at most one event. Of simultaneous changes, the one that is checked first is the most informative.
 */
export function buildGroupChangeEvent(
  before: GroupMemberState,
  after: GroupMemberState,
  instance: string,
): KubernetesEventText | undefined {
  if (after.leadership === "open" && before.leadership !== "open")
    return buildNewPrimaryEvent(after, instance);
  if (after.leadership !== "open") return undefined;
  const [was, is] = [listOnlineMembers(before), listOnlineMembers(after)];
  const joined = is.find((id) => !was.includes(id));
  if (was.length > 0 && joined !== undefined)
    return buildEvent(
      "MemberJoined",
      `${getInstanceName(joined)} joined the replication group, whose primary is ${instance}`,
    );
  const left = was.find((id) => !is.includes(id));
  if (is.length > 0 && left !== undefined)
    return buildEvent(
      "MemberRemoved",
      `${getInstanceName(left)} left the replication group, whose primary is ${instance}`,
    );
  return undefined;
}

function buildNewPrimaryEvent(
  { durable: { term }, promotionCause }: GroupMemberState,
  instance: string,
): KubernetesEventText | undefined {
  switch (promotionCause) {
    case undefined: // Only the agent was restarted.
      return undefined;
    case "transfer":
      return buildEvent("SwitchedOver", `${instance} took over as primary in term ${term}`);
    case "bootstrap":
    case "restart":
      return buildEvent(
        "PrimaryElected",
        `${instance} bootstrapped the replication group and became primary in term ${term}`,
      );
    default:
      return buildEvent(
        "FailedOver",
        `${instance} took over as primary in term ${term} because the previous primary is unavailable`,
      );
  }
}

const listOnlineMembers = (state: GroupMemberState): readonly string[] =>
  (state.observation?.members ?? [])
    .filter((listed) => listed.state === "ONLINE")
    .flatMap(({ uuid }) => findMemberByServerUuid(state, uuid) ?? []);
