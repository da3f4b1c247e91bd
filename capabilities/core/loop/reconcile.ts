/**
 * Reconciles one cluster: reads the current state, runs every reconciler, and writes the status once. It is
 * level-triggered and idempotent.
 */
import type { ClusterEvent } from "../../../api/kinds/events";
import { ANNOTATION } from "../../../api/kinds/labels";
import type { MemberStatus } from "../../../api/wire/memberStatus";
import { API_VERSION } from "../../../api/kinds/names";
import { listInstanceNames, type MySQLCluster } from "../../../api/kinds/mysqlcluster";
import { formatAdmissionDenial } from "../../../api/kinds/problem";
import { isSpecAccepted } from "../../../api/kinds/acceptedSpec";
import { toDefaultedCluster, withAutomaticBinlogService, type DefaultedCluster } from "../cluster/cluster";
import {
  ensureClusterIdentity,
  buildIdentityPatch,
  findRecoveredIdentity,
  listRevokedClusterIds,
  type ClusterIdentity,
} from "../cluster/lifecycle/identity";
import { buildCopyDetectedEvent } from "../cluster/lifecycle/identityFolder";
import { describeForeignVolumes, belongsToAnotherCluster, type ClusterIds } from "../cluster/intent";
import { readOptionFiles, withFileOptions, type LoadedFileOptions } from "../cluster/options/optionFiles";
import { findRetainedVolumeConflict } from "../cluster/volumes/retainedVolumeConflict";
import { reportsPrimaryRole } from "../cluster/members/leadership";
import { readPreviousCluster } from "../cluster/lifecycle/previousSpec";
import {
  cancelForegroundDeletion,
  forgetFinalArchive,
  isDeletionDeferred,
  isReadyForTeardown,
  unprotectInTerminatingNamespace,
} from "../cluster/lifecycle/deletionProtection";
import { readClusterSecrets } from "../cluster/secrets/secrets";
import { describeRetriedApiErrors, findPersistentApiRejection } from "../../../lib/kube/errors";
import { recordKubeEvents } from "../../../lib/kube/events";
import { toObjectRef } from "../../../lib/kube/objects";
import { recordAccessApprovals } from "./approvals";
import { DisruptionGuard, withDisruptionGuard } from "../reconciler/disruption";
import {
  failUnobservedCluster,
  handleMissingCluster,
  handlePausedCluster,
  handleRejectedSpec,
  handleDeletedCluster,
} from "./suspendedCluster";
import { holdUpgrade } from "./heldUpgrade";
import { wrapClientsWithInheritedMetadata } from "./inheritedMetadata";
import { withPinnedMysqlImage, pinMysqlImageRepository } from "./pinnedRepository";
import type { ObservedClusterState } from "../reconciler/observed";
import { SWITCHOVER_PAUSE_MS, REQUEUE_SOON_MS } from "../reconciler/requeueDelays";
import type { ReconcileDependencies } from "./dependencies";
import type { ReconcileResult } from "../queue/queue";
import { runReconcilers, countUnresponsiveAgents } from "./runReconcilers";
import { computeRequeueDelayMs, buildClusterStatus } from "../status/status";
import { writeClusterStatus } from "./writeStatus";
import type { KubeClient } from "../../../lib/kube/port";
import { getErrorMessage } from "../../../utils/errorMessage";
import { formatCount } from "../../../utils/formatCount";
import { expectAbsentObjects } from "../../../lib/kube/apply";
import type { ReconcileContext } from "../reconciler/context";
import { withSharedStatefulSetList } from "./sharedStatefulSetList";
import { SITE_PHASE } from "../../../api/wire/site";

/** Throws the reconcilers' errors only after writing the status, so that the work queue retries. */
export async function reconcileCluster(
  common: ReconcileDependencies,
  key: string,
): Promise<ReconcileResult | undefined> {
  const [namespace = "", name = ""] = key.split("/");
  const ref = { apiVersion: API_VERSION, kind: "MySQLCluster", namespace, name };
  const found = await common.kube.get<MySQLCluster>(ref);
  if (!found) return handleMissingCluster(common, key);
  const stored = await recordAccessApprovals(common, found);
  const cluster = toDefaultedCluster(stored);
  const general = wrapClientsWithInheritedMetadata(
    withSharedStatefulSetList(common),
    cluster.spec.inheritedMetadata,
  );
  const dependencies = await withPinnedMysqlImage(general, cluster).catch((error: unknown) =>
    failUnobservedCluster(general, cluster, [error]),
  );
  if (isReadyForTeardown(cluster)) return handleDeletedCluster(dependencies, cluster);
  if (await unprotectInTerminatingNamespace(dependencies.kube, cluster, dependencies.now()))
    return { requeueAfterMs: REQUEUE_SOON_MS };
  if (await forgetFinalArchive(dependencies.kube, cluster)) return { requeueAfterMs: REQUEUE_SOON_MS };
  if (isDeletionDeferred(cluster) && (await cancelForegroundDeletion(dependencies.kube, cluster)))
    return { requeueAfterMs: REQUEUE_SOON_MS };
  if (cluster.spec.paused) return handlePausedCluster(dependencies, cluster);
  const refused =
    (isSpecAccepted(stored) ? undefined : await revalidateSpec(dependencies, stored)) ??
    (await findRetainedVolumeConflict(dependencies.kube, stored));
  if (refused !== undefined) return handleRejectedSpec(dependencies, cluster, refused);
  const files = await readOptionFiles(dependencies, cluster).catch((error: unknown) =>
    failUnobservedCluster(dependencies, cluster, [error]),
  );
  if ("error" in files) return handleRejectedSpec(dependencies, cluster, files.error);
  return reconcileAcceptedCluster(dependencies, await pinMysqlImageRepository(dependencies, cluster), files);
}

