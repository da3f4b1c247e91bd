/** Builds the Deployment and PodDisruptionBudget of the binlog gateway (workloads/binlogGateway). Pure. */
import type { V1Deployment, V1ResourceRequirements } from "@kubernetes/client-node";
import { ANNOTATION, buildClusterLabels } from "../../../api/kinds/labels";
import { resourceNames } from "../../../api/kinds/names";
import { getServiceMysqlPort } from "../../../api/plan/services";
import { MYSQL_PORT } from "../../../api/wire/agent";
import {
  BINLOG_GATEWAY_COMPONENT,
  buildBinlogGatewaySelector,
  type BinlogGatewayConfig,
} from "../../../api/wire/binlogGateway";
import { POD_PATHS } from "../../../api/wire/paths";
import type { TypedKubeObject } from "../../../lib/kube/objects";
import { isStopRequested, type DefaultedCluster } from "../../core/cluster/cluster";
import { buildDisruptionBudget, type DisruptionBudget } from "../../core/cluster/pods/disruptionBudget";
import {
  buildLostNodeTolerations,
  buildPodTemplate,
  type BundleContainerDefinition,
} from "../../core/cluster/pods/pod";
import { mountJobConfig, buildSecretVolume, mountReadOnly } from "../../core/cluster/pods/volumes";
import type { ControllerSettings } from "../../core/cluster/settings";
import { buildClusterDeployment } from "../../core/cluster/pods/deployment";
import { buildServerInvocation } from "../../core/cluster/pods/bundleDelivery";
import { buildOwnedMetadata } from "../../core/cluster/metadata";

const DEFAULT_INSTANCES = 2;
const GRACE_SECONDS = 5;
const LOST_NODE_TOLERATIONS = buildLostNodeTolerations(30);
const PATHS = { config: "/etc/porpoise/gateway", account: "/etc/porpoise/account" } as const;

/** The limit covers Node.js and a command of the maximum size in every session. */
const RESOURCES: V1ResourceRequirements = {
  requests: { cpu: "50m", memory: "64Mi" },
  limits: { cpu: "1", memory: "512Mi" },
};

interface GatewayDeploymentInput {
  readonly cluster: DefaultedCluster;
  readonly settings: ControllerSettings;
  readonly controlSource: BinlogGatewayConfig["control"]["source"];
  readonly internalUsers: readonly string[];
}

export function buildBinlogGatewayDeployment(input: GatewayDeploymentInput): TypedKubeObject<V1Deployment> {
  const { cluster, settings } = input;
  const { name } = cluster.metadata;
  const labels = buildClusterLabels(name, BINLOG_GATEWAY_COMPONENT);
  const spread = {
    labelSelector: { matchLabels: buildBinlogGatewaySelector(name) },
    topologyKey: "kubernetes.io/hostname",
    maxSkew: 1,
    whenUnsatisfiable: "ScheduleAnyway",
  } as const;
  const { tolerations = [] } = cluster.spec.pod;
  return buildClusterDeployment(cluster, {
    name: resourceNames.binlog(name),
    component: BINLOG_GATEWAY_COMPONENT,
    replicas: isStopRequested(cluster) ? 0 : (cluster.spec.services.binlog?.instances ?? DEFAULT_INSTANCES),
    template: buildPodTemplate({
      settings,
      metadata: { labels, annotations: { [ANNOTATION.job]: JSON.stringify(buildConfig(input)) } },
      definition: {
        cluster,
        options: {
          tolerations: [...tolerations, ...LOST_NODE_TOLERATIONS],
          topologySpreadConstraints: [spread],
        },
        serviceAccount: { automountServiceAccountToken: false },
        graceSeconds: GRACE_SECONDS,
        container: buildContainer(name),
      },
    }),
  });
}

/** Lets a node drain evict one ready gateway pod at a time. */
export function buildBinlogGatewayBudget(cluster: DefaultedCluster): DisruptionBudget {
  const { name } = cluster.metadata;
  const metadata = buildOwnedMetadata(cluster, resourceNames.binlog(name), BINLOG_GATEWAY_COMPONENT);
  return buildDisruptionBudget(metadata, {
    maxUnavailable: 1,
    selector: { matchLabels: buildBinlogGatewaySelector(name) },
    unhealthyPodEvictionPolicy: "AlwaysAllow",
  });
}

function buildConfig({ cluster, controlSource, internalUsers }: GatewayDeploymentInput): BinlogGatewayConfig {
  const { metadata, spec } = cluster;
  return {
    listen: { port: MYSQL_PORT },
    primary: {
      host: `${resourceNames.primaryService(metadata.name)}.${metadata.namespace}.svc`,
      port: getServiceMysqlPort(spec.services.primary),
    },
    serverTls: POD_PATHS.tls,
    control: { source: controlSource, account: PATHS.account, tls: PATHS.account },
    internalUsers,
    waitsForCommits: spec.topology !== "group",
  };
}

const buildContainer = (clusterName: string): BundleContainerDefinition => ({
  name: "gateway",
  imageComponent: "porpoise",
  invocation: buildServerInvocation("backup.js", ["binlog-gateway", `${PATHS.config}/config.json`]),
  env: [],
  resources: RESOURCES,
  ports: [{ name: "mysql", containerPort: MYSQL_PORT, protocol: "TCP" }],
  // A periodic probe would count as an aborted connection on the primary each time.
  probes: { startupProbe: { tcpSocket: { port: MYSQL_PORT }, periodSeconds: 2, failureThreshold: 60 } },
  volumes: [
    mountJobConfig(PATHS.config),
    mountReadOnly(buildSecretVolume("account", resourceNames.binlog(clusterName)), PATHS.account),
    mountReadOnly(buildSecretVolume("tls", resourceNames.tlsSecret(clusterName)), POD_PATHS.tls),
  ],
});
