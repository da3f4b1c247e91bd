/**
 * Describes what an accepted change will do, as warnings that `kubectl apply --dry-run=server` also shows.
 * The steps are the same ones that the controller executes (api/plan/plan.ts).
 */
import { listReleasedHolds } from "../../api/kinds/eventHolds";
import { ANNOTATION } from "../../api/kinds/labels";
import {
  applyClusterDefaults,
  type DefaultedMySQLClusterSpec,
  type MySQLCluster,
} from "../../api/kinds/mysqlcluster";
import { computeChangePlan, type ChangePlanStep, type PlanStepOfKind } from "../../api/plan/plan";
import { createAdvice, createPlanEntry, type ValidationProblem } from "../../api/kinds/problem";
import { allowVolumeShrink, withActualVolumes } from "../../api/plan/volumeChanges";
import { buildUpdatePlanInput, buildCreationPlanInput, type SpecChange } from "../../api/plan/state";
import { getImageSource, getCurrentAdoptedImage } from "../../api/mysql/catalog";
import { resolveComponentImage } from "../../api/mysql/images";
import { hasWaiver } from "../../api/kinds/waivers";
import { formatCount } from "../../utils/formatCount";
import { describeEndingApprovals, describeRestrictedAccounts } from "./approvalPlan";
import { describeCopiedAccounts } from "./copiedAccounts";
import { describeClonesAfterRestart } from "./emptyDir";
import { describeWriteDowntime } from "./downtime";
import { describeVolumeReplacements, describeVolumeExpansions } from "./volumePlan";
import { describeMembershipChanges } from "./membershipPlan";
import { describeRestartTiming } from "./restartTiming";
import { describeInPlaceResize } from "./resizePlan";
import { listFieldsCausingStep } from "./stepCauses";
import { describeProxyChange } from "./proxy";
import { describeUpgradeOrder } from "./replicaClusterPlan";
import type { ClusterAdmissionChange } from "./rule";
import { describeOnlineChanges } from "./onlinePlan";
import { describeExtraVolumeChanges } from "./storageExtra";
import { formatPlanList } from "./planFormat";
import { isForbiddenDowngrade, resolvePreviousVersion } from "./version";

type Spec = DefaultedMySQLClusterSpec;

/** Returns the plan, unless the quiet annotation is set. A creation has its steps only in a dry run. */
export function describeClusterChange({
  next,
  previous,
  facts,
}: ClusterAdmissionChange): ValidationProblem[] {
  if (next.metadata.annotations?.[ANNOTATION.quiet] !== undefined) return [];
  const { metadata } = next;
  // Only the controller resolves a catalog's image, so a different catalog counts as a different image.
  const resolveImageSource = (spec: Spec): string =>
    getCurrentAdoptedImage({ metadata, spec }) ??
    (spec.imageCatalog === undefined ? facts.mysqlImage : getImageSource(spec)) ??
    "";
  const engine = (spec: Spec): string =>
    resolveComponentImage("engine", spec, { engine: resolveImageSource(spec) });
  const { name, namespace } = next.metadata;
  const after = applyClusterDefaults(next.spec);
  if (previous === undefined)
    return [
      ...describeCopiedAccounts({ next, facts }),
      ...(facts.isDryRun === true ? describeCreation(name, after, engine) : []),
    ];
  const specs = { before: applyClusterDefaults(previous.spec), after };
  const status = previous.status ?? next.status;
  const { observed, desired: requested } = buildUpdatePlanInput(name, specs, engine, facts.kubernetesMinor);
  const desired = hasWaiver(next, "shrink") ? allowVolumeShrink(requested) : requested;
  const steps = computeChangePlan({
    observed: withActualVolumes(observed, status),
    desired,
    primary: status?.primary,
  });
  const version = String(after.version);
  const lines = [
    ...steps.flatMap((step) => describeLifecycleStep(step, name)),
    ...describeUpgradeOrder({ next, previous, facts }),
    ...describeOnlineChanges(steps, specs),
    ...describeEndingApprovals({ next, previous, facts }),
    ...describeRestrictedAccounts({ next, previous, facts }),
    ...describeReleasedEvents(previous, next),
    ...describeProxyChange(name, specs),
    ...describeVolumeExpansions(steps),
    ...describeExtraVolumeChanges(specs, namespace),
    ...steps.flatMap((step) => warnPostponed(step, "stopped", name)),
    ...describeMembershipChanges(steps, { ...specs, status }),
    ...steps.flatMap((step) =>
      step.action === "resize" ? describeInPlaceResize(step, specs, facts.kubernetesMinor) : [],
    ),
    ...steps.flatMap((step) => (step.action === "restart" ? describeRestarts(step, specs) : [])),
    ...describeClonesAfterRestart(steps, { after, ...(status && { status }) }),
    ...describeRestartTiming(steps, after, facts.now),
    ...steps.flatMap((step) => (step.action === "renew" ? [describeAgentUpdate(step)] : [])),
    ...describeVolumeReplacements(steps, { after, ...(status && { status }) }),
    ...describeIrreversibleUpgrade(
      resolvePreviousVersion(previous, version),
      version,
      hasWaiver(next, "downgrade"),
    ),
    ...describeWriteDowntime(steps, after, status),
    ...describePendingRestarts(after, status),
  ];
  return lines.length === 0 ? [createPlanEntry([], `nothing changes in cluster ${name}`)] : lines;
}

