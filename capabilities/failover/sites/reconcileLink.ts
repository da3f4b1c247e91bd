/** Maintains the replication link while this cluster replicates from a source or is about to. */
import type { V1Deployment, V1Service } from "@kubernetes/client-node";
import { resourceNames } from "../../../api/kinds/names";
import {
  parseRemoteSourceName,
  formatRemoteSourceName,
  replicatesFromRemoteCluster,
  replicatesFromExternalServer,
  formatExternalSourceName,
} from "../../../api/kinds/externalSource";
import { getRunningSeries } from "../../../api/plan/upgradeOrder";
import { LINK_PORT } from "../../../api/wire/link";
import { EXTERNAL_SERVER_ID } from "../../../api/wire/externalServer";
import type { SourceClusterIntent } from "../../../api/wire/site";
import type { TypedKubeObject, KubeObject, Secret } from "../../../lib/kube/objects";
import { copyStoreSecrets } from "../../backup/jobs/launch";
import { resolveBackupStore } from "../../backup/jobs/stores";
import { findClusterBackupStore } from "../../backup/jobs/restoreSource";
import { isStopRequested } from "../../core/cluster/cluster";
import type { ReconcileContext } from "../../core/reconciler/context";
import { appendNameConflicts, type ObservedClusterState } from "../../core/reconciler/observed";
import type { NamespacedClusterName } from "../../core/lookups/siteClients";
import {
  buildSourceCredentialsSecret,
  findRemoteSourceCluster,
  findLocalSourceCluster,
  type ResolvedSourceCluster,
} from "../../core/lookups/sourceCluster";
import { resolveExternalSource } from "../../core/lookups/externalSource";
import { readOwnedObject, deleteOwnedObject } from "../../core/reconciler/ownedObject";
import {
  buildReplicationLinkDeployment,
  buildReplicationLinkService,
  buildReplicationLinkSource,
  type ReplicationLinkSource,
} from "./linkResources";
import { readLocalPeerCluster, findReplicationSourceBlocker } from "./sourceCluster";
import { mayOwnObject } from "../../core/reconciler/cacheHints";

const buildLinkRefs = (clusterName: string) => ({
  deployment: { apiVersion: "apps/v1", kind: "Deployment", name: resourceNames.link(clusterName) },
  service: { apiVersion: "v1", kind: "Service", name: resourceNames.link(clusterName) },
  secret: { apiVersion: "v1", kind: "Secret", name: resourceNames.link(clusterName) },
});

/** Runs before the intents are sent to the members. */
export async function reconcileReplicationLink(
  context: ReconcileContext,
): Promise<Partial<ObservedClusterState>> {
  const { cluster, initialised } = context;
  const peerRef = readLocalPeerCluster(cluster);
  if (!peerRef && cluster.spec.replicaOf === undefined) return reconcileWithoutReplicaOf(context);
  const name = formatSourceName(context, peerRef);
  // An initialised cluster does not bootstrap from the source. It starts replicating after a switchover.
  const begins = cluster.spec.replicaOf !== undefined && !initialised ? { begins: true } : {};
  if (isStopRequested(cluster)) {
    await deleteOwnedObject(context, buildLinkRefs(context.name).deployment);
    return { sourceCluster: { name, intent: begins } };
  }
  const found =
    replicatesFromExternalServer(cluster.spec) && !peerRef
      ? await buildExternalLinkSource(context)
      : await resolveClusterSource(context, peerRef);
  if ("waitsFor" in found) {
    const sourceCluster = { name, intent: begins, waitsFor: found.waitsFor };
    if (found.isRefused !== true) return { sourceCluster };
    await removeLink(context);
    return {
      sourceCluster,
      siteProblem: `Replication from ${name} is stopped. Waiting for ${found.waitsFor}.`,
    };
  }
  const foreign = await applyLinkObjects(context, found);
  const intent = { ...begins, ...found.intent, ...(await readLinkAddress(context)) };
  const { executedGtids, series } = found;
  return {
    sourceCluster: {
      name,
      intent,
      isLinkStarting: await isLinkStarting(context),
      ...(executedGtids !== undefined && { executedGtids }),
      ...(series !== undefined && { series }),
    },
    ...appendNameConflicts(context, foreign),
  };
}

/** Includes scheduling the pod and pulling its image. */
const LINK_START_TIMEOUT_MS = 300_000;
/** The Service has to reach the pod, and the primary keeps its last error until a transaction arrives. */
const LINK_CONNECT_TIMEOUT_MS = 20_000;

async function isLinkStarting(context: ReconcileContext): Promise<boolean> {
  const link = await readOwnedObject<TypedKubeObject<V1Deployment>>(
    context,
    buildLinkRefs(context.name).deployment,
  );
  const getAgeMs = (time: string | Date = ""): number => context.now.getTime() - new Date(time).getTime();
  const available = link?.status?.conditions?.find(
    ({ type, status }) => type === "Available" && status === "True",
  );
  return (
    getAgeMs(link?.metadata.creationTimestamp) < LINK_START_TIMEOUT_MS &&
    (!available || getAgeMs(available.lastTransitionTime) < LINK_CONNECT_TIMEOUT_MS)
  );
}

