/**
 * Reconciles a cluster's proxies. The Services reconciler decides whether the main Service routes to them.
 */
import { createHash, X509Certificate } from "node:crypto";
import type { V1Service } from "@kubernetes/client-node";
import { resourceNames } from "../../../api/kinds/names";
import { hasPerNodeProxies } from "../../../api/plan/proxyPlacement";
import type { ForeignObject } from "../../../lib/kube/foreign";
import type { Pod, Secret, TypedKubeObject } from "../../../lib/kube/objects";
import { CLIENT_CA_BUNDLE_KEY, hasExternalCertificate } from "../../core/cluster/secrets/clientCaBundle";
import { DISRUPTION_BUDGET_TYPE } from "../../core/cluster/pods/disruptionBudget";
import { findPodProblem } from "../../core/cluster/pods/podProblem";
import { decodeSecretValue } from "../../core/cluster/secrets/secrets";
import type { ReconcileContext } from "../../core/reconciler/context";
import { appendNameConflicts, type ObservedClusterState } from "../../core/reconciler/observed";
import { describeOlderPodsWait } from "../../core/reconciler/olderPods";
import { deleteOwnedObject, readOwnedObject } from "../../core/reconciler/ownedObject";
import {
  isMainServiceRoutedToProxies,
  areProxiesEnabledOrPresent,
  getProxyDaemonSetRef,
  getProxyDeploymentRef,
  hasReadyProxy,
  readProxyWorkloads,
  type ProxyDaemonSet,
  type ProxyWorkload,
} from "../../core/lookups/proxies";
import { chooseProxyClusterId, withRestoredClusterId } from "./clusterId";
import { buildProxyDaemonSet } from "./daemonSet";
import { buildProxyDisruptionBudget, buildProxyDeployment } from "./deployment";
import type { ProxyCertificateInfo, ProxySpec, ProxyKind } from "./kind";
import { getProxyKind } from "./kinds";
import { checkNodeSelection } from "./nodeSelection";
import { planProxyPlacement, type ProxyPlacementPlan } from "./placement";
import { listProxyPods } from "../../core/lookups/proxyPods";
import { mayOwnObject } from "../../core/reconciler/cacheHints";

/**
 * How long disabled proxies keep running after the main Service stops routing to them. DNS resolvers cache
 * names for 30 s, and some clients for longer.
 */
export const PROXY_REMOVAL_DELAY_MS = 120_000;

/** When each cluster's proxies were disabled, in Unix milliseconds, by "namespace/name". */
export type ProxyDisabledTimes = Map<string, number>;

export async function reconcileProxies(
  context: ReconcileContext,
  disabledTimes: ProxyDisabledTimes,
): Promise<Partial<ObservedClusterState>> {
  const { cluster, name, namespace, now } = context;
  const { proxy = {} } = cluster.spec;
  const kind = getProxyKind(proxy);
  const key = `${namespace}/${name}`;
  if (kind !== undefined) {
    disabledTimes.delete(key);
    return applyProxies(context, proxy, kind);
  }
  const workloads = [getProxyDeploymentRef(name), getProxyDaemonSetRef(name)];
  if (!workloads.some((ref) => mayOwnObject(context, ref))) return {};
  if (!(await areProxiesEnabledOrPresent(context))) return {};
  const since = disabledTimes.get(key) ?? now.getTime();
  disabledTimes.set(key, since);
  if (now.getTime() - since < PROXY_REMOVAL_DELAY_MS) return {};
  await deleteAccountsSecret(context);
  // The workloads are deleted last, because their presence is what triggers this cleanup.
  await deleteDeployment(context);
  await deleteOwnedObject(context, getProxyDaemonSetRef(name));
  disabledTimes.delete(key);
  return {};
}

async function deleteDeployment(context: ReconcileContext): Promise<void> {
  const ref = getProxyDeploymentRef(context.name);
  await deleteOwnedObject(context, { ...DISRUPTION_BUDGET_TYPE, name: ref.name });
  await deleteOwnedObject(context, ref);
}

/** Only ProxySQL needs this Secret. The other proxies do not check passwords. */
async function deleteAccountsSecret(context: ReconcileContext): Promise<void> {
  const name = resourceNames.proxy(context.name);
  if (context.secrets.has(name)) await deleteOwnedObject(context, { apiVersion: "v1", kind: "Secret", name });
}

