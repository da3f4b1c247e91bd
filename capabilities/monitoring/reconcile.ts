/** Reconciles the exporter Deployment, its accounts, the Prometheus objects and the dashboards. */
import { MYSQLUSER_KIND } from "../../api/kinds/mysqluser";
import { LABEL } from "../../api/kinds/labels";
import { API_VERSION, resourceNames } from "../../api/kinds/names";
import type { ForeignObject } from "../../lib/kube/foreign";
import type { KubeObject, Pod, KubeObjectRef, Secret } from "../../lib/kube/objects";
import { hasExternalCertificate } from "../core/cluster/secrets/clientCaBundle";
import { isStopRequested } from "../core/cluster/cluster";
import type { ReconcileContext } from "../core/reconciler/context";
import { appendNameConflicts, type ObservedClusterState } from "../core/reconciler/observed";
import { readOwnedObject, deleteOwnedObject } from "../core/reconciler/ownedObject";
import { buildMonitoringAccounts, getMonitoringSecretName } from "./account";
import { buildDashboardConfigMap } from "./dashboard";
import { EXPORTER_COMPONENT, buildExporterDeployment, type Deployment } from "./deployment";
import type { MonitoringSpec } from "./exporter";
import { findExporterBlocker } from "./exporterBlocker";
import { PROMETHEUS_API_VERSION, buildPodMonitor, buildPrometheusRule } from "./prometheus";
import type { UnwatchedObjectApplier } from "./unwatchedObjects";
import { mayOwnObject } from "../core/reconciler/cacheHints";

const deploymentRef = (clusterName: string) => ({
  apiVersion: "apps/v1",
  kind: "Deployment",
  name: resourceNames.exporter(clusterName),
});

const dashboardRef = (clusterName: string) => ({
  apiVersion: "v1",
  kind: "ConfigMap",
  name: resourceNames.dashboard(clusterName),
});

const prometheusObjectRef = (
  { name, namespace }: ReconcileContext,
  kind: "PodMonitor" | "PrometheusRule",
): KubeObjectRef => ({
  apiVersion: PROMETHEUS_API_VERSION,
  kind,
  namespace,
  name: resourceNames.monitor(name),
});

const accountRefs = ({ name, namespace }: ReconcileContext): readonly KubeObjectRef[] =>
  [resourceNames.exporter(name), resourceNames.queries(name)].map((account) => ({
    apiVersion: API_VERSION,
    kind: MYSQLUSER_KIND,
    namespace,
    name: account,
  }));

export async function reconcileMonitoring(
  context: ReconcileContext,
  unwatchedApplier: UnwatchedObjectApplier,
): Promise<Partial<ObservedClusterState>> {
  const { monitoring } = context.cluster.spec;
  const isEnabled = monitoring !== undefined && monitoring.enabled !== false;
  if (!isEnabled && !mayOwnObject(context, deploymentRef(context.name))) return {};
  const storedDeployment = await readOwnedObject<Deployment>(context, deploymentRef(context.name));
  if (isEnabled) return applyMonitoring(context, { monitoring, storedDeployment, unwatchedApplier });
  if (!storedDeployment) return {};
  const refs = [
    ...accountRefs(context),
    prometheusObjectRef(context, "PodMonitor"),
    prometheusObjectRef(context, "PrometheusRule"),
  ];
  // The Deployment is deleted last, because its presence is what triggers this cleanup.
  await removeAll(context, refs, unwatchedApplier);
  await deleteOwnedObject(context, dashboardRef(context.name));
  await deleteOwnedObject(context, deploymentRef(context.name));
  unwatchedApplier.forget(refs);
  return {};
}

const removeAll = (
  context: ReconcileContext,
  refs: readonly KubeObjectRef[],
  unwatched: UnwatchedObjectApplier,
): Promise<unknown> => Promise.all(refs.map((ref) => unwatched.remove(context, ref)));

interface MonitoringState {
  readonly monitoring: MonitoringSpec;
  readonly storedDeployment: Deployment | undefined;
  readonly unwatchedApplier: UnwatchedObjectApplier;
}

async function applyMonitoring(
  context: ReconcileContext,
  { monitoring, storedDeployment, unwatchedApplier }: MonitoringState,
): Promise<Partial<ObservedClusterState>> {
  const { applier, cluster, name, secrets, settings } = context;
  const hasExternalCert = hasExternalCertificate(secrets.get(resourceNames.tlsSecret(name)));
  const accounts = buildMonitoringAccounts({ cluster, monitoring });
  const foreignAccounts = await applyAccounts(context, accounts, unwatchedApplier);
  const prometheus = await applyPrometheusObjects(context, monitoring, unwatchedApplier);
  // A replica cluster's accounts are created at its promotion. Until then, a login would report MySQL as down.
  const canLogIn = cluster.spec.replicaOf === undefined || cluster.status?.replicaOf?.state === "Writing";
  const collected = canLogIn ? monitoring : { ...monitoring, exporter: { enabled: false }, queriesFrom: [] };
  const missingSecrets = canLogIn ? await findMissingSecrets(context, accounts, storedDeployment) : [];
  const isReady = !isStopRequested(cluster) && missingSecrets.length === 0;
  const { usesScrapeAnnotations } = prometheus;
  const input = { cluster, monitoring: collected, hasExternalCert, usesScrapeAnnotations, isReady };
  const hasDashboard = monitoring.dashboard?.enabled !== false;
  if (!hasDashboard) await deleteOwnedObject(context, dashboardRef(name));
  const dashboards = hasDashboard ? [buildDashboardConfigMap(cluster, monitoring.dashboard ?? {})] : [];
  const others = await applier.applyAll([buildExporterDeployment(input, settings), ...dashboards]);
  return {
    monitoring: isStopRequested(cluster)
      ? {}
      : await observeExporter(context, storedDeployment, missingSecrets),
    ...appendNameConflicts(context, [...foreignAccounts, ...prometheus.foreignObjects, ...others]),
  };
}

