/**
 * The reconfigure operation writes options to spec.config and waits until every mysqld runs with them. It
 * restores the previous values if a mysqld rejects an option or the operation times out. A member that cannot
 * start with an option falls back to the previous options and reports that (configure.md), so an invalid
 * value costs one restart of one replica.
 */
import { mapFieldsToGitOpsTools } from "../../api/kinds/gitOpsManagers";
import { getErrorMessage } from "../../utils/errorMessage";
import { serializeOptionValue, matchOptionSpelling, type SpecConfig } from "../../api/plan/configChange";
import { isDefinitiveApiRejection } from "../../lib/kube/errors";
import { toObjectRef } from "../../lib/kube/objects";
import type { ReconcileContext } from "../core/reconciler/context";
import {
  buildRefusedOutcome,
  isEveryStepPending,
  markStepSucceeded,
  getPreOperationValue,
  buildCancelledOutcome,
  buildFailedOutcome,
  findRecordedStep,
  buildSucceededOutcome,
  type OperationDecision,
  type OperationProcedure,
  type OperationSituation,
} from "./decision";
import { findReconfigureBlocker, type OptionTrialFacts, type ReconfigureBlocker } from "./optionProgress";
import { readOptionRejection } from "./preflightFailure";
import type { StepPhase, OperationOutcome, OperationStepState } from "./status";
import { patchClusterSpec } from "./store";

const WRITE_STEP = "set spec.config";
const APPLY_ONLINE_STEP = "set what goes online";
const RESTART_STEP = "restart for the rest";
/** This step is added only for a rollback. Its message holds the reason. */
const ROLLBACK_STEP = "put spec.config back";

type OptionalValue = SpecConfig[string] | null;

interface WriteConfig {
  readonly action: "write";
  /** A null value removes the option. */
  readonly config: Readonly<Record<string, OptionalValue>>;
  /** Set for a rollback: the outcome once the previous values are restored. */
  readonly finalOutcome?: OperationOutcome;
}
type Decision = OperationDecision<WriteConfig>;

interface Facts extends OptionTrialFacts {
  /** The GitOps tool, if any, that manages an option which was overwritten during the operation. */
  readonly gitOpsManager?: string;
}
type ReconfigureSituation = OperationSituation & Facts;

const buildSteps = (
  write: StepPhase,
  online: StepPhase,
  restart: StepPhase,
): readonly OperationStepState[] => [
  { name: WRITE_STEP, phase: write },
  { name: APPLY_ONLINE_STEP, phase: online },
  { name: RESTART_STEP, phase: restart },
];

export const reconfigureProcedure: OperationProcedure<Facts, WriteConfig> = {
  async readFacts(context, situation) {
    const option = isWritten(situation) ? listDifferingOptions(situation)[0] : undefined;
    if (option === undefined) return { optionRejection: await readOptionRejection(context, situation) };
    // The controller's cache omits managedFields, so the cluster is read from the API server.
    const stored = await context.kube.get(toObjectRef(context.cluster));
    const gitOpsManager = stored && mapFieldsToGitOpsTools(stored).get(`spec.config.${option}`);
    return gitOpsManager === undefined ? {} : { gitOpsManager };
  },
  begin(situation) {
    const current = getCurrentConfig(situation);
    const before = Object.keys(getRequestedConfig(situation)).map((key): [string, string] => [
      key,
      serializeOptionValue(current[key]),
    ]);
    return { steps: buildSteps("Pending", "Pending", "Pending"), before: Object.fromEntries(before) };
  },
  decideNext,
  canEndImmediately: isEveryStepPending,
  cancel(situation) {
    const decision = decideNext(situation);
    if (decision.finalOutcome || decision.effect?.finalOutcome) return decision;
    return rollBack(situation, decision.steps, buildCancelledOutcome("Cancelled."));
  },
  onTimeout: (situation, outcome) => rollBack(situation, situation.operation.status?.steps ?? [], outcome),
  applyEffect: writeConfig,
};

function decideNext(situation: ReconfigureSituation): Decision {
  const rollbackStep = findRecordedStep(situation, ROLLBACK_STEP);
  if (rollbackStep) return resumeRollback(situation, rollbackStep.message ?? "");
  const [changed] = listDifferingOptions(situation);
  if (changed === undefined) {
    const blocker = findReconfigureBlocker(situation, Object.keys(getRequestedConfig(situation)));
    return blocker ? waitOrRollBack(situation, blocker) : reportSuccess(situation);
  }
  if (isWritten(situation)) return failAsOverwritten(situation, changed);
  const effect = { action: "write", config: getRequestedConfig(situation) } as const;
  return { steps: buildSteps("Running", "Pending", "Pending"), effect };
}

/** The last writer wins, so an overwritten option is not reverted. */
function failAsOverwritten(situation: ReconfigureSituation, option: string): Decision {
  const { gitOpsManager } = situation;
  const current = getCurrentConfig(situation)[option];
  const change =
    current === undefined ? `removed spec.config.${option}` : `set spec.config.${option} to ${current}`;
  const remedy = gitOpsManager === undefined ? "" : ` Make the change through ${gitOpsManager} instead.`;
  const outcome = buildFailedOutcome(
    `${gitOpsManager ?? "Another client"} ${change} during the operation.${remedy}`,
  );
  return rollBack(situation, buildSteps("Succeeded", "Failed", "Skipped"), outcome);
}

