/** Runs the small Job that swaps restored databases in, or reverts, accepts or abandons them. */
import type { DatabaseSwapConfig, DatabaseSwapResult } from "../../../api/wire/backups";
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
import { observeJob } from "../jobs/observe";
import type { ReconcileContext } from "../../core/reconciler/context";
import { ensureRestoreUser, mountRestoreUserSecret } from "./login";
import { getRestoreJobOwner, catchJobRejection } from "../jobs/restoreJob";

type Step = DatabaseSwapConfig["step"];

/** `why` and `waitsFor` are for display only. */
export type DatabaseSwapProgress =
  | { readonly is: "under way"; readonly waitsFor: string }
  | { readonly is: "done"; readonly refused: readonly string[] }
  | { readonly is: "failed"; readonly why: string };

/** The Job waits up to a minute for a transaction and five minutes for a primary. */
const DEADLINE_SECONDS = 1_800;
const RETRY_DELAY_MS = 60_000;

const STEP_DESCRIPTIONS: Readonly<Record<Step, string>> = {
  take: "swap in the restored databases",
  revert: "swap the pre-restore databases back in",
  accept: "drop the pre-restore databases",
  giveUp: "drop the restored databases",
};

const NO_STORE = { place: {} };

const getStepJobRef = ({ name, namespace }: ReconcileContext, { metadata }: MySQLRestore, step: Step) => ({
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
  if (login !== undefined) return { is: "under way", waitsFor: login };
  const id = deriveRestoreId(restore.metadata.uid ?? "");
  const config: DatabaseSwapConfig = { step, id, login: BACKUP_POD_PATHS.login };
  const input: BackupJobInput = {
    ...at,
    config,
    command: "exchange",
    deadlineSeconds: DEADLINE_SECONDS,
    owner: getRestoreJobOwner(restore, cluster),
  };
  const job = buildMysqldJob(input, {
    cluster,
    settings,
    resources: DATABASE_SWAP_JOB_RESOURCES,
    secrets: mountRestoreUserSecret(restore),
    data: { name: "scratch", emptyDir: {} },
    dataPath: BACKUP_POD_PATHS.scratch,
  });
  const refusal = await catchJobRejection(async () => void (await ensureJob(kube, job, input)));
  if (refusal !== undefined) return { is: "under way", waitsFor: refusal };
  return { is: "under way", waitsFor: `Job ${at.name} to ${STEP_DESCRIPTIONS[step]}` };
}

/** Call this only after the result is recorded: until then the Job is the only place that has it. */
export const removeDatabaseSwapJob = (
  context: ReconcileContext,
  restore: MySQLRestore,
  step: Step,
): Promise<void> => removeJob(context.kube, getStepJobRef(context, restore, step));

/** Returns undefined if the step has no Job. */
export async function checkDatabaseSwapStep(
  context: ReconcileContext,
  restore: MySQLRestore,
  step: Step,
): Promise<DatabaseSwapProgress | undefined> {
  const { kube, now } = context;
  const at = getStepJobRef(context, restore, step);
  const job = await readJob(kube, at);
  if (!job) return undefined;
  const { seen } = await observeJob<Exclude<DatabaseSwapResult, { error: string }>>(kube, job, { at, now });
  if (seen.is === "done") return { is: "done", refused: seen.result.refused };
  if (seen.is === "failed") {
    const madeMs = Date.parse(job.metadata.creationTimestamp ?? "") || 0;
    if (now.getTime() - madeMs > RETRY_DELAY_MS) await removeJob(kube, at);
    return { is: "failed", why: seen.why };
  }
  if (seen.is === "waiting") await ensureJobDependencies(kube, job, at);
  const why = seen.is === "waiting" ? `. The Job is waiting for ${seen.why}` : "";
  return { is: "under way", waitsFor: `Job ${at.name} to ${STEP_DESCRIPTIONS[step]}${why}` };
}
