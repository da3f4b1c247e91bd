/** Traces the steps of a plan back to the fields of the spec that caused them. */
import { changedFields } from "../../api/plan/diff";
import { restartParts } from "../../api/plan/groups";
import { VOTERS, WITNESS } from "../../api/kinds/members";
import type { DefaultedMySQLClusterSpec } from "../../api/kinds/mysqlcluster";
import { canonicalOption } from "../../api/mysql/options";
import { poolChanges, type Outdated, type Step } from "../../api/plan/plan";
import type { SpecChange } from "../../api/plan/state";

type Spec = DefaultedMySQLClusterSpec;

/** Returns the option values as the user wrote them, by canonical name. */
export function writtenOptions({ config = {} }: Pick<Spec, "config">): ReadonlyMap<string, unknown> {
  return new Map(Object.entries(config).map(([name, value]) => [canonicalOption(name), value]));
}

export function fieldsOf(step: Step, { before, after }: SpecChange): readonly string[] {
  if (step.do === "online") return [`config.${step.option}`];
  if (step.do === "set") return [step.field];
  if (step.do === "resize") {
    const all = step.members.map((member) => ({ ...member, need: { template: true, options: [] } }));
    return [...new Set(all.flatMap((member) => reasonsOf(member, before, after)))];
  }
  if (step.do !== "restart") return [];
  return [...new Set(step.outdated.flatMap((member) => reasonsOf(member, before, after)))];
}

/** Returns the field that added or removed the replication port, which an external certificate requires. */
const entrance = (...specs: readonly Spec[]): string =>
  specs.some(({ tls }) => tls.secretName !== undefined) ? "tls.secretName" : "tls.issuer";

/** Returns the fields that cause the member's restart, by their paths in the spec. */
function reasonsOf({ name, group, need }: Outdated, before: Spec, after: Spec): readonly string[] {
  const options = need.options.map((option) =>
    option === "admin_port" ? entrance(before, after) : `config.${option}`,
  );
  if (!need.template) return options;
  const pool = poolChanges(before, after).find((one) => one.pool === group);
  const own = new Set(pool?.changes.map(({ field }) => field));
  const witness =
    group === WITNESS ? changedFields({ pod: before.witness?.pod }, { pod: after.witness?.pod }) : [];
  const its = new Set(witness.map(({ field }) => field));
  const ordinal = group === VOTERS ? Number(/\d+$/.exec(name)?.[0]) : undefined;
  const [was, is] = [before, after].map((spec) => restartParts(spec, group, ordinal));
  const parts = changedFields(was ?? {}, is ?? {});
  const fields = parts.map(({ field }) => {
    if (own.has(field)) return `readReplicas[${group}].${field}`;
    return its.has(field) ? `witness.${field}` : field;
  });
  const catalog = before.imageCatalog === after.imageCatalog ? [] : ["imageCatalog"];
  return [...catalog, ...fields, ...options];
}
