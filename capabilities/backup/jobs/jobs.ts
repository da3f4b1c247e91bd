/** Builds the Jobs that create, restore, delete and count backups. Pure. */
import type { V1Affinity, V1EnvVar, V1Job, V1ResourceRequirements, V1Volume } from "@kubernetes/client-node";
import { ANNOTATION } from "../../../api/kinds/labels";
import { resourceNames } from "../../../api/kinds/names";
import { POD_ENV, POD_PATHS, REQUIRED_SECRET_KEYS } from "../../../api/wire/paths";
import { parseQuantity } from "../../../api/kinds/quantity";
import type { DefaultedCluster } from "../../core/cluster/cluster";
import { addKeyProviderToJob, selectKeyProvider } from "../../core/cluster/pods/keyProvider";
import {
  buildPodTemplate,
  buildDownwardApiEnvVar,
  type BundleContainerDefinition,
  type PodTemplateDefinition,
} from "../../core/cluster/pods/pod";
import { buildKeyringSecretVolumes, toKeyReference } from "../../core/cluster/pods/keyring";
import { SECRET_FILE_MODE } from "../../core/cluster/pods/security";
import {
  buildAnnotationVolumeItem,
  buildMysqldVolumes,
  mountReadOnly,
  buildSecretVolume,
  mountWritable,
  type PodVolumes,
} from "../../core/cluster/pods/volumes";
import type { ControllerSettings } from "../../core/cluster/settings";
import type { TypedKubeObject, KubeObject, OwnerReference } from "../../../lib/kube/objects";
import { buildStoreVolumes, type ResolvedBackupStore } from "./stores";
import {
  buildJobKeyringSettings,
  locateKeyringKey,
  selectBackupKeySpec,
  selectKeyringForBackups,
} from "./encryption";
import { buildBackupPodOptions, type JobPlacement } from "./placement";
import { applyConfiguredMemoryLimit } from "./resources";
import { addStoreVolumeAffinity, buildStoreClaimLabel } from "./sameNode";
import { JOB_COMMAND, type CommonJobConfig } from "../../../api/wire/backups";

export type Job = TypedKubeObject<V1Job>;

const CONFIG = { directory: "/etc/porpoise/job", file: "config.json" } as const;
export const BACKUP_POD_PATHS = {
  scratch: "/scratch",
  account: "/etc/porpoise/account",
  tls: POD_PATHS.agentTls,
  key: "/etc/porpoise/key",
  login: "/etc/porpoise/login",
} as const;

/** Kubernetes deletes a finished Job, and what it owns, if the controller has not done so by then. */
const FINISHED_JOB_TTL_SECONDS = 3_600;
/** Limits how long a hung restore can block those queued behind it. Progress extends it (deadline.ts). */
export const RESTORE_JOB_DEADLINE_SECONDS = 86_400;
/** A deletion that gets no response from the store within this time is retried later. */
export const CLEANUP_JOB_DEADLINE_SECONDS = 600;
/** For Jobs that list or delete, which run only Node.js. */
const SMALL_JOB_RESOURCES: V1ResourceRequirements = {
  requests: { cpu: "50m", memory: "128Mi" },
  limits: { cpu: "500m", memory: "512Mi" },
};
/** The Job only sends RENAME statements to the primary and runs no mysqld. */
export const DATABASE_SWAP_JOB_RESOURCES = SMALL_JOB_RESOURCES;
/**
 * Covers a mysqld without clients, plus 150 MB for streaming the data regardless of its size (measured with 3
 * GB).
 */
export const RESTORE_JOB_RESOURCES: V1ResourceRequirements = {
  requests: { cpu: "250m", memory: "1Gi" },
  limits: { cpu: "2", memory: "2Gi" },
};
/** The low CPU request gives MySQL's clients priority on a saturated node. */
export const BACKUP_JOB_RESOURCES: V1ResourceRequirements = {
  ...RESTORE_JOB_RESOURCES,
  requests: { ...RESTORE_JOB_RESOURCES.requests, cpu: "100m" },
};