async function applyProxies(
  context: ReconcileContext,
  proxy: ProxySpec,
  kind: ProxyKind,
): Promise<Partial<ObservedClusterState>> {
  const { cluster, settings, kube, namespace, name } = context;
  // Read the Secret again, because enabling a proxy adds a name to the certificate earlier in this reconcile.
  const tls = { apiVersion: "v1", kind: "Secret", namespace, name: resourceNames.tlsSecret(name) };
  const certificate = readProxyCertificateInfo(await kube.get<Secret>(tls));
  const stored = await readProxyWorkloads(context);
  const isPerNode = hasPerNodeProxies(cluster.spec);
  const workload = isPerNode ? stored.daemonSet : stored.deployment;
  const clusterId = chooseProxyClusterId(context, workload);
  const build = isPerNode ? buildProxyDaemonSet : buildProxyDeployment;
  const built = build({ cluster, clusterId, proxy, kind, certificate }, settings);
  const latest = clusterId === context.clusterId ? built : withRestoredClusterId(built, context.clusterId);
  const wanted = describeOlderPodsWait(context.observed.instances) ? keepTemplate(latest, workload) : latest;
  const pods = await listProxyPods(context);
  const plan = planProxyPlacement(cluster, stored, pods);
  const mismatch = isPerNode ? await checkNodeSelection(context, stored.daemonSet, wanted) : undefined;
  const foreign = await executePlacementPlan(context, plan, mismatch === undefined ? [wanted] : []);
  if (proxy.type !== "proxysql") await deleteAccountsSecret(context);
  return {
    proxies: {
      desired: plan.desired,
      ready: plan.ready,
      isServing: plan.ready > 0 || hasReadyProxy(stored),
      isRoutedToProxies: await isMainServiceRoutedToProxies(context),
      ...(isPerNode && { routing: await readProxyRouting(context) }),
      ...(isPerNode && findDaemonSetProblem(stored.daemonSet, pods)),
      ...findProxyProblem(pods, proxy, kind),
      ...(mismatch !== undefined && { podProblem: { reason: "Unschedulable", message: mismatch } }),
    },
    ...appendNameConflicts(context, foreign),
  };
}

/** This release's proxies cannot route to the oldest agents, which do not serve the route. */
function keepTemplate<T extends ProxyWorkload>(wanted: T, stored: ProxyWorkload | undefined): T {
  const template = stored?.spec?.template;
  return template ? { ...wanted, spec: { ...wanted.spec, template } } : wanted;
}

async function executePlacementPlan(
  context: ReconcileContext,
  plan: ProxyPlacementPlan,
  workloads: readonly ProxyWorkload[],
): Promise<readonly ForeignObject[]> {
  if (plan.deletesDeployment) await deleteDeployment(context);
  if (plan.deletesDaemonSet) await deleteOwnedObject(context, getProxyDaemonSetRef(context.name));
  return context.applier.applyAll([
    ...(plan.appliesWorkload ? workloads : []),
    ...(plan.budget ? [buildProxyDisruptionBudget(context.cluster, plan.budget)] : []),
  ]);
}

/** Reports how the Service `<c>-proxy` chooses a proxy. */
async function readProxyRouting(
  context: ReconcileContext,
): Promise<ObservedClusterState["proxies"]["routing"]> {
  const ref = { apiVersion: "v1", kind: "Service", name: resourceNames.proxy(context.name) };
  const { spec } = (await readOwnedObject<TypedKubeObject<V1Service>>(context, ref)) ?? {};
  if (spec?.internalTrafficPolicy === "Local") return "Local";
  return spec?.trafficDistribution === "PreferSameNode" ? "PreferSameNode" : "Cluster";
}

export function readProxyCertificateInfo(tls: Secret | undefined): ProxyCertificateInfo {
  const read = decodeSecretValue(tls, "tls.crt") + decodeSecretValue(tls, "ca.crt");
  return {
    digest: createHash("sha256").update(read).digest("hex").slice(0, 16),
    isExternal: hasExternalCertificate(tls) || decodeSecretValue(tls, CLIENT_CA_BUNDLE_KEY) !== "",
    hasRsaKey: hasRsaKey(decodeSecretValue(tls, "tls.crt")),
  };
}

export function hasRsaKey(certificate: string): boolean {
  try {
    return new X509Certificate(certificate).publicKey.asymmetricKeyType === "rsa";
  } catch {
    return false;
  }
}

type ProxyProblem = Pick<ObservedClusterState["proxies"], "configError" | "podProblem">;

/** Inspects only the newest pod, which has the current configuration. */
export function findProxyProblem(pods: readonly Pod[], proxy: ProxySpec, kind: ProxyKind): ProxyProblem {
  const createdAt = ({ metadata }: Pod): string => String(metadata.creationTimestamp ?? "");
  const [newest] = [...pods].sort((a, b) => createdAt(b).localeCompare(createdAt(a)));
  if (newest === undefined) return {};
  const configError = kind.findConfigError((container) => readTerminationMessage(newest, container), proxy);
  if (configError !== undefined) return { configError };
  const podProblem = findPodProblem(newest);
  return podProblem ? { podProblem } : {};
}

/** A pod can be stuck on one node while newer pods run on the others, so every pod is inspected. */
function findDaemonSetProblem(daemonSet: ProxyDaemonSet | undefined, pods: readonly Pod[]): ProxyProblem {
  const { observedGeneration, desiredNumberScheduled } = daemonSet?.status ?? {};
  if (observedGeneration !== undefined && desiredNumberScheduled === 0) {
    const message = "no node matches the nodeSelector, affinity and tolerations in spec.proxy.pod";
    return { podProblem: { reason: "Unschedulable", message } };
  }
  const [podProblem] = pods.flatMap((pod) => findPodProblem(pod) ?? []);
  return podProblem ? { podProblem } : {};
}

/** Returns "" for a container that is ready. */
function readTerminationMessage({ status }: Pod, container: string): string {
  const own = status?.containerStatuses?.find(({ name }) => name === container);
  if (own === undefined || own.ready) return "";
  return (own.state?.terminated ?? own.lastState?.terminated)?.message ?? "";
}
