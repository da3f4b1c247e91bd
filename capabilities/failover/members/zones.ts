/** Derives the conditions for `spec.failover.zones` from the primary's report. */
import { ZONE_DURABILITY, type ZoneDurabilityStatus } from "../../../api/wire/memberStatus";
import {
  falseCondition,
  type ClusterStatusContext,
  type ConditionFinding,
} from "../../core/reconciler/statusFacts";

const MESSAGE_BY_STATE: Readonly<
  Record<ZoneDurabilityStatus["is"], (members: string, primaryZone: string) => string>
> = {
  [ZONE_DURABILITY.enforced]: () => "",
  [ZONE_DURABILITY.starting]: (members) =>
    members === ""
      ? "Commits will be replicated to a second zone shortly."
      : `Commits may be stored in only one zone until replication is reconfigured on ${members}.`,
  [ZONE_DURABILITY.waiting]: (members, primaryZone) =>
    `Writes are blocked until replication resumes on ${members}, because spec.failover.zones is required and no other instance is outside ${primaryZone}. Set it to preferred to allow writes.`,
  [ZONE_DURABILITY.suspended]: (members, primaryZone) =>
    `Replication to ${members} is interrupted, so new commits are stored only in ${primaryZone} and would be lost with it.`,
  [ZONE_DURABILITY.impossible]: () =>
    "spec.failover.zones requests commits in two zones, but no voting instance is known to be outside the primary's zone. Schedule one in another zone. Pods have zone labels from Kubernetes 1.35.",
};

/** A state from a later release cannot be explained, and is ignored. */
const isKnown = (is: string): is is ZoneDurabilityStatus["is"] => Object.hasOwn(MESSAGE_BY_STATE, is);

/** An agent that reports no state has not received the setting yet. */
function describeZoneProblem({
  cluster,
  members,
  observed: { instances = [] },
}: ClusterStatusContext): string | undefined {
  const { leader } = members;
  if (cluster.spec.failover.zones === undefined || !leader) return undefined;
  const { is, members: memberNames } = leader.secondZone ?? {
    is: ZONE_DURABILITY.starting,
    members: [leader.name],
  };
  if (is === ZONE_DURABILITY.enforced || !isKnown(is)) return undefined;
  const zone = instances.find(({ name }) => name === leader.name)?.pod?.zone;
  return MESSAGE_BY_STATE[is](
    memberNames.join(", "),
    zone === undefined ? "the primary's zone" : `zone ${zone}`,
  );
}

/** Returns a finding if writes are blocked until another zone is available. */
export function buildZoneWaitCondition(facts: ClusterStatusContext): ConditionFinding | undefined {
  if (facts.members.leader?.secondZone?.is !== ZONE_DURABILITY.waiting) return undefined;
  const text = describeZoneProblem(facts);
  return text === undefined ? undefined : falseCondition("Available", "OneZone", text);
}

/** Returns a finding if the loss of one zone could lose commits. */
export function buildSingleZoneCondition(facts: ClusterStatusContext): ConditionFinding | undefined {
  const text = describeZoneProblem(facts);
  return text === undefined ? undefined : falseCondition("FaultTolerant", "OneZone", text);
}
