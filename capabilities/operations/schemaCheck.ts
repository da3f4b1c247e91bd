/** Runs the Job that checks a cluster's schema on the target version of an upgrade (ADR 0046). */
import { HEALTHY_REASON } from "../../api/kinds/conditions";
import { MYSQLUSER_KIND } from "../../api/kinds/mysqluser";
import { API_VERSION } from "../../api/kinds/names";
import type { RbacPermission } from "../../api/kinds/permissions";
import { resolveComponentImage } from "../../api/mysql/images";
import { getMysqlSeriesName } from "../../api/mysql/versions";
import { parseWireMessage } from "../../api/wire/schema";
import { SCHEMA_CHECK_RESULT_SCHEMA } from "../../api/wire/upgradeCheck";
import { toObjectRef } from "../../lib/kube/objects";
import type { BackupJobInput, Job } from "../backup/jobs/jobs";
import {
  describeJobRejection,
  ensureJob,
  ensureJobDependencies,
  readJob,
  removeJob,
} from "../backup/jobs/launch";
import { observeJob } from "../backup/jobs/observe";
import { BACKUP_JOB_PERMISSIONS } from "../backup/jobs/permissions";
import { ensureFullStop } from "../backup/jobs/progress";
import type { DefaultedCluster } from "../core/cluster/cluster";
import type { ReconcileContext } from "../core/reconciler/context";
import { findImageCatalog, resolveCatalogImage } from "../core/lookups/imageCatalog";
import type { UpgradeCheckState } from "../core/reconciler/observed";
import {
  buildSchemaCheckInput,
  buildSchemaCheckJob,
  buildSchemaCheckUser,
  type SchemaCheckTarget,
} from "./schemaCheckJob";

export const SCHEMA_CHECK_PERMISSIONS: readonly RbacPermission[] = [
  ...BACKUP_JOB_PERMISSIONS,
  {
    apiVersion: API_VERSION,
    kinds: [MYSQLUSER_KIND],
    verbs: ["get", "create", "delete"],
    reason: "creates and removes the temporary account that reads the schema before a major upgrade",
  },
];

export interface UpgradeRequest extends Pick<SchemaCheckTarget, "operation"> {
  /** The cluster's spec after the upgrade. */
  readonly spec: DefaultedCluster["spec"];
}

/** Allows for a registry outage, or for an autoscaler to add a node. */
const START_TIMEOUT_MS = 300_000;

async function resolveTarget(
  { kube, cluster: current, settings }: ReconcileContext,
  { spec, operation }: UpgradeRequest,
): Promise<SchemaCheckTarget | { readonly fault: string }> {
  const cluster = { ...current, spec };
  const engine = settings.mysqlRepository ?? settings.images.engine;
  const found =
    spec.image === undefined && spec.imageCatalog !== undefined
      ? resolveCatalogImage(cluster, (await findImageCatalog({ kube, cluster })).images)
      : { image: resolveComponentImage("engine", spec, { engine }) };
  return "fault" in found
    ? found
    : { image: found.image, series: getMysqlSeriesName(spec.version), operation };
}

/** The finished Job holds the result, so the check resumes after a restart of the controller. */
export async function runSchemaCheck(
  context: ReconcileContext,
  request: UpgradeRequest,
): Promise<UpgradeCheckState> {
  const { kube, cluster, settings } = context;
  const target = await resolveTarget(context, request);
  if ("fault" in target) return { problems: [target.fault] };
  const input = buildSchemaCheckInput(cluster, target);
  try {
    const job =
      (await readJob(kube, input)) ??
      (await ensureJob(kube, buildSchemaCheckJob(cluster, settings, target), input));
    return await trackJob(context, job, input, request);
  } catch (error) {
    const waitsFor = describeJobRejection(error);
    if (waitsFor === undefined) throw error;
    return reportFailure(input, `it needs ${waitsFor}`);
  }
}

export async function cancelSchemaCheck(context: ReconcileContext, request: UpgradeRequest): Promise<void> {
  const target = await resolveTarget(context, request);
  if (!("fault" in target)) await removeJob(context.kube, buildSchemaCheckInput(context.cluster, target));
}

async function trackJob(
  { kube, cluster, now }: ReconcileContext,
  job: Job,
  input: BackupJobInput,
  { operation }: UpgradeRequest,
): Promise<UpgradeCheckState> {
  const running = { waitsFor: `Job ${input.name} to check the schema` };
  if (job.metadata.deletionTimestamp !== undefined) return running;
  const { jobState } = await observeJob(kube, job, { jobRef: input, now });
  const desiredUser = buildSchemaCheckUser(cluster, job);
  const user = await kube.get<typeof desiredUser>(toObjectRef(desiredUser));
  if (jobState.kind === "done" || jobState.kind === "failed") {
    if (user) await kube.delete(toObjectRef(user));
    return jobState.kind === "done"
      ? readResult(input, jobState.result)
      : reportFailure(input, jobState.cause);
  }
  if (!user) await kube.create(desiredUser);
  if (jobState.kind === "running") return running;
  if (jobState.pod === undefined) await ensureJobDependencies(kube, job, input);
  const waitsFor = describeUserWait(user) ?? jobState.cause;
  if (!jobState.isBlocked || !isOverdue(job, now)) return { waitsFor };
  // The operation ends here, whereas a direct edit proceeds if the Job starts after all.
  if (operation !== undefined) await removeJob(kube, input);
  return reportFailure(input, `it has not started, and needs ${waitsFor}`);
}

const isOverdue = ({ metadata }: Job, now: Date): boolean =>
  now.getTime() - Date.parse(metadata.creationTimestamp ?? "") >= START_TIMEOUT_MS;

function describeUserWait(user: ReturnType<typeof buildSchemaCheckUser> | undefined): string | undefined {
  const ready = user?.status?.conditions?.find(({ type }) => type === "Ready");
  if (!user || !ready || ready.reason === HEALTHY_REASON) return undefined;
  return `MySQLUser ${user.metadata.name} to become ready: ${ready.message.replace(/\.$/, "")}`;
}

const reportFailure = ({ name }: BackupJobInput, reason: string): UpgradeCheckState => ({
  problems: [`Job ${name} could not check the schema: ${ensureFullStop(reason)}`],
});

function readResult(input: BackupJobInput, message: object): UpgradeCheckState {
  const result = parseWireMessage(SCHEMA_CHECK_RESULT_SCHEMA, message);
  if (typeof result === "string") return reportFailure(input, `its result is invalid (${result})`);
  const { problems, warnings, omitted } = result;
  const rest =
    omitted === 0 ? [] : [`For ${omitted} more, see kubectl logs -n ${input.namespace} job/${input.name}.`];
  return { problems, warnings: [...warnings, ...rest] };
}
