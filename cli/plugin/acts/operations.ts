/** Builds MySQLOperation resources and reports their progress. */
import { describeOperationStep } from "../../../api/kinds/operationSteps";
import {
  MYSQLOPERATION_KIND,
  type MySQLOperation,
  type MySQLOperationSpec,
} from "../../../api/kinds/mysqloperation";
import type { MySQLCluster } from "../../../api/kinds/mysqlcluster";
import { API_VERSION } from "../../../api/kinds/names";
import type { Switches, ValuesOf } from "../frame/switches";
import type { Act } from "./act";
import { stamp } from "./names";
import { bad, goesOn, good, said, type Progress } from "./progress";

export const TIMING = {
  at: {
    type: "string",
    value: "WHEN",
    choices: ["now", "window"],
    defaultText: "now",
    help: "When to start: immediately, or in the next maintenance window.",
  },
  timeout: {
    type: "string",
    value: "DURATION",
    defaultText: "1h",
    help: "Maximum duration of the operation, for example 12h.",
  },
} as const satisfies Switches;

/** The fields of an operation that --at and --timeout set. */
export const readTiming = ({
  at,
  timeout,
}: ValuesOf<typeof TIMING>): Pick<MySQLOperationSpec, "at" | "timeout"> => ({
  ...(at === "window" && { at }),
  timeout,
});

export function operationOf(
  { metadata: { name, namespace } }: Pick<MySQLCluster, "metadata">,
  { timeout, force, ...details }: Omit<MySQLOperationSpec, "cluster">,
  nowMs: number,
): MySQLOperation {
  return {
    apiVersion: API_VERSION,
    kind: MYSQLOPERATION_KIND,
    metadata: { name: `${name}-${details.type}-${stamp(nowMs)}`, namespace },
    spec: {
      cluster: name,
      ...details,
      ...(timeout !== undefined && { timeout }),
      ...(force && { force }),
    },
  };
}

export function operationAct(object: MySQLOperation): Act<MySQLOperation> {
  const { name, namespace } = object.metadata;
  const cancel = `kubectl porpoise cancel ${name} -n ${namespace}`;
  return { object, cancel, progressOf: operationProgress };
}

export function operationProgress({ status = {} }: MySQLOperation): Progress {
  const { phase = "Queued", progress = "", result, steps = [] } = status;
  if (phase === "Succeeded") return good(result ?? "done");
  if (phase === "Failed" || phase === "Cancelled") return bad(result ?? said(status, "Failed") ?? phase);
  const next = steps.find((step) => step.phase === "Running" || step.phase === "Pending");
  return goesOn(
    `${phase} ${progress}`.trim(),
    next && describeOperationStep(next.name),
    next?.message ?? said(status, "Complete"),
  );
}
