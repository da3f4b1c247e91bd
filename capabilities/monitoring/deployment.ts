/**
 * Builds the exporter Deployment, which serves the metrics of a whole cluster. Prometheus scrapes Porpoise's
 * metrics server, which in turn queries mysqld_exporter. The pod is separate from the MySQL pods, so
 * monitoring changes never restart them.
 */
import type { V1Deployment, V1ResourceRequirements } from "@kubernetes/client-node";
import { chosenCollectors } from "../../api/kinds/collectors";
import { ANNOTATION, clusterLabels, LABEL } from "../../api/kinds/labels";
import { membersOf } from "../../api/kinds/members";
import { instanceHost, names } from "../../api/kinds/names";
import { ADMIN_PORT, HEALTH_PORT, MYSQL_PORT } from "../../api/wire/agent";
import {
  DOLLAR_VARIABLE,
  EXPORTER_PORT,
  LOGIN_FILE,
  METRICS_PATHS,
  METRICS_PORT,
  type MetricsConfig,
} from "../../api/wire/metrics";
import { ownerOf, type Built } from "../../kube/objects";
import type { Cluster } from "../cluster/cluster";
import { buildPod, leavesLostNode, optionsBeside, type ForeignRecipe } from "../cluster/pods/pod";
import { chosenOr } from "../cluster/pods/resources";
import { SECRET_MODE } from "../cluster/pods/security";
import { annotationFile, readOnly, secretVolume, writable, type PodVolumes } from "../cluster/pods/volumes";
import type { Settings } from "../cluster/settings";
import { secretOf } from "./account";
import { exporterArguments, type Monitoring } from "./exporter";

export type Deployment = Built<V1Deployment>;

export const COMPONENT = "exporter";
export const PORT_NAME = "metrics";
const GRACE_SECONDS = 5;

/** Enough for Node.js and one response from each member. */
const PROGRAM: V1ResourceRequirements = {
  requests: { cpu: "10m", memory: "64Mi" },
  limits: { cpu: "500m", memory: "256Mi" },
};
const EXPORTER: V1ResourceRequirements = {
  requests: { cpu: "10m", memory: "32Mi" },
  limits: { cpu: "500m", memory: "256Mi" },
};

/** With the Kubernetes default, a lost node would leave the cluster unmonitored for five minutes. */
const LOST_NODE = leavesLostNode(10);

export interface ExporterInput {
  readonly cluster: Cluster;
  readonly wanted: Monitoring;
  /** True if the MySQL port serves an external certificate. The exporter then uses the admin port. */
  readonly isCertified: boolean;
  /** True if Prometheus must discover the pod through annotations instead of a PodMonitor. */
  readonly isAnnotated: boolean;
  /**
   * True once the pod's Secrets exist, unless the cluster is stopped. Otherwise the Deployment has no
   * replicas.
   */
  readonly isReady: boolean;
}

export const hasExporter = ({ exporter }: Monitoring): boolean => exporter?.enabled !== false;

export function configOf({ cluster, wanted, isCertified }: Omit<ExporterInput, "isReady" | "isAnnotated">) {
  const { name: c, namespace = "" } = cluster.metadata;
  const { exporter = {}, queriesFrom = [] } = wanted;
  const port = isCertified ? ADMIN_PORT : MYSQL_PORT;
  const authority = `${METRICS_PATHS.tls}/ca.crt`;
  const config: MetricsConfig = {
    namespace,
    cluster: c,
    listen: { port: METRICS_PORT },
    members: membersOf(cluster).map(({ name, kind }) => ({
      instance: name,
      host: instanceHost(c, name, namespace),
      healthPort: HEALTH_PORT,
      ...(kind !== "witness" && { port }),
    })),
    ...(hasExporter(wanted) && {
      exporter: {
        url: `http://127.0.0.1:${EXPORTER_PORT}`,
        account: METRICS_PATHS.account,
        authority,
        login: LOGIN_FILE,
        collectors: chosenCollectors(exporter.collectors, exporter.args),
      },
    }),
    ...(queriesFrom.length > 0 && {
      queries: {
        folders: queriesFrom.map((_, at) => `${METRICS_PATHS.queries}/${at}`),
        account: METRICS_PATHS.queriesAccount,
        authority,
      },
    }),
  };
  return config;
}

