/**
 * Builds the replication link: the pod that relays the source's transactions, and the Service through which
 * members reach it. Pure.
 */
import type { V1Deployment, V1ResourceRequirements, V1Service } from "@kubernetes/client-node";
import { formatQualifiedName } from "../../../api/kinds/access";
import { getBackupFolder } from "../../../api/kinds/backupFolder";
import { ANNOTATION, buildClusterLabels, LABEL } from "../../../api/kinds/labels";
import { resourceNames } from "../../../api/kinds/names";
import { getRunningSeries } from "../../../api/plan/upgradeOrder";
import {
  MAX_ANNOUNCED_CLUSTER_IDS,
  type ReplicaClusterAnnouncement,
} from "../../../api/wire/replicaClusters";
import {
  LINK_PORT,
  type ClusterLinkSource,
  type ExternalLinkSource,
  type LinkListenerConfig,
} from "../../../api/wire/link";
import { MYSQL_SERVICE_PROTOCOL } from "../../../api/wire/agent";
import { POD_PATHS } from "../../../api/wire/paths";
import type { TypedKubeObject } from "../../../lib/kube/objects";
import {
  locateBackupEncryptionKey,
  mountBackupEncryptionKey,
  buildBackupPodMetadata,
} from "../../backup/jobs/jobs";
import { selectBackupKeySpec } from "../../backup/jobs/encryption";
import { buildStoreConfig, buildStoreVolumes, type ResolvedBackupStore } from "../../backup/jobs/stores";
import { addStoreVolumeAffinity } from "../../backup/jobs/sameNode";
import type { DefaultedCluster } from "../../core/cluster/cluster";
import { addKeyProvider, selectKeyProvider } from "../../core/cluster/pods/keyProvider";
import { buildPodTemplate, buildLostNodeTolerations } from "../../core/cluster/pods/pod";
import {
  mountJobConfig,
  mountReadOnly,
  buildSecretVolume,
  mountWritable,
  type PodVolumes,
} from "../../core/cluster/pods/volumes";
import type { ControllerSettings } from "../../core/cluster/settings";
import type { ReconcileContext } from "../../core/reconciler/context";
import { SOURCE_CREDENTIALS_PATH, type ResolvedSourceCluster } from "../../core/lookups/sourceCluster";
import { buildClusterDeployment } from "../../core/cluster/pods/deployment";
import { buildServerInvocation } from "../../core/cluster/pods/bundleDelivery";
import { buildOwnedMetadata } from "../../core/cluster/metadata";

export const LINK_COMPONENT_LABEL = "link";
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
const LOST_NODE_TOLERATIONS = buildLostNodeTolerations(10);

const ACCOUNT_SECRET_KEYS = ["repl-username", "repl-password"] as const;

/** Gives the link an address that stays the same when its pod is replaced. */
export function buildReplicationLinkService({ cluster, name }: ReconcileContext): TypedKubeObject<V1Service> {
  return {
    apiVersion: "v1",
    kind: "Service",
    metadata: buildOwnedMetadata(cluster, resourceNames.link(name), LINK_COMPONENT_LABEL),
    spec: {
      type: "ClusterIP",
      selector: { [LABEL.cluster]: name, [LABEL.component]: LINK_COMPONENT_LABEL },
      ports: [{ name: "mysql", port: LINK_PORT, targetPort: LINK_PORT, ...MYSQL_SERVICE_PROTOCOL }],
    },
  };
}

export interface ReplicationLinkSource {
  readonly config: ClusterLinkSource | ExternalLinkSource;
  readonly volumes: readonly PodVolumes[];
  readonly store?: ResolvedBackupStore;
  /**
   * The UID of a source in this Kubernetes cluster. A re-created source has a new CA, which the kubelet would
   * deliver to a running pod only after a minute or more, so a new UID replaces the pod.
   */
  readonly clusterUid?: string;
}

type LinkContext = Pick<ReconcileContext, "cluster" | "clusterId" | "formerClusterIds">;

const buildAnnouncement = ({
  cluster,
  clusterId,
  formerClusterIds,
}: LinkContext): ReplicaClusterAnnouncement => ({
  name: formatQualifiedName(cluster),
  clusterIds: [...formerClusterIds, clusterId].slice(-MAX_ANNOUNCED_CLUSTER_IDS),
  series: getRunningSeries(cluster),
});

