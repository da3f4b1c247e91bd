/** Builds the archiver's Deployment and RBAC objects. Pure. */
import type { V1Deployment } from "@kubernetes/client-node";
import { ADMIN_PORT, MYSQL_PORT } from "../../../api/wire/agent";
import type { ArchiveConfig } from "../../../api/wire/archive";
import type { ArchiveSettings } from "../../../api/kinds/archiveSettings";
import { clusterLabels, LABEL } from "../../../api/kinds/labels";
import { names } from "../../../api/kinds/names";
import { portOf } from "../../../api/plan/services";
import type { Cluster } from "../../cluster/cluster";
import { buildPod, leavesLostNode, optionsBeside } from "../../cluster/pods/pod";
import type { Settings } from "../../cluster/settings";
import {
  accountOf,
  BACKUP_PATHS,
  jobName,
  keySecret,
  podMeta,
  storeContainer,
  sourceSecrets,
  type ProgramInput,
} from "../jobs/jobs";
import { configOf, type FoundPlace } from "../jobs/places";
import { besideOthers } from "../jobs/sameNode";
import { ownerOf, type Built, type KubeObject } from "../../../kube/objects";

export type Deployment = Built<V1Deployment>;

export const COMPONENT = "archive";
/** Allows time to upload the last segment. */
const GRACE_SECONDS = 30;

/** The pod's local directories hold nothing unique, so an autoscaler may drain its node. */
const MAY_MOVE = { "cluster-autoscaler.kubernetes.io/safe-to-evict": "true" };

/** With the Kubernetes default, nothing would be archived for five minutes after a node failure. */
const LOST_NODE = leavesLostNode(30);

export interface ArchiveInput {
  readonly cluster: Cluster;
  readonly clusterId: string;
  readonly asked: ArchiveSettings;
  readonly place: FoundPlace;
  /** The client port presents an externally issued certificate, so the archiver uses the admin port. */
  readonly isCertified?: boolean;
  /** Temporarily scales the Deployment to zero. */
  readonly isAside?: boolean;
}

/**
 * Includes the UID, as Job names do, to avoid a clash with the ServiceAccount of a cluster named
 * shop-archive.
 */
export const companionName = ({ metadata: { name, uid } }: Cluster): string =>
  jobName({ name: names.archive(name), uid });

export function programOf({ cluster, clusterId, asked, place, isCertified }: ArchiveInput): ProgramInput {
  const { name: c, namespace } = cluster.metadata;
  const config: ArchiveConfig = {
    store: configOf(place.place),
    ...(cluster.spec.backup?.encryption && { key: `${BACKUP_PATHS.key}/key` }),
    clusterId,
    source: isCertified
      ? { host: `${names.instancesService(c)}.${namespace}.svc`, port: ADMIN_PORT, isEveryone: true }
      : { host: `${names.primaryService(c)}.${namespace}.svc`, port: portOf(cluster.spec.services.primary) },
    members: [
      { host: `${names.instancesService(c)}.${namespace}.svc`, port: isCertified ? ADMIN_PORT : MYSQL_PORT },
    ],
    account: BACKUP_PATHS.account,
    tls: BACKUP_PATHS.tls,
    scratch: BACKUP_PATHS.scratch,
    intervalMs: asked.intervalMs,
    keepMs: asked.keepMs,
  };
  const labels = clusterLabels(c, COMPONENT);
  return { name: companionName(cluster), labels, command: "archive", config, store: place };
}

export function deploymentOf(input: ArchiveInput, settings: Settings): Deployment {
  const { cluster, place } = input;
  const { name: c, namespace } = cluster.metadata;
  const program = programOf(input);
  const secrets = [...sourceSecrets(c), ...keySecret(cluster)];
  const { labels, annotations } = podMeta(program);
  const { tolerations = [], ...options } = optionsBeside(cluster);
  return {
    apiVersion: "apps/v1",
    kind: "Deployment",
    metadata: {
      name: names.archive(c),
      namespace,
      labels: program.labels,
      ownerReferences: [ownerOf(cluster)],
    },
    spec: {
      replicas: input.isAside === true ? 0 : 1,
      revisionHistoryLimit: 0,
      // Two archivers would interfere with each other, and the store's volume may attach to only one node.
      strategy: { type: "Recreate" },
      selector: { matchLabels: { [LABEL.cluster]: c, [LABEL.component]: COMPONENT } },
      template: buildPod({
        settings,
        metadata: { labels, annotations: { ...annotations, ...MAY_MOVE } },
        recipe: {
          cluster,
          options: { ...options, tolerations: [...tolerations, ...LOST_NODE] },
          account: { serviceAccountName: accountOf(program) },
          graceSeconds: GRACE_SECONDS,
          container: storeContainer(program, { secrets, folders: { scratch: BACKUP_PATHS.scratch } }),
          ...besideOthers(place),
        },
      }),
    },
  };
}

/** Builds a ServiceAccount that may annotate the archiver's own pods. The Deployment owns these objects. */
export function companionsOf(input: ArchiveInput, owner: Deployment, pods: readonly string[]): KubeObject[] {
  const program = programOf(input);
  const { name, uid = "", namespace } = owner.metadata;
  const metadata = {
    name: program.name,
    namespace,
    labels: program.labels,
    ownerReferences: [{ apiVersion: owner.apiVersion, kind: owner.kind, name, uid }],
  };
  const group = "rbac.authorization.k8s.io";
  const own = accountOf(program) === program.name;
  const account = { apiVersion: "v1", kind: "ServiceAccount", metadata };
  const role = {
    apiVersion: `${group}/v1`,
    kind: "Role",
    metadata,
    rules: [{ apiGroups: [""], resources: ["pods"], resourceNames: pods, verbs: ["patch"] }],
  };
  const binding = {
    apiVersion: `${group}/v1`,
    kind: "RoleBinding",
    metadata,
    roleRef: { apiGroup: group, kind: "Role", name: program.name },
    subjects: [{ kind: "ServiceAccount", name: accountOf(program), namespace }],
  };
  // A Role with empty resourceNames would apply to every pod.
  return [...(own ? [account] : []), ...(pods.length > 0 ? [role, binding] : [])];
}