export function deploymentOf(input: ExporterInput, settings: Settings): Deployment {
  const { cluster, wanted } = input;
  const { name: c, namespace } = cluster.metadata;
  const labels = clusterLabels(c, COMPONENT);
  const { tolerations = [], ...options } = optionsBeside(cluster);
  return {
    apiVersion: "apps/v1",
    kind: "Deployment",
    metadata: { name: names.exporter(c), namespace, labels, ownerReferences: [ownerOf(cluster)] },
    spec: {
      replicas: input.isReady ? 1 : 0,
      revisionHistoryLimit: 0,
      // The old pod stays until the new one is ready, so an image that cannot be pulled does not interrupt
      // metrics.
      strategy: { type: "RollingUpdate", rollingUpdate: { maxSurge: 1, maxUnavailable: 0 } },
      selector: { matchLabels: { [LABEL.cluster]: c, [LABEL.component]: COMPONENT } },
      template: buildPod({
        settings,
        metadata: { labels, annotations: annotationsOf(input) },
        recipe: {
          cluster,
          options: { ...options, tolerations: [...tolerations, ...LOST_NODE] },
          account: { automountServiceAccountToken: false },
          graceSeconds: GRACE_SECONDS,
          container: {
            name: "metrics",
            runsOn: "porpoise",
            program: {
              bundle: "metrics.js",
              nodeOptions: ["--max-semi-space-size=1"],
              words: [`${METRICS_PATHS.config}/config.json`],
              files: ["node", "metrics.js"],
            },
            env: [],
            resources: PROGRAM,
            ports: [{ name: PORT_NAME, containerPort: METRICS_PORT, protocol: "TCP" }],
            probes: {
              readinessProbe: { httpGet: { path: "/healthz", port: METRICS_PORT }, periodSeconds: 5 },
            },
            volumes: volumesOf(input),
          },
          ...(hasExporter(wanted) && { beside: [exporterOf(input, settings)] }),
        },
      }),
    },
  };
}

function annotationsOf(input: ExporterInput): Record<string, string> {
  return {
    [ANNOTATION.job]: JSON.stringify(configOf(input)),
    "cluster-autoscaler.kubernetes.io/safe-to-evict": "true",
    ...(input.isAnnotated && {
      "prometheus.io/scrape": "true",
      "prometheus.io/port": String(METRICS_PORT),
      "prometheus.io/path": "/metrics",
    }),
  };
}

const CONFIG_ITEM = annotationFile("config.json", ANNOTATION.job);

function volumesOf({ cluster, wanted }: ExporterInput): readonly PodVolumes[] {
  const { name: c } = cluster.metadata;
  const login = ["username", "password"];
  const { queriesFrom = [] } = wanted;
  return [
    readOnly({ name: "config", downwardAPI: { items: [CONFIG_ITEM] } }, METRICS_PATHS.config),
    readOnly(secretVolume("agent-tls", names.agentSecret(c), ["ca.crt"]), METRICS_PATHS.tls),
    ...(hasExporter(wanted)
      ? [
          readOnly(secretVolume("account", secretOf(names.exporter(c)), login), METRICS_PATHS.account),
          writable({ name: "login", emptyDir: { medium: "Memory", sizeLimit: "1Mi" } }, METRICS_PATHS.login),
        ]
      : []),
    ...(queriesFrom.length > 0
      ? [
          readOnly(
            secretVolume("queries-account", secretOf(names.queries(c)), login),
            METRICS_PATHS.queriesAccount,
          ),
        ]
      : []),
    ...queriesFrom.map((source, at) => queriesVolume(source, at)),
  ];
}

/** The volume is optional, so that a missing query source does not block all other metrics. */
function queriesVolume(
  { configMap, secret, key }: NonNullable<Monitoring["queriesFrom"]>[number],
  at: number,
): PodVolumes {
  const items = key === undefined ? {} : { items: [{ key, path: key }] };
  const rest = { defaultMode: SECRET_MODE, optional: true, ...items };
  const source =
    configMap === undefined
      ? { secret: { secretName: secret, ...rest } }
      : { configMap: { name: configMap, ...rest } };
  return readOnly({ name: `queries-${at}`, ...source }, `${METRICS_PATHS.queries}/${at}`);
}

function exporterOf({ wanted }: ExporterInput, { images }: Settings): ForeignRecipe {
  const { exporter = {} } = wanted;
  return {
    name: "exporter",
    image: exporter.image ?? images.exporter,
    args: exporterArguments(exporter),
    env: [{ name: DOLLAR_VARIABLE, value: "$" }],
    resources: chosenOr(EXPORTER, exporter.resources),
    volumes: [
      { volumes: [], mounts: [{ name: "login", mountPath: METRICS_PATHS.login, readOnly: true }] },
      { volumes: [], mounts: [{ name: "agent-tls", mountPath: METRICS_PATHS.tls, readOnly: true }] },
    ],
  };
}
