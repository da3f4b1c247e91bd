import { countToleratedFailures } from "../../api/plan/quorum";
import { applyClusterDefaults } from "../../api/kinds/mysqlcluster";
import { createAdvice, type ValidationProblem } from "../../api/kinds/problem";
import { formatCount } from "../../utils/formatCount";
import type { ClusterAdmissionChange } from "./rule";

/** Asynchronous replicas acknowledge nothing, so commits that only the primary has are lost with it. */
export function warnAsyncDataLoss({ next }: ClusterAdmissionChange): ValidationProblem[] {
  if (applyClusterDefaults(next.spec).topology !== "async") return [];
  return [
    createAdvice(["spec", "topology"], "with topology async, a failover can lose the most recent commits."),
  ];
}

/** An even number of voters tolerates no more failures than one voter fewer, because I1 needs a majority. */
export function warnEvenVoterCount({ next }: ClusterAdmissionChange): ValidationProblem[] {
  const { instances, witness, topology } = applyClusterDefaults(next.spec);
  const path = ["spec", "instances"];
  if (instances < 2 || instances % 2 === 1 || witness !== undefined) return [];
  const isGroup = topology === "group";
  if (instances === 2)
    return [
      isGroup
        ? createAdvice(path, "with 2 instances, writes stop if either fails. Use 3 instances.")
        : createAdvice(
            path,
            "2 instances without a witness cannot fail over automatically. Add witness: {}.",
          ),
    ];
  const losses = countToleratedFailures(instances);
  const others = isGroup
    ? `${instances - 1} or ${instances + 1}`
    : `${instances - 1}, ${instances + 1}, or a witness`;
  return [
    createAdvice(
      path,
      `${instances} voters tolerate only ${formatCount(losses, "failure")}, the same as ${instances - 1}. Use ${others}.`,
    ),
  ];
}
