/** Builds MySQLOperation resources and reports their progress. */
import { describeOperationStep } from "../../../api/kinds/operationSteps";
import {
  getOperationTimeout,
  usesProgressTimeout,
  MAX_OPERATION_TIMEOUT,
  MYSQLOPERATION_KIND,
  type MySQLOperation,
  type MySQLOperationSpec,
} from "../../../api/kinds/mysqloperation";
import type { MySQLCluster } from "../../../api/kinds/mysqlcluster";
import { API_VERSION } from "../../../api/kinds/names";
import type { FlagDefinitions, FlagValues } from "../framework/flags";
import type { ResourceAction } from "./runAction";
import { formatNameTimestamp } from "./names";
import {
  buildFailedProgress,
  buildRunningProgress,
  buildSucceededProgress,
  getConditionMessage,
  type ActionProgress,
} from "./progress";
import { DEFAULT_WAIT_LIMIT_MS } from "./waitForCompletion";
import { parseDurationFlagMs } from "../framework/commandLine";

export const OPERATION_TIMING_FLAGS = {
  at: {
    type: "string",
    valueName: "WHEN",
    choices: ["now", "window"],
    defaultText: "now",
    help: "When to start: immediately, or in the next maintenance window.",
  },
  timeout: {
    type: "string",
    valueName: "DURATION",
    help: "Maximum duration of the operation, for example 12h. The default is 1h, which for a long operation counts from its last progress.",
  },
} as const satisfies FlagDefinitions;

/** The fields of an operation that --at and --timeout set. */
export const readTimingFlags = ({
  at,
  timeout,
}: FlagValues<typeof OPERATION_TIMING_FLAGS>): Pick<MySQLOperationSpec, "at" | "timeout"> => ({
  ...(at === "window" && { at }),
  timeout,
});

export function buildOperationResource(
  { metadata: { name, namespace } }: Pick<MySQLCluster, "metadata">,
  { timeout, force, ...details }: Omit<MySQLOperationSpec, "cluster">,
  nowMs: number,
): MySQLOperation {
  return {
    apiVersion: API_VERSION,
    kind: MYSQLOPERATION_KIND,
    metadata: { name: `${name}-${details.type}-${formatNameTimestamp(nowMs)}`, namespace },
    spec: {
      cluster: name,
      ...details,
      ...(timeout !== undefined && { timeout }),
      ...(force && { force }),
    },
  };
}

/** Covers a monthly maintenance window. */
const WINDOW_WAIT_LIMIT_MS = 35 * 24 * 3_600_000;

export function buildOperationAction(object: MySQLOperation): ResourceAction<MySQLOperation> {
  const { name, namespace } = object.metadata;
  const cancelCommand = `kubectl porpoise cancel ${name} -n ${namespace}`;
  const longest = usesProgressTimeout(object.spec) ? MAX_OPERATION_TIMEOUT : getOperationTimeout({});
  const { at, timeout = longest } = object.spec;
  const queuedMs = at === "window" ? WINDOW_WAIT_LIMIT_MS : DEFAULT_WAIT_LIMIT_MS;
  return {
    object,
    cancelCommand,
    timeoutMs: queuedMs + parseDurationFlagMs("timeout", String(timeout)),
    getProgress: getOperationProgress,
  };
}

export function getOperationProgress({ status = {} }: MySQLOperation): ActionProgress {
  const { phase = "Queued", progress = "", result, steps = [] } = status;
  if (phase === "Succeeded") return buildSucceededProgress(result ?? "done");
  if (phase === "Failed" || phase === "Cancelled")
    return buildFailedProgress(result ?? getConditionMessage(status, "Failed") ?? phase);
  const next = steps.find((step) => step.phase === "Running" || step.phase === "Pending");
  return buildRunningProgress(
    `${phase} ${progress}`.trim(),
    next && describeOperationStep(next.name),
    next?.message ?? getConditionMessage(status, "Complete"),
  );
}
