/**
 * Builds the exporter Deployment, which serves the metrics of a whole cluster. Prometheus scrapes Porpoise's
 * metrics server, which in turn queries mysqld_exporter. The pod is separate from the MySQL pods, so
 * monitoring changes never restart them.
 */
import type { V1Deployment, V1ResourceRequirements } from "@kubernetes/client-node";
import { selectExporterCollectors } from "../../api/kinds/collectors";
import { ANNOTATION, buildClusterLabels } from "../../api/kinds/labels";
import { listDeclaredMembers } from "../../api/kinds/members";
import { buildInstanceHostname, resourceNames } from "../../api/kinds/names";
import { MYSQL_ADMIN_PORT, AGENT_HEALTH_PORT, MYSQL_PORT } from "../../api/wire/agent";
import {
  DOLLAR_SIGN_ENV_VAR,
  EXPORTER_PORT,
  EXPORTER_LOGIN_FILE,
  METRICS_PATHS,
  METRICS_PORT,
  type MetricsConfig,
} from "../../api/wire/metrics";
import type { TypedKubeObject } from "../../lib/kube/objects";
import type { DefaultedCluster } from "../core/cluster/cluster";
import {
  buildPodTemplate,
  buildLostNodeTolerations,
  type ThirdPartyContainerDefinition,
} from "../core/cluster/pods/pod";
import { resolveContainerResources } from "../core/cluster/pods/resources";
import { SECRET_FILE_MODE } from "../core/cluster/pods/security";
import {
  mountJobConfig,
  mountReadOnly,
  buildSecretVolume,
  mountWritable,
  type PodVolumes,
} from "../core/cluster/pods/volumes";
import type { ControllerSettings } from "../core/cluster/settings";
import { getMonitoringSecretName } from "./account";
import { buildExporterArguments, type MonitoringSpec } from "./exporter";
import { buildClusterDeployment } from "../core/cluster/pods/deployment";
import { buildServerInvocation } from "../core/cluster/pods/bundleDelivery";

export type Deployment = TypedKubeObject<V1Deployment>;

export const EXPORTER_COMPONENT = "exporter";
export const METRICS_PORT_NAME = "metrics";
const GRACE_SECONDS = 5;

/** Enough for Node.js and one response from each member. */
const METRICS_SERVER_RESOURCES: V1ResourceRequirements = {
  requests: { cpu: "10m", memory: "64Mi" },
  limits: { cpu: "500m", memory: "256Mi" },
};
const EXPORTER_RESOURCES: V1ResourceRequirements = {
  requests: { cpu: "10m", memory: "32Mi" },
  limits: { cpu: "500m", memory: "256Mi" },
};

/** With the Kubernetes default, a lost node would leave the cluster unmonitored for five minutes. */
const LOST_NODE_TOLERATIONS = buildLostNodeTolerations(10);

export interface ExporterDeploymentInput {
  readonly cluster: DefaultedCluster;
  readonly monitoring: MonitoringSpec;
  /** True if the MySQL port serves an external certificate. The exporter then uses the admin port. */
  readonly hasExternalCert: boolean;
  /** True if Prometheus must discover the pod through annotations instead of a PodMonitor. */
  readonly usesScrapeAnnotations: boolean;
  /** The Deployment has replicas only if this is true: its Secrets exist and the cluster is not stopped. */
  readonly isReady: boolean;
}

export const isExporterEnabled = ({ exporter }: MonitoringSpec): boolean => exporter?.enabled !== false;

export function buildMetricsServerConfig({
  cluster,
  monitoring,
  hasExternalCert,
}: Omit<ExporterDeploymentInput, "isReady" | "usesScrapeAnnotations">): MetricsConfig {
  const { name: clusterName, namespace = "" } = cluster.metadata;
  const { exporter = {}, queriesFrom = [] } = monitoring;
  const port = hasExternalCert ? MYSQL_ADMIN_PORT : MYSQL_PORT;
  const authority = `${METRICS_PATHS.tls}/ca.crt`;
  return {
    namespace,
    cluster: clusterName,
    listen: { port: METRICS_PORT },
    members: listDeclaredMembers(cluster).map(({ name, kind }) => ({
      instance: name,
      host: buildInstanceHostname(clusterName, name, namespace),
      healthPort: AGENT_HEALTH_PORT,
      ...(kind !== "witness" && { port }),
    })),
    ...(isExporterEnabled(monitoring) && {
      exporter: {
        url: `http://127.0.0.1:${EXPORTER_PORT}`,
        account: METRICS_PATHS.account,
        authority,
        login: EXPORTER_LOGIN_FILE,
        collectors: selectExporterCollectors(exporter.collectors, exporter.args),
      },
    }),
    ...(queriesFrom.length > 0 && {
      queries: {
        folders: queriesFrom.map((_, index) => `${METRICS_PATHS.queries}/${index}`),
        account: METRICS_PATHS.queriesAccount,
        authority,
      },
    }),
  };
}

