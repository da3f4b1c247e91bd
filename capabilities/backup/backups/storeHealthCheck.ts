/** Runs a small Job every hour to check that each MySQLBackupStore is reachable and to count its backups. */
import { createHash } from "node:crypto";
import type { StoreListResult, StoreJobConfig } from "../../../api/wire/backups";
import { HEALTHY_REASON, type ObservedCondition } from "../../../api/kinds/conditions";
import { ANNOTATION, LABEL, MANAGER_NAME } from "../../../api/kinds/labels";
import {
  MYSQLBACKUPSTORE_KIND,
  type MySQLBackupStore,
  type MySQLBackupStoreStatus,
} from "../../../api/kinds/mysqlbackupstore";
import type { MySQLCluster } from "../../../api/kinds/mysqlcluster";
import { API_VERSION } from "../../../api/kinds/names";
import { formatQuantity } from "../../../api/kinds/quantity";
import { formatStoreUrl } from "../../../api/kinds/storeLocation";
import { formatCount } from "../../../utils/formatCount";
import { toDefaultedCluster, type DefaultedCluster } from "../../core/cluster/cluster";
import type { ControllerSettings } from "../../core/cluster/settings";
import { toObjectRef, type KubeObject } from "../../../lib/kube/objects";
import { computeMergePatch } from "../../../lib/kube/patch";
import { formatRfc3339 } from "../../../lib/kube/time";
import { withoutThirdPartyMetadata } from "../../../lib/kube/trim";
import type {
  ObjectControllerDefinition,
  ObjectControllerDependencies,
} from "../../core/records/objectController";
import type { ReconcileResult } from "../../core/queue/queue";
import { buildJobName, buildStoreOnlyJob, type BackupJobInput, type Job } from "../jobs/jobs";
import { ensureJob, ensureJobDependencies, describeJobRejection, readJob, removeJob } from "../jobs/launch";
import { observeJob } from "../jobs/observe";
import { buildStoreConfig, addStoreNodeConstraint, resolveStoreObject } from "../jobs/stores";
import type { BackupJobState } from "../jobs/jobState";
import { mergeConditions } from "../../core/records/conditions";

type Store = MySQLBackupStore & KubeObject;
type StoreUsage = Exclude<StoreListResult, { readonly error: string }>;

/** The limit in the CRD schema. */
const MAX_MISSING_BASES = 5;
const HOUR_MS = 3_600_000;
/** An unreachable store is checked again sooner. */
const RETRY_INTERVAL_MS = 300_000;
const POLL_INTERVAL_MS = 3_000;
/** Listing millions of objects takes minutes. */
const DEADLINE_SECONDS = 900;

export const defineStoreHealthCheckLoop = (
  dependencies: ObjectControllerDependencies,
  settings: ControllerSettings,
): ObjectControllerDefinition<Store> => ({
  kind: MYSQLBACKUPSTORE_KIND,
  trim: withoutThirdPartyMetadata,
  isDue: isStoreCheckDue,
  run: async (store, now) =>
    isStoreCheckDue(store, now) ? checkStore(dependencies, settings, store, now) : undefined,
});

/** A check is due when the store has changed or the last check is too old. */
export function isStoreCheckDue({ metadata, status }: Store, now: Date): boolean {
  if (metadata.deletionTimestamp !== undefined) return false;
  const { phase, checkedAt = "", observedGeneration } = status ?? {};
  if (phase === undefined || phase === "Checking" || observedGeneration !== metadata.generation) return true;
  const ageMs = now.getTime() - (Date.parse(checkedAt) || 0);
  return ageMs >= (phase === "Ready" ? HOUR_MS : RETRY_INTERVAL_MS);
}

async function checkStore(
  { kube }: ObjectControllerDependencies,
  settings: ControllerSettings,
  store: Store,
  now: Date,
): Promise<ReconcileResult | undefined> {
  const { metadata, apiVersion, kind } = store;
  const resolved = resolveStoreObject(store, metadata.namespace);
  const config: StoreJobConfig = { store: buildStoreConfig(resolved.location) };
  const input: BackupJobInput = {
    // Each generation of the spec gets its own Job.
    name: `${buildJobName(metadata)}-${metadata.generation ?? 1}`,
    namespace: metadata.namespace,
    labels: { [LABEL.managedBy]: MANAGER_NAME, [LABEL.component]: "survey" },
    owner: { apiVersion, kind, name: metadata.name, uid: metadata.uid ?? "" },
    command: "list",
    config,
    deadlineSeconds: DEADLINE_SECONDS,
    store: await addStoreNodeConstraint(kube, resolved, metadata.namespace),
  };
  const jobState = await runCheckJob({ kube, settings, now }, input);
  const status = buildBackupStoreStatus(store, jobState, now);
  const patch = computeMergePatch(store.status, status);
  if (patch) await kube.patchStatus(toObjectRef(store), patch);
  if (jobState.kind !== "done" && jobState.kind !== "failed") return { requeueAfterMs: POLL_INTERVAL_MS };
  await removeJob(kube, input);
  return undefined;
}

