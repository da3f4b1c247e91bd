/** Keeps the archiver pod running, allows it to report its state, and reads that state. */
import type { ArchiveSettings } from "../../../api/kinds/archiveSettings";
import { getBackupFolder } from "../../../api/kinds/backupFolder";
import { ANNOTATION, LABEL } from "../../../api/kinds/labels";
import { resourceNames } from "../../../api/kinds/names";
import { ARCHIVER_COMPONENT } from "../../../api/wire/archive";
import { hasExternalCertificate } from "../../core/cluster/secrets/clientCaBundle";
import { findPodProblem } from "../../core/cluster/pods/podProblem";
import { describePodBlocker } from "../jobs/podBlockers";
import { copyStoreSecrets, StoreSecretCopyError } from "../jobs/launch";
import { buildStoreClaimLabel } from "../jobs/sameNode";
import { listKubeEvents, type StoredKubeEvent } from "../../../lib/kube/events";
import type { ForeignObject } from "../../../lib/kube/foreign";
import type { Pod } from "../../../lib/kube/objects";
import type { ReconcileContext } from "../../core/reconciler/context";
import { readOwnedObject } from "../../core/reconciler/ownedObject";
import {
  buildArchiverRbac,
  buildArchiverDeployment,
  buildArchiverCommand,
  type ArchiverDeploymentInput,
  type Deployment,
} from "./deployment";
import type { ObservedArchiver } from "../../core/reconciler/observedBackups";
import { resolveArchiveStore } from "./store";
import { parseArchiverState } from "./state";
import { describePodOwner, findPodBlockedByArchiver } from "./yieldNode";
import { applyArchiverIfViable } from "./preflight";
import { answerPruneRequest } from "./holds";
import { recordArchiveWarnings } from "./warnings";

interface ArchiverObservation extends Pick<
  ObservedArchiver,
  "state" | "problem" | "pausedFor" | "isWithoutPod" | "preflightProblem"
> {
  /** The Deployment's creation time. Absent if it does not exist yet. */
  readonly createdAt?: string;
  readonly foreignObjects?: readonly ForeignObject[];
}

export const getArchiverDeploymentRef = ({ name }: Pick<ReconcileContext, "name">) => ({
  apiVersion: "apps/v1",
  kind: "Deployment",
  name: resourceNames.archive(name),
});

export async function ensureArchiver(
  context: ReconcileContext,
  archiveSettings: ArchiveSettings,
  closedSource?: string,
): Promise<ArchiverObservation> {
  const { cluster, clusterId, applier, settings } = context;
  const storedDeployment = await readOwnedObject<Deployment>(context, getArchiverDeploymentRef(context));
  const resolvedStore = await resolveArchiveStore(context, archiveSettings, storedDeployment);
  if ("waitsFor" in resolvedStore)
    return {
      ...getCreationTime(storedDeployment),
      problem: `The archiver is waiting for ${resolvedStore.waitsFor}.`,
    };
  const [pods, jobs] = await listClusterPods(context);
  const blockedPod = findPodBlockedByArchiver(jobs, {
    claim: buildStoreClaimLabel(resolvedStore)[LABEL.claim],
    node: pods.flatMap(({ spec }) => spec?.nodeName ?? [])[0],
    now: context.now,
  });
  // A new Deployment starts without replicas: its pod would be rejected until the ServiceAccount that it owns
  // exists.
  const isScaledDown = !storedDeployment || blockedPod !== undefined;
  const hasExternalCert = presentsExternalCertificate(context);
  const input = {
    cluster,
    clusterId,
    archiveSettings,
    resolvedStore,
    isScaledDown,
    hasExternalCert,
    closedSource,
  };
  const desiredDeployment = buildArchiverDeployment(input, settings);
  const deployments = { storedDeployment, desiredDeployment };
  const { foreignObjects, preflightProblem } = await applyArchiverIfViable(context, deployments, pods);
  const made =
    storedDeployment ?? (await readOwnedObject<Deployment>(context, getArchiverDeploymentRef(context)));
  if (foreignObjects.length > 0 || !made) return { foreignObjects };
  const names = pods.map(({ metadata }) => metadata.name);
  const others = await applier.applyAll(buildArchiverRbac(input, made, names));
  const config = getConfigAnnotation(desiredDeployment.spec?.template);
  const pod = pods.find((one) => getConfigAnnotation(one) === config);
  await respondToArchiver(context, archiveSettings, pod);
  const report = await observeArchiver(context, made, { pod, blockedPod });
  // The original credentials may have changed since they were copied.
  const isNew =
    getConfigAnnotation(storedDeployment?.spec?.template) !== config || report.state?.problem !== undefined;
  const copyFailure = isNew ? await refreshCredentials(context, input, made) : {};
  return {
    ...getCreationTime(made),
    ...report,
    ...copyFailure,
    preflightProblem,
    ...(others.length > 0 && { foreignObjects: others }),
  };
}

