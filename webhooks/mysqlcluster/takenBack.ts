/**
 * The controller rejects an invalid change that was stored while the webhook was down (condition Stalled,
 * reason Refused), so the spec no longer matches the cluster. Reverting that change must not be validated
 * against a spec that was never applied.
 */
import type { MySQLCluster } from "../../api/kinds/mysqlcluster";
import { formatPath, type Problem } from "../../api/kinds/problem";
import { refusedWith } from "../../api/kinds/acceptedSpec";

/**
 * Drops the errors that arise only from changing a field that the controller rejected. The controller checks
 * such fields again, against the actual cluster. `always` returns the problems that do not depend on the
 * previous spec.
 */
export function withoutTakenBack(
  problems: readonly Problem[],
  { previous, always }: { readonly previous?: MySQLCluster; readonly always: () => readonly Problem[] },
): Problem[] {
  const refused = previous && refusedWith(previous)?.split("\n");
  if (refused === undefined) return [...problems];
  const isRefused = ({ path }: Problem) => refused.some((line) => line.startsWith(`${formatPath(path)}: `));
  const standing = new Set(always().map(({ path }) => formatPath(path)));
  return problems.filter(
    (problem) =>
      problem.severity !== "error" || !isRefused(problem) || standing.has(formatPath(problem.path)),
  );
}