export interface BackupCommandInput {
  /** The workload's name, which also names its ServiceAccount and copied Secrets. */
  readonly name: string;
  readonly labels: Readonly<Record<string, string>>;
  readonly command:
    | "backup"
    | "snapshot"
    | "adopt"
    | "dump"
    | "restore"
    | "restore-test"
    | "databases"
    | typeof JOB_COMMAND.swapDatabases
    | "init"
    | typeof JOB_COMMAND.migrate
    | "watch-source"
    | "clone"
    | "upgrade-check"
    | "delete"
    | "list"
    | "archive"
    | "link";
  readonly config: object;
  readonly store: ResolvedBackupStore;
  /** An existing ServiceAccount to use instead of the workload's own. */
  readonly serviceAccountName?: string | undefined;
}

export interface BackupJobInput extends BackupCommandInput {
  readonly namespace: string;
  readonly annotations?: Readonly<Record<string, string>>;
  /** The Job is deleted together with this owner. */
  readonly owner: OwnerReference;
  readonly deadlineSeconds: number;
}

/**
 * Returns a name such as `nightly-4b0c1a5e`. The UID lets a restarted controller find the right Job and no
 * other.
 */
export function buildJobName({ name, uid = "" }: { readonly name: string; readonly uid?: string }): string {
  const readable = name.replaceAll(".", "-").slice(0, 40).replace(/-+$/, "");
  return `${readable}-${uid.slice(0, 8)}`;
}

/**
 * Builds a Job that accesses only the store. It runs like the backups of `cluster`, which is undefined if no
 * cluster uses the store any more. The store's own pod settings take precedence.
 */
export function buildStoreOnlyJob(
  input: BackupJobInput,
  settings: ControllerSettings,
  cluster: DefaultedCluster | undefined,
): Job {
  const { affinity, pod = {} }: JobPlacement = cluster ? buildBackupPodOptions(cluster) : {};
  // Containers and hooks that were written for a backup may need MySQL's programs or a backup's data.
  const { initContainers: _initContainers, sidecars: _sidecars, lifecycle: _lifecycle, ...inherited } = pod;
  const serviceAccountName = input.store.location.serviceAccountName ?? pod.serviceAccountName;
  const container = buildStoreOnlyContainer(input);
  return buildJob(input, settings, {
    cluster,
    ...addStoreVolumeAffinity(input.store, affinity, cluster),
    options: { ...inherited, ...input.store.pod },
    // Workload identity uses a separate token.
    serviceAccount: { serviceAccountName, automountServiceAccountToken: false },
    container: { ...container, env: [...container.env, ...((pod.env ?? []) as V1EnvVar[])] },
  });
}

/**
 * Builds a container that needs only Node.js. `folders` maps the names of extra emptyDir volumes to their
 * paths.
 */
export function buildStoreOnlyContainer(
  input: BackupCommandInput,
  {
    secrets = [],
    folders = {},
  }: { secrets?: readonly PodVolumes[]; folders?: Readonly<Record<string, string>> } = {},
): BundleContainerDefinition {
  const empty = Object.entries({ ...folders, tmp: POD_PATHS.tmp });
  return {
    ...buildBaseContainer(input, SMALL_JOB_RESOURCES),
    imageComponent: "porpoise",
    volumes: [
      ...buildStoreVolumes(input.store, input.name),
      ...secrets,
      CONFIG_VOLUME,
      ...empty.map(([name, path]) => mountWritable({ name, emptyDir: {} }, path)),
    ],
  };
}

export interface MysqldJobOptions {
  readonly cluster: DefaultedCluster;
  readonly settings: ControllerSettings;
  readonly resources: V1ResourceRequirements;
  /**
   * Set if the Job writes to a member's volume. It must then run where that member can and as the same user, so
   * spec.backup.job.pod does not apply.
   */
  readonly memberPlacement?: Pick<JobPlacement, "affinity">;
  /** The donor's CPU architecture, if the Job clones and it is known. */
  readonly architecture?: string | undefined;
  readonly dataVolume: V1Volume;
  readonly dataPath: string;
  /** Additional volumes that the Job reads. */
  readonly secrets: readonly PodVolumes[];
}

