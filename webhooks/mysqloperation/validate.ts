/** The table of contents: every rule about a MySQLOperation, in the order a user reads them. Pure. */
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
 * An act is carried out later, when nobody is there to be asked: on a cluster of another namespace it is
 * taken only where that exists and admits this one now. In its own namespace the cluster may come later.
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

/** Everything wrong with the act, and advice: at its creation, and again when its turn has come. */
export function validateOperation(next: MySQLOperation, facts: OperationFacts): Problem[] {
  return RULES.flatMap((rule) => rule({ next, facts }));
}

/** The answer to a create or update: what is wrong with it, or, where nothing is, advice and plan. */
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