function waitOrRollBack(situation: ReconfigureSituation, blocker: ReconfigureBlocker): Decision {
  const isOnline = blocker.stage === "online";
  const isRefused = "rejection" in blocker;
  const phase = isRefused ? "Failed" : "Running";
  const current = buildSteps("Succeeded", isOnline ? phase : "Succeeded", isOnline ? "Pending" : phase);
  if (!isRefused) return { steps: current, waitsFor: blocker.waitsFor, awaitsRollout: !isOnline };
  return rollBack(situation, current, buildFailedOutcome(`${blocker.rejection.replace(/\.$/, "")}.`));
}

function reportSuccess(situation: ReconfigureSituation): Decision {
  const hadRestarts = findRecordedStep(situation, RESTART_STEP)?.phase === "Running";
  const each = Object.entries(getRequestedConfig(situation)).map(
    ([key, value]) => `${key} ${describeValue(getPreviousValue(situation, key))} -> ${value}`,
  );
  const unresponsive = situation.members.all.filter(
    ({ kind, member }) => kind !== "witness" && member === undefined,
  );
  const unconfirmed =
    unresponsive.length === 0
      ? ""
      : ` Not confirmed on ${unresponsive.map(({ name }) => name).join(", ")}, which did not respond.`;
  const restartNote = hadRestarts ? "with a rolling restart" : "without a restart";
  return {
    steps: buildSteps("Succeeded", "Succeeded", hadRestarts ? "Succeeded" : "Skipped"),
    finalOutcome: buildSucceededOutcome(`Applied ${restartNote}: ${each.join(", ")}.${unconfirmed}`),
  };
}

const describeValue = (value: OptionalValue): string => (value === null ? "(default)" : String(value));

const getCurrentConfig = ({ cluster }: OperationSituation): SpecConfig => cluster.spec.config ?? {};

/** Returns the requested options, using the spelling that the spec already has for each. */
function getRequestedConfig({ operation, cluster }: OperationSituation): SpecConfig {
  return matchOptionSpelling(cluster.spec.config ?? {}, operation.spec.reconfigure?.config ?? {});
}

/** Whether the change has ever been observed in the spec. */
const isWritten = (situation: OperationSituation): boolean =>
  findRecordedStep(situation, WRITE_STEP)?.phase === "Succeeded";

/** Lists the options whose value in the spec differs from the requested value. */
function listDifferingOptions(situation: OperationSituation): readonly string[] {
  const current = getCurrentConfig(situation);
  return Object.entries(getRequestedConfig(situation)).flatMap(([key, value]) =>
    current[key] === value ? [] : [key],
  );
}

/** Returns the recorded previous value, or null if the option was not set. */
const getPreviousValue = (situation: OperationSituation, key: string): OptionalValue =>
  JSON.parse(getPreOperationValue(situation, key) ?? "null") as OptionalValue;

/** Includes only the options that the operation changed and that still have the value it wrote. */
function buildRollbackPatch(situation: OperationSituation): WriteConfig["config"] {
  const current = getCurrentConfig(situation);
  const unchanged = Object.entries(getRequestedConfig(situation)).filter(
    ([key, value]) => current[key] === value,
  );
  const former = unchanged.map(([key]) => [key, getPreviousValue(situation, key)] as const);
  return Object.fromEntries(former.filter(([key, value]) => current[key] !== value));
}

/** Records the reason before the spec is reverted, because it cannot be determined afterwards. */
function rollBack(
  situation: OperationSituation,
  current: readonly OperationStepState[],
  finalOutcome: OperationOutcome,
): Decision {
  const config = buildRollbackPatch(situation);
  const options = Object.entries(config);
  if (options.length === 0) return { steps: current, finalOutcome };
  const reverted = options.map(([key, value]) => `${key} to ${describeValue(value)}`).join(", ");
  const result = `${finalOutcome.result} Reverted ${reverted}.`;
  return {
    steps: [...current, { name: ROLLBACK_STEP, phase: "Running", message: result }],
    effect: { action: "write", config, finalOutcome: { ...finalOutcome, result } },
  };
}

/** Resumes a rollback that a controller restart interrupted. */
function resumeRollback(situation: OperationSituation, result: string): Decision {
  const { steps: current = [] } = situation.operation.status ?? {};
  const finalOutcome =
    situation.operation.spec.cancel === true ? buildCancelledOutcome(result) : buildFailedOutcome(result);
  const config = buildRollbackPatch(situation);
  return Object.keys(config).length === 0
    ? { steps: markStepSucceeded(ROLLBACK_STEP, current), finalOutcome }
    : { steps: current, effect: { action: "write", config, finalOutcome } };
}

/** Merge-patches only these keys, so that the controller takes ownership of no other field. */
async function writeConfig(
  context: ReconcileContext,
  { operation }: ReconfigureSituation,
  { config, finalOutcome }: WriteConfig,
): Promise<Decision | undefined> {
  try {
    await patchClusterSpec(context, { config });
    return (
      finalOutcome && { steps: markStepSucceeded(ROLLBACK_STEP, operation.status?.steps ?? []), finalOutcome }
    );
  } catch (error) {
    if (!isDefinitiveApiRejection(error) || finalOutcome) throw error;
    return {
      steps: buildSteps("Failed", "Skipped", "Skipped"),
      finalOutcome: buildRefusedOutcome(getErrorMessage(error)),
    };
  }
}
