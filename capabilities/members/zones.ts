/** Derives the conditions for `spec.failover.zones` from the primary's report. */
import type { SecondZone } from "../../api/wire/memberStatus";
import { bad, type Facts, type Finding } from "../run/status/facts";

const REMEDY: Readonly<Record<SecondZone["is"], (members: string, own: string) => string>> = {
  kept: () => "",
  begins: (members) =>
    members === ""
      ? "Commits will be replicated to a second zone shortly."
      : `Commits may be stored in only one zone until replication is reconfigured on ${members}. Agents from older releases do not support spec.failover.zones: set spec.update.agent: now to update them.`,
  waits: (members, own) =>
    `Writes are blocked until replication resumes on ${members}, because spec.failover.zones is required and no other instance is outside ${own}. Set it to preferred to allow writes.`,
  suspended: (members, own) =>
    `Replication to ${members} is interrupted, so new commits are stored only in ${own} and would be lost with it.`,
  impossible: () =>
    "spec.failover.zones requests commits in two zones, but no voting instance is known to be outside the primary's zone. Schedule one in another zone. Pods have zone labels from Kubernetes 1.35.",
};

/** A state from a later release cannot be explained, and is ignored. */
const isKnown = (is: string): is is SecondZone["is"] => Object.hasOwn(REMEDY, is);

/** An agent that reports no state has not received the setting yet. */
function missing({ cluster, members, observed: { instances = [] } }: Facts): string | undefined {
  const { leader } = members;
  if (cluster.spec.failover.zones === undefined || !leader) return undefined;
  const { is, members: who } = leader.secondZone ?? { is: "begins", members: [leader.name] };
  if (is === "kept" || !isKnown(is)) return undefined;
  const zone = instances.find(({ name }) => name === leader.name)?.pod?.zone;
  return REMEDY[is](who.join(", "), zone === undefined ? "the primary's zone" : `zone ${zone}`);
}

/** Returns a finding if writes are blocked until another zone is available. */
export function waitingForZone(facts: Facts): Finding | undefined {
  if (facts.members.leader?.secondZone?.is !== "waits") return undefined;
  const text = missing(facts);
  return text === undefined ? undefined : bad("Available", "OneZone", text);
}

/** Returns a finding if the loss of one zone could lose commits. */
export function inOneZone(facts: Facts): Finding | undefined {
  const text = missing(facts);
  return text === undefined ? undefined : bad("FaultTolerant", "OneZone", text);
}
