/** Describes how long clients cannot write while a plan is executed. */
import { INSTANCES_GROUP } from "../../api/kinds/members";
import type { DefaultedMySQLClusterSpec, MySQLCluster } from "../../api/kinds/mysqlcluster";
import { findPlanStep, type ChangePlanStep } from "../../api/plan/plan";
import { createPlanEntry, type ValidationProblem } from "../../api/kinds/problem";
import { estimateSwitchover } from "../common/switchoverEstimate";

function hasSwitchover(step: ChangePlanStep): boolean {
  if (step.action === "remove") return step.switchover;
  return (
    "leaderUnknown" in step && (step.leaderUnknown || step.steps.some((one) => one.action === "switchover"))
  );
}

/** Without a measurement from this cluster, the estimate is the benchmark's median, not an upper bound. */
function describeSwitchover(
  topology: DefaultedMySQLClusterSpec["topology"],
  status: MySQLCluster["status"],
): string {
  const { duration, basisText } = estimateSwitchover({ topology }, status);
  return `write downtime: ${duration} at the switchover${basisText ?? ", longer under load or through a proxy"}`;
}

export function describeWriteDowntime(
  steps: readonly ChangePlanStep[],
  { instances, witness, topology }: DefaultedMySQLClusterSpec,
  status: MySQLCluster["status"],
): ValidationProblem[] {
  const restart = findPlanStep(steps, "restart");
  const switchesOver = steps.some(hasSwitchover);
  const restartsMysql = restart?.outdatedMembers.some(({ group }) => group === INSTANCES_GROUP) === true;
  const lines = [
    switchesOver ? describeSwitchover(topology, status) : "",
    steps.some((step) => step.action === "set" && step.field === "readOnly" && step.after === true)
      ? "write downtime: until readOnly is false; reads continue"
      : "",
    restartsMysql && instances === 1 ? "write downtime: until the only instance has restarted" : "",
    restartsMysql && instances === 2 && witness === undefined
      ? "write downtime: with two voters and no witness, writes block while either instance restarts"
      : "",
  ];
  return lines.filter((line) => line !== "").map((line) => createPlanEntry(["spec"], line));
}
