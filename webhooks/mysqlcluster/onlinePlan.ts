/** Describes the changes that apply without a restart, or at the next start of a stopped cluster. */
import type { ChangePlanStep, PlanStepOfKind } from "../../api/plan/plan";
import { createPlanEntry, type FieldPath, type ValidationProblem } from "../../api/kinds/problem";
import { replicatesFromRemoteCluster, replicatesFromExternalServer } from "../../api/kinds/externalSource";
import type { SpecChange } from "../../api/plan/state";
import { formatCount } from "../../utils/formatCount";
import { listFieldsCausingStep, indexOptionsByName } from "./stepCauses";
import { formatPlanList, formatFieldValue } from "./planFormat";

/** Fields that are sent to the agent of every instance. */
const PER_INSTANCE_FIELDS = /^failover\./;

/** More settings are summarised in one line, so that restarts and data loss are never cut from the plan. */
const MAX_LISTED_SETTINGS = 8;

export function describeOnlineChanges(
  steps: readonly ChangePlanStep[],
  specs: SpecChange,
): ValidationProblem[] {
  const options = steps.flatMap((step) =>
    step.action === "online" ? describeOptionChange(step, specs) : [],
  );
  const fields = steps.flatMap((step) => (step.action === "set" ? [describeFieldChange(step, specs)] : []));
  const many = createPlanEntry(
    ["spec", "config"],
    `online: ${options.length} options are applied without a restart`,
  );
  return [
    ...(options.length > MAX_LISTED_SETTINGS ? [many] : options),
    ...fields,
    ...describeChangesAtNextStart(steps, specs),
  ];
}

function describeChangesAtNextStart(
  steps: readonly ChangePlanStep[],
  specs: SpecChange,
): ValidationProblem[] {
  const later = steps.flatMap((step) => (step.action === "atStart" ? step.steps : []));
  const fields = [...new Set(later.flatMap((step) => listFieldsCausingStep(step, specs)))];
  if (fields.length === 0) return [];
  const items = fields.length > MAX_LISTED_SETTINGS ? [`${fields.length} options and other fields`] : fields;
  return formatPlanList({ label: "at the next start", items, separator: ", ", suffix: "" }).map((line) =>
    createPlanEntry(["spec"], line),
  );
}

/** Admission cannot read the option files, so it does not know whether a restart is needed. */
const OPTION_FILES_EFFECT = "; static options cause a rolling restart";

const WEIGHT_EFFECT = "; a switchover follows whenever a replica outweighs the primary";

function describeFieldChange(step: PlanStepOfKind<"set">, specs: SpecChange): ValidationProblem {
  const { field, path, before, after: value } = step;
  const { instances, readReplicas = [] } = specs.after;
  const all = instances + readReplicas.reduce((sum, pool) => sum + (pool.instances ?? 1), 0);
  const onAll = PER_INSTANCE_FIELDS.test(field) ? ` on ${formatCount(all, "instance")}` : "";
  const readOnlyEffect = instances === 1 ? "; requires a pod restart" : "; requires a switchover";
  const topologyEffect =
    value === "async" ? "; commits no longer wait for replicas" : "; commits wait for replicas again";
  const demotion = replicatesFromRemoteCluster(specs.after)
    ? "becomes a replica cluster when the other cluster is promoted"
    : "becomes a read-only replica cluster";
  const roleChange =
    value === undefined ? "becomes writable once the other cluster replicates from it" : demotion;
  const replicaOfEffect =
    replicatesFromExternalServer(specs.before) || replicatesFromExternalServer(specs.after)
      ? "; only a promote operation makes this cluster writable"
      : `; this cluster ${roleChange}`;
  const others = { "group.multiPrimary": "; clients must reconnect", configFrom: OPTION_FILES_EFFECT };
  const where =
    { ...others, readOnly: readOnlyEffect, topology: topologyEffect, replicaOf: replicaOfEffect }[field] ??
    (path[0] === "overrides" ? WEIGHT_EFFECT : onAll);
  return createPlanEntry(
    ["spec", ...path],
    `online: ${field} ${formatFieldValue(before)} -> ${formatFieldValue(value)}${where}`,
  );
}

/**
 * Omits an option that is derived from another field, such as the character set of a collation, because that
 * field has its own line.
 */
function describeOptionChange(
  { option, members }: PlanStepOfKind<"online">,
  { before, after }: SpecChange,
): ValidationProblem[] {
  const path: FieldPath = ["spec", "config", option];
  const where = formatCount(members.length, "instance");
  const [from, to] = [before, after].map((spec) => formatFieldValue(indexOptionsByName(spec).get(option)));
  return from === to ? [] : [createPlanEntry(path, `online: config.${option} ${from} -> ${to} on ${where}`)];
}
