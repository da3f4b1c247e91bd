/**
 * Validates a reconfigure operation as the equivalent change to the MySQLCluster, and reports problems at the
 * operation's own paths.
 */
import { mapFieldsToGitOpsTools } from "../../api/kinds/gitOpsManagers";
import type { MySQLCluster } from "../../api/kinds/mysqlcluster";
import type { MySQLOperation } from "../../api/kinds/mysqloperation";
import {
  formatFieldPath,
  rejectField,
  type FieldPath,
  type ValidationProblem,
} from "../../api/kinds/problem";
import {
  MAX_PREVIOUS_VALUE_LENGTH,
  serializeOptionValue,
  matchOptionSpelling,
  type SpecConfig,
} from "../../api/plan/configChange";
import { warnGitOpsManagedField } from "../common/fieldManagers";
import { reviewClusterChange } from "../mysqlcluster/validate";
import type { OperationAdmissionChange } from "./facts";
import type { OperationTypeRules } from "./typeRules";

const CONFIG: FieldPath = ["spec", "reconfigure", "config"];

export const reconfigureRules: OperationTypeRules = {
  validateParameters: (change) => [...validateOptions(change), ...warnManagedOptions(change)],
  describePlan: (operation, { cluster }) =>
    reviewAsClusterChange(operation, cluster)
      .filter(({ severity }) => severity === "plan")
      .map(({ message }) => message),
};

function validateOptions({ next, facts: { cluster } }: OperationAdmissionChange): ValidationProblem[] {
  if (!cluster) return [];
  const errors = reviewAsClusterChange(next, cluster).filter(({ severity }) => severity !== "plan");
  return [
    ...errors.map((problem) => relocateProblem(problem, cluster)),
    ...rejectLongPreviousValues(next, cluster),
  ];
}

function reviewAsClusterChange(operation: MySQLOperation, cluster: MySQLCluster): ValidationProblem[] {
  const config = { ...cluster.spec.config, ...getOptionChanges(operation, cluster) };
  return reviewClusterChange({ ...cluster, spec: { ...cluster.spec, config } }, cluster);
}

const getOptionChanges = ({ spec }: MySQLOperation, cluster: MySQLCluster): SpecConfig =>
  matchOptionSpelling(cluster.spec.config ?? {}, spec.reconfigure?.config ?? {});

/** Moves an error to the operation's path. An error outside spec.config keeps its path in the message. */
function relocateProblem(problem: ValidationProblem, { metadata }: MySQLCluster): ValidationProblem {
  const [, field, ...below] = problem.path;
  if (problem.severity !== "error") return problem;
  if (field === "config") return { ...problem, path: [...CONFIG, ...below] };
  const message = `the resulting spec of ${metadata.name} would be invalid: ${formatFieldPath(problem.path)}: ${problem.message}`;
  return { ...problem, path: CONFIG, message };
}

/** A previous value that does not fit into the status could not be rolled back. */
function rejectLongPreviousValues(operation: MySQLOperation, cluster: MySQLCluster): ValidationProblem[] {
  const config = cluster.spec.config ?? {};
  const long = Object.keys(getOptionChanges(operation, cluster)).filter(
    (key) => serializeOptionValue(config[key]).length > MAX_PREVIOUS_VALUE_LENGTH,
  );
  const description = "its current value is too long to be saved for rollback";
  const remedy = `Edit spec.config of ${cluster.metadata.name} directly.`;
  return long.map((key) => rejectField([...CONFIG, key], description, { remedy }));
}

function warnManagedOptions({ next, facts: { cluster } }: OperationAdmissionChange): ValidationProblem[] {
  if (!cluster) return [];
  const tools = mapFieldsToGitOpsTools(cluster);
  return Object.keys(getOptionChanges(next, cluster)).flatMap((key) => {
    const field = `spec.config.${key}`;
    const tool = tools.get(field);
    return tool === undefined ? [] : [warnGitOpsManagedField(field, tool)];
  });
}
