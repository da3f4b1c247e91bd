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
import { buildClusterOwnerReference, type TypedKubeObject } from "../../../lib/kube/objects";
import { isStopRequested, type DefaultedCluster } from "../../core/cluster/cluster";
import { buildDisruptionBudget, type DisruptionBudget } from "../../core/cluster/pods/disruptionBudget";
import {
  buildLostNodeTolerations,
  buildPodTemplate,
  type BundleContainerDefinition,
} from "../../core/cluster/pods/pod";
import { buildAnnotationVolumeItem, buildSecretVolume, mountReadOnly } from "../../core/cluster/pods/volumes";
import type { ControllerSettings } from "../../core/cluster/settings";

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
  const { name, namespace } = cluster.metadata;
  const labels = buildClusterLabels(name, BINLOG_GATEWAY_COMPONENT);
  const selector = { matchLabels: buildBinlogGatewaySelector(name) };
  const spread = {
    labelSelector: selector,
    topologyKey: "kubernetes.io/hostname",
    maxSkew: 1,
    whenUnsatisfiable: "ScheduleAnyway",
  } as const;
  const { tolerations = [] } = cluster.spec.pod;
  return {
    apiVersion: "apps/v1",
    kind: "Deployment",
    metadata: {
      name: resourceNames.binlog(name),
      namespace,
      labels,
      ownerReferences: [buildClusterOwnerReference(cluster)],
    },
    spec: {
      replicas: isStopRequested(cluster) ? 0 : (cluster.spec.services.binlog?.instances ?? DEFAULT_INSTANCES),
      revisionHistoryLimit: 0,
      strategy: { type: "RollingUpdate", rollingUpdate: { maxSurge: 1, maxUnavailable: 0 } },
      selector,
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
    },
  };
}

/** Lets a node drain evict one ready gateway pod at a time. */
export function buildBinlogGatewayBudget(cluster: DefaultedCluster): DisruptionBudget {
  const { name } = cluster.metadata;
  const metadata = {
    name: resourceNames.binlog(name),
    labels: buildClusterLabels(name, BINLOG_GATEWAY_COMPONENT),
  };
  return buildDisruptionBudget(cluster, metadata, {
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
  invocation: {
    bundle: "backup.js",
    nodeOptions: ["--max-semi-space-size=1"],
    args: ["binlog-gateway", `${PATHS.config}/config.json`],
    files: ["node", "backup.js"],
  },
  env: [],
  resources: RESOURCES,
  ports: [{ name: "mysql", containerPort: MYSQL_PORT, protocol: "TCP" }],
  // A periodic probe would count as an aborted connection on the primary each time.
  probes: { startupProbe: { tcpSocket: { port: MYSQL_PORT }, periodSeconds: 2, failureThreshold: 60 } },
  volumes: [
    mountReadOnly(
      { name: "config", downwardAPI: { items: [buildAnnotationVolumeItem("config.json", ANNOTATION.job)] } },
      PATHS.config,
    ),
    mountReadOnly(buildSecretVolume("account", resourceNames.binlog(clusterName)), PATHS.account),
    mountReadOnly(buildSecretVolume("tls", resourceNames.tlsSecret(clusterName)), POD_PATHS.tls),
  ],
});