/** Returns the denial that the webhook would have given, if any. */
const revalidateSpec = async (
  dependencies: ReconcileDependencies,
  stored: MySQLCluster,
): Promise<string | undefined> =>
  formatAdmissionDenial(dependencies.validate(stored, await readPreviousCluster(dependencies, stored)));

async function reconcileAcceptedCluster(
  dependencies: ReconcileDependencies,
  stored: DefaultedCluster,
  files: LoadedFileOptions,
): Promise<ReconcileResult | undefined> {
  const { kube, now, reconcilers } = dependencies;
  const secrets = await readClusterSecrets(kube, stored).catch((error: unknown) =>
    failUnobservedCluster(dependencies, stored, [error]),
  );
  const identity = await ensureClusterIdentity(kube, stored, secrets);
  const requested = withAutomaticBinlogService(withFileOptions(toDefaultedCluster(identity.cluster), files));
  const { cluster, settings } = await holdUpgrade(kube, requested, dependencies.settings).catch(
    (error: unknown) => failUnobservedCluster(dependencies, requested, [error]),
  );
  await recordKubeEvents(dependencies, cluster, buildIdentityEvents(cluster, identity), now());
  const { initialised, clusterId, formerClusterIds } = identity;
  const ids = { clusterId, formerClusterIds };
  const ran = await runGuardedReconcilers({ ...dependencies, settings }, cluster, {
    ...ids,
    isNew: isNewCluster(identity),
    initialised,
    secrets,
  });
  const { observed, errors } = ran;
  // Without the instances' state, the rest of the status would be misleading.
  if (!observed.instances) return failUnobservedCluster(dependencies, cluster, errors);
  const members = observed.instances.flatMap(({ member }) => (member ? [member] : []));
  const recovered = findRecoveredIdentity(identity, members, listRevokedClusterIds(cluster, members));
  const restore = observed.inPlaceRestore?.name;
  if (recovered) return adoptRecoveredIdentity(dependencies, cluster, { identity, recovered, restore });
  const known = { ...ids, initialised: initialised || hasPrimary(observed, ids) };
  await persistIdentity(kube, cluster, known);
  // During an in-place restore, one member already has the next cluster ID.
  const message = observed.inPlaceRestore?.isSwapping
    ? undefined
    : describeForeignVolumes(cluster.metadata, ids, members);
  const blocker = message === undefined ? {} : { blocker: { reason: "ForeignVolumes", message } as const };
  const before =
    identity.origin === "retained" ? { ...cluster, status: { phase: "Creating" as const } } : cluster;
  const facts = {
    ...known,
    observed,
    ...blocker,
    apiRejection: findPersistentApiRejection(errors),
    apiErrors: describeRetriedApiErrors(errors),
  };
  const status = buildClusterStatus(reconcilers, before, { ...facts, settings, now: now() });
  await writeClusterStatus(dependencies, cluster, { status, observed });
  await observed.operation?.finishOperation?.();
  if (errors.length > 0) throw new AggregateError(errors, errors.map(getErrorMessage).join("; "));
  const requeueAfterMs = computeRequeueDelayMs(reconcilers, status, observed);
  if (ran.isSwitchingOver) return { requeueAfterMs: SWITCHOVER_PAUSE_MS, isStrictDelay: true };
  return requeueAfterMs === undefined ? undefined : { requeueAfterMs };
}

