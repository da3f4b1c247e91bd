/** The reconcilers that manage the Services and check that they route to the primary. */
import { names } from "../../api/kinds/names";
import { KEEP } from "../../api/kinds/rights";
import { portOf, SERVICES } from "../../api/plan/services";
import { isStopped } from "../cluster/cluster";
import type { Reconciler } from "../run/reconciler";
import { DEGRADED_MS } from "../run/pace";
import { bad, conditionIn, type Facts, type Finding } from "../run/status/facts";
import { reconcileEndpoints } from "./primaryEndpoint";
import { reconcileServices } from "./reconcile";

export const servicesReconciler: Reconciler = {
  name: "services",
  rights: [
    {
      apiVersion: "v1",
      kinds: ["Service"],
      verbs: KEEP,
      why: "creates each cluster's Services and deletes those of a removed pool",
    },
    {
      apiVersion: "discovery.k8s.io/v1",
      kinds: ["EndpointSlice"],
      verbs: ["get", "list", "watch", "patch", "delete"],
      why: "removes the addresses of deleted pods, and the slices of a removed pool",
    },
  ],
  serves: [
    SERVICES.front,
    SERVICES.primary,
    SERVICES.replicas,
    SERVICES.instances,
    SERVICES.pools,
    SERVICES.proxy,
    SERVICES.members,
  ],
  podsDependOnIt: true,
  reconcile: reconcileServices,
  status({ cluster: { metadata, spec } }) {
    const { name, namespace } = metadata;
    const [primary, replicas] = [portOf(spec.services.primary), portOf(spec.services.replicas)];
    return {
      endpoints: {
        service: `${names.service(name)}.${namespace}.svc:${primary}`,
        primary: `${names.primaryService(name)}.${namespace}.svc:${primary}`,
        replicas: `${names.replicasService(name)}.${namespace}.svc:${replicas}`,
      },
    };
  },
};

/** Runs after the members reconciler, which learns from the agents who the primary is. */
export const endpointsReconciler: Reconciler = {
  name: "endpoints",
  reconcile: reconcileEndpoints,
  conditions: (facts) => unpublished(facts),
  // No watch reports when the Service starts routing to a new primary, so the reconciler polls.
  comeAgainMs: (after) =>
    after.phase === "Ready" && conditionIn(after, "Available")?.reason === "NotPublished"
      ? DEGRADED_MS
      : undefined,
};

/** Reports a primary that clients cannot reach. A cluster that is starting stays "Stopped" until they can. */
function unpublished({ cluster, observed, members: { writer } }: Facts): readonly Finding[] {
  const why = observed.unpublished;
  if (why === undefined || !writer || isStopped(cluster)) return [];
  const before = conditionIn(cluster.status, "Available");
  const reason = before?.reason === "Stopped" ? "Stopped" : "NotPublished";
  const service = names.primaryService(cluster.metadata.name);
  const text = `${writer.name} is the primary in term ${writer.term}, but Service ${service} does not route to it: ${why}`;
  return [bad("Available", reason, text)];
}