async function respondToArchiver(
  context: ReconcileContext,
  settings: ArchiveSettings,
  pod: Pod | undefined,
): Promise<void> {
  if (!pod) return;
  const { cluster, clusterId } = context;
  const store = settings.store ?? cluster.spec.backup?.stores?.[0]?.name;
  await recordArchiveWarnings(context, pod);
  await answerPruneRequest(context, pod, { folder: getBackupFolder(cluster, clusterId), store });
}

/**
 * Returns whether the client port presents an externally issued certificate, which Porpoise's own pods must
 * not trust.
 */
const presentsExternalCertificate = ({ secrets, name }: ReconcileContext): boolean =>
  hasExternalCertificate(secrets.get(resourceNames.tlsSecret(name)));

async function refreshCredentials(
  { kube, namespace }: ReconcileContext,
  input: ArchiverDeploymentInput,
  made: Deployment,
): Promise<Pick<ArchiverObservation, "problem">> {
  try {
    await copyStoreSecrets(kube, { ...buildArchiverCommand(input), namespace }, made);
    return {};
  } catch (error) {
    if (!(error instanceof StoreSecretCopyError)) throw error;
    return { problem: `The archiver is waiting for ${error.message}.` };
  }
}

/** Combines the archiver's own report with what Kubernetes reports about its pod. */
async function observeArchiver(
  { kube }: ReconcileContext,
  made: Deployment,
  { pod, blockedPod }: Readonly<Record<"pod" | "blockedPod", Pod | undefined>>,
): Promise<Pick<ArchiverObservation, "state" | "problem" | "isWithoutPod" | "pausedFor">> {
  if (blockedPod) return { pausedFor: describePodOwner(blockedPod) };
  const state = pod && parseArchiverState(pod);
  // Missing volumes and Secrets are reported only in events.
  const podEvents = pod?.status?.phase === "Pending" ? await readPodEvents(kube, pod) : [];
  const problem = describeArchiverProblem(made, pod, podEvents);
  if (!pod && problem === undefined) return { isWithoutPod: true };
  return { ...(state && { state }), ...(problem !== undefined && { problem }) };
}

const readPodEvents = (kube: ReconcileContext["kube"], { metadata: { namespace, uid = "" } }: Pod) =>
  listKubeEvents(kube, namespace, { "involvedObject.uid": uid });

const getCreationTime = (stored: Deployment | undefined): Pick<ArchiverObservation, "createdAt"> => {
  const createdAt = stored?.metadata.creationTimestamp;
  return createdAt === undefined ? {} : { createdAt };
};

/** Returns the archiver's pods and the cluster's other pods. */
async function listClusterPods({
  kube,
  name,
  namespace,
}: ReconcileContext): Promise<[own: readonly Pod[], others: readonly Pod[]]> {
  const labels = { [LABEL.cluster]: name };
  const all = await kube.list<Pod>({ apiVersion: "v1", kind: "Pod", namespace, labels });
  const present = all.filter(({ metadata }) => metadata.deletionTimestamp === undefined);
  const isOwn = ({ metadata }: Pod): boolean => metadata.labels?.[LABEL.component] === ARCHIVER_COMPONENT;
  return [present.filter(isOwn), present.filter((pod) => !isOwn(pod))];
}

/** Returns a pod's archiver configuration. Reports from a pod with an outdated configuration are ignored. */
const getConfigAnnotation = (
  template: { readonly metadata?: Pick<Pod["metadata"], "annotations"> } | undefined,
) => template?.metadata?.annotations?.[ANNOTATION.job];

function describeArchiverProblem(
  deployment: Deployment,
  pod: Pod | undefined,
  podEvents: readonly StoredKubeEvent[],
): string | undefined {
  const conditions = deployment.status?.conditions;
  const refused = conditions?.find(({ type, status }) => type === "ReplicaFailure" && status === "True");
  if (!pod)
    return refused?.message === undefined
      ? undefined
      : `Kubernetes cannot create the archiver pod: ${refused.message}`;
  const { name } = pod.metadata;
  const blocker =
    pod.status?.phase === "Pending" ? describePodBlocker(deployment, pod, podEvents) : undefined;
  const reason = blocker ?? findPodProblem(pod)?.message;
  return reason === undefined ? undefined : `Archiver pod ${name} is not running: ${reason}`;
}