/** Runs every reconciler with clients that allow at most one disruption. */
async function runGuardedReconcilers(
  dependencies: ReconcileDependencies,
  cluster: DefaultedCluster,
  known: ClusterIdentity & Pick<ReconcileContext, "secrets" | "isNew">,
): Promise<Awaited<ReturnType<typeof runReconcilers>> & { readonly isSwitchingOver: boolean }> {
  const { namespace, name } = cluster.metadata;
  const { reconcilers, metricsRecorder } = dependencies;
  let instances: readonly string[] | undefined;
  // Until the instances have been observed, every name is treated as an instance's.
  const disruption = new DisruptionGuard((one) => instances?.includes(one) ?? true);
  const applier = known.isNew ? expectAbsentObjects(dependencies.applier) : dependencies.applier;
  const own = {
    ...dependencies,
    ...withDisruptionGuard(dependencies, disruption),
    applier,
    disruption,
    now: dependencies.now(),
  };
  const result = await runReconcilers(
    reconcilers,
    { ...own, ...known, cluster, name, namespace },
    {
      ...(metricsRecorder && { metricsRecorder }),
      onObserved: (observed) => void (instances = observed.instances?.map((one) => one.name)),
    },
  );
  metricsRecorder?.recordUnreachableAgents(`${namespace}/${name}`, countUnresponsiveAgents(result.observed));
  return { ...result, isSwitchingOver: disruption.isSwitchingOver };
}

/** Ignores members whose volumes belong to another cluster. */
function hasPrimary({ instances = [] }: Partial<ObservedClusterState>, ids: ClusterIds): boolean {
  return instances.some(
    ({ member }) =>
      member !== undefined &&
      reportsPrimaryRole(member) &&
      !belongsToAnotherCluster(member, ids) &&
      !isUninitialisedStandby(member),
  );
}

/** The member must replicate from another cluster, but has not recorded that in its data yet (agent/replicaCluster). */
const isUninitialisedStandby = ({ site }: MemberStatus): boolean =>
  site?.phase === SITE_PHASE.replica && site.writer === undefined;

/**
 * Adopts the new cluster ID after a recovery from quorum loss, or after a swap by an agent up to 0.5.0. The next
 * reconcile sends it to the other members.
 */
async function adoptRecoveredIdentity(
  { kube, log, now }: ReconcileDependencies,
  cluster: DefaultedCluster,
  {
    identity,
    recovered,
    restore,
  }: { identity: ClusterIdentity; recovered: ClusterIdentity; restore?: string },
): Promise<ReconcileResult> {
  await persistIdentity(kube, cluster, recovered);
  if (restore !== undefined) return { requeueAfterMs: REQUEUE_SOON_MS }; // A restore emits its own events.
  const message = `Recovered from quorum loss: the cluster ID changed from ${identity.clusterId} to ${recovered.clusterId}. The other members will be rebuilt from the primary.`;
  await recordKubeEvents({ kube, log }, cluster, [{ reason: "Recovered", message }], now());
  return { requeueAfterMs: REQUEUE_SOON_MS };
}

/** Must precede the status write, so that a cluster that had a primary is never bootstrapped again. */
async function persistIdentity(
  kube: KubeClient,
  cluster: DefaultedCluster,
  identity: ClusterIdentity,
): Promise<void> {
  const patch = buildIdentityPatch(cluster, identity);
  if (patch) await kube.patch(toObjectRef(cluster), patch);
}

type EnsuredIdentity = Awaited<ReturnType<typeof ensureClusterIdentity>>;

const isNewCluster = ({ origin, sources }: EnsuredIdentity): boolean =>
  origin === "new" && sources.instancesWithVolumes?.length === 0;

function buildIdentityEvents(cluster: DefaultedCluster, identity: EnsuredIdentity): ClusterEvent[] {
  const { folder, isNewCopy } = identity.backups;
  return [
    ...(identity.origin === "known" ? [] : [buildCreatedEvent(cluster, identity)]),
    ...(isNewCopy ? [buildCopyDetectedEvent(cluster, folder)] : []),
  ];
}

function buildCreatedEvent(
  cluster: DefaultedCluster,
  { origin, sources, clusterId }: EnsuredIdentity,
): ClusterEvent {
  const { metadata, spec } = cluster;
  const size = formatCount(spec.instances, "instance");
  const summary = `${metadata.name}: MySQL ${spec.version}, ${size}, topology ${spec.topology}.`;
  const volumes = sources.instancesWithVolumes ?? [];
  if (origin === "retained") {
    const empty = listInstanceNames(cluster).filter((instance) => !volumes.includes(instance));
    const emptyNote =
      empty.length > 0 ? ` No volume was found for ${empty.join(", ")}, which will start empty.` : "";
    const reuseNote = `Reusing cluster ID ${clusterId} and the retained volumes of ${volumes.join(", ")}.`;
    return { reason: "Created", message: `Creating cluster ${summary} ${reuseNote}${emptyNote}` };
  }
  const former = sources.systemSecret?.metadata.annotations?.[ANNOTATION.clusterId];
  const passwordNote =
    former === undefined
      ? ""
      : ` No volumes of the previous cluster ${former} remain, so only its passwords are reused.`;
  return { reason: "Created", message: `Creating cluster ${summary}${passwordNote}` };
}