export function buildExporterDeployment(
  input: ExporterDeploymentInput,
  settings: ControllerSettings,
): Deployment {
  const { cluster, monitoring } = input;
  const { name: clusterName } = cluster.metadata;
  const labels = buildClusterLabels(clusterName, EXPORTER_COMPONENT);
  const { tolerations = [] } = cluster.spec.pod;
  return buildClusterDeployment(cluster, {
    name: resourceNames.exporter(clusterName),
    component: EXPORTER_COMPONENT,
    replicas: input.isReady ? 1 : 0,
    template: buildPodTemplate({
      settings,
      metadata: { labels, annotations: buildPodAnnotations(input) },
      definition: {
        cluster,
        options: { tolerations: [...tolerations, ...LOST_NODE_TOLERATIONS] },
        serviceAccount: { automountServiceAccountToken: false },
        graceSeconds: GRACE_SECONDS,
        container: {
          name: "metrics",
          imageComponent: "porpoise",
          invocation: buildServerInvocation("metrics.js", [`${METRICS_PATHS.config}/config.json`]),
          env: [],
          resources: METRICS_SERVER_RESOURCES,
          ports: [{ name: METRICS_PORT_NAME, containerPort: METRICS_PORT, protocol: "TCP" }],
          probes: { readinessProbe: { httpGet: { path: "/healthz", port: METRICS_PORT }, periodSeconds: 5 } },
          volumes: buildVolumes(input),
        },
        ...(isExporterEnabled(monitoring) && { sidecars: [buildExporterContainer(input, settings)] }),
      },
    }),
  });
}

function buildPodAnnotations(input: ExporterDeploymentInput): Record<string, string> {
  return {
    [ANNOTATION.job]: JSON.stringify(buildMetricsServerConfig(input)),
    "cluster-autoscaler.kubernetes.io/safe-to-evict": "true",
    ...(input.usesScrapeAnnotations && {
      "prometheus.io/scrape": "true",
      "prometheus.io/port": String(METRICS_PORT),
      "prometheus.io/path": "/metrics",
    }),
  };
}

function buildVolumes({ cluster, monitoring }: ExporterDeploymentInput): readonly PodVolumes[] {
  const { name: clusterName } = cluster.metadata;
  const mountAccount = (name: string, account: string, path: string) =>
    mountReadOnly(buildSecretVolume(name, getMonitoringSecretName(account), ["username", "password"]), path);
  const { queriesFrom = [] } = monitoring;
  return [
    mountJobConfig(METRICS_PATHS.config),
    mountReadOnly(
      buildSecretVolume("agent-tls", resourceNames.agentSecret(clusterName), ["ca.crt"]),
      METRICS_PATHS.tls,
    ),
    ...(isExporterEnabled(monitoring)
      ? [
          mountAccount("account", resourceNames.exporter(clusterName), METRICS_PATHS.account),
          mountWritable(
            { name: "login", emptyDir: { medium: "Memory", sizeLimit: "1Mi" } },
            METRICS_PATHS.login,
          ),
        ]
      : []),
    ...(queriesFrom.length > 0
      ? [mountAccount("queries-account", resourceNames.queries(clusterName), METRICS_PATHS.queriesAccount)]
      : []),
    ...queriesFrom.map((source, index) => buildQueriesVolume(source, index)),
  ];
}

/** The volume is optional, so that a missing query source does not block all other metrics. */
function buildQueriesVolume(
  { configMap, secret, key }: NonNullable<MonitoringSpec["queriesFrom"]>[number],
  index: number,
): PodVolumes {
  const items = key === undefined ? {} : { items: [{ key, path: key }] };
  const rest = { defaultMode: SECRET_FILE_MODE, optional: true, ...items };
  const source =
    configMap === undefined
      ? { secret: { secretName: secret, ...rest } }
      : { configMap: { name: configMap, ...rest } };
  return mountReadOnly({ name: `queries-${index}`, ...source }, `${METRICS_PATHS.queries}/${index}`);
}

function buildExporterContainer(
  { monitoring }: ExporterDeploymentInput,
  { images }: ControllerSettings,
): ThirdPartyContainerDefinition {
  const { exporter = {} } = monitoring;
  return {
    name: "exporter",
    image: exporter.image ?? images.exporter,
    args: buildExporterArguments(exporter),
    env: [{ name: DOLLAR_SIGN_ENV_VAR, value: "$" }],
    resources: resolveContainerResources(EXPORTER_RESOURCES, exporter.resources),
    volumes: [
      { volumes: [], mounts: [{ name: "login", mountPath: METRICS_PATHS.login, readOnly: true }] },
      { volumes: [], mounts: [{ name: "agent-tls", mountPath: METRICS_PATHS.tls, readOnly: true }] },
    ],
  };
}
