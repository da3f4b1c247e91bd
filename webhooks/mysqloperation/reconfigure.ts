/**
 * Validates a reconfigure operation as the equivalent change to the MySQLCluster, and reports problems at the
 * operation's own paths.
 */
import { toolsByField } from "../../api/kinds/managers";
import type { MySQLCluster } from "../../api/kinds/mysqlcluster";
import type { MySQLOperation } from "../../api/kinds/mysqloperation";
import { formatPath, refuse, type Path, type Problem } from "../../api/kinds/problem";
import { FORMER_VALUE_MAX, formatValue, spelledIn, type Config } from "../../api/plan/configChange";
import { adviseManaged } from "../common/managers";
import { reviewChange } from "../mysqlcluster/validate";
import type { OperationChange } from "./facts";
import type { TypeRules } from "./typeRules";

const CONFIG: Path = ["spec", "reconfigure", "config"];

export const reconfigure: TypeRules = {
  ofBlock: (change) => [...refuseOptions(change), ...adviseTools(change)],
  plan: (act, { cluster }) =>
    reviewed(act, cluster)
      .filter(({ severity }) => severity === "plan")
      .map(({ message }) => message),
};

function refuseOptions({ next, facts: { cluster } }: OperationChange): readonly Problem[] {
  if (!cluster) return [];
  const errors = reviewed(next, cluster).filter(({ severity }) => severity !== "plan");
  return [...errors.map((problem) => atOption(problem, cluster)), ...refuseLong(next, cluster)];
}

function reviewed(act: MySQLOperation, cluster: MySQLCluster): readonly Problem[] {
  const config = { ...cluster.spec.config, ...changesOf(act, cluster) };
  return reviewChange({ ...cluster, spec: { ...cluster.spec, config } }, cluster);
}

const changesOf = ({ spec }: MySQLOperation, cluster: MySQLCluster): Config =>
  spelledIn(cluster.spec.config ?? {}, spec.reconfigure?.config ?? {});

/** Moves an error to the operation's path. An error outside spec.config keeps its path in the message. */
function atOption(problem: Problem, { metadata }: MySQLCluster): Problem {
  const [, field, ...below] = problem.path;
  if (problem.severity !== "error") return problem;
  if (field === "config") return { ...problem, path: [...CONFIG, ...below] };
  const message = `the resulting spec of ${metadata.name} would be invalid: ${formatPath(problem.path)}: ${problem.message}`;
  return { ...problem, path: CONFIG, message };
}

/** A previous value that does not fit into the status could not be rolled back. */
function refuseLong(act: MySQLOperation, cluster: MySQLCluster): readonly Problem[] {
  const config = cluster.spec.config ?? {};
  const long = Object.keys(changesOf(act, cluster)).filter(
    (key) => formatValue(config[key]).length > FORMER_VALUE_MAX,
  );
  const what = "its current value is too long to be saved for rollback";
  const remedy = `Edit spec.config of ${cluster.metadata.name} directly.`;
  return long.map((key) => refuse([...CONFIG, key], what, { remedy }));
}

function adviseTools({ next, facts: { cluster } }: OperationChange): readonly Problem[] {
  if (!cluster) return [];
  const tools = toolsByField(cluster);
  return Object.keys(changesOf(next, cluster)).flatMap((key) => {
    const field = `spec.config.${key}`;
    const tool = tools.get(field);
    return tool === undefined ? [] : [adviseManaged(field, tool)];
  });
}