/** `store` holds the source's binary log archive. */
export function buildReplicationLinkSource(
  context: LinkContext,
  site: ResolvedSourceCluster,
  store: ResolvedBackupStore | undefined,
): ReplicationLinkSource {
  const { cluster } = context;
  const name = resourceNames.link(cluster.metadata.name);
  const { primary: source, clusterId, agentUsernames } = site;
  // A remote source is known only by its ID. Following one of its copies instead could replicate a drill.
  const folder = site.cluster ? getBackupFolder(site.cluster, clusterId) : clusterId;
  const key = locateBackupEncryptionKey(cluster);
  return {
    config: {
      ...(source && { live: { source, account: SOURCE_CREDENTIALS_PATH, tls: SOURCE_CREDENTIALS_PATH } }),
      ...(store && { archive: { store: buildStoreConfig(store.location), clusterId: folder, ...key } }),
      agents: agentUsernames,
      ...(source && !site.cluster && { announcement: buildAnnouncement(context) }),
    },
    volumes: [
      ...(source ? [mountReadOnly(buildSecretVolume("other", name), SOURCE_CREDENTIALS_PATH)] : []),
      ...(store ? [...buildStoreVolumes(store, name), ...mountBackupEncryptionKey(cluster)] : []),
    ],
    ...(store && { store }),
    clusterUid: site.cluster?.metadata.uid,
  };
}

const LISTENER_CONFIG: LinkListenerConfig = {
  listen: { port: LINK_PORT },
  own: { account: PATHS.account, tls: PATHS.tls },
};

export function buildReplicationLinkDeployment(
  cluster: DefaultedCluster,
  source: ReplicationLinkSource,
  settings: ControllerSettings,
): TypedKubeObject<V1Deployment> {
  const { name: clusterName } = cluster.metadata;
  const { store = { location: {} }, clusterUid } = source;
  const { labels, annotations } = buildBackupPodMetadata({
    name: resourceNames.link(clusterName),
    labels: buildClusterLabels(clusterName, LINK_COMPONENT_LABEL),
    command: "link",
    config: { ...source.config, ...LISTENER_CONFIG, ...(cluster.spec.encryption && { isEncrypted: true }) },
    store,
  });
  const { tolerations = [] } = cluster.spec.pod;
  // Only the source's archive is encrypted.
  const provider = source.store && selectKeyProvider(cluster.spec, [selectBackupKeySpec(cluster.spec)]);
  return buildClusterDeployment(cluster, {
    name: resourceNames.link(clusterName),
    component: LINK_COMPONENT_LABEL,
    replicas: 1,
    template: buildPodTemplate({
      settings,
      metadata: {
        labels,
        annotations: { ...annotations, ...(clusterUid !== undefined && { [ANNOTATION.source]: clusterUid }) },
      },
      definition: {
        cluster,
        options: addKeyProvider({ tolerations: [...tolerations, ...LOST_NODE_TOLERATIONS] }, provider),
        serviceAccount: {
          serviceAccountName: store.location.serviceAccountName ?? provider?.serviceAccountName,
          // A key provider logs in with the token.
          automountServiceAccountToken: provider !== undefined,
        },
        ...addStoreVolumeAffinity(store),
        graceSeconds: GRACE_SECONDS,
        container: {
          name: "link",
          imageComponent: "porpoise",
          invocation: buildServerInvocation("backup.js", ["link", `${PATHS.config}/config.json`]),
          env: [],
          resources: RESOURCES,
          ports: [{ name: "mysql", containerPort: LINK_PORT, protocol: "TCP" }],
          probes: { readinessProbe: { tcpSocket: { port: LINK_PORT }, periodSeconds: 5 } },
          volumes: [
            mountJobConfig(PATHS.config),
            ...source.volumes,
            mountReadOnly(
              buildSecretVolume("account", resourceNames.systemSecret(clusterName), ACCOUNT_SECRET_KEYS),
              PATHS.account,
            ),
            mountReadOnly(buildSecretVolume("agent-tls", resourceNames.agentSecret(clusterName)), PATHS.tls),
            mountWritable({ name: "tmp", emptyDir: {} }, POD_PATHS.tmp),
          ],
        },
      },
    }),
  });
}