function formatSourceName(
  { cluster: { spec } }: ReconcileContext,
  peerRef: NamespacedClusterName | undefined,
): string {
  if (peerRef) return `${peerRef.namespace}/${peerRef.name}`;
  return replicatesFromRemoteCluster(spec)
    ? formatRemoteSourceName(spec)
    : formatExternalSourceName(spec.replicaOf);
}

/**
 * A link to another Kubernetes cluster is left unchanged until the switchover completes, because the spec no
 * longer describes it.
 */
async function reconcileWithoutReplicaOf(context: ReconcileContext): Promise<Partial<ObservedClusterState>> {
  const refs = buildLinkRefs(context.name);
  if (!context.cluster.status?.replicaOf && !mayOwnObject(context, refs.deployment)) return {};
  // The Deployment is deleted last, so without it there is nothing to clean up.
  if (!(await readOwnedObject(context, refs.deployment))) return {};
  const { source: name = "" } = context.cluster.status?.replicaOf ?? {};
  const remote = parseRemoteSourceName(name);
  if (remote) {
    const followed = { clusterId: remote.clusterId, isFar: remote.hasAddress, hasArchive: true };
    return { sourceCluster: { name, intent: { ...followed, ...(await readLinkAddress(context)) } } };
  }
  await removeLink(context);
  return {};
}

async function removeLink(context: ReconcileContext): Promise<void> {
  const { service, secret, deployment } = buildLinkRefs(context.name);
  for (const ref of [service, secret, deployment]) await deleteOwnedObject(context, ref);
}

interface ResolvedSource {
  readonly source: ReplicationLinkSource;
  readonly intent: SourceClusterIntent;
  readonly secrets?: Secret[];
  readonly executedGtids?: string;
  readonly series?: string;
}

/** `isRefused`: the source must not be replicated, so a link that already runs has to stop. */
type SourceLookup = ResolvedSource | { readonly waitsFor: string; readonly isRefused?: boolean };

async function applyLinkObjects(context: ReconcileContext, { source, secrets = [] }: ResolvedSource) {
  const { cluster, applier, settings, kube, name, namespace } = context;
  const foreign = await applier.applyAll([
    ...secrets,
    buildReplicationLinkService(context),
    buildReplicationLinkDeployment(cluster, source, settings),
  ]);
  const { store } = source;
  const owner =
    store?.secretsNamespace === undefined
      ? undefined
      : await readOwnedObject<KubeObject>(context, buildLinkRefs(name).deployment);
  if (store && owner)
    await copyStoreSecrets(kube, { name: resourceNames.link(name), namespace, store }, owner);
  return foreign;
}

/** `peerRef` is undefined for a source in another Kubernetes cluster. */
async function resolveClusterSource(
  context: ReconcileContext,
  peerRef: NamespacedClusterName | undefined,
): Promise<SourceLookup> {
  const { cluster, kube, namespace } = context;
  const site = await (peerRef ? findLocalSourceCluster(context, peerRef) : findRemoteSourceCluster(context));
  if ("waitsFor" in site) return { waitsFor: site.waitsFor, isRefused: site.denial !== undefined };
  const incompatibility = site.cluster && findReplicationSourceBlocker(site.cluster, cluster);
  if (incompatibility !== undefined) return { waitsFor: incompatibility, isRefused: true };
  const { store: wanted } = cluster.spec.replicaOf ?? {};
  const named = wanted === undefined ? undefined : findClusterBackupStore(cluster, wanted);
  const store = named && ("waitsFor" in named ? named : await resolveBackupStore(kube, named, namespace));
  if (store && "waitsFor" in store) return store;
  return {
    source: buildReplicationLinkSource(context, site, store),
    intent: buildFollowedSite(site, store !== undefined),
    secrets: site.primary ? [buildSourceCredentialsSecret(context, site)] : [],
    ...getSourceGtids(site),
    ...(site.cluster && { series: getRunningSeries(site.cluster) }),
  };
}

const buildFollowedSite = (
  { clusterId, cluster, primary }: ResolvedSourceCluster,
  hasArchive: boolean,
): SourceClusterIntent => ({
  clusterId,
  ...(!cluster && primary && { isFar: true }),
  ...(hasArchive && { hasArchive }),
});

async function buildExternalLinkSource(context: ReconcileContext): Promise<SourceLookup> {
  const { replicaOf = {} } = context.cluster.spec;
  const source = await resolveExternalSource(context, replicaOf);
  const { databases, exclude: { tables: excludedTables } = {} } = replicaOf;
  return "waitsFor" in source
    ? source
    : {
        source,
        intent: {
          clusterId: EXTERNAL_SERVER_ID,
          ...(databases && { databases }),
          ...(excludedTables && { excludedTables }),
        },
      };
}

async function readLinkAddress(
  context: ReconcileContext,
): Promise<Pick<SourceClusterIntent, "host" | "port">> {
  const service = await readOwnedObject<TypedKubeObject<V1Service>>(
    context,
    buildLinkRefs(context.name).service,
  );
  const { clusterIP: host = "" } = service?.spec ?? {};
  return host === "" ? {} : { host, port: LINK_PORT };
}

function getSourceGtids({
  cluster,
}: ResolvedSourceCluster): Pick<ObservedClusterState["sourceCluster"], "executedGtids"> {
  const { members = [], primary } = cluster?.status ?? {};
  const { executed: executedGtids } = members.find(({ name }) => name === primary) ?? {};
  return executedGtids === undefined ? {} : { executedGtids };
}