async function observeExporter(
  { kube, name, namespace, now }: ReconcileContext,
  storedDeployment: Deployment | undefined,
  missingSecrets: readonly string[],
): Promise<ObservedClusterState["monitoring"]> {
  if (missingSecrets.length > 0)
    return { waitsFor: `Secret ${missingSecrets.join(" and Secret ")} to be created` };
  if (storedDeployment === undefined) return {};
  const labels = { [LABEL.cluster]: name, [LABEL.component]: EXPORTER_COMPONENT };
  const pods = await kube.list<Pod>({ apiVersion: "v1", kind: "Pod", namespace, labels });
  const present = pods.filter(({ metadata }) => metadata.deletionTimestamp === undefined);
  const blocker = findExporterBlocker(storedDeployment, present, now);
  return blocker === undefined ? {} : { waitsFor: blocker, isStuck: true };
}

interface PrometheusApplyResult {
  readonly foreignObjects: readonly ForeignObject[];
  /** True if the Prometheus Operator is not installed, so the pod needs scrape annotations. */
  readonly usesScrapeAnnotations: boolean;
}

/** A stopped cluster gets no alerting rules. */
async function applyPrometheusObjects(
  context: ReconcileContext,
  wanted: MonitoringSpec,
  unwatched: UnwatchedObjectApplier,
): Promise<PrometheusApplyResult> {
  const { cluster } = context;
  const { podMonitor: podMonitorSpec = {}, alerts = {} } = wanted;
  const objects = [
    ...(podMonitorSpec.enabled === false ? [] : [buildPodMonitor(cluster, podMonitorSpec)]),
    ...(alerts.enabled === false || isStopRequested(cluster)
      ? []
      : [buildPrometheusRule(cluster, { labels: podMonitorSpec.labels, ...alerts })]),
  ];
  const surplus = (["PodMonitor", "PrometheusRule"] as const)
    .filter((kind) => !objects.some((object) => object.kind === kind))
    .map((kind) => prometheusObjectRef(context, kind));
  const kept = await Promise.all(objects.map((object) => unwatched.apply(context, object)));
  await removeAll(context, surplus, unwatched);
  const usesScrapeAnnotations = objects.some(
    ({ kind }, at) => kind === "PodMonitor" && kept[at]?.isKindMissing === true,
  );
  return { foreignObjects: kept.flatMap(({ foreignObjects }) => foreignObjects), usesScrapeAnnotations };
}

/** Applies the desired accounts and deletes the other monitoring accounts. */
async function applyAccounts(
  context: ReconcileContext,
  accounts: readonly KubeObject[],
  unwatched: UnwatchedObjectApplier,
): Promise<readonly ForeignObject[]> {
  const wanted = accounts.map(({ metadata }) => metadata.name);
  const surplus = accountRefs(context).filter(({ name }) => !wanted.includes(name));
  const kept = await Promise.all(accounts.map((account) => unwatched.apply(context, account)));
  await removeAll(context, surplus, unwatched);
  return kept.flatMap(({ foreignObjects }) => foreignObjects);
}

/**
 * A pod created before its Secrets would wait minutes for the kubelet to retry. Secrets that the pod already
 * mounts are not checked again, because their MySQLUsers maintain them.
 */
async function findMissingSecrets(
  { kube, namespace }: ReconcileContext,
  accounts: readonly KubeObject[],
  stored: Deployment | undefined,
): Promise<readonly string[]> {
  const mounted = stored?.spec?.replicas === 1 ? listMountedSecrets(stored) : [];
  const wanted = accounts.map(({ metadata }) => getMonitoringSecretName(metadata.name));
  const unknown = wanted.filter((secret) => !mounted.includes(secret));
  const found = await Promise.all(
    unknown.map((name) => kube.get<Secret>({ apiVersion: "v1", kind: "Secret", namespace, name })),
  );
  return unknown.filter((_, at) => found[at] === undefined);
}

const listMountedSecrets = ({ spec }: Deployment): readonly string[] =>
  (spec?.template.spec?.volumes ?? []).flatMap(({ secret }) => secret?.secretName ?? []);
