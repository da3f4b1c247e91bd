/** The reconcilers that manage the Services and check that they route to the primary. */
import { resourceNames } from "../../../api/kinds/names";
import { MANAGED_RESOURCE_VERBS } from "../../../api/kinds/permissions";
import {
  getServiceMysqlPort,
  hasBinlogService,
  SERVICE_DEFINITIONS,
  type ConfigurableServiceFields,
} from "../../../api/plan/services";
import { ObjectApplyError } from "../../../lib/kube/apply";
import { isStopRequested } from "../../core/cluster/cluster";
import { formatTermPhrase } from "../../core/cluster/members/leadership";
import { getQueueKey } from "../../core/loop/dependencies";
import type { Reconciler } from "../../core/reconciler/reconciler";
import { REQUEUE_DEGRADED_MS } from "../../core/reconciler/requeueDelays";
import {
  falseCondition,
  findClusterCondition,
  type ClusterStatusContext,
  type ConditionFinding,
} from "../../core/reconciler/statusFacts";
import { reconcileEndpoints } from "./primaryEndpoint";
import type { PrimaryProber } from "./primaryProber";
import { buildPrimaryProbeRequest, buildPrimaryReachableConditions } from "./primaryReachable";
import { reconcileServices } from "./reconcile";

export const servicesReconciler: Reconciler = {
  name: "services",
  permissions: [
    {
      apiVersion: "v1",
      kinds: ["Service"],
      verbs: MANAGED_RESOURCE_VERBS,
      reason: "creates each cluster's Services and deletes those of a removed pool",
    },
    {
      apiVersion: "discovery.k8s.io/v1",
      kinds: ["EndpointSlice"],
      verbs: ["get", "list", "watch", "patch", "delete"],
      reason: "removes the addresses of deleted pods, and the slices of a removed pool",
    },
  ],
  services: [
    SERVICE_DEFINITIONS.front,
    SERVICE_DEFINITIONS.primary,
    SERVICE_DEFINITIONS.replicas,
    SERVICE_DEFINITIONS.instances,
    SERVICE_DEFINITIONS.pools,
    SERVICE_DEFINITIONS.proxy,
    SERVICE_DEFINITIONS.members,
    SERVICE_DEFINITIONS.binlog,
  ],
  podsDependOnIt: true,
  // A policy may forbid one type of Service, as UDS Core does with ExternalName and NodePort.
  isHarmlessToPods: (error) =>
    error instanceof ObjectApplyError && error.failures.every(({ dependents }) => dependents === "no pod"),
  reconcile: reconcileServices,
  status({ cluster: { metadata, spec, status }, observed: { applicationAddresses, foreignObjects = [] } }) {
    if (!applicationAddresses && status?.endpoints) return { endpoints: status.endpoints };
    const taken =
      applicationAddresses?.takenServices ??
      foreignObjects.flatMap(({ ref }) => (ref.kind === "Service" ? [ref.name] : []));
    const { name, namespace } = metadata;
    const publish = (service: string, fields: ConfigurableServiceFields | undefined): string | undefined =>
      taken.includes(service) ? undefined : `${service}.${namespace}.svc:${getServiceMysqlPort(fields)}`;
    const primary = publish(resourceNames.primaryService(name), spec.services.primary);
    const endpoints = {
      service: primary && publish(resourceNames.service(name), spec.services.primary),
      primary,
      replicas: publish(resourceNames.replicasService(name), spec.services.replicas),
      binlog: hasBinlogService(spec) ? publish(resourceNames.binlog(name), spec.services.binlog) : undefined,
    };
    return { endpoints: Object.fromEntries(Object.entries(endpoints).filter(([, address]) => address)) };
  },
};

/**
 * Runs after the members reconciler, which learns from the agents who the primary is. Without a prober, the
 * Service is not probed.
 */
export const createEndpointsReconciler = (prober?: PrimaryProber): Reconciler => ({
  name: "endpoints",
  async reconcile(context) {
    const found = await reconcileEndpoints(context);
    if (!prober) return found;
    const key = getQueueKey(context.cluster);
    // Available already reports a Service that does not route to the primary.
    const request = found.publishError === undefined ? await buildPrimaryProbeRequest(context) : undefined;
    if (!request) prober.forget(key);
    const primaryProbe = request && prober.observe(key, request);
    return { ...found, ...(primaryProbe && { primaryProbe }) };
  },
  conditions: (facts) => [...reportUnpublishedPrimary(facts), ...buildPrimaryReachableConditions(facts)],
  // No watch reports when the Service starts routing to a new primary, so the reconciler polls.
  requeueAfterMs: (after) =>
    after.phase === "Ready" && findClusterCondition(after, "Available")?.reason === "NotPublished"
      ? REQUEUE_DEGRADED_MS
      : undefined,
  onSuspended: async ({ key }) => void prober?.forget(key),
});

/** Reports a primary that clients cannot reach. A cluster that is starting stays "Stopped" until they can. */
function reportUnpublishedPrimary({
  cluster,
  observed,
  members: { writer },
}: ClusterStatusContext): readonly ConditionFinding[] {
  const why = observed.publishError;
  if (why === undefined || !writer || isStopRequested(cluster)) return [];
  const before = findClusterCondition(cluster.status, "Available");
  const reason = before?.reason === "Stopped" ? "Stopped" : "NotPublished";
  const service = resourceNames.primaryService(cluster.metadata.name);
  const text = `${writer.name} is the primary ${formatTermPhrase(writer)}, but Service ${service} does not route to it: ${why}`;
  return [falseCondition("Available", reason, text)];
}