function describeReleasedEvents(previous: MySQLCluster, next: MySQLCluster): ValidationProblem[] {
  const released = listReleasedHolds(previous);
  return listReleasedHolds(next).every((hold) => released.includes(hold))
    ? []
    : [createPlanEntry([], "events: the scheduled events that a restore holds are enabled")];
}

function describeCreation(name: string, after: Spec, engine: (spec: Spec) => string): ValidationProblem[] {
  const steps = computeChangePlan(buildCreationPlanInput(name, after, engine));
  return [
    ...steps.flatMap((step) => (step.action === "wait" ? warnPostponed(step, step.field, name) : [])),
    ...describeMembershipChanges(steps, { after }),
  ];
}

function describeLifecycleStep(step: ChangePlanStep, cluster: string): ValidationProblem[] {
  switch (step.action) {
    case "wait":
      return warnPostponed(step, "paused", cluster);
    case "pause":
      return [
        createPlanEntry(
          ["spec", "paused"],
          `pause: the controller stops reconciling ${cluster}; automatic failover still works`,
        ),
      ];
    case "resume":
      return [
        createPlanEntry(
          ["spec", "paused"],
          "resume: changes made while the cluster was paused are now applied",
        ),
      ];
    case "start":
      return [
        createPlanEntry(
          ["spec", "stopped"],
          `start: ${formatCount(step.members.length, "pod")} on the existing volumes`,
        ),
      ];
    case "stop": {
      const waves = step.waves.map((wave) => wave.join(", "));
      const suffix = "; volumes are kept; MySQL is unavailable";
      return formatPlanList({ label: "stop", items: waves, separator: ", then ", suffix }).map((line) =>
        createPlanEntry(["spec", "stopped"], line),
      );
    }
    default:
      return [];
  }
}

function warnPostponed(
  step: ChangePlanStep,
  field: PlanStepOfKind<"wait">["field"],
  cluster: string,
): ValidationProblem[] {
  if (step.action !== "wait" || step.field !== field) return [];
  return [
    createAdvice(
      ["spec", field],
      `${cluster} is ${field}, so this request is postponed until you set spec.${field}: false.`,
    ),
  ];
}

/** Longer lists of reasons are abbreviated, so that they fit next to the member names. */
const MAX_REASONS_LENGTH = 50;

/** Lists the restarts in order. With the onDelete strategy, the user performs them. */
function describeRestarts(step: PlanStepOfKind<"restart">, specs: SpecChange): ValidationProblem[] {
  const { steps, isOnDelete, leaderUnknown } = step;
  const reasons = listFieldsCausingStep(step, specs);
  const items = steps.map((step) => (step.action === "switchover" ? "switchover" : step.name));
  if (leaderUnknown) items.push("with the primary moved to last, after a switchover");
  return formatPlanList({
    label: isOnDelete ? "manual restart" : "restart",
    items,
    separator: ", ",
    suffix: reasons.length === 0 ? "" : ` (${summarizeReasons(reasons)})`,
  }).map((line) => createPlanEntry(["spec"], line));
}

/** An older version cannot open data that a newer version has upgraded. */
function describeIrreversibleUpgrade(
  before: string,
  after: string,
  downgradeAllowed: boolean,
): ValidationProblem[] {
  if (!isForbiddenDowngrade(after, before, downgradeAllowed)) return [];
  const text = `irreversible: version ${before} -> ${after}; rolling back requires restoring a backup of ${before}`;
  return [createPlanEntry(["spec", "version"], text)];
}

/** Names no members, because the specs do not show which agents are outdated. */
function describeAgentUpdate({ steps, leaderUnknown }: PlanStepOfKind<"renew">): ValidationProblem {
  const switchesOver = leaderUnknown || steps.some((step) => step.action === "switchover");
  const tail = switchesOver ? "; one switchover" : "";
  return createPlanEntry(
    ["spec", "update", "agent"],
    `agent update: older agents are replaced one at a time without restarting MySQL${tail}`,
  );
}

function summarizeReasons(reasons: readonly string[]): string {
  const text = reasons.join(", ");
  if (text.length <= MAX_REASONS_LENGTH || reasons.length === 1) return text;
  return `${reasons[0] ?? ""} and ${reasons.length - 1} more`;
}

/** Restarts that are outstanding from an earlier change happen in addition to this plan. */
function describePendingRestarts({ update }: Spec, status: MySQLCluster["status"]): ValidationProblem[] {
  const { updated = 0, total = 0 } = status?.rollout ?? {};
  if (updated >= total) return [];
  const pods = formatCount(total - updated, "pod");
  const message =
    update.strategy === "onDelete"
      ? `pending: you still have to delete ${pods} to apply an earlier change`
      : `pending: an earlier change still has to restart ${pods}`;
  return [createPlanEntry(["spec"], message)];
}
