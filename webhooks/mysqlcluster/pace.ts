/** Describes when the restarts of a plan happen, according to spec.update and spec.maintenance. */
import type { DefaultedMySQLClusterSpec } from "../../api/kinds/mysqlcluster";
import { stepOf, type Step, type StepOf } from "../../api/plan/plan";
import { isOpen, nextWindow } from "../../api/plan/windows";
import { plan, type Problem } from "../../api/kinds/problem";
import { formatCount } from "../../lib/formatCount";

type Spec = DefaultedMySQLClusterSpec;

/** Returns nothing if the user deletes the pods manually. Windows are described only if `now` is given. */
export function paceLines(steps: readonly Step[], spec: Spec, now: Date | undefined): Problem[] {
  const restart = stepOf(steps, "restart");
  if (restart === undefined || restart.byHand) return [];
  return [...(now ? windowLine(spec, now) : []), ...updateLines(restart, spec)];
}

function windowLine({ maintenance }: Spec, now: Date): Problem[] {
  const { windows, restarts } = maintenance ?? {};
  if (restarts !== "window" || isOpen(windows, now)) return [];
  const opens = nextWindow(windows, now)?.from.toISOString().slice(0, 16).replace("T", " ");
  const when = opens === undefined ? "a window that never opens" : `${opens} UTC`;
  return [plan(["spec", "maintenance"], `window: restarts wait for ${when}`)];
}

function updateLines(restart: StepOf<"restart">, { update }: Spec): Problem[] {
  const { canary, settle, primary } = update;
  const isTrial = canary > 0 && canary < restart.outdated.length;
  const handsOver = restart.leaderUnknown || restart.steps.some((step) => step.do === "switchover");
  const lines = [
    isTrial && [
      "canary",
      `canary: ${formatCount(canary, "instance")}; the others restart when you set update.canary: 0`,
    ],
    !settle.startsWith("0") && [
      "settle",
      `settle: each instance must be ready for ${settle} before the next one restarts`,
    ],
    primary === "manual" &&
      handsOver && ["primary", "manual switchover: the primary restarts only after you switch over"],
  ];
  return lines.flatMap((line) => (line ? [plan(["spec", "update", line[0] ?? ""], line[1] ?? "")] : []));
}
