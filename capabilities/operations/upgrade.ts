/**
 * The upgrade operation checks the data, writes spec.version, tracks the rolling restart and verifies the
 * result. After a failure, a cancellation or a timeout it restores the previous version, but only while the
 * primary's data is known to be unconverted (ADR 46).
 */
import { errorText } from "../../api/kinds/errorText";
import { ANNOTATION } from "../../api/kinds/labels";
import { patchOf, seriesOf } from "../../api/mysql/versions";
import { restartOrder } from "../../api/plan/rollout";
import { isUndone } from "../../kube/errors";
import { refOf } from "../../kube/objects";
import { isUpgraded, type ObservedInstance } from "../cluster/instance";
import type { Context } from "../run/context";
import { restartsOf } from "../run/restarts";
import {
  beforeOf,
  cancelled,
  failed,
  lacks,
  recorded,
  succeeded,
  type Decision,
  type Procedure,
  type Situation,
} from "./decision";
import type { End, StepNow } from "./record";
import { checkUpgrade, describeProblems } from "./upgradeCheck";
import { failureOf } from "./upgradeTrial";
import type { UpgradeCheck } from "../run/observed";

const CHECK = "look for what is gone";
const WRITE = "set spec.version";
const TRIAL = "restart the first instance";
const REST = "restart the others";
/** Its success records the point of no return. */
const PRIMARY = "run the primary on the new version";
const VERIFY = "verify the result";
/** This step is added only for a rollback. Its message holds the reason. */
const PUT_BACK = "put spec.version back";

/** Fields of the cluster's spec. A null value means that the field is unset. */
interface Named {
  readonly version?: string | null;
  readonly image?: string | null;
}

interface WriteVersion {
  readonly do: "write";
  readonly spec: Named;
  /** Set for a rollback: the outcome once the previous values are restored. */
  readonly end?: End;
}

interface Facts {
  /** Has no problems when no check is due. */
  readonly check: UpgradeCheck;
}
type Known = Situation & Facts;

type Phase = StepNow["phase"];
const NAMES = [CHECK, WRITE, TRIAL, REST, PRIMARY, VERIFY] as const;
/** The last phase also applies to all remaining steps. */
const steps = (...phases: readonly [Phase, ...Phase[]]): readonly StepNow[] =>
  NAMES.map((name, at) => ({ name, phase: phases[at] ?? phases.at(-1) ?? "Pending" }));

export const upgrade: Procedure<Facts, WriteVersion> = {
  async read(context, situation) {
    const isDue = isMajor(situation) && (needsCheck(situation) || isRolledOut(situation));
    return {
      check: isDue ? await checkUpgrade(context, seriesOf(wanted(situation).version)) : { problems: [] },
    };
  },
  begin(situation) {
    const { version, image } = situation.cluster.spec;
    const series = formerSeries(situation);
    const before = {
      version: String(version),
      ...(image !== undefined && { image }),
      ...(series !== seriesOf(version) && { series }),
    };
    return { steps: steps("Pending"), before };
  },
  next,
  isWhole: ({ steps: known = [] }) => known.every(({ name, phase }) => name === CHECK || phase === "Pending"),
  cancel(situation) {
    const decision = next(situation);
    if (decision.end || decision.effect?.end) return decision;
    return rollBack(situation, decision.steps, cancelled("Cancelled."));
  },
  giveUp(situation, end) {
    const pending = next(situation);
    const decision = pending.effect?.end ? pending : rollBack(situation, pending.steps, end);
    if (decision.waitsFor === undefined) return decision;
    const result = `${end.result} No primary is running and the data may be converted, so the spec stays at ${wanted(situation).version}.`;
    return { end: { ...end, result } };
  },
  act: writeVersion,
};

const wanted = ({ operation }: Situation) => operation.spec.upgrade ?? { version: "" };

const hasSucceeded = (situation: Situation, step: string): boolean =>
  recorded(situation, step)?.phase === "Succeeded";

const needsCheck = (situation: Situation): boolean =>
  !hasSucceeded(situation, CHECK) || wanted(situation).checkOnly === true;

/** The series that ran when the operation began. With a custom image, the spec may name a different one. */
function formerSeries(situation: Situation): string {
  const { spec, status } = situation.cluster;
  const onRecord = beforeOf(situation, "series") ?? beforeOf(situation, "version");
  return seriesOf(onRecord ?? patchOf(status?.version) ?? spec.version);
}

const isMajor = (situation: Situation): boolean =>
  formerSeries(situation) !== seriesOf(wanted(situation).version);

/** Whether a version that mysqld reports, such as "8.4.2-log", is the given patch or belongs to the given series. */
const isVersion = (reported: string | undefined, version: string): boolean =>
  `${patchOf(reported)}.`.startsWith(`${version}.`);

const isNewSeries = (situation: Situation, reported: string | undefined): boolean =>
  isMajor(situation) && isVersion(reported, seriesOf(wanted(situation).version));

const dataInstances = ({ members }: Situation): readonly ObservedInstance[] =>
  members.all.filter(({ kind }) => kind !== "witness");

