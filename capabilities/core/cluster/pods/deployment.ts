/** Builds the Deployments that run beside a cluster's members, such as the archiver and the exporter. Pure. */
import type { V1Deployment, V1DeploymentStrategy, V1PodTemplateSpec } from "@kubernetes/client-node";
import { LABEL } from "../../../../api/kinds/labels";
import type { TypedKubeObject } from "../../../../lib/kube/objects";
import type { DefaultedCluster } from "../cluster";
import { buildOwnedMetadata } from "../metadata";

interface DeploymentDefinition {
  readonly name: string;
  /** The component label, by which the Deployment selects its pods. */
  readonly component: string;
  readonly replicas: number;
  readonly strategy?: V1DeploymentStrategy;
  readonly template: V1PodTemplateSpec;
}

/** An old pod stays until its replacement is ready, so a pod that cannot start causes no outage. */
export const SURGE_STRATEGY = { type: "RollingUpdate", rollingUpdate: { maxSurge: 1, maxUnavailable: 0 } };

export const buildClusterDeployment = (
  cluster: DefaultedCluster,
  { name, component, replicas, strategy = SURGE_STRATEGY, template }: DeploymentDefinition,
): TypedKubeObject<V1Deployment> => ({
  apiVersion: "apps/v1",
  kind: "Deployment",
  metadata: buildOwnedMetadata(cluster, name, component),
  spec: {
    replicas,
    revisionHistoryLimit: 0,
    strategy,
    selector: { matchLabels: { [LABEL.cluster]: cluster.metadata.name, [LABEL.component]: component } },
    template,
  },
});