/** Builds a Job that runs its own mysqld, with the cluster's image and node selection. */
export function buildMysqldJob(input: BackupJobInput, engine: MysqldJobOptions): Job {
  const { cluster, settings, resources, memberPlacement, dataVolume, dataPath } = engine;
  const { affinity, pod }: JobPlacement = memberPlacement ?? buildBackupPodOptions(cluster);
  // Swapping databases reads no data, and must not depend on a key provider.
  const encryption = input.command === JOB_COMMAND.swapDatabases ? undefined : cluster.spec.encryption;
  const configuredResources = applyConfiguredMemoryLimit(resources, cluster);
  const keyring = buildJobKeyringSettings(encryption, configuredResources.limits?.["memory"]);
  const backupKey = "key" in input.config ? selectBackupKeySpec(cluster.spec) : undefined;
  const provider = selectKeyProvider(cluster.spec, [encryption?.keyring, backupKey]);
  const inputWithKeyring = { ...input, config: { ...input.config, ...keyring.config } };
  const programContainer = buildBaseContainer(input, configuredResources);
  const { terminationGracePeriodSeconds: graceSeconds } = pod ?? {};
  return buildJob(inputWithKeyring, settings, {
    ...(graceSeconds !== undefined && { graceSeconds }),
    cluster,
    ...addStoreVolumeAffinity(input.store, affinity, cluster),
    architecture: engine.architecture,
    options: addKeyProviderToJob(pod ?? {}, provider),
    serviceAccount: {
      serviceAccountName: getJobServiceAccountName({
        ...input,
        serviceAccountName: pod?.serviceAccountName ?? provider?.serviceAccountName,
      }),
    },
    container: {
      ...programContainer,
      env: [...programContainer.env, ...((pod?.env ?? []) as V1EnvVar[])],
      imageComponent: "engine",
      volumes: [
        buildMysqldVolumes({ name: dataVolume.name, path: dataPath, volume: dataVolume }),
        ...keyring.memoryVolumes,
        ...engine.secrets,
        ...keyring.secrets,
        ...buildStoreVolumes(input.store, input.name),
        CONFIG_VOLUME,
      ],
    },
  });
}

/** The init command needs import.sed, because user-supplied SQL may be a dump of another server. */
const listRequiredFiles = ({ command }: BackupCommandInput): string[] => [
  ...["node", "backup.js"],
  ...(command === "init" ? ["import.sed"] : []),
];

/** The store's ServiceAccount takes precedence, because it carries the workload identity. */
export const getJobServiceAccountName = (
  input: Pick<BackupJobInput, "store" | "name" | "serviceAccountName">,
): string => input.store.location.serviceAccountName ?? input.serviceAccountName ?? input.name;

/** The pod reads its configuration from one of these annotations. */
export function buildBackupPodMetadata({
  labels,
  store,
  config,
}: BackupCommandInput): Pick<KubeObject["metadata"], "labels" | "annotations"> {
  return {
    labels: { ...labels, ...buildIdentityLabel(store), ...buildStoreClaimLabel(store) },
    annotations: { [ANNOTATION.job]: JSON.stringify(config) },
  };
}

function buildJob(
  input: BackupJobInput,
  settings: ControllerSettings,
  definition: Omit<PodTemplateDefinition, "graceSeconds"> &
    Partial<Pick<PodTemplateDefinition, "graceSeconds">>,
): Job {
  const { name, namespace, labels, annotations, owner } = input;
  const own = buildBackupPodMetadata(input);
  return {
    apiVersion: "batch/v1",
    kind: "Job",
    metadata: { name, namespace, labels, ...(annotations && { annotations }), ownerReferences: [owner] },
    spec: {
      // A retry by Kubernetes would use the same source, so the controller handles retries.
      backoffLimit: 0,
      activeDeadlineSeconds: input.deadlineSeconds,
      ttlSecondsAfterFinished: FINISHED_JOB_TTL_SECONDS,
      template: buildPodTemplate({
        settings,
        namespace,
        metadata: {
          labels: own.labels,
          annotations: { ...own.annotations, ...buildAutoscalerAnnotations(definition.affinity) },
        },
        definition: { runsOnce: true, graceSeconds: 10, ...definition },
      }),
    },
  };
}

/**
 * An eviction by an autoscaler could waste hours of copying. GKE Autopilot sends pods that are not safe to evict
 * to separate nodes, where they cannot join another pod, so a Job that must do so omits that annotation.
 */
