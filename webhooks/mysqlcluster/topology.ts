/** Advice about topology and the number of voters. */
import { toleratedLosses } from "../../api/plan/quorum";
import { withDefaults } from "../../api/kinds/mysqlcluster";
import { advise, type Problem } from "../../api/kinds/problem";
import type { Change } from "./rule";

/** Asynchronous replicas acknowledge nothing, so commits that only the primary has are lost with it. */
export function adviseAsync({ next }: Change): Problem[] {
  if (withDefaults(next.spec).topology !== "async") return [];
  return [advise(["spec", "topology"], "async can lose the last commits at a failover.")];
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
        ? advise(path, "2 instances: the loss of either stops writes. Use 3.")
        : advise(path, "2 instances, no witness: no automatic failover. Add witness: {}."),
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
