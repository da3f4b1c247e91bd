/** Describes the changes that apply without a restart, or at the next start of a stopped cluster. */
import type { Step, StepOf } from "../../api/plan/plan";
import { plan, type Path, type Problem } from "../../api/kinds/problem";
import { isFar, movesIn } from "../../api/kinds/outside";
import type { SpecChange } from "../../api/plan/state";
import { fieldsOf, writtenOptions } from "./reasons";
import { countOf, listed, shown } from "./text";

/** Fields that are sent to the agent of every instance. */
const ON_INSTANCES = /^failover\./;

/** More settings are summarised in one line, so that restarts and data loss are never cut from the plan. */
const SETTINGS_MAX = 8;

export function settingLines(steps: readonly Step[], specs: SpecChange): Problem[] {
  const options = steps.flatMap((step) => (step.do === "online" ? optionLine(step, specs) : []));
  const fields = steps.flatMap((step) => (step.do === "set" ? [fieldLine(step, specs)] : []));
  const many = plan(["spec", "config"], `online: ${options.length} options, no restart for them`);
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
const FILES_LATER = "; options that need it: a rolling restart";

function fieldLine(step: StepOf<"set">, specs: SpecChange): Problem {
  const { field, path, before, after: value } = step;
  const { instances, readReplicas = [] } = specs.after;
  const all = instances + readReplicas.reduce((sum, pool) => sum + (pool.instances ?? 1), 0);
  const onAll = ON_INSTANCES.test(field) ? ` on ${countOf(all, "instance")}` : "";
  const turn = instances === 1 ? "; its pod restarts for it" : "; the primary hands over for it";
  const commits = value === "async" ? "; commits wait for no replica" : "; commits wait for replicas again";
  const gives = isFar(specs.after)
    ? "becomes a replica cluster when the other cluster is promoted"
    : "becomes a read-only replica cluster";
  const writes = value === undefined ? "takes the writes when the other follows it" : gives;
  const site =
    movesIn(specs.before) || movesIn(specs.after)
      ? "; only a promote changes who writes"
      : `; this cluster ${writes}`;
  const others = { "group.multiPrimary": "; clients connect again", configFrom: FILES_LATER };
  const where = { ...others, readOnly: turn, topology: commits, replicaOf: site }[field] ?? onAll;
  return plan(["spec", ...path], `online: ${field} ${shown(before)} -> ${shown(value)}${where}`);
}

/**
 * Omits an option that is derived from another field, such as the character set of a collation, because that
 * field has its own line.
 */
function optionLine({ option, members }: StepOf<"online">, { before, after }: SpecChange): Problem[] {
  const path: Path = ["spec", "config", option];
  const where = countOf(members, "instance");
  const [from, to] = [before, after].map((spec) => shown(writtenOptions(spec).get(option)));
  return from === to ? [] : [plan(path, `online: config.${option} ${from} -> ${to} on ${where}`)];
}