/** Instances whose pod has the new image, or is about to be created with it. */
const restartedInstances = (situation: Situation): readonly ObservedInstance[] =>
  dataInstances(situation).filter((one) => !isUpgraded(one));

const isRolledOut = (situation: Situation): boolean =>
  isAsked(situation) &&
  restartsOf(situation.members.all).outdated.size === 0 &&
  situation.members.all.every((one) => lacks(one, situation) === undefined);

function next(situation: Known): Decision<WriteVersion> {
  const ending = recorded(situation, PUT_BACK);
  if (ending) return resumeRollback(situation, ending.message ?? "");
  if (needsCheck(situation)) return judgeCheck(situation);
  if (isAsked(situation)) return follow(situation);
  if (hasSucceeded(situation, WRITE)) {
    const end = failed(
      `Another client set spec.version to ${situation.cluster.spec.version} during the operation.`,
    );
    return { steps: steps("Succeeded", "Succeeded", "Failed", "Skipped"), end };
  }
  return { steps: steps("Succeeded", "Running", "Pending"), effect: { do: "write", spec: asked(situation) } };
}

function judgeCheck(situation: Known): Decision<WriteVersion> {
  const { check, cluster } = situation;
  const { version, checkOnly } = wanted(situation);
  const refuse = (result: string) => ({ steps: steps("Failed", "Skipped"), end: failed(result, "Refused") });
  if ("waitsFor" in check)
    return check.needsCurrentAgents && checkOnly === true
      ? refuse(
          "The agents are from an older release that lacks some checks. Set spec.update.agent: now, and check again.",
        )
      : { steps: steps("Running", "Pending"), ...check };
  if (check.problems.length > 0) return refuse(describeProblems(cluster, version, check.problems));
  if (checkOnly !== true) return { steps: steps("Succeeded", "Pending"), waitsFor: "the upgrade to start" };
  return {
    steps: steps("Succeeded", "Skipped"),
    end: succeeded(
      `The upgrade check passed: ${cluster.metadata.name} uses no features that were removed in MySQL ${version}.`,
    ),
  };
}

function follow(situation: Known): Decision<WriteVersion> {
  if (isRolledOut(situation)) return verify(situation);
  const { members, cluster } = situation;
  const failure = members.all
    .filter((one) => !isUpgraded(one))
    .map((one) => failureOf(one, situation.now))
    .find((why) => why !== undefined);
  const now = rolloutSteps(situation);
  if (failure !== undefined && canRollBack(situation)) return rollBack(situation, now, failed(`${failure}.`));
  const unfit = members.all.map((one) => lacks(one, situation)).find((why) => why !== undefined);
  const waitsFor =
    failure === undefined
      ? (cluster.status?.rollout?.waitingFor ?? unfit ?? "the next restart")
      : `an instance to recover (${failure})`;
  return { steps: now, waitsFor };
}

function rolloutSteps(situation: Situation): readonly StepNow[] {
  if (isPastReturn(situation))
    return steps("Succeeded", "Succeeded", "Succeeded", "Running", "Succeeded", "Pending");
  return hasNewVersionRun(situation)
    ? steps("Succeeded", "Succeeded", "Succeeded", "Running", "Pending")
    : steps("Succeeded", "Succeeded", "Running", "Pending");
}

/** An image can contain any version, and clients can create incompatible objects during the rollout. */
function verify(situation: Known): Decision<WriteVersion> {
  const { check, cluster } = situation;
  const { version } = wanted(situation);
  const now = steps("Succeeded", "Succeeded", "Succeeded", "Succeeded", "Succeeded", "Running");
  const running = dataInstances(situation).map(({ name, member }) => ({
    name,
    reported: member?.mysqlVersion,
  }));
  const wrong = running.find(({ reported }) => !isVersion(reported, version));
  if (wrong?.reported !== undefined) {
    const result = `${wrong.name} runs MySQL ${wrong.reported}, not ${version}. Specify an image that contains MySQL ${version}, or correct spec.version.`;
    return {
      steps: steps("Succeeded", "Succeeded", "Succeeded", "Succeeded", "Failed"),
      end: failed(result),
    };
  }
  if (wrong) return { steps: rolloutSteps(situation), waitsFor: `${wrong.name} to report its version` };
  if ("waitsFor" in check) return { steps: now, ...check };
  const versions = [...new Set(running.map(({ reported }) => reported))].join(" and ");
  const result = `Every instance now runs MySQL ${versions} (previously ${beforeOf(situation, "version")}).`;
  return check.problems.length === 0
    ? { steps: steps("Succeeded"), end: succeeded(result) }
    : { steps: now, end: failed(`${result} However, ${describeProblems(cluster, version, check.problems)}`) };
}

/** Whether any instance has ever been seen running the new version. */
const hasNewVersionRun = (situation: Situation): boolean =>
  hasSucceeded(situation, TRIAL) ||
  restartedInstances(situation).some(
    (one) => lacks(one, situation) === undefined || isNewSeries(situation, one.member?.mysqlVersion),
  );

