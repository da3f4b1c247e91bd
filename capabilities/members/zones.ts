/** Derives the conditions for `spec.failover.zones` from the primary's report. */
import type { SecondZone } from "../../api/wire/memberStatus";
import { bad, type Facts, type Finding } from "../run/status/facts";

const REMEDY: Readonly<Record<SecondZone["is"], (members: string, own: string) => string>> = {
  kept: () => "",
  begins: (members) =>
    members === ""
      ? "Commits will be held in two zones in a moment."
      : `Commits may be held in one zone only until ${members} follows anew. An agent of an older release does not know failover.zones: set spec.update.agent: now.`,
  waits: (members, own) =>
    `Writes wait until ${members} follows: failover.zones is required, and no other instance is outside ${own}. With preferred they go on.`,
  suspended: (members, own) =>
    `${members} is away, so commits are held in ${own} alone: its loss would lose them.`,
  impossible: () =>
    "failover.zones asks for commits in two zones, and no voting instance with data is known to be in another than the primary. Place one elsewhere; Kubernetes writes zones on pods from 1.35 on.",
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
