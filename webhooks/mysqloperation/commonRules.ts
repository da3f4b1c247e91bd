import {
  MAX_OPERATION_TIMEOUT,
  getOperationTimeout,
  applyOperationDefaults,
} from "../../api/kinds/mysqloperation";
import { findGitOpsTool } from "../../api/kinds/gitOpsManagers";
import { runsOnlyOnce } from "../../api/wire/requestHistory";
import { createAdvice, rejectField, type ValidationProblem } from "../../api/kinds/problem";
import { isNewOperation, type OperationAdmissionChange } from "./facts";
import { rejectIfClusterStopped } from "./typeRules";
import { RULES_BY_OPERATION_TYPE } from "./rulesByType";

export function validateOperationPreconditions(change: OperationAdmissionChange): ValidationProblem[] {
  const { next, facts } = change;
  if (!isNewOperation(change) || !facts.cluster) return [];
  const validate = RULES_BY_OPERATION_TYPE[next.spec.type]?.validateCluster ?? rejectIfClusterStopped;
  return [...validate(facts.cluster, next)];
}

/** Rejects `force` on the types that would ignore it. */
export function validateForceFlag(change: OperationAdmissionChange): ValidationProblem[] {
  const { force = false, type } = change.next.spec;
  if (!isNewOperation(change) || !force || RULES_BY_OPERATION_TYPE[type]?.supportsForce) return [];
  const supportedTypes = Object.entries(RULES_BY_OPERATION_TYPE).flatMap(([name, { supportsForce }]) =>
    supportsForce ? [name] : [],
  );
  const problem = `applies only to types ${joinWithAnd(supportedTypes)}`;
  return [rejectField(["spec", "force"], problem, { got: type, remedy: "Remove it." })];
}

/** Returns text such as "restart, rebuild and fence". */
const joinWithAnd = (names: readonly string[]): string => names.join(", ").replace(/, ([^,]*)$/, " and $1");

export function validateOperationParameters(change: OperationAdmissionChange): ValidationProblem[] {
  return isNewOperation(change)
    ? [...(RULES_BY_OPERATION_TYPE[change.next.spec.type]?.validateParameters?.(change) ?? [])]
    : [];
}

/** Without a maintenance window, the operation would never start. */
export function requireMaintenanceWindow(change: OperationAdmissionChange): ValidationProblem[] {
  const { next, facts } = change;
  const { cluster } = facts;
  if (!isNewOperation(change) || next.spec.at !== "window" || !cluster) return [];
  if ((cluster.spec.maintenance?.windows ?? []).length > 0) return [];
  const problem = `${cluster.metadata.name} has no maintenance windows`;
  return [
    rejectField(["spec", "at"], problem, { got: "window", remedy: "Add spec.maintenance.windows to it." }),
  ];
}

/** A timeout above the maximum is accepted, but capped. */
export function warnCappedTimeout(change: OperationAdmissionChange): ValidationProblem[] {
  const { timeout } = change.next.spec;
  if (timeout === undefined) return [];
  if (!isNewOperation(change) || getOperationTimeout({ timeout }) === String(timeout)) return [];
  return [
    createAdvice(
      ["spec", "timeout"],
      `timeout ${timeout} is capped at the maximum of ${MAX_OPERATION_TIMEOUT}.`,
    ),
  ];
}

/**
 * A finished operation is deleted after its ttl. A GitOps tool then recreates it, so it runs again after
 * every ttl unless it is remembered.
 */
export function warnGitOpsRerun(change: OperationAdmissionChange): ValidationProblem[] {
  const tool = isNewOperation(change) ? findGitOpsTool(change.next) : undefined;
  if (tool === undefined || runsOnlyOnce(change.next)) return [];
  const { ttl } = applyOperationDefaults(change.next.spec);
  const problem = `${tool} will recreate this operation when it is deleted ${ttl} after finishing, so it will run again.`;
  return [createAdvice(["metadata"], `${problem} Remove it from Git and use kubectl create.`)];
}

/** An operation on a paused cluster is accepted, but does not start. */
export function warnClusterPaused(change: OperationAdmissionChange): ValidationProblem[] {
  const { cluster } = change.facts;
  if (!isNewOperation(change) || cluster?.spec.paused !== true) return [];
  return [
    createAdvice(
      ["spec", "cluster"],
      `${cluster.metadata.name} is paused, so this request is postponed until you set spec.paused: false.`,
    ),
  ];
}
