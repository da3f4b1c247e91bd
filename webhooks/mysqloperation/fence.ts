/** Rules for the fence and unfence operations. */
import { fencesOf } from "../../api/kinds/fences";
import { refuse, type Problem } from "../../api/kinds/problem";
import { knownOf, refuseStrangers, type KnownCluster, type OperationChange } from "./facts";
import type { TypeRules } from "./typeRules";

const FENCE = ["spec", "fence", "instances"] as const;

export const fence: TypeRules = {
  takesForce: true,
  ofBlock: (change) => [
    ...refuseStrangers(change, change.next.spec.fence?.instances),
    ...refuseNeeded(change),
  ],
  plan: ({ spec }) => [
    ...(spec.fence?.instances ?? []).map(
      (name) => `fence: mysqld on ${name} stops; its pod and volume are kept`,
    ),
    "restarts, upgrades and rebuilds of other instances are postponed while an instance is fenced",
  ],
};

function refuseNeeded({ next, facts }: OperationChange): readonly Problem[] {
  const known = knownOf(facts);
  const names = next.spec.fence?.instances ?? [];
  if (!known) return [];
  const alone = names.flatMap((name) => refuseOne(known, name));
  return alone.length > 0 || next.spec.force === true ? alone : refuseMajority(known, names);
}

function refuseOne({ wanted, status }: KnownCluster, name: string): readonly Problem[] {
  const refused = (what: string, remedy: string): Problem[] => [refuse(FENCE, what, { got: name, remedy })];
  if (status.primary === name) return refused("is the primary", "Switch over first.");
  const isWitness = wanted.some((one) => one.name === name && one.kind === "witness");
  return isWitness ? refused("is a witness, which runs no mysqld", "Delete its pod to restart it.") : [];
}

/** Checks the instances together, because fencing them one at a time has the same result. */
function refuseMajority(
  { wanted, members, status }: KnownCluster,
  names: readonly string[],
): readonly Problem[] {
  const { alive = 0, needed = 0, voters = 0 } = status.quorum ?? {};
  const voting = names.filter((name) => wanted.some((one) => one.name === name && one.kind === "voter"));
  const counted = voting.filter((name) => members.some((one) => one.name === name && one.role !== "unknown"));
  if (counted.length === 0 || alive - counted.length >= needed) return [];
  const what = `${alive} of ${voters} voters are reachable, and the quorum needs ${needed}`;
  const remedy = "Fence fewer instances, or set force: true if writes may stop.";
  return [refuse(FENCE, what, { got: counted.join(", "), remedy })];
}

export const unfence: TypeRules = {
  ofBlock: ({ next, facts: { cluster } }) => {
    if (!cluster) return [];
    const fenced = fencesOf(cluster);
    const names = Object.keys(fenced);
    const remedy =
      names.length === 0 ? "The cluster has no fenced instances." : `Choose ${names.join(" or ")}.`;
    return (next.spec.unfence?.instances ?? [])
      .filter((name) => fenced[name] === undefined)
      .map((got) => refuse(["spec", "unfence", "instances"], "is not fenced", { got, remedy }));
  },
  plan: ({ spec }) =>
    (spec.unfence?.instances ?? []).map((name) => `unfence: mysqld on ${name} starts and catches up`),
};
