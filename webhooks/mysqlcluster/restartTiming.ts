/** Describes when the restarts of a plan happen, according to spec.update and spec.maintenance. */
import type { DefaultedMySQLClusterSpec, MySQLClusterSpec } from "../../api/kinds/mysqlcluster";
import { getPoolMaxUnavailable } from "../../api/plan/groups";
import { findPlanStep, type ChangePlanStep, type PlanStepOfKind } from "../../api/plan/plan";
import { isAnyWindowOpen, findNextWindow } from "../../api/plan/windows";
import { createPlanEntry, type ValidationProblem } from "../../api/kinds/problem";
import { formatCount } from "../../utils/formatCount";
import { formatPlanTime } from "./planFormat";
import { BACKUP_WAIT_MINUTES } from "../../api/plan/waitTable";

type Spec = DefaultedMySQLClusterSpec;

/** Windows are described only if `now` is given. */
export function describeRestartTiming(
  steps: readonly ChangePlanStep[],
  spec: Spec,
  now: Date | undefined,
): ValidationProblem[] {
  const restart = findPlanStep(steps, "restart");
  const policy = restart?.isOnDelete === false ? describeUpdatePolicy(restart, spec) : [];
  const parallel = describeParallelRestarts(
    restart?.isOnDelete === false ? restart.outdatedMembers : [],
    spec,
  );
  return [
    ...parallel.map((line) => createPlanEntry(["spec", "readReplicas"], line)),
    ...(now ? describeWindowWait(steps, spec, now) : []),
    ...policy,
    ...describeEffectOnBackups(classifyDisruption(steps), spec).map((line) =>
      createPlanEntry(["spec", "backup"], line),
    ),
    ...describeManualReadOnlyChange(steps, spec),
  ];
}

/** Only a rolling restart waits for a backup (api/plan/waitTable.ts). */
export type BackupDisruption = "rollingRestart" | "immediate";

function classifyDisruption(steps: readonly ChangePlanStep[]): BackupDisruption | undefined {
  if (findPlanStep(steps, "restart")?.isOnDelete === false || findPlanStep(steps, "replaceVolume"))
    return "rollingRestart";
  return steps.some(({ action }) => action === "stop" || action === "remove") ? "immediate" : undefined;
}

/** The line does not depend on whether a backup is running, because one may start before the change is applied. */
export function describeEffectOnBackups(
  disruption: BackupDisruption | undefined,
  { backup }: Pick<MySQLClusterSpec, "backup"> = {},
): string[] {
  if (disruption === undefined || !backup?.stores?.length) return [];
  const wait =
    disruption === "rollingRestart"
      ? `restarts wait up to ${BACKUP_WAIT_MINUTES} minutes for a running backup; `
      : "";
  return [`backups: ${wait}an interrupted backup is retried`];
}

/** Returns a line for each read pool in which several of the `restarted` members restart at once. */
export function describeParallelRestarts(
  restarted: readonly { readonly group: string }[],
  { readReplicas = [] }: Pick<MySQLClusterSpec, "readReplicas">,
): string[] {
  return readReplicas.flatMap((pool) => {
    const due = restarted.filter(({ group }) => group === pool.name).length;
    const concurrent = Math.min(due, getPoolMaxUnavailable(pool));
    return concurrent > 1
      ? [
          `parallel: up to ${concurrent} of the ${pool.instances} replicas in pool ${pool.name} restart at once`,
        ]
      : [];
  });
}

const changesReadOnly = (step: ChangePlanStep): boolean => step.action === "set" && step.field === "readOnly";

function describeManualReadOnlyChange(
  steps: readonly ChangePlanStep[],
  { update, instances }: Spec,
): ValidationProblem[] {
  const isManual = update.primary === "manual" || update.strategy === "onDelete";
  if (!isManual || !steps.some(changesReadOnly)) return [];
  const action = instances === 1 ? "restart the instance" : "switch over";
  return [createPlanEntry(["spec", "readOnly"], `manual: readOnly takes effect only after you ${action}`)];
}

/** Says of each disruptive step whether it waits for the window. */
function describeWindowWait(
  steps: readonly ChangePlanStep[],
  { maintenance }: Spec,
  now: Date,
): ValidationProblem[] {
  const { windows, restarts } = maintenance ?? {};
  if (windows === undefined || isAnyWindowOpen(windows, now)) return [];
  const opens = findNextWindow(windows, now)?.from;
  const when = opens === undefined ? "a window that never opens" : formatPlanTime(opens);
  const lines = steps.flatMap((step) => {
    const isRestart = step.action === "restart" && !step.isOnDelete;
    if (restarts !== "window")
      return isRestart
        ? [`restarts begin now, because only maintenance.restarts: window makes them wait for ${when}`]
        : [];
    if (isRestart) return [`restarts wait for ${when}`];
    if (changesReadOnly(step)) return [`the change of readOnly waits for ${when}`];
    if (step.action === "replaceVolume") return [`volume replacements wait for ${when}`];
    if (step.action === "remove" && step.switchover)
      return ["does not apply to the switchover that removes the primary"];
    return step.action === "renew" ? ["does not apply to update.agent: now"] : [];
  });
  return [...new Set(lines)].map((line) => createPlanEntry(["spec", "maintenance"], `window: ${line}`));
}

function describeUpdatePolicy(restart: PlanStepOfKind<"restart">, { update }: Spec): ValidationProblem[] {
  const { canary, settle, primary } = update;
  const hasCanary = canary > 0 && canary < restart.outdatedMembers.length;
  const switchesOver = restart.leaderUnknown || restart.steps.some((step) => step.action === "switchover");
  const lines = [
    hasCanary && [
      "canary",
      `canary: ${formatCount(canary, "instance")}; the others restart when you set update.canary: 0`,
    ],
    !settle.startsWith("0") && [
      "settle",
      `settle: each instance must be ready for ${settle} before the next one restarts`,
    ],
    primary === "manual" &&
      switchesOver && ["primary", "manual switchover: the primary restarts only after you switch over"],
  ];
  return lines.flatMap((line) =>
    line ? [createPlanEntry(["spec", "update", line[0] ?? ""], line[1] ?? "")] : [],
  );
}
