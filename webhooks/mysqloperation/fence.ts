import { canServeWithout, readAssessedCluster } from "../../api/plan/memberAssessment";
import { readFencedInstances } from "../../api/kinds/fences";
import { rejectField, type ValidationProblem } from "../../api/kinds/problem";
import {
  getClusterWithMembers,
  rejectUnknownInstances,
  type ClusterWithMembers,
  type OperationAdmissionChange,
} from "./facts";
import type { OperationTypeRules } from "./typeRules";

const FENCE = ["spec", "fence", "instances"] as const;

export const fenceRules: OperationTypeRules = {
  supportsForce: true,
  validateParameters: (change) => [
    ...rejectUnknownInstances(change, change.next.spec.fence?.instances),
    ...validateFenceTargets(change),
  ],
  describePlan: ({ spec }) => [
    ...(spec.fence?.instances ?? []).map(
      (name) => `fence: mysqld on ${name} stops; its pod and volume are kept`,
    ),
    "restarts, upgrades and rebuilds of other instances are postponed while an instance is fenced",
  ],
};

function validateFenceTargets({ next, facts }: OperationAdmissionChange): readonly ValidationProblem[] {
  const known = getClusterWithMembers(facts);
  const names = next.spec.fence?.instances ?? [];
  if (!known) return [];
  const errors = names.flatMap((name) => rejectPrimaryOrWitness(known, name));
  return errors.length > 0 || next.spec.force === true ? errors : rejectQuorumLoss(known, names);
}

function rejectPrimaryOrWitness(
  { desiredMembers, status }: ClusterWithMembers,
  name: string,
): readonly ValidationProblem[] {
  const refused = (problem: string, remedy: string): ValidationProblem[] => [
    rejectField(FENCE, problem, { got: name, remedy }),
  ];
  if (status.primary === name) return refused("is the primary", "Switch over first.");
  const isWitness = desiredMembers.some((one) => one.name === name && one.kind === "witness");
  return isWitness ? refused("is a witness, which runs no mysqld", "Delete its pod to restart it.") : [];
}

/** Checks the instances together, because fencing them one at a time has the same result. */
function rejectQuorumLoss(
  { cluster, status }: ClusterWithMembers,
  names: readonly string[],
): readonly ValidationProblem[] {
  const { alive = 0, needed = 0, voters = 0 } = status.quorum ?? {};
  const assessed = readAssessedCluster(cluster);
  const counted = names.filter((name) =>
    assessed.members.some((one) => one.name === name && one.kind === "voter" && one.state !== "Unreachable"),
  );
  if (canServeWithout(assessed, counted)) return [];
  const problem =
    alive - counted.length < needed
      ? `${alive} of ${voters} voters are reachable, and the quorum needs ${needed}`
      : "too few of the other members can vote and acknowledge commits";
  const remedy = "Fence fewer instances, or set force: true if writes may stop.";
  return [rejectField(FENCE, problem, { got: counted.join(", "), remedy })];
}

export const unfenceRules: OperationTypeRules = {
  validateParameters: ({ next, facts: { cluster } }) => {
    if (!cluster) return [];
    const fenced = readFencedInstances(cluster);
    const names = Object.keys(fenced);
    const remedy =
      names.length === 0 ? "The cluster has no fenced instances." : `Choose ${names.join(" or ")}.`;
    return (next.spec.unfence?.instances ?? [])
      .filter((name) => fenced[name] === undefined)
      .map((got) => rejectField(["spec", "unfence", "instances"], "is not fenced", { got, remedy }));
  },
  describePlan: ({ spec }) =>
    (spec.unfence?.instances ?? []).map((name) => `unfence: mysqld on ${name} starts and catches up`),
};