async function runCheckJob(
  {
    kube,
    settings,
    now,
  }: Pick<ObjectControllerDependencies, "kube"> & {
    readonly settings: ControllerSettings;
    readonly now: Date;
  },
  input: BackupJobInput,
): Promise<BackupJobState<StoreUsage>> {
  try {
    const build = async (): Promise<Job> =>
      buildCheckJob(input, settings, await findClusterUsingStore(kube, input.namespace, input.owner.name));
    const job = (await readJob(kube, input)) ?? (await ensureJob(kube, await build(), input));
    const { jobState } = await observeJob<StoreUsage>(kube, job, { jobRef: input, now });
    if (jobState.kind !== "waiting" || !jobState.isBlocked) return jobState;
    // The pod's settings come from a cluster, which may have been created or corrected since. The next poll
    // then creates a new Job.
    if (getSpecHash(job) === getSpecHash(await build())) await ensureJobDependencies(kube, job, input);
    else await removeJob(kube, input);
    return jobState;
  } catch (error) {
    const cause = describeJobRejection(error);
    if (cause === undefined) throw error;
    return { kind: "waiting", cause, isBlocked: true };
  }
}

function buildCheckJob(
  input: BackupJobInput,
  settings: ControllerSettings,
  cluster: DefaultedCluster | undefined,
): Job {
  const job = buildStoreOnlyJob(input, settings, cluster);
  const hash = createHash("sha256").update(JSON.stringify(job.spec)).digest("hex");
  const annotations = { ...job.metadata.annotations, [ANNOTATION.applied]: hash };
  return { ...job, metadata: { ...job.metadata, annotations } };
}

const getSpecHash = ({ metadata }: Job): string | undefined => metadata.annotations?.[ANNOTATION.applied];

/** Considers only the store's own namespace, because pull secrets and ServiceAccounts belong to a namespace. */
async function findClusterUsingStore(
  kube: ObjectControllerDependencies["kube"],
  namespace: string,
  name: string,
): Promise<DefaultedCluster | undefined> {
  const query = { apiVersion: API_VERSION, kind: "MySQLCluster", namespace };
  const clusters = await kube.list<MySQLCluster>(query);
  const found = clusters.find(({ spec }) =>
    spec.backup?.stores?.some(({ ref }) => ref?.name === name && (ref.namespace ?? namespace) === namespace),
  );
  return found && toDefaultedCluster(found);
}

/** The previous counts remain in the status until a check replaces them. Pure. */
export function buildBackupStoreStatus(
  { metadata, spec, status = {} }: Store,
  jobState: BackupJobState<StoreUsage>,
  now: Date,
): MySQLBackupStoreStatus {
  const location = formatStoreUrl(spec);
  const baseStatus = { ...status, location, observedGeneration: metadata.generation };
  const withReadyCondition = (condition: Pick<ObservedCondition, "status" | "reason" | "message">) => ({
    conditions: mergeConditions(status, [{ type: "Ready", ...condition }], now),
  });
  if (jobState.kind === "done") {
    const { backups, bytes, differentials, missingBases = [] } = jobState.result;
    const size = formatQuantity(bytes);
    const missing = missingBases.slice(0, MAX_MISSING_BASES);
    const warning =
      missing.length === 0
        ? ""
        : ` Some differential backups cannot be restored, because these full backups are missing: ${missing.join(", ")}. Put them back, or take a new full backup.`;
    const { missingBases: _earlier, ...current } = baseStatus;
    const message = `${location} contains ${formatCount(backups, "backup")} and uses ${size} in total.${warning}`;
    return {
      ...current,
      phase: "Ready",
      backups,
      ...(differentials !== undefined && { differentials }),
      ...(missing.length > 0 && { missingBases: missing }),
      size,
      checkedAt: formatRfc3339(now),
      ...withReadyCondition({ status: "True", reason: HEALTHY_REASON, message }),
    };
  }
  if (jobState.kind === "failed") {
    const detail = jobState.reason === "DeadlineExceeded" ? describeLastCheckStatus(status) : "";
    const message = `Failed to check ${location}: ${jobState.cause}${detail}`;
    return {
      ...baseStatus,
      phase: "Unreachable",
      checkedAt: formatRfc3339(now),
      ...withReadyCondition({ status: "False", reason: "Unreachable", message }),
    };
  }
  // The previous result remains valid while the store is checked again.
  const isKnown = status.phase !== undefined && status.observedGeneration === metadata.generation;
  const isHindered = jobState.kind === "waiting" && jobState.isBlocked;
  if (isKnown && !isHindered) return status;
  const message = jobState.kind === "waiting" ? `Waiting for ${jobState.cause}.` : "Checking the store.";
  const checking = withReadyCondition({ status: "Unknown", reason: "Checking", message });
  return { ...baseStatus, phase: "Checking", ...checking };
}

/**
 * Kubernetes deletes the pod of a timed-out Job, so only the stored condition still shows what blocked it.
 */
const describeLastCheckStatus = ({ conditions = [] }: MySQLBackupStoreStatus): string => {
  const ready = conditions.find(({ type }) => type === "Ready");
  return ready?.reason === "Checking" ? ` Last status: ${ready.message}` : "";
};