/** Whether a primary has ever been seen running the new version. */
function isPastReturn(situation: Situation): boolean {
  const { leader } = situation.members;
  if (hasSucceeded(situation, PRIMARY)) return true;
  return isMajor(situation)
    ? [leader?.mysqlVersion, situation.cluster.status?.version].some((one) => isNewSeries(situation, one))
    : restartedInstances(situation).some(({ name }) => name === leader?.name);
}

/**
 * Requires evidence that the previous version can open the data. The absence of a primary is not evidence.
 */
function canRollBack(situation: Situation): boolean {
  if (isPastReturn(situation)) return false;
  const { all, leader } = situation.members;
  const primary = all.find(({ name }) => name === leader?.name);
  if (primary?.pod?.terminating === false && isVersion(leader?.mysqlVersion, formerSeries(situation)))
    return true;
  // A single instance has no primary while the new version fails to start.
  return (
    !hasNewVersionRun(situation) &&
    restartedInstances(situation).every((one) => failureOf(one, situation.now) !== undefined)
  );
}

function asked(situation: Situation): Named {
  const { version, image } = wanted(situation);
  return { version, ...(image !== undefined && { image }) };
}

const isWrittenAs = ({ cluster: { spec } }: Situation, { version, image }: Named): boolean =>
  String(spec.version) === version && (image === undefined || (spec.image ?? null) === image);

const isAsked = (situation: Situation): boolean => isWrittenAs(situation, asked(situation));

function former(situation: Situation): Named {
  const image = wanted(situation).image === undefined ? {} : { image: beforeOf(situation, "image") ?? null };
  return { version: beforeOf(situation, "version") ?? null, ...image };
}

/** Records the reason before the spec is reverted, because it cannot be determined afterwards. */
function rollBack(situation: Situation, now: readonly StepNow[], end: End): Decision<WriteVersion> {
  const spec = former(situation);
  if (!isAsked(situation) || isWrittenAs(situation, spec)) return { steps: now, end };
  if (isPastReturn(situation)) {
    const result = `${end.result} The primary already runs MySQL ${wanted(situation).version}, so the spec was not reverted. To downgrade, restore a backup.`;
    return { steps: now, end: { ...end, result } };
  }
  if (!canRollBack(situation))
    return { steps: now, waitsFor: "a primary, to determine whether a rollback is safe" };
  const back = [
    `spec.version to ${spec.version}`,
    ...(spec.image === undefined ? [] : [`spec.image to ${spec.image ?? "(none)"}`]),
  ];
  const result = `${end.result} Reverted ${back.join(" and ")}.${adviseRebuild(situation)}`;
  return {
    steps: [...now, { name: PUT_BACK, phase: "Running", message: result }],
    effect: { do: "write", spec, end: { ...end, result } },
  };
}

/**
 * Names the instances that may have run the new series. Each volume has its own data dictionary, and MySQL
 * cannot open one that a newer series has converted.
 */
function adviseRebuild(situation: Situation): string {
  // The rollout stops at the instance that it restarts first, so that one has to be rebuilt first.
  const names = restartOrder(restartedInstances(situation)).map(({ name }) => name);
  if (!isMajor(situation) || names.length === 0) return "";
  const hasDonor = names.length < dataInstances(situation).length;
  const remedy = hasDonor ? `run: kubectl porpoise rebuild ${names.join(" ")}` : "restore a backup.";
  return ` The data on ${names.join(", ")} may already be converted. If mysqld does not start, ${remedy}`;
}

/** The rollback is on record, but writing the spec may have failed, and the primary may have changed since. */
function resumeRollback(situation: Known, result: string): Decision<WriteVersion> {
  const now = situation.operation.status?.steps ?? [];
  const end = situation.operation.spec.cancel === true ? cancelled(result) : failed(result);
  if (!isAsked(situation)) return { steps: closed(now), end };
  return canRollBack(situation)
    ? { steps: now, effect: { do: "write", spec: former(situation), end } }
    : follow(situation);
}

const closed = (now: readonly StepNow[]): readonly StepNow[] =>
  now.map((step) => (step.name === PUT_BACK ? { ...step, phase: "Succeeded" } : step));

/** If the cluster is updated concurrently, this patch fails and the reconciliation is retried. */
async function writeVersion(
  { kube, cluster }: Context,
  situation: Known,
  { spec, end }: WriteVersion,
): Promise<Decision<WriteVersion> | undefined> {
  const { resourceVersion } = cluster.metadata;
  const checked = end ? null : seriesOf(wanted(situation).version);
  const annotations = isMajor(situation) ? { [ANNOTATION.upgradeChecked]: checked } : {};
  try {
    await kube.patch(refOf(cluster), { metadata: { resourceVersion, annotations }, spec });
    return end && { steps: closed(situation.operation.status?.steps ?? []), end };
  } catch (error) {
    if (!isUndone(error) || end) throw error;
    return { steps: steps("Succeeded", "Failed", "Skipped"), end: failed(errorText(error), "Refused") };
  }
}
