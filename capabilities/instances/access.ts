/**
 * The RBAC objects of a cluster's pods, which allow them to label pods, publish EndpointSlices and record
 * events.
 */
import type { V1Role, V1RoleBinding, V1ServiceAccount } from "@kubernetes/client-node";
import { clusterLabels } from "../../api/kinds/labels";
import { names } from "../../api/kinds/names";
import { KEEP, type Right } from "../../api/kinds/rights";
import type { ClusterPlace } from "../run/context";
import { ownerOf, type Built, type KubeObject, type Metadata } from "../../kube/objects";

const RBAC = "rbac.authorization.k8s.io/v1";
const SLICES = { apiVersion: "discovery.k8s.io/v1", kinds: ["EndpointSlice"] } as const;

/** Includes the permissions that the Role grants, because Kubernetes prevents privilege escalation. */
export const ACCESS: readonly Right[] = [
  {
    apiVersion: "v1",
    kinds: ["ServiceAccount"],
    verbs: KEEP,
    why: "creates the ServiceAccount of a cluster's pods. Delete is needed for the same reason as for ConfigMaps",
  },
  {
    apiVersion: RBAC,
    kinds: ["Role", "RoleBinding"],
    verbs: KEEP,
    why: "creates the pods' Role. Kubernetes prevents privilege escalation, so that Role never exceeds this table. Delete is needed for the same reason as for ConfigMaps",
  },
  {
    apiVersion: "v1",
    kinds: ["Pod"],
    verbs: ["get", "patch"],
    why: "grants this to the agents, which label their pods with their roles",
  },
  {
    ...SLICES,
    verbs: ["get", "create", "update", "patch", "delete"],
    why: "grants this to the agents, which publish the endpoints of the Services",
  },
  {
    ...SLICES,
    part: "restricted",
    verbs: ["create"],
    why: "grants this to the agents, which need it to publish pod addresses on OpenShift. It has no effect elsewhere",
  },
  {
    apiVersion: "events.k8s.io/v1",
    kinds: ["Event"],
    verbs: ["create", "patch"],
    why: "grants this to the agents, which also record events",
  },
];

export interface AccessInput {
  /** The names of all existing and desired members. */
  readonly instances: readonly string[];
  readonly pools?: readonly string[];
  /** Dual-stack Services have one EndpointSlice per IP family. */
  readonly bothFamilies?: boolean;
  /** User-supplied ServiceAccounts that the pods run under. */
  readonly accounts?: readonly string[];
}

/** Returns the ServiceAccount, Role and RoleBinding named `<c>`. */
export function access(place: ClusterPlace, input: AccessInput): KubeObject[] {
  const { instances, pools = [], accounts = [], bothFamilies = false } = input;
  const { name: c, namespace } = place;
  const slices = [
    names.primarySlice(c),
    names.replicasSlice(c),
    ...pools.map((pool) => names.poolService(c, pool)),
  ];
  const account: Built<V1ServiceAccount> = {
    apiVersion: "v1",
    kind: "ServiceAccount",
    metadata: meta(place, names.serviceAccount(c)),
  };
  const role: Built<V1Role> = {
    apiVersion: RBAC,
    kind: "Role",
    metadata: meta(place, names.role(c)),
    rules: [
      {
        apiGroups: [""],
        resources: ["pods"],
        resourceNames: instances.map(names.pod),
        verbs: ["get", "patch"],
      },
      {
        apiGroups: ["discovery.k8s.io"],
        resources: ["endpointslices"],
        resourceNames: [...slices, ...(bothFamilies ? slices.map(names.secondSlice) : [])],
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
      { apiGroups: ["porpoise.dev"], resources: ["mysqlclusters"], resourceNames: [c], verbs: ["get"] },
    ],
  };
  const binding: Built<V1RoleBinding> = {
    apiVersion: RBAC,
    kind: "RoleBinding",
    metadata: meta(place, names.role(c)),
    roleRef: { apiGroup: "rbac.authorization.k8s.io", kind: "Role", name: names.role(c) },
    subjects: [names.serviceAccount(c), ...accounts].map((name) => ({
      kind: "ServiceAccount",
      name,
      namespace,
    })),
  };
  return [account, role, binding];
}

function meta({ cluster, name: c, namespace }: ClusterPlace, name: string): Metadata {
  return { name, namespace, labels: clusterLabels(c, "access"), ownerReferences: [ownerOf(cluster)] };
}
