/** Rules that apply to every type of operation. */
import { isSupported, TIMEOUT_MAX, timeoutOf, withOperationDefaults } from "../../api/kinds/mysqloperation";
import { toolOf } from "../../api/kinds/managers";
import { advise, refuse, type Problem } from "../../api/kinds/problem";
import { isNew, type OperationChange } from "./facts";
import { refuseStopped } from "./typeRules";
import { TYPES } from "./types";

/** Checks that the cluster's state allows this type of operation. */
export function validateType(change: OperationChange): Problem[] {
  const { next, facts } = change;
  if (!isNew(change) || !facts.cluster) return [];
  const ask = TYPES[next.spec.type]?.ofCluster ?? refuseStopped;
  return [...ask(facts.cluster, next)];
}

/** Rejects `force` on the types that would ignore it. */
export function validateForce(change: OperationChange): Problem[] {
  const { force = false, type } = change.next.spec;
  if (!isNew(change) || !force || TYPES[type]?.takesForce) return [];
  const takers = Object.entries(TYPES).flatMap(([name, { takesForce }]) => (takesForce ? [name] : []));
  const what = `applies only to types ${listOf(takers)}`;
  return [refuse(["spec", "force"], what, { got: type, remedy: "Remove it." })];
}

/** Returns text such as "restart, rebuild and fence". */
const listOf = (names: readonly string[]): string => names.join(", ").replace(/, ([^,]*)$/, " and $1");

/** Validates the type-specific block of the spec. */
export function validateBlock(change: OperationChange): Problem[] {
  return isNew(change) ? [...(TYPES[change.next.spec.type]?.ofBlock?.(change) ?? [])] : [];
}

/** Rejects types that this release does not implement. This rule runs last. */
export function validateSupported(change: OperationChange): Problem[] {
  if (!isNew(change)) return [];
  const { type } = change.next.spec;
  if (isSupported(type)) return [];
  return [refuse(["spec", "type"], "not supported yet", { got: type, remedy: "Use another type." })];
}

/** Without a maintenance window, the operation would never start. */
export function validateWindow(change: OperationChange): Problem[] {
  const { next, facts } = change;
  const { cluster } = facts;
  if (!isNew(change) || next.spec.at !== "window" || !cluster) return [];
  if ((cluster.spec.maintenance?.windows ?? []).length > 0) return [];
  const what = `${cluster.metadata.name} has no maintenance windows`;
  return [refuse(["spec", "at"], what, { got: "window", remedy: "Add spec.maintenance.windows to it." })];
}

/** A timeout above the maximum is accepted, but capped. */
export function adviseTimeout(change: OperationChange): Problem[] {
  const { timeout } = withOperationDefaults(change.next.spec);
  if (!isNew(change) || timeoutOf({ timeout }) === String(timeout)) return [];
  return [advise(["spec", "timeout"], `timeout ${timeout} is capped at the maximum of ${TIMEOUT_MAX}.`)];
}

/**
 * A finished operation is deleted after its ttl. A GitOps tool then recreates it, so it runs again after
 * every ttl.
 */
export function adviseRepeated(change: OperationChange): Problem[] {
  const tool = isNew(change) ? toolOf(change.next) : undefined;
  if (tool === undefined) return [];
  const { ttl } = withOperationDefaults(change.next.spec);
  const what = `${tool} will recreate this operation when it is deleted ${ttl} after finishing, so it will run again.`;
  return [advise(["metadata"], `${what} Remove it from Git and use kubectl create.`)];
}

/** An operation on a paused cluster is accepted, but does not start. */
export function advisePaused(change: OperationChange): Problem[] {
  const { cluster } = change.facts;
  if (!isNew(change) || cluster?.spec.paused !== true) return [];
  return [
    advise(
      ["spec", "cluster"],
      `${cluster.metadata.name} is paused, so this request is postponed until you set spec.paused: false.`,
    ),
  ];
}
