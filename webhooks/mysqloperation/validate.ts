/** Lists every MySQLOperation rule, in the order in which their messages are shown. */
import { notAdmitted } from "../../api/kinds/allowedNamespaces";
import type { MySQLOperation } from "../../api/kinds/mysqloperation";
import type { Problem } from "../../api/kinds/problem";
import { clusterNamespaceOf } from "../../api/kinds/object";
import { operationDenials } from "../../api/mysql/guests";
import { adviseCluster } from "../common/cluster";
import { isNew, type OperationFacts, type OperationRule } from "./facts";
import { planOperation } from "./plan";
import {
  advisePaused,
  adviseRepeated,
  adviseTimeout,
  validateBlock,
  validateForce,
  validateSupported,
  validateType,
  validateWindow,
} from "./type";

/**
 * An operation runs later and unattended, so a cluster in another namespace must already exist and allow this
 * namespace. A cluster in the same namespace may be created later.
 */
const validateCluster: OperationRule = (change) => {
  const { next, facts } = change;
  if (!isNew(change)) return [];
  if (clusterNamespaceOf(next) === next.metadata.namespace) return adviseCluster(change);
  const refusal = notAdmitted(next, facts.cluster);
  if (refusal) return [refusal];
  return facts.cluster ? operationDenials(next, facts.cluster) : [];
};

export const RULES: readonly OperationRule[] = [
  validateCluster,
  adviseTimeout,
  advisePaused,
  adviseRepeated,
  validateType,
  validateForce,
  validateBlock,
  validateWindow,
  validateSupported,
];

/** Returns all errors and advice. The controller calls this again before the operation starts. */
export function validateOperation(next: MySQLOperation, facts: OperationFacts): Problem[] {
  return RULES.flatMap((rule) => rule({ next, facts }));
}

/** Reviews a creation or update, and adds the plan if there are no errors. */
export function reviewOperation(
  next: MySQLOperation,
  previous: MySQLOperation | undefined,
  facts: OperationFacts,
): Problem[] {
  const change = { next, facts, ...(previous && { previous }) };
  const problems = RULES.flatMap((rule) => rule(change));
  if (problems.some(({ severity }) => severity === "error")) return problems;
  return [...problems, ...planOperation(change)];
}
