/**
 * Describes what an accepted change will do, as warnings that `kubectl apply --dry-run=server` also shows.
 * The steps are the same ones that the controller executes (api/plan/plan.ts).
 */
import { ANNOTATION } from "../../api/kinds/labels";
import {
  withDefaults,
  type DefaultedMySQLClusterSpec,
  type MySQLCluster,
} from "../../api/kinds/mysqlcluster";
import { planOf, type Step, type StepOf } from "../../api/plan/plan";
import { advise, plan, type Problem } from "../../api/kinds/problem";
import { shrinkable, withVolumes } from "../../api/plan/growth";
import { changeOf, creationOf, type SpecChange } from "../../api/plan/state";
import { sourceOf, takenImage } from "../../api/mysql/catalog";
import { imageOf } from "../../api/mysql/images";
import { isAllowed } from "../../api/kinds/waivers";
import { formatCount } from "../../lib/formatCount";
import { recopyLines } from "./emptyDir";
import { planGaps } from "./gaps";
import { exchangeLines, growthLines } from "./growth";
import { planMembers } from "./members";
import { paceLines } from "./pace";
import { resizeLines } from "./resizes";
import { fieldsOf } from "./reasons";
import { proxyLines } from "./proxy";
import type { Change } from "./rule";
import { settingLines } from "./settings";
import { extraLines } from "./storageExtra";
import { listed } from "./text";
import { goesBack, versionBefore } from "./version";

type Spec = DefaultedMySQLClusterSpec;

/** Returns the plan of an update or of a dry-run creation, unless the quiet annotation is set. */
export function planChange({ next, previous, facts }: Change): Problem[] {
  if (next.metadata.annotations?.[ANNOTATION.quiet] !== undefined) return [];
  const { metadata } = next;
  // Only the controller resolves a catalog's image, so a different catalog counts as a different image.
  const setFor = (spec: Spec): string =>
    takenImage({ metadata, spec }) ??
    (spec.imageCatalog === undefined ? facts.mysqlImage : sourceOf(spec)) ??
    "";
  const engine = (spec: Spec): string => imageOf("engine", spec, { engine: setFor(spec) });
  const { name } = next.metadata;
  const after = withDefaults(next.spec);
  if (previous === undefined) return facts.isDryRun === true ? planCreation(name, after, engine) : [];
  const specs = { before: withDefaults(previous.spec), after };
  const status = previous.status ?? next.status;
  const { found, wanted: asked } = changeOf(name, specs, engine, facts.kubernetesMinor);
  const wanted = isAllowed(next, "shrink") ? shrinkable(asked) : asked;
  const steps = planOf({ found: withVolumes(found, status), wanted, primary: status?.primary });
  const version = String(after.version);
  const lines = [
    ...steps.flatMap((step) => stateLines(step, name)),
    ...settingLines(steps, specs),
    ...proxyLines(name, specs),
    ...growthLines(steps),
    ...extraLines(specs),
    ...steps.flatMap((step) => waitLine(step, "stopped", name)),
    ...planMembers(steps, { ...specs, status }),
    ...steps.flatMap((step) => (step.do === "resize" ? resizeLines(step, specs) : [])),
    ...steps.flatMap((step) => (step.do === "restart" ? restartLines(step, specs) : [])),
    ...recopyLines(steps, { after, ...(status && { status }) }),
    ...paceLines(steps, after, facts.now),
    ...steps.flatMap((step) => (step.do === "renew" ? [renewLine(step)] : [])),
    ...exchangeLines(steps, { after, ...(status && { status }) }),
    ...versionLine(versionBefore(previous, version), version, isAllowed(next, "downgrade")),
    ...planGaps(steps, after),
    ...describePendingRestarts(after, status),
  ];
  return lines.length === 0 ? [plan([], "nothing changes")] : lines;
}