function buildAutoscalerAnnotations({ podAffinity }: V1Affinity = {}): Record<string, string> {
  const joinsPod = (podAffinity?.requiredDuringSchedulingIgnoredDuringExecution ?? []).length > 0;
  return {
    ...(!joinsPod && { "cluster-autoscaler.kubernetes.io/safe-to-evict": "false" }),
    "karpenter.sh/do-not-disrupt": "true",
  };
}

/** Azure workload identity applies only to pods with this label. */
const buildIdentityLabel = ({ location }: ResolvedBackupStore): Record<string, string> =>
  location.azure && location.secretName === undefined ? { "azure.workload.identity/use": "true" } : {};

/**
 * As in the agent, a small young generation frees the garbage from streaming sooner. V8 counts a Job's buffers
 * towards the size of the old generation, and with the default size would collect it for every 10 MiB of data.
 */
export const listJobNodeOptions = (command: string): string[] => [
  "--max-semi-space-size=1",
  ...(["backup", "databases", "archive"].includes(command) ? ["--initial-old-space-size=96"] : []),
];

const buildBaseContainer = (
  input: BackupCommandInput,
  resources: V1ResourceRequirements,
): Omit<BundleContainerDefinition, "imageComponent" | "volumes"> => ({
  name: "backup",
  invocation: {
    bundle: "backup.js",
    nodeOptions: listJobNodeOptions(input.command),
    args: [input.command, `${CONFIG.directory}/${CONFIG.file}`],
    files: listRequiredFiles(input),
  },
  env: buildEnvironment(resources),
  resources,
});

const buildEnvironment = ({ limits }: V1ResourceRequirements): V1EnvVar[] => [
  buildDownwardApiEnvVar(POD_ENV.namespace, "metadata.namespace"),
  buildDownwardApiEnvVar(POD_ENV.pod, "metadata.name"),
  { name: POD_ENV.memory, value: String(parseQuantity(limits?.["memory"] ?? "0")) },
];

const CONFIG_ITEM = buildAnnotationVolumeItem(CONFIG.file, ANNOTATION.job);
const CONFIG_VOLUME = mountReadOnly({ name: "job", downwardAPI: { items: [CONFIG_ITEM] } }, CONFIG.directory);

/** Mounts the replication account and the CA certificate that the Job needs to connect to its source. */
export function mountReplicationCredentials(cluster: string): readonly PodVolumes[] {
  const account = REQUIRED_SECRET_KEYS.system.filter((key) => key.startsWith("repl-"));
  return [
    mountReadOnly(
      buildSecretVolume("account", resourceNames.systemSecret(cluster), account),
      BACKUP_POD_PATHS.account,
    ),
    mountReadOnly(
      buildSecretVolume("agent-tls", resourceNames.agentSecret(cluster), ["ca.crt"]),
      BACKUP_POD_PATHS.tls,
    ),
  ];
}

/** Returns the part of a pod's configuration that locates the backup encryption key. */
export function locateBackupEncryptionKey({ spec }: DefaultedCluster): Pick<CommonJobConfig, "key"> {
  const keyring = selectKeyringForBackups(spec);
  if (keyring) return { key: locateKeyringKey(toKeyReference(keyring), BACKUP_POD_PATHS.key) };
  const { encryption } = spec.backup ?? {};
  return encryption === undefined ? {} : { key: encryption.file ?? `${BACKUP_POD_PATHS.key}/key` };
}

/** Mounts the backup encryption key, or the keys from which it is derived, and nothing else of their Secret. */
export function mountBackupEncryptionKey({ spec }: DefaultedCluster): readonly PodVolumes[] {
  const keyring = selectKeyringForBackups(spec);
  if (keyring)
    return buildKeyringSecretVolumes(toKeyReference(keyring), { name: "key", path: BACKUP_POD_PATHS.key });
  const { secretName, key = "key" } = spec.backup?.encryption ?? {};
  if (secretName === undefined) return [];
  const items = [{ key, path: "key" }];
  return [
    mountReadOnly(
      { name: "key", secret: { secretName, defaultMode: SECRET_FILE_MODE, items } },
      BACKUP_POD_PATHS.key,
    ),
  ];
}
