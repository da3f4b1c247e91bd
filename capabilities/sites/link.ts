/**
 * The pod between this cluster and the one that it follows, its name for the members, and its copy of what
 * the other one's log is read with. Pure.
 */
import type { V1Deployment, V1ResourceRequirements, V1Service } from "@kubernetes/client-node";
import { ANNOTATION, clusterLabels, LABEL } from "../../api/kinds/labels";
import { names } from "../../api/kinds/names";
import { portOf } from "../../api/plan/services";
import { ADMIN_PORT } from "../../api/wire/agent";
import { LINK_PORT, type FromCluster, type FromOutside, type Listening } from "../../api/wire/link";
import { POD_PATHS } from "../../api/wire/paths";
import { ownerOf, type Built, type Secret } from "../../kube/objects";
import { isOthers } from "../cluster/authorities";
import type { Cluster } from "../cluster/cluster";
import { buildPod, optionsBeside, type PodOptions } from "../cluster/pods/pod";
import { readOnly, secretVolume, writable, type PodVolumes } from "../cluster/pods/volumes";
import { secretObject, valueOf } from "../cluster/secrets";
import type { Settings } from "../cluster/settings";
import type { Context } from "../run/context";
import type { Other } from "./other";

export const COMPONENT = "link";
const GRACE_SECONDS = 5;

const PATHS = {
  config: "/etc/porpoise/link",
  /** Of the other site, and of the own. */
  other: "/etc/porpoise/other",
  account: "/etc/porpoise/account",
  tls: POD_PATHS.agentTls,
} as const;

/** Node.js, and transactions as they pass. */
const RESOURCES: V1ResourceRequirements = {
  requests: { cpu: "50m", memory: "64Mi" },
  limits: { cpu: "1", memory: "256Mi" },
};

/** Kubernetes' default is five minutes, for which nothing would arrive. */
const LOST_NODE: NonNullable<PodOptions["tolerations"]> = ["not-ready", "unreachable"].map((state) => ({
  key: `node.kubernetes.io/${state}`,
  operator: "Exists",
  effect: "NoExecute",
  tolerationSeconds: 10,
}));

const ACCOUNT = ["repl-username", "repl-password"] as const;

/** The right to read the other's log, and nothing else of it. */
export const linkSecret = (context: Context, { secrets: { system, agent } }: Other): Secret =>
  secretObject(context, names.link(context.name), {
    ...Object.fromEntries(ACCOUNT.map((key) => [key, valueOf(system, key)])),
    "ca.crt": valueOf(agent, "ca.crt"),
  });

/** Its address stays, whichever pod there is. */
export function linkService({ cluster, name, namespace }: Context): Built<V1Service> {
  return {
    apiVersion: "v1",
    kind: "Service",
    metadata: {
      ...{ name: names.link(name), namespace, labels: clusterLabels(name, COMPONENT) },
      ownerReferences: [ownerOf(cluster)],
    },
    spec: {
      type: "ClusterIP",
      selector: { [LABEL.cluster]: name, [LABEL.component]: COMPONENT },
      ports: [{ name: "mysql", port: LINK_PORT, targetPort: LINK_PORT, protocol: "TCP" }],
    },
  };
}

/** What a link reads, and what it needs for that. */
export interface Source {
  readonly config: FromCluster | FromOutside;
  readonly volumes: readonly PodVolumes[];
}

export const sourceIn = (c: string, other: Other): Source => ({
  config: configOf(other),
  volumes: [readOnly(secretVolume("other", names.link(c)), PATHS.other)],
});

const LISTENING: Listening = { listen: { port: LINK_PORT }, own: { account: PATHS.account, tls: PATHS.tls } };

function configOf({ cluster: { metadata, spec }, secrets: { system, tls } }: Other): FromCluster {
  const { name, namespace } = metadata;
  return {
    // MySQL's port may show a certificate by which nobody of ours may trust it.
    source: isOthers(tls)
      ? { host: `${names.instancesService(name)}.${namespace}.svc`, port: ADMIN_PORT, isEveryone: true }
      : { host: `${names.primaryService(name)}.${namespace}.svc`, port: portOf(spec.services?.primary) },
    account: PATHS.other,
    tls: PATHS.other,
    agents: [valueOf(system, "username"), valueOf(system, ACCOUNT[0])],
  };
}

const CONFIG_ITEM = {
  path: "config.json",
  fieldRef: { apiVersion: "v1", fieldPath: `metadata.annotations['${ANNOTATION.job}']` },
};

export function linkDeployment(cluster: Cluster, source: Source, settings: Settings): Built<V1Deployment> {
  const { name: c, namespace } = cluster.metadata;
  const labels = clusterLabels(c, COMPONENT);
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
        metadata: {
          labels,
          annotations: { [ANNOTATION.job]: JSON.stringify({ ...source.config, ...LISTENING }) },
        },
        recipe: {
          cluster,
          options: { ...options, tolerations: [...tolerations, ...LOST_NODE] },
          account: { automountServiceAccountToken: false },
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
              readOnly({ name: "config", downwardAPI: { items: [CONFIG_ITEM] } }, PATHS.config),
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
