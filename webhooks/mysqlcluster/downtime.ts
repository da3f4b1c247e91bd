/** Describes how long clients cannot write while a plan is executed. */
import type { DefaultedMySQLClusterSpec } from "../../api/kinds/mysqlcluster";
import {
  findPlanStep,
  SWITCHOVER_DOWNTIME_MS,
  type ChangePlanStep,
  type PlanStepOfKind,
} from "../../api/plan/plan";
import { createPlanEntry, type ValidationProblem } from "../../api/kinds/problem";

const formatSeconds = (ms: number): string => `${ms / 1_000} s`;

type Rolling = PlanStepOfKind<"restart" | "renew" | "exchange">;

const hasSwitchover = ({ leaderUnknown, steps }: Rolling): boolean =>
  leaderUnknown || steps.some((step) => step.do === "switchover");

/** Returns one line for each cause of write downtime. */
export function describeWriteDowntime(
  steps: readonly ChangePlanStep[],
  { instances, witness }: DefaultedMySQLClusterSpec,
): ValidationProblem[] {
  const restart = findPlanStep(steps, "restart");
  const renewal = findPlanStep(steps, "renew");
  const switchesOver =
    steps.some((step) => step.do === "remove" && step.switchover) ||
    [restart, renewal, findPlanStep(steps, "exchange")].some(
      (step) => step !== undefined && hasSwitchover(step),
    );
  const restartsMysql =
    restart?.steps.some((step) => step.do === "restart" && /-\d+$/.test(step.name)) === true;
  const { usual, seldomOver } = SWITCHOVER_DOWNTIME_MS;
  const lines = [
    switchesOver
      ? `write downtime: about ${formatSeconds(usual)} at the switchover, rarely over ${formatSeconds(seldomOver)}`
      : "",
    steps.some((step) => step.do === "set" && step.field === "readOnly" && step.after === true)
      ? "write downtime: until readOnly is false; reads continue"
      : "",
    restartsMysql && instances === 1 ? "write downtime: until the only instance has restarted" : "",
    restartsMysql && instances === 2 && witness === undefined
      ? "write downtime: with two voters and no witness, writes block while either instance restarts"
      : "",
  ];
  return lines.filter((line) => line !== "").map((line) => createPlanEntry(["spec"], line));
}
