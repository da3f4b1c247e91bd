/** Runs the small Job that swaps restored databases in, or reverts, accepts or abandons them. */
import {
  JOB_COMMAND,
  SWAP_STEP,
  type DatabaseSwapConfig,
  type DatabaseSwapResult,
} from "../../../api/wire/backups";
import { buildClusterLabels } from "../../../api/kinds/labels";
import type { MySQLRestore } from "../../../api/kinds/mysqlrestore";
import { deriveRestoreId } from "../../../api/wire/stagingDatabases";
import {
  BACKUP_POD_PATHS,
  buildMysqldJob,
  DATABASE_SWAP_JOB_RESOURCES,
  buildJobName,
  type BackupJobInput,
} from "../jobs/jobs";
import { ensureJobDependencies, ensureJob, readJob, removeJob } from "../jobs/launch";
import { findAttemptErrorCondition } from "../jobs/lastError";
import { observeJob } from "../jobs/observe";
import type { ReconcileContext } from "../../core/reconciler/context";
import { ensureRestoreUser, mountRestoreUserSecret } from "./login";
import { getRestoreJobOwner, catchJobRejection } from "../jobs/restoreJob";

type Step = DatabaseSwapConfig["step"];

/** `cause` and `waitsFor` are for display only. */
export type DatabaseSwapProgress =
  | { readonly kind: "inProgress"; readonly waitsFor: string }
  | { readonly kind: "done"; readonly failedObjects: readonly string[]; readonly isLive: boolean }
  | { readonly kind: "failed"; readonly cause: string };

/** The Job waits up to a minute for a transaction and five minutes for a primary. */
const DEADLINE_SECONDS = 1_800;
const RETRY_DELAY_MS = 60_000;

const STEP_DESCRIPTIONS: Readonly<Record<Step, string>> = {
  take: "swap in the restored databases",
  revert: "swap the pre-restore databases back in",
  accept: "drop the pre-restore databases",
  giveUp: "drop the restored databases",
};

const LOCK_ADVICE =
  ". Open transactions on their tables delay the swap, and this message names them if the Job gives up. To cancel the swap, delete this MySQLRestore";

const COPY_STEP_DESCRIPTIONS: typeof STEP_DESCRIPTIONS = {
  ...STEP_DESCRIPTIONS,
  take: "put the copy in place",
  revert: "drop the copy",
  accept: "drop its temporary databases",
};

const describeStep = ({ spec }: MySQLRestore, step: Step): string =>
  (spec.into === undefined ? STEP_DESCRIPTIONS : COPY_STEP_DESCRIPTIONS)[step];

/** Repeats the previous Job's error, which names the lock holders, because the plugin prints only this message. */
function describeDelay({ spec, status = {} }: MySQLRestore, step: Step): string {
  if (step !== SWAP_STEP.swapIn && step !== SWAP_STEP.revert) return "";
  const error = findAttemptErrorCondition(status);
  if (error) return `. The previous attempt failed: ${error.message}`;
  return spec.into === undefined ? LOCK_ADVICE : "";
}

const NO_STORE = { location: {} };

const getStepJobRef = (
  { name, namespace }: Pick<ReconcileContext, "name" | "namespace">,
  { metadata }: MySQLRestore,
  step: Step,
) => ({
  name: buildJobName({ name: `${step.toLowerCase()}-${metadata.name}`, uid: metadata.uid ?? "" }),
  namespace,
  labels: buildClusterLabels(name, "restore"),
  store: NO_STORE,
});

/** Checks the step's Job, and creates it if it is missing. A failed Job is recreated after a delay. */
export const runDatabaseSwapStep = async (
  context: ReconcileContext,
  restore: MySQLRestore,
  step: Step,
): Promise<DatabaseSwapProgress> =>
  (await checkDatabaseSwapStep(context, restore, step)) ?? createStepJob(context, restore, step);

async function createStepJob(
  context: ReconcileContext,
  restore: MySQLRestore,
  step: Step,
): Promise<DatabaseSwapProgress> {
  const { kube, cluster, settings } = context;
  const at = getStepJobRef(context, restore, step);
  const login = await ensureRestoreUser(context, restore);
  if (login !== undefined) return { kind: "inProgress", waitsFor: login };
  const id = deriveRestoreId(restore.metadata.uid ?? "");
  const config: DatabaseSwapConfig = { step, id, login: BACKUP_POD_PATHS.login };
  const input: BackupJobInput = {
    ...at,
    config,
    command: JOB_COMMAND.swapDatabases,
    deadlineSeconds: DEADLINE_SECONDS,
    owner: getRestoreJobOwner(restore, cluster),
  };
  const job = buildMysqldJob(input, {
    cluster,
    settings,
    resources: DATABASE_SWAP_JOB_RESOURCES,
    secrets: mountRestoreUserSecret(restore),
    dataVolume: { name: "scratch", emptyDir: {} },
    dataPath: BACKUP_POD_PATHS.scratch,
  });
  const refusal = await catchJobRejection(async () => void (await ensureJob(kube, job, input)));
  if (refusal !== undefined) return { kind: "inProgress", waitsFor: refusal };
  return { kind: "inProgress", waitsFor: `Job ${at.name} to ${describeStep(restore, step)}` };
}

/** Call this only after the result is recorded: until then the Job is the only place that has it. */
export const removeDatabaseSwapJob = (
  context: ReconcileContext,
  restore: MySQLRestore,
  step: Step,
): Promise<void> => removeJob(context.kube, getStepJobRef(context, restore, step));

/** Ends the Jobs that would move tables, such as one that is waiting for a lock. */
export async function stopDatabaseSwapJobs(
  context: Pick<ReconcileContext, "kube" | "name" | "namespace">,
  restore: MySQLRestore,
): Promise<void> {
  for (const step of [SWAP_STEP.swapIn, SWAP_STEP.revert])
    await removeJob(context.kube, getStepJobRef(context, restore, step));
}

/** Returns undefined if the step has no Job. */
async function checkDatabaseSwapStep(
  context: ReconcileContext,
  restore: MySQLRestore,
  step: Step,
): Promise<DatabaseSwapProgress | undefined> {
  const { kube, now } = context;
  const jobRef = getStepJobRef(context, restore, step);
  const job = await readJob(kube, jobRef);
  if (!job) return undefined;
  const { jobState } = await observeJob<Exclude<DatabaseSwapResult, { error: string }>>(kube, job, {
    jobRef,
    now,
  });
  if (jobState.kind === "done")
    return { kind: "done", failedObjects: jobState.result.refused, isLive: jobState.result.live === true };
  if (jobState.kind === "failed") {
    const createdMs = Date.parse(job.metadata.creationTimestamp ?? "") || 0;
    if (now.getTime() - createdMs > RETRY_DELAY_MS) await removeJob(kube, jobRef);
    return { kind: "failed", cause: jobState.cause };
  }
  if (jobState.kind === "waiting") await ensureJobDependencies(kube, job, jobRef);
  const why =
    jobState.kind === "waiting" ? `. The Job is waiting for ${jobState.cause}` : describeDelay(restore, step);
  return { kind: "inProgress", waitsFor: `Job ${jobRef.name} to ${describeStep(restore, step)}${why}` };
}
