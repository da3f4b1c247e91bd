/**
 * Builds the proxy Deployment and its PodDisruptionBudget. Each pod runs the upstream proxy image and
 * Porpoise's sidecar (proxy/), which supplies the backends. The pod template does not depend on the cluster's
 * members.
 */
import type {
  V1Affinity,
  V1Deployment,
  V1PodDisruptionBudget,
  V1ResourceRequirements,
} from "@kubernetes/client-node";
import { ANNOTATION, clusterLabels, LABEL } from "../../api/kinds/labels";
import { names } from "../../api/kinds/names";
import { HEALTH_PORT, MYSQL_PORT } from "../../api/wire/agent";
import { PROXY_PATHS, PROXY_PORTS, type GuideConfig } from "../../api/wire/proxy";
import { ownerOf, type Built } from "../../kube/objects";
import { isStopped, type Cluster } from "../cluster/cluster";
import {
  buildPod,
  leavesLostNode,
  optionsBeside,
  type ContainerRecipe,
  type PodOptions,
} from "../cluster/pods/pod";
import type { Settings } from "../cluster/settings";
import { GUIDE, type Proxy, type ProxyInput, type ProxyKind } from "./kind";

export type Deployment = Built<V1Deployment>;

export const COMPONENT = "proxy";
/** Draining client connections takes at most 13 s. */
const GRACE_SECONDS = 30;
/**
 * A rollout does not wait for a terminating pod, which may use its whole grace period. With this delay it is
 * gone before the next one begins to drain.
 */
const MIN_READY_SECONDS = GRACE_SECONDS + 10;
const INSTANCES = 2;

const GUIDE_RESOURCES: V1ResourceRequirements = {
  requests: { cpu: "10m", memory: "48Mi" },
  limits: { cpu: "500m", memory: "128Mi" },
};

/**
 * During the Kubernetes default of five minutes, a second node failure could take down the remaining proxy.
 */
const LOST_NODE = leavesLostNode(30);

export const podLabels = (c: string) => ({ [LABEL.cluster]: c, [LABEL.component]: COMPONENT });

export function guideConfig(input: ProxyInput): GuideConfig {
  const { cluster, clusterId, kind } = input;
  const { name: c, namespace = "" } = cluster.metadata;
  return {
    clusterId,
    hosts: [`${names.instancesService(c)}.${namespace}.svc`],
    healthPort: HEALTH_PORT,
    mysqlPort: MYSQL_PORT,
    ...kind.guide(input),
    listen: { port: PROXY_PORTS.guide },
  };
}

export function deploymentOf(input: ProxyInput, settings: Settings): Deployment {
  const { cluster, proxy, kind } = input;
  const { name: c, namespace } = cluster.metadata;
  const labels = clusterLabels(c, COMPONENT);
  const { pod = {} } = proxy;
  const { tolerations = [], ...options } = optionsBeside(cluster, pod);
  const [container, ...beside] = kind.containers(input, settings.images);
  return {
    apiVersion: "apps/v1",
    kind: "Deployment",
    metadata: { name: names.proxy(c), namespace, labels, ownerReferences: [ownerOf(cluster)] },
    spec: {
      replicas: isStopped(cluster) ? 0 : (proxy.instances ?? INSTANCES),
      revisionHistoryLimit: 0,
      minReadySeconds: MIN_READY_SECONDS,
      // An old pod stays until its replacement is ready, so an invalid configuration causes no outage.
      strategy: { type: "RollingUpdate", rollingUpdate: { maxSurge: 1, maxUnavailable: 0 } },
      selector: { matchLabels: podLabels(c) },
      template: buildPod({
        settings,
        metadata: {
          labels,
          annotations: {
            [ANNOTATION.job]: JSON.stringify(guideConfig(input)),
            ...kind.files(input),
            "prometheus.io/scrape": "true",
            "prometheus.io/port": String(PROXY_PORTS.metrics),
            "prometheus.io/path": "/metrics",
          },
        },
        recipe: {
          cluster,
          ...scheduling(c, pod),
          options: {
            ...options,
            tolerations: [...tolerations, ...LOST_NODE],
            topologySpreadConstraints: pod.topologySpreadConstraints ?? spread(c, pod),
          },
          account: {
            automountServiceAccountToken: false,
            ...(pod.serviceAccountName !== undefined && { serviceAccountName: pod.serviceAccountName }),
          },
          graceSeconds: pod.terminationGracePeriodSeconds ?? GRACE_SECONDS,
          container,
          beside: [...beside, guideContainer(kind)],
        },
      }),
    },
  };
}

type Pod = NonNullable<Proxy["pod"]>;

const HOST = "kubernetes.io/hostname";

const termOf = (c: string, { topologyKey = HOST }: Pod) => ({
  labelSelector: { matchLabels: podLabels(c) },
  topologyKey,
});

/** Spreading is only preferred, so the proxies can also run on a single node. */
function spread(c: string, pod: Pod): PodOptions["topologySpreadConstraints"] {
  if ((pod.antiAffinity ?? "preferred") !== "preferred") return undefined;
  return [{ ...termOf(c, pod), maxSkew: 1, whenUnsatisfiable: "ScheduleAnyway" }];
}

function scheduling(c: string, pod: Pod): { readonly affinity?: V1Affinity } {
  const own = pod.affinity as V1Affinity | undefined;
  if (pod.antiAffinity !== "required") return own ? { affinity: own } : {};
  const { requiredDuringSchedulingIgnoredDuringExecution: required = [] } = own?.podAntiAffinity ?? {};
  const podAntiAffinity = {
    ...own?.podAntiAffinity,
    requiredDuringSchedulingIgnoredDuringExecution: [termOf(c, pod), ...required],
  };
  return { affinity: { ...own, podAntiAffinity } };
}

const guideContainer = ({ forGuide = [] }: ProxyKind): ContainerRecipe => ({
  name: GUIDE,
  runsOn: "porpoise",
  program: {
    bundle: "guide.js",
    nodeOptions: ["--max-semi-space-size=1"],
    words: [`${PROXY_PATHS.config}/guide.json`],
    files: ["node", "guide.js"],
  },
  env: [],
  resources: GUIDE_RESOURCES,
  probes: { readinessProbe: { httpGet: { path: "/healthz", port: PROXY_PORTS.guide }, periodSeconds: 2 } },
  ending: { terminationMessagePolicy: "FallbackToLogsOnError" },
  volumes: [
    { volumes: [], mounts: [{ name: "config", mountPath: PROXY_PATHS.config, readOnly: true }] },
    { volumes: [], mounts: [{ name: "run", mountPath: PROXY_PATHS.run }, ...forGuide] },
  ],
});

/** Lets a node drain evict only one proxy at a time. */
export function buildProxyDisruptionBudget(cluster: Cluster): Built<V1PodDisruptionBudget> {
  const { name: clusterName, namespace } = cluster.metadata;
  return {
    apiVersion: "policy/v1",
    kind: "PodDisruptionBudget",
    metadata: {
      name: names.proxy(clusterName),
      namespace,
      labels: clusterLabels(clusterName, COMPONENT),
      ownerReferences: [ownerOf(cluster)],
    },
    spec: { maxUnavailable: 1, selector: { matchLabels: podLabels(clusterName) } },
  };
}
