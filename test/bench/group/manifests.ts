/** Builds the Kubernetes objects of the baseline servers. */
import type { KubeObject } from "../../../lib/kube/objects";
import { LOCAL_IMAGE_NAMES } from "../../../scripts/images/names";
import { BASELINE_MYSQL_PORT, type BaselineClusterRef } from "./config";

export interface BaselinePodFiles {
  readonly config: string;
  readonly script: string;
  /** init.sql and the TLS files. */
  readonly secret: Readonly<Record<string, string>>;
}

export const formatBaselineServiceName = ({ name }: BaselineClusterRef): string => `${name}-primary`;
export const buildBaselinePodLabels = ({ name }: BaselineClusterRef): Record<string, string> => ({
  app: name,
});

/** Returns all objects except the namespace and the EndpointSlice, in the order in which they are applied. */
export function buildBaselineManifests(ref: BaselineClusterRef, content: BaselinePodFiles): KubeObject[] {
  const { namespace, name } = ref;
  const object = (kind: string, apiVersion: string, objectName: string, rest: object): KubeObject => ({
    apiVersion,
    kind,
    metadata: { name: objectName, namespace },
    ...rest,
  });
  const files = { "my.cnf": content.config, "start.sh": content.script };
  return [
    object("Secret", "v1", name, { stringData: content.secret }),
    object("ConfigMap", "v1", name, { data: files }),
    object("Service", "v1", name, {
      spec: {
        clusterIP: "None",
        // A member's own name must resolve before it joins, or it gets error 3096 (mysql.md, Group
        // Replication).
        publishNotReadyAddresses: true,
        selector: buildBaselinePodLabels(ref),
        ports: [port],
      },
    }),
    // This Service has no selector. The benchmark writes its EndpointSlice, as Porpoise's agent does.
    object("Service", "v1", formatBaselineServiceName(ref), { spec: { type: "ClusterIP", ports: [port] } }),
    object("StatefulSet", "apps/v1", name, { spec: buildStatefulSetSpec(ref) }),
  ];
}

const port = { name: "mysql", port: BASELINE_MYSQL_PORT, targetPort: BASELINE_MYSQL_PORT, protocol: "TCP" };

function buildStatefulSetSpec(ref: BaselineClusterRef): object {
  return {
    replicas: ref.members,
    serviceName: ref.name,
    podManagementPolicy: "Parallel",
    selector: { matchLabels: buildBaselinePodLabels(ref) },
    persistentVolumeClaimRetentionPolicy: { whenDeleted: "Delete", whenScaled: "Delete" },
    template: { metadata: { labels: buildBaselinePodLabels(ref) }, spec: buildPodSpec(ref) },
    volumeClaimTemplates: [
      {
        apiVersion: "v1",
        kind: "PersistentVolumeClaim",
        metadata: { name: "data" },
        spec: { accessModes: ["ReadWriteOnce"], resources: { requests: { storage: "10Gi" } } },
      },
    ],
  };
}

/** The UID of the "mysql" user in the MySQL image. */
const MYSQL_UID = 999;

function buildPodSpec(ref: BaselineClusterRef): object {
  const antiAffinityTerm = {
    labelSelector: { matchLabels: buildBaselinePodLabels(ref) },
    topologyKey: "kubernetes.io/hostname",
  };
  return {
    securityContext: { runAsUser: MYSQL_UID, runAsGroup: MYSQL_UID, fsGroup: MYSQL_UID },
    // A member with hung commits does not stop on SIGTERM (mysql.md, Group Replication), so a longer grace
    // period would delay the trial.
    terminationGracePeriodSeconds: 10,
    affinity: { podAntiAffinity: { requiredDuringSchedulingIgnoredDuringExecution: [antiAffinityTerm] } },
    containers: [
      {
        name: "mysql",
        image: LOCAL_IMAGE_NAMES.official,
        imagePullPolicy: "IfNotPresent",
        command: ["/bin/bash", "/config/start.sh"],
        ports: [{ name: "mysql", containerPort: BASELINE_MYSQL_PORT }],
        resources: { requests: { cpu: ref.cpu ?? "500m", memory: "1Gi" } },
        volumeMounts: [
          { name: "data", mountPath: "/data" },
          { name: "config", mountPath: "/config", readOnly: true },
          { name: "secret", mountPath: "/secret", readOnly: true },
        ],
      },
    ],
    volumes: [
      { name: "config", configMap: { name: ref.name } },
      { name: "secret", secret: { secretName: ref.name, defaultMode: 0o440 } },
    ],
  };
}

/** Builds the primary Service's EndpointSlice, which has at most one address. */
export function buildBaselineEndpointSlice(ref: BaselineClusterRef, ip: string | undefined): KubeObject {
  const name = formatBaselineServiceName(ref);
  const slice = {
    apiVersion: "discovery.k8s.io/v1",
    kind: "EndpointSlice",
    metadata: {
      name,
      namespace: ref.namespace,
      labels: {
        "kubernetes.io/service-name": name,
        "endpointslice.kubernetes.io/managed-by": "porpoise-bench",
      },
    },
    addressType: "IPv4",
    ports: [{ name: "mysql", port: BASELINE_MYSQL_PORT, protocol: "TCP" }],
    endpoints: ip === undefined ? [] : [{ addresses: [ip], conditions: { ready: true } }],
  };
  return slice;
}