function planCreation(name: string, after: Spec, engine: (spec: Spec) => string): Problem[] {
  const steps = planOf(creationOf(name, after, engine));
  return [
    ...steps.flatMap((step) => (step.do === "wait" ? waitLine(step, step.field, name) : [])),
    ...planMembers(steps, { after }),
  ];
}

/** Describes pausing, resuming, stopping and starting the cluster. */
function stateLines(step: Step, cluster: string): Problem[] {
  switch (step.do) {
    case "wait":
      return waitLine(step, "paused", cluster);
    case "pause":
      return [
        plan(
          ["spec", "paused"],
          `pause: the controller stops reconciling ${cluster}; automatic failover still works`,
        ),
      ];
    case "resume":
      return [plan(["spec", "paused"], "resume: changes made while the cluster was paused are now applied")];
    case "start":
      return [
        plan(
          ["spec", "stopped"],
          `start: ${formatCount(step.members.length, "pod")} on the existing volumes`,
        ),
      ];
    case "stop": {
      const waves = step.waves.map((wave) => wave.join(", "));
      const tail = "; volumes are kept; MySQL is unavailable";
      return listed({ head: "stop", items: waves, glue: ", then ", tail }).map((line) =>
        plan(["spec", "stopped"], line),
      );
    }
    default:
      return [];
  }
}

/** Warns that the following lines of the plan are postponed. */
function waitLine(step: Step, field: StepOf<"wait">["field"], cluster: string): Problem[] {
  if (step.do !== "wait" || step.field !== field) return [];
  return [
    advise(
      ["spec", field],
      `${cluster} is ${field}, so this request is postponed until you set spec.${field}: false.`,
    ),
  ];
}

/** Longer lists of reasons are abbreviated, so that they fit next to the member names. */
const REASONS_MAX = 50;

/** Lists the restarts in order. With the onDelete strategy, the user performs them. */
function restartLines(step: StepOf<"restart">, specs: SpecChange): Problem[] {
  const { steps, byHand, leaderUnknown } = step;
  const why = fieldsOf(step, specs);
  const items = steps.map((step) => (step.do === "switchover" ? "switchover" : step.name));
  if (leaderUnknown) items.push("with the primary moved to last, after a switchover");
  return listed({
    head: byHand ? "manual restart" : "restart",
    items,
    glue: ", ",
    tail: why.length === 0 ? "" : ` (${shortened(why)})`,
  }).map((line) => plan(["spec"], line));
}

/** An older version cannot open data that a newer version has upgraded. */
function versionLine(before: string, after: string, downgradeAllowed: boolean): Problem[] {
  if (!goesBack(after, before, downgradeAllowed)) return [];
  const text = `irreversible: version ${before} -> ${after}; rolling back requires restoring a backup of ${before}`;
  return [plan(["spec", "version"], text)];
}

/** Names no members, because the specs do not show which agents are outdated. */
function renewLine({ steps, leaderUnknown }: StepOf<"renew">): Problem {
  const handsOver = leaderUnknown || steps.some((step) => step.do === "switchover");
  const tail = handsOver ? "; one switchover" : "";
  return plan(
    ["spec", "update", "agent"],
    `agent update: older agents are replaced one at a time without restarting MySQL${tail}`,
  );
}

function shortened(why: readonly string[]): string {
  const text = why.join(", ");
  if (text.length <= REASONS_MAX || why.length === 1) return text;
  return `${why[0] ?? ""} and ${why.length - 1} more`;
}

/** Restarts that are outstanding from an earlier change happen in addition to this plan. */
function describePendingRestarts({ update }: Spec, status: MySQLCluster["status"]): Problem[] {
  const { updated = 0, total = 0 } = status?.rollout ?? {};
  if (updated >= total) return [];
  const pods = formatCount(total - updated, "pod");
  const message =
    update.strategy === "onDelete"
      ? `pending: you still have to delete ${pods} to apply an earlier change`
      : `pending: an earlier change still has to restart ${pods}`;
  return [plan(["spec"], message)];
}
