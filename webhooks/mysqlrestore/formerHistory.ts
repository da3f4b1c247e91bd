/** Warns about a restore that returns to data which the cluster has left behind. */
import type { MySQLRestore } from "../../api/kinds/mysqlrestore";
import { createAdvice, type ValidationProblem } from "../../api/kinds/problem";
import { describeFormerHistory } from "../../api/plan/recoverableBackups";
import type { AdmissionChange } from "../common/admission";
import type { RestoreAdmissionFacts } from "./facts";

/** Applies only on creation, because a full restore itself starts a new history. */
export function warnFormerHistory({
  previous,
  facts: { backup, cluster },
}: AdmissionChange<MySQLRestore, RestoreAdmissionFacts>): ValidationProblem[] {
  const warning = !previous && backup && cluster ? describeFormerHistory(backup, cluster) : undefined;
  return warning === undefined ? [] : [createAdvice(["spec", "backup"], warning)];
}
