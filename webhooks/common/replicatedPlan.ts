import { createPlanEntry, type ValidationProblem } from "../../api/kinds/problem";

interface MayBeReplicated {
  readonly status?: { readonly replicatedFrom?: string };
}

/**
 * A replica cluster applies no MySQLUser or MySQLDatabase. The status can outlast a promotion, so the texts state the
 * condition.
 */
export const deferUntilPromotion = (
  { status }: MayBeReplicated,
  plan: readonly ValidationProblem[],
): ValidationProblem[] =>
  status?.replicatedFrom === undefined
    ? [...plan]
    : plan.map((entry) => ({
        ...entry,
        message: `${entry.message} (not before this replica cluster is promoted)`,
      }));

/** Returns undefined unless the resource belongs to a replica cluster. `subject` is such as "account api". */
export const describeReplicatedDeletion = (
  { status }: MayBeReplicated,
  subject: string,
): ValidationProblem[] | undefined =>
  status?.replicatedFrom === undefined
    ? undefined
    : [
        createPlanEntry(
          [],
          `delete: only this resource, as long as the cluster is a replica; its source manages ${subject}`,
        ),
      ];
