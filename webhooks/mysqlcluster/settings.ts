/** Describes the changes that apply without a restart, or at the next start of a stopped cluster. */
import type { Step, StepOf } from "../../api/plan/plan";
import { plan, type Path, type Problem } from "../../api/kinds/problem";
import { isFar, movesIn } from "../../api/kinds/outside";
import type { SpecChange } from "../../api/plan/state";
import { formatCount } from "../../lib/formatCount";
import { fieldsOf, writtenOptions } from "./reasons";
import { listed, shown } from "./text";

/** Fields that are sent to the agent of every instance. */
const ON_INSTANCES = /^failover\./;

/** More settings are summarised in one line, so that restarts and data loss are never cut from the plan. */
const SETTINGS_MAX = 8;

export function settingLines(steps: readonly Step[], specs: SpecChange): Problem[] {
  const options = steps.flatMap((step) => (step.do === "online" ? optionLine(step, specs) : []));
  const fields = steps.flatMap((step) => (step.do === "set" ? [fieldLine(step, specs)] : []));
  const many = plan(["spec", "config"], `online: ${options.length} options are applied without a restart`);
  return [...(options.length > SETTINGS_MAX ? [many] : options), ...fields, ...startLines(steps, specs)];
}

function startLines(steps: readonly Step[], specs: SpecChange): Problem[] {
  const later = steps.flatMap((step) => (step.do === "atStart" ? step.steps : []));
  const fields = [...new Set(later.flatMap((step) => fieldsOf(step, specs)))];
  if (fields.length === 0) return [];
  const items = fields.length > SETTINGS_MAX ? [`${fields.length} options and other fields`] : fields;
  return listed({ head: "at the next start", items, glue: ", ", tail: "" }).map((line) =>
    plan(["spec"], line),
  );
}

/** Admission cannot read the option files, so it does not know whether a restart is needed. */
const FILES_LATER = "; static options cause a rolling restart";

function fieldLine(step: StepOf<"set">, specs: SpecChange): Problem {
  const { field, path, before, after: value } = step;
  const { instances, readReplicas = [] } = specs.after;
  const all = instances + readReplicas.reduce((sum, pool) => sum + (pool.instances ?? 1), 0);
  const onAll = ON_INSTANCES.test(field) ? ` on ${formatCount(all, "instance")}` : "";
  const turn = instances === 1 ? "; requires a pod restart" : "; requires a switchover";
  const commits =
    value === "async" ? "; commits no longer wait for replicas" : "; commits wait for replicas again";
  const gives = isFar(specs.after)
    ? "becomes a replica cluster when the other cluster is promoted"
    : "becomes a read-only replica cluster";
  const writes = value === undefined ? "becomes writable once the other cluster replicates from it" : gives;
  const site =
    movesIn(specs.before) || movesIn(specs.after)
      ? "; only a promote operation makes this cluster writable"
      : `; this cluster ${writes}`;
  const others = { "group.multiPrimary": "; clients must reconnect", configFrom: FILES_LATER };
  const where = { ...others, readOnly: turn, topology: commits, replicaOf: site }[field] ?? onAll;
  return plan(["spec", ...path], `online: ${field} ${shown(before)} -> ${shown(value)}${where}`);
}

/**
 * Omits an option that is derived from another field, such as the character set of a collation, because that
 * field has its own line.
 */
function optionLine({ option, members }: StepOf<"online">, { before, after }: SpecChange): Problem[] {
  const path: Path = ["spec", "config", option];
  const where = formatCount(members.length, "instance");
  const [from, to] = [before, after].map((spec) => shown(writtenOptions(spec).get(option)));
  return from === to ? [] : [plan(path, `online: config.${option} ${from} -> ${to} on ${where}`)];
}
