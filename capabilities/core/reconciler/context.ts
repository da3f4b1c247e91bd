/** The inputs that a reconciler receives for one reconcile of one cluster. */
import { resourceNames } from "../../../api/kinds/names";
import type { AgentBundle, AgentClient } from "../../../lib/agentClient/client";
import type { DefaultedCluster } from "../cluster/cluster";
import type { ClusterMembers } from "../cluster/members/members";
import type { ControllerSettings } from "../cluster/settings";
import type { KubeObjectApplier } from "../../../lib/kube/apply";
import type { ControllerLogger } from "../../../lib/kube/log";
import type { KubernetesMetadata, Secret } from "../../../lib/kube/objects";
import type { DisruptionGuard } from "./disruption";
import type { ObservedClusterState } from "./observed";
import type { KubeClient } from "../../../lib/kube/port";
import type { CacheReader } from "./clusterLookup";

export interface ReconcileContext {
  readonly cluster: DefaultedCluster;
  readonly name: string;
  readonly namespace: string;
  /** Stored in an annotation before anything is sent to an agent. */
  readonly clusterId: string;
  /** The cluster has had a primary, and must never be bootstrapped again. */
  readonly initialised: boolean;
  /** The IDs that the cluster had before recoveries from quorum loss, oldest first. */
  readonly formerClusterIds: readonly string[];
  /** This reconcile assigned the cluster ID and found no data volume. */
  readonly isNew?: boolean;
  readonly now: Date;
  readonly settings: ControllerSettings;
  /** The cluster's Secrets by name, as read at the start of the reconcile. */
  readonly secrets: ReadonlyMap<string, Secret>;
  readonly kube: KubeClient;
  /** The watch cache, which may be stale (cacheHints.ts). */
  readonly cache?: CacheReader;
  readonly applier: KubeObjectApplier;
  readonly agents: AgentClient;
  /**
   * After a disruption the observations are stale, and further disruptions must wait for the next reconcile.
   */
  readonly disruption: Pick<DisruptionGuard, "inProgress">;
  /**
   * The intent last sent to each agent. The generation is not enough, because `initialised` can change within
   * one.
   */
  readonly lastIntentByPod: Map<string, string>;
  /** This release's agent bundle. Absent if the controller's image has none. */
  readonly bundle?: AgentBundle;
  /** When the bundle was sent to each pod UID, in Unix ms. */
  readonly bundleSentAtByPod: Map<string, number>;
  readonly log?: ControllerLogger;
  /** The observations of earlier reconcilers. */
  readonly observed: Partial<ObservedClusterState>;
  /** Derived from `observed.instances`, and empty until those have been observed. */
  readonly members: ClusterMembers;
}

/** `secrets` lacks a user-managed Secret, and `observed` lacks any if its reconciler has failed. */
export const findSystemSecret = ({ observed, secrets, name }: ReconcileContext): Secret | undefined =>
  observed.systemSecret ?? secrets.get(resourceNames.systemSecret(name));

/** The owner, name, namespace and DNS domain that a builder needs for a cluster's objects. */
export interface ClusterLocation {
  readonly cluster: { readonly metadata: KubernetesMetadata };
  readonly name: string;
  readonly namespace: string;
  readonly clusterDomain: string;
}

export function getClusterLocation({
  cluster,
  name,
  namespace,
  settings,
}: ReconcileContext): ClusterLocation {
  return { cluster, name, namespace, clusterDomain: settings.clusterDomain };
}
