/** The inputs that a reconciler receives for one reconcile of one cluster. */
import type { AgentBundle, Agents } from "../../agentClient/agents";
import type { Cluster } from "../cluster/cluster";
import type { Members } from "../cluster/members/members";
import type { Settings } from "../cluster/settings";
import type { Applier } from "../../kube/apply";
import type { Log } from "../../kube/log";
import type { Metadata, Secret } from "../../kube/objects";
import type { DisruptionGuard } from "./disruption";
import type { Observed } from "./observed";
import type { Kube } from "../../kube/port";

export interface Context {
  readonly cluster: Cluster;
  readonly name: string;
  readonly namespace: string;
  /** Stored in an annotation before anything is sent to an agent. */
  readonly clusterId: string;
  /** The cluster has had a primary, and must never be bootstrapped again. */
  readonly initialised: boolean;
  /** The IDs that the cluster had before recoveries from quorum loss, oldest first. */
  readonly formerClusterIds: readonly string[];
  readonly now: Date;
  readonly settings: Settings;
  /** The cluster's Secrets by name, as read at the start of the reconcile. */
  readonly secrets: ReadonlyMap<string, Secret>;
  readonly kube: Kube;
  readonly applier: Applier;
  readonly agents: Agents;
  /**
   * After a disruption the observations are stale, and further disruptions must wait for the next reconcile.
   */
  readonly disruption: Pick<DisruptionGuard, "taken">;
  /**
   * The intent last sent to each agent. The generation is not enough, because `initialised` can change within
   * one.
   */
  readonly lastIntentByPod: Map<string, string>;
  /** This release's agent bundle. Absent if the controller's image has none. */
  readonly bundle?: AgentBundle;
  /** When the bundle was sent to each pod UID, in Unix ms. */
  readonly bundleSentAtByPod: Map<string, number>;
  readonly log?: Log;
  /** The observations of earlier reconcilers. */
  readonly observed: Partial<Observed>;
  /** Derived from `observed.instances`, and empty until those have been observed. */
  readonly members: Members;
}

/** The owner, name, namespace and DNS domain that a builder needs for a cluster's objects. */
export interface ClusterPlace {
  readonly cluster: { readonly metadata: Metadata };
  readonly name: string;
  readonly namespace: string;
  readonly clusterDomain: string;
}

export function placeOf({ cluster, name, namespace, settings }: Context): ClusterPlace {
  return { cluster, name, namespace, clusterDomain: settings.clusterDomain };
}
