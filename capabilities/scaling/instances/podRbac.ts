/**
 * The RBAC objects of a cluster's pods, which allow them to label pods, publish EndpointSlices and record
 * events.
 */
import type { V1Role, V1RoleBinding, V1ServiceAccount } from "@kubernetes/client-node";
import { buildClusterLabels } from "../../../api/kinds/labels";
import { resourceNames } from "../../../api/kinds/names";
import { MANAGED_RESOURCE_VERBS, type RbacPermission } from "../../../api/kinds/permissions";
import type { ClusterLocation } from "../../core/reconciler/context";
import {
  buildClusterOwnerReference,
  type TypedKubeObject,
  type KubeObject,
  type KubernetesMetadata,
} from "../../../lib/kube/objects";

const RBAC = "rbac.authorization.k8s.io/v1";
const SLICES = { apiVersion: "discovery.k8s.io/v1", kinds: ["EndpointSlice"] } as const;

/** Includes the permissions that the Role grants, because Kubernetes prevents privilege escalation. */
export const POD_RBAC_PERMISSIONS: readonly RbacPermission[] = [
  {
    apiVersion: "v1",
    kinds: ["ServiceAccount"],
    verbs: MANAGED_RESOURCE_VERBS,
    reason:
      "creates the ServiceAccount of a cluster's pods. Delete is needed for the same reason as for ConfigMaps",
  },
  {
    apiVersion: RBAC,
    kinds: ["Role", "RoleBinding"],
    verbs: MANAGED_RESOURCE_VERBS,
    reason:
      "creates the pods' Role. Kubernetes prevents privilege escalation, so that Role never exceeds this table. Delete is needed for the same reason as for ConfigMaps",
  },
  {
    apiVersion: "v1",
    kinds: ["Pod"],
    verbs: ["get", "patch"],
    reason: "grants this to the agents, which label their pods with their roles",
  },
  {
    ...SLICES,
    verbs: ["get", "create", "update", "patch", "delete"],
    reason: "grants this to the agents, which publish the endpoints of the Services",
  },
  {
    ...SLICES,
    subresource: "restricted",
    verbs: ["create"],
    reason:
      "grants this to the agents, which need it to publish pod addresses on OpenShift. It has no effect elsewhere",
  },
  {
    apiVersion: "events.k8s.io/v1",
    kinds: ["Event"],
    verbs: ["create", "patch"],
    reason: "grants this to the agents, which also record events",
  },
];

export interface PodRbacInput {
  /** The names of all existing and desired members. */
  readonly instances: readonly string[];
  readonly pools?: readonly string[];
  /** Dual-stack Services have one EndpointSlice per IP family. */
  readonly isDualStack?: boolean;
  /** User-supplied ServiceAccounts that the pods run under. */
  readonly serviceAccounts?: readonly string[];
}

/** Returns the ServiceAccount, Role and RoleBinding named `<c>`. */
export function buildPodRbacObjects(location: ClusterLocation, input: PodRbacInput): KubeObject[] {
  const { instances, pools = [], serviceAccounts = [], isDualStack = false } = input;
  const { name: clusterName, namespace } = location;
  const slices = [
    resourceNames.primarySlice(clusterName),
    resourceNames.replicasSlice(clusterName),
    ...pools.map((pool) => resourceNames.poolService(clusterName, pool)),
  ];
  const account: TypedKubeObject<V1ServiceAccount> = {
    apiVersion: "v1",
    kind: "ServiceAccount",
    metadata: buildMetadata(location, resourceNames.serviceAccount(clusterName)),
  };
  const role: TypedKubeObject<V1Role> = {
    apiVersion: RBAC,
    kind: "Role",
    metadata: buildMetadata(location, resourceNames.role(clusterName)),
    rules: [
      {
        apiGroups: [""],
        resources: ["pods"],
        resourceNames: instances.map(resourceNames.pod),
        verbs: ["get", "patch"],
      },
      {
        apiGroups: ["discovery.k8s.io"],
        resources: ["endpointslices"],
        resourceNames: [...slices, ...(isDualStack ? slices.map(resourceNames.secondSlice) : [])],
        // OwnerReferencesPermissionEnforcement requires delete in order to restore an owner reference.
        verbs: ["get", "update", "patch", "delete"],
      },
      // RBAC cannot restrict create by name. OpenShift requires the "restricted" subresource for pod
      // addresses (docs/adr/0010).
      {
        apiGroups: ["discovery.k8s.io"],
        resources: ["endpointslices", "endpointslices/restricted"],
        verbs: ["create"],
      },
      { apiGroups: ["", "events.k8s.io"], resources: ["events"], verbs: ["create", "patch"] },
      // Events refer to the MySQLCluster by UID, which the agents must read.
      {
        apiGroups: ["porpoise.dev"],
        resources: ["mysqlclusters"],
        resourceNames: [clusterName],
        verbs: ["get"],
      },
    ],
  };
  const binding: TypedKubeObject<V1RoleBinding> = {
    apiVersion: RBAC,
    kind: "RoleBinding",
    metadata: buildMetadata(location, resourceNames.role(clusterName)),
    roleRef: { apiGroup: "rbac.authorization.k8s.io", kind: "Role", name: resourceNames.role(clusterName) },
    subjects: [resourceNames.serviceAccount(clusterName), ...serviceAccounts].map((name) => ({
      kind: "ServiceAccount",
      name,
      namespace,
    })),
  };
  return [account, role, binding];
}

function buildMetadata(
  { cluster, name: clusterName, namespace }: ClusterLocation,
  name: string,
): KubernetesMetadata {
  return {
    name,
    namespace,
    labels: buildClusterLabels(clusterName, "access"),
    ownerReferences: [buildClusterOwnerReference(cluster)],
  };
}
