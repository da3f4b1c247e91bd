/**
 * The controller rejects an invalid change that was stored while the webhook was down (condition Stalled,
 * reason Refused), so the spec no longer matches the cluster. Reverting that change must not be validated
 * against a spec that was never applied.
 */
import type { MySQLCluster } from "../../api/kinds/mysqlcluster";
import { formatFieldPath, type ValidationProblem } from "../../api/kinds/problem";
import { getSpecRejection } from "../../api/kinds/acceptedSpec";

/**
 * Drops the errors that arise only from changing a field that the controller rejected. The controller checks
 * such fields again, against the actual cluster. `validateAsNew` returns the problems that do not depend on the
 * previous spec.
 */
export function dropErrorsForRevertedFields(
  problems: readonly ValidationProblem[],
  {
    previous,
    validateAsNew,
  }: { readonly previous?: MySQLCluster; readonly validateAsNew: () => readonly ValidationProblem[] },
): ValidationProblem[] {
  const refused = previous && getSpecRejection(previous)?.split("\n");
  if (refused === undefined) return [...problems];
  const isRefused = ({ path }: ValidationProblem) =>
    refused.some((line) => line.startsWith(`${formatFieldPath(path)}: `));
  const remainingPaths = new Set(validateAsNew().map(({ path }) => formatFieldPath(path)));
  return problems.filter(
    (problem) =>
      problem.severity !== "error" ||
      !isRefused(problem) ||
      remainingPaths.has(formatFieldPath(problem.path)),
  );
}
