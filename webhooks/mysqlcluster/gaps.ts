/** Describes how long clients cannot write while a plan is executed. */
import type { DefaultedMySQLClusterSpec } from "../../api/kinds/mysqlcluster";
import { stepOf, SWITCHOVER_GAP_MS, type Step, type StepOf } from "../../api/plan/plan";
import { plan, type Problem } from "../../api/kinds/problem";

const seconds = (ms: number): string => `${ms / 1_000} s`;

type Rolling = StepOf<"restart" | "renew" | "exchange">;

const hasSwitchover = ({ leaderUnknown, steps }: Rolling): boolean =>
  leaderUnknown || steps.some((step) => step.do === "switchover");

/** Returns one line for each cause of write downtime. */
export function planGaps(
  steps: readonly Step[],
  { instances, witness }: DefaultedMySQLClusterSpec,
): Problem[] {
  const restart = stepOf(steps, "restart");
  const renewal = stepOf(steps, "renew");
  const handsOver =
    steps.some((step) => step.do === "remove" && step.switchover) ||
    [restart, renewal, stepOf(steps, "exchange")].some((step) => step !== undefined && hasSwitchover(step));
  const withData = restart?.steps.some((step) => step.do === "restart" && /-\d+$/.test(step.name)) === true;
  const { usual, seldomOver } = SWITCHOVER_GAP_MS;
  const lines = [
    handsOver
      ? `write downtime: about ${seconds(usual)} at the switchover, rarely over ${seconds(seldomOver)}`
      : "",
    steps.some((step) => step.do === "set" && step.field === "readOnly" && step.after === true)
      ? "write downtime: until readOnly is false; reads continue"
      : "",
    withData && instances === 1 ? "write downtime: until the only instance has restarted" : "",
    withData && instances === 2 && witness === undefined
      ? "write downtime: with two voters and no witness, writes block while either instance restarts"
      : "",
  ];
  return lines.filter((line) => line !== "").map((line) => plan(["spec"], line));
}
