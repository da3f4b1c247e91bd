/** Advice about topology and the number of voters. */
import { toleratedLosses } from "../../api/plan/quorum";
import { withDefaults } from "../../api/kinds/mysqlcluster";
import { advise, type Problem } from "../../api/kinds/problem";
import { formatCount } from "../../lib/formatCount";
import type { Change } from "./rule";

/** Asynchronous replicas acknowledge nothing, so commits that only the primary has are lost with it. */
export function adviseAsync({ next }: Change): Problem[] {
  if (withDefaults(next.spec).topology !== "async") return [];
  return [advise(["spec", "topology"], "with topology async, a failover can lose the most recent commits.")];
}

/** An even number of voters tolerates no more failures than one voter fewer, because I1 needs a majority. */
export function adviseVoters({ next }: Change): Problem[] {
  const { instances, witness, topology } = withDefaults(next.spec);
  const path = ["spec", "instances"];
  if (instances < 2 || instances % 2 === 1 || witness !== undefined) return [];
  const isGroup = topology === "group";
  if (instances === 2)
    return [
      isGroup
        ? advise(path, "with 2 instances, writes stop if either fails. Use 3 instances.")
        : advise(path, "2 instances without a witness cannot fail over automatically. Add witness: {}."),
    ];
  const losses = toleratedLosses(instances);
  const others = isGroup
    ? `${instances - 1} or ${instances + 1}`
    : `${instances - 1}, ${instances + 1}, or a witness`;
  return [
    advise(
      path,
      `${instances} voters tolerate only ${formatCount(losses, "failure")}, the same as ${instances - 1}. Use ${others}.`,
    ),
  ];
}
