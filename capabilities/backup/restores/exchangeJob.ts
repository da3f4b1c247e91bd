/** Runs the small Job that swaps restored databases in, or reverts, accepts or abandons them. */
import type { ExchangeConfig, ExchangeResult } from "../../../api/wire/backups";
import { clusterLabels } from "../../../api/kinds/labels";
import type { MySQLRestore } from "../../../api/kinds/mysqlrestore";
import { restoreId } from "../../../api/wire/setAside";
import { BACKUP_PATHS, engineJob, EXCHANGING, jobName, type JobInput } from "../jobs/jobs";
import { ensureCompanions, ensureJob, readJob, removeJob } from "../jobs/launch";
import { lookAtJob } from "../jobs/look";
import type { Context } from "../../run/context";
import { ensureLogin, loginSecret } from "./login";
import { ownerFor, refusalOf } from "./prepare";

type Step = ExchangeConfig["step"];

/** `why` and `waitsFor` are for display only. */
export type StepWay =
  | { readonly is: "under way"; readonly waitsFor: string }
  | { readonly is: "done"; readonly refused: readonly string[] }
  | { readonly is: "failed"; readonly why: string };

/** The Job waits up to a minute for a transaction and five minutes for a primary. */
const DEADLINE_SECONDS = 1_800;
const PAUSE_MS = 60_000;

const TITLES: Readonly<Record<Step, string>> = {
  take: "swap in the restored databases",
  revert: "swap the pre-restore databases back in",
  accept: "drop the pre-restore databases",
  giveUp: "drop the restored databases",
};

const EXCHANGE_STORE = { place: {} };

const jobOf = ({ name, namespace }: Context, { metadata }: MySQLRestore, step: Step) => ({
  name: jobName({ name: `${step.toLowerCase()}-${metadata.name}`, uid: metadata.uid ?? "" }),
  namespace,
  labels: clusterLabels(name, "restore"),
  store: EXCHANGE_STORE,
});

/** Checks the step's Job, and creates it if it is missing. A failed Job is recreated after a delay. */
export const exchangeStep = async (context: Context, restore: MySQLRestore, step: Step): Promise<StepWay> =>
  (await seeStep(context, restore, step)) ?? makeStep(context, restore, step);

async function makeStep(context: Context, restore: MySQLRestore, step: Step): Promise<StepWay> {
  const { kube, cluster, settings } = context;
  const at = jobOf(context, restore, step);
  const login = await ensureLogin(context, restore);
  if (login !== undefined) return { is: "under way", waitsFor: login };
  const id = restoreId(restore.metadata.uid ?? "");
  const config: ExchangeConfig = { step, id, login: BACKUP_PATHS.login };
  const input: JobInput = {
    ...at,
    config,
    command: "exchange",
    deadlineSeconds: DEADLINE_SECONDS,
    owner: ownerFor(restore, cluster),
  };
  const job = engineJob(input, {
    cluster,
    settings,
    resources: EXCHANGING,
    secrets: loginSecret(restore),
    data: { name: "scratch", emptyDir: {} },
    dataPath: BACKUP_PATHS.scratch,
  });
  const refusal = await refusalOf(async () => void (await ensureJob(kube, job, input)));
  if (refusal !== undefined) return { is: "under way", waitsFor: refusal };
  return { is: "under way", waitsFor: `Job ${at.name} to ${TITLES[step]}` };
}

/** Call this only after the result is recorded: until then the Job is the only place that has it. */
export const removeStepJob = (context: Context, restore: MySQLRestore, step: Step): Promise<void> =>
  removeJob(context.kube, jobOf(context, restore, step));

/** Returns undefined if the step has no Job. */
export async function seeStep(
  context: Context,
  restore: MySQLRestore,
  step: Step,
): Promise<StepWay | undefined> {
  const { kube, now } = context;
  const at = jobOf(context, restore, step);
  const job = await readJob(kube, at);
  if (!job) return undefined;
  const { seen } = await lookAtJob<Exclude<ExchangeResult, { error: string }>>(kube, job, { at, now });
  if (seen.is === "done") return { is: "done", refused: seen.result.refused };
  if (seen.is === "failed") {
    const madeMs = Date.parse(job.metadata.creationTimestamp ?? "") || 0;
    if (now.getTime() - madeMs > PAUSE_MS) await removeJob(kube, at);
    return { is: "failed", why: seen.why };
  }
  if (seen.is === "waiting") await ensureCompanions(kube, job, at);
  const why = seen.is === "waiting" ? `. The Job is waiting for ${seen.why}` : "";
  return { is: "under way", waitsFor: `Job ${at.name} to ${TITLES[step]}${why}` };
}
