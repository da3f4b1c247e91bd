/** Lists every MySQLOperation rule, in the order in which their messages are shown. */
import { checkClusterNamespaceAccess } from "../../api/kinds/allowedNamespaces";
import type { MySQLOperation } from "../../api/kinds/mysqloperation";
import type { ValidationProblem } from "../../api/kinds/problem";
import { getClusterNamespace } from "../../api/kinds/object";
import { checkCrossNamespaceOperation } from "../../api/mysql/crossNamespacePolicy";
import { warnMissingCluster } from "../common/cluster";
import { isNewOperation, type OperationAdmissionFacts, type OperationAdmissionRule } from "./facts";
import { describeOperationPlan } from "./plan";
import {
  warnClusterPaused,
  warnGitOpsRerun,
  warnCappedTimeout,
  validateOperationParameters,
  validateForceFlag,
  validateOperationPreconditions,
  requireMaintenanceWindow,
} from "./commonRules";

/**
 * An operation runs later and unattended, so a cluster in another namespace must already exist and allow this
 * namespace. A cluster in the same namespace may be created later.
 */
const validateClusterAccess: OperationAdmissionRule = (change) => {
  const { next, facts } = change;
  if (!isNewOperation(change)) return [];
  if (getClusterNamespace(next) === next.metadata.namespace) return warnMissingCluster(change);
  const refusal = checkClusterNamespaceAccess(next, facts.cluster);
  if (refusal) return [refusal];
  return facts.cluster ? checkCrossNamespaceOperation(next, facts.cluster) : [];
};

export const OPERATION_ADMISSION_RULES: readonly OperationAdmissionRule[] = [
  validateClusterAccess,
  warnCappedTimeout,
  warnClusterPaused,
  warnGitOpsRerun,
  validateOperationPreconditions,
  validateForceFlag,
  validateOperationParameters,
  requireMaintenanceWindow,
];

/** Returns all errors and advice. The controller calls this again before the operation starts. */
export function validateOperation(next: MySQLOperation, facts: OperationAdmissionFacts): ValidationProblem[] {
  return OPERATION_ADMISSION_RULES.flatMap((rule) => rule({ next, facts }));
}

/** Reviews a creation or update, and adds the plan if there are no errors. */
export function reviewOperation(
  next: MySQLOperation,
  previous: MySQLOperation | undefined,
  facts: OperationAdmissionFacts,
): ValidationProblem[] {
  const change = { next, facts, ...(previous && { previous }) };
  const problems = OPERATION_ADMISSION_RULES.flatMap((rule) => rule(change));
  if (problems.some(({ severity }) => severity === "error")) return problems;
  return [...problems, ...describeOperationPlan(change)];
}
