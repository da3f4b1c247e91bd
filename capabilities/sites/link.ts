/**
 * Builds the replication link: the pod that relays the source's transactions, and the Service through which
 * members reach it. Pure.
 */
import type { V1Deployment, V1ResourceRequirements, V1Service } from "@kubernetes/client-node";
import { ANNOTATION, clusterLabels, LABEL } from "../../api/kinds/labels";
import { names } from "../../api/kinds/names";
import { LINK_PORT, type FromCluster, type FromOutside, type Listening } from "../../api/wire/link";
import { POD_PATHS } from "../../api/wire/paths";
import { ownerOf, type Built } from "../../kube/objects";
import { BACKUP_PATHS, keySecret, podMeta } from "../backup/jobs/jobs";
import { configOf, storeVolumes, type FoundPlace } from "../backup/jobs/places";
import { besideOthers } from "../backup/jobs/sameNode";
import type { Cluster } from "../cluster/cluster";
import { buildPod, leavesLostNode, optionsBeside } from "../cluster/pods/pod";
import { annotationFile, readOnly, secretVolume, writable, type PodVolumes } from "../cluster/pods/volumes";
import type { Settings } from "../cluster/settings";
import type { Context } from "../run/context";
import { ACCESS_FOLDER, type FoundSite } from "../run/otherSite";

export const COMPONENT = "link";
const GRACE_SECONDS = 5;

const PATHS = {
  config: "/etc/porpoise/link",
  account: "/etc/porpoise/account",
  tls: POD_PATHS.agentTls,
} as const;

/** Sized for Node.js and the transactions in transit. */
const RESOURCES: V1ResourceRequirements = {
  requests: { cpu: "50m", memory: "64Mi" },
  limits: { cpu: "1", memory: "384Mi" },
};

/** With the Kubernetes default, losing the node would interrupt replication for five minutes. */
const LOST_NODE = leavesLostNode(10);

const ACCOUNT = ["repl-username", "repl-password"] as const;

/** Gives the link an address that stays the same when its pod is replaced. */
export function linkService({ cluster, name, namespace }: Context): Built<V1Service> {
  return {
    apiVersion: "v1",
    kind: "Service",
    metadata: {
      name: names.link(name),
      namespace,
      labels: clusterLabels(name, COMPONENT),
      ownerReferences: [ownerOf(cluster)],
    },
    spec: {
      type: "ClusterIP",
      selector: { [LABEL.cluster]: name, [LABEL.component]: COMPONENT },
      ports: [{ name: "mysql", port: LINK_PORT, targetPort: LINK_PORT, protocol: "TCP" }],
    },
  };
}

/** The source that a link reads from, with the volumes that it needs for that. */
export interface Source {
  readonly config: FromCluster | FromOutside;
  readonly volumes: readonly PodVolumes[];
  readonly store?: FoundPlace;
}

/** `store` holds the source's binary log archive. */
export function sourceIn(cluster: Cluster, site: FoundSite, store: FoundPlace | undefined): Source {
  const name = names.link(cluster.metadata.name);
  const { primary: source, clusterId, agents } = site;
  const key = cluster.spec.backup?.encryption && { key: `${BACKUP_PATHS.key}/key` };
  return {
    config: {
      ...(source && { live: { source, account: ACCESS_FOLDER, tls: ACCESS_FOLDER } }),
      ...(store && { archive: { store: configOf(store.place), clusterId, ...key } }),
      agents,
    },
    volumes: [
      ...(source ? [readOnly(secretVolume("other", name), ACCESS_FOLDER)] : []),
      ...(store ? [...storeVolumes(store, name), ...keySecret(cluster)] : []),
    ],
    ...(store && { store }),
  };
}

const LISTENING: Listening = { listen: { port: LINK_PORT }, own: { account: PATHS.account, tls: PATHS.tls } };

export function linkDeployment(cluster: Cluster, source: Source, settings: Settings): Built<V1Deployment> {
  const { name: c, namespace } = cluster.metadata;
  const labels = clusterLabels(c, COMPONENT);
  const { store = { place: {} } } = source;
  const config = { ...source.config, ...LISTENING };
  const { tolerations = [], ...options } = optionsBeside(cluster);
  return {
    apiVersion: "apps/v1",
    kind: "Deployment",
    metadata: { name: names.link(c), namespace, labels, ownerReferences: [ownerOf(cluster)] },
    spec: {
      replicas: 1,
      revisionHistoryLimit: 0,
      strategy: { type: "RollingUpdate", rollingUpdate: { maxSurge: 1, maxUnavailable: 0 } },
      selector: { matchLabels: { [LABEL.cluster]: c, [LABEL.component]: COMPONENT } },
      template: buildPod({
        settings,
        metadata: podMeta({ name: names.link(c), labels, command: "link", config, store }),
        recipe: {
          cluster,
          options: { ...options, tolerations: [...tolerations, ...LOST_NODE] },
          account: {
            serviceAccountName: store.place.serviceAccountName,
            automountServiceAccountToken: false,
          },
          ...besideOthers(store),
          graceSeconds: GRACE_SECONDS,
          container: {
            name: "link",
            runsOn: "porpoise",
            program: {
              bundle: "backup.js",
              nodeOptions: ["--max-semi-space-size=1"],
              words: ["link", `${PATHS.config}/config.json`],
              files: ["node", "backup.js"],
            },
            env: [],
            resources: RESOURCES,
            ports: [{ name: "mysql", containerPort: LINK_PORT, protocol: "TCP" }],
            probes: { readinessProbe: { tcpSocket: { port: LINK_PORT }, periodSeconds: 5 } },
            volumes: [
              readOnly(
                { name: "config", downwardAPI: { items: [annotationFile("config.json", ANNOTATION.job)] } },
                PATHS.config,
              ),
              ...source.volumes,
              readOnly(secretVolume("account", names.systemSecret(c), ACCOUNT), PATHS.account),
              readOnly(secretVolume("agent-tls", names.agentSecret(c)), PATHS.tls),
              writable({ name: "tmp", emptyDir: {} }, POD_PATHS.tmp),
            ],
          },
        },
      }),
    },
  };
}
