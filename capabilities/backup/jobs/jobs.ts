/** Builds the Jobs that create, restore, delete and count backups. Pure. */
import type { V1Affinity, V1EnvVar, V1Job, V1ResourceRequirements, V1Volume } from "@kubernetes/client-node";
import { ANNOTATION } from "../../../api/kinds/labels";
import type { MySQLClusterSpec } from "../../../api/kinds/mysqlcluster";
import { names } from "../../../api/kinds/names";
import { POD_ENV, POD_PATHS, SECRET_KEYS } from "../../../api/wire/paths";
import { parseQuantity } from "../../../api/kinds/quantity";
import type { Cluster } from "../../cluster/cluster";
import {
  buildPod,
  optionsBeside,
  podField,
  type ContainerRecipe,
  type PodRecipe,
} from "../../cluster/pods/pod";
import { SECRET_MODE } from "../../cluster/pods/security";
import {
  annotationFile,
  engineFolders,
  readOnly,
  secretVolume,
  writable,
  type PodVolumes,
} from "../../cluster/pods/volumes";
import type { Settings } from "../../cluster/settings";
import type { Built, KubeObject, OwnerReference } from "../../../kube/objects";
import { storeVolumes, type FoundPlace } from "./places";
import { encryptionOfJob } from "./encryption";
import { besideOthers, claimLabel } from "./sameNode";

export type Job = Built<V1Job>;

const CONFIG = { directory: "/etc/porpoise/job", file: "config.json" } as const;
/** Mount paths in a backup pod. */
export const BACKUP_PATHS = {
  scratch: "/scratch",
  account: "/etc/porpoise/account",
  tls: POD_PATHS.agentTls,
  key: "/etc/porpoise/key",
  login: "/etc/porpoise/login",
} as const;

/** Kubernetes deletes a finished Job, and what it owns, if the controller has not done so by then. */
const LEFT_SECONDS = 3_600;
/** Limits how long a hung restore can block the restores queued behind it. */
export const DEADLINE_SECONDS = 86_400;
/** A deletion that gets no response from the store within this time is retried later. */
export const CLEANING_SECONDS = 600;
/** For Jobs that list or delete, which run only Node.js. */
const SMALL: V1ResourceRequirements = {
  requests: { cpu: "50m", memory: "128Mi" },
  limits: { cpu: "500m", memory: "512Mi" },
};
/** The Job only sends RENAME statements to the primary and runs no mysqld. */
export const EXCHANGING = SMALL;
/**
 * Covers a mysqld without clients, plus 150 MB for streaming the data regardless of its size (measured with 3
 * GB).
 */
export const COPYING: V1ResourceRequirements = {
  requests: { cpu: "250m", memory: "1Gi" },
  limits: { cpu: "2", memory: "2Gi" },
};
/** The low CPU request gives MySQL's clients priority on a saturated node. */
export const BACKING_UP: V1ResourceRequirements = {
  ...COPYING,
  requests: { ...COPYING.requests, cpu: "100m" },
};

/** Describes a pod that runs a backup.js command against a store. */
export interface ProgramInput {
  /** The workload's name, which also names its ServiceAccount and copied Secrets. */
  readonly name: string;
  readonly labels: Readonly<Record<string, string>>;
  readonly command:
    | "backup"
    | "snapshot"
    | "adopt"
    | "dump"
    | "restore"
    | "databases"
    | "exchange"
    | "init"
    | "move-in"
    | "clone"
    | "delete"
    | "list"
    | "archive"
    | "link";
  readonly config: object;
  readonly store: FoundPlace;
}

export interface JobInput extends ProgramInput {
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
export function jobName({ name, uid = "" }: { readonly name: string; readonly uid?: string }): string {
  const readable = name.replaceAll(".", "-").slice(0, 40).replace(/-+$/, "");
  return `${readable}-${uid.slice(0, 8)}`;
}

/** Builds a Job that accesses only the store. */
export function storeJob(input: JobInput, settings: Settings): Job {
  const { serviceAccountName } = input.store.place;
  return job(input, settings, {
    ...besideOthers(input.store),
    // Workload identity uses a separate token.
    account: { serviceAccountName, automountServiceAccountToken: false },
    container: storeContainer(input),
  });
}

/**
 * Builds a container that needs only Node.js. `folders` maps the names of extra emptyDir volumes to their
 * paths.
 */
export function storeContainer(
  input: ProgramInput,
  {
    secrets = [],
    folders = {},
  }: { secrets?: readonly PodVolumes[]; folders?: Readonly<Record<string, string>> } = {},
): ContainerRecipe {
  const empty = Object.entries({ ...folders, tmp: POD_PATHS.tmp });
  return {
    ...containerOf(input, SMALL),
    runsOn: "porpoise",
    volumes: [
      ...storeVolumes(input.store, input.name),
      ...secrets,
      CONFIG_VOLUME,
      ...empty.map(([name, path]) => writable({ name, emptyDir: {} }, path)),
    ],
  };
}

export interface EngineInput {
  readonly cluster: Cluster;
  readonly settings: Settings;
  readonly resources: V1ResourceRequirements;
  /** Applies in addition to the placement rules for all of the cluster's pods. */
  readonly affinity?: V1Affinity;
  /** Pod settings. Omitted fields default to spec.pod. */
  readonly pod?: JobPod;
  /** The volume that receives the data. */
  readonly data: V1Volume;
  readonly dataPath: string;
  /** Additional volumes that the Job reads. */
  readonly secrets: readonly PodVolumes[];
}

export type JobPod = NonNullable<NonNullable<NonNullable<MySQLClusterSpec["backup"]>["job"]>["pod"]>;

/** Builds a Job that runs its own mysqld, with the cluster's image and node selection. */
export function engineJob(input: JobInput, engine: EngineInput): Job {
  const { cluster, settings, resources, affinity, pod, data, dataPath } = engine;
  const keyring = encryptionOfJob(cluster);
  const told = { ...input, config: { ...input.config, ...keyring.config } };
  const programContainer = containerOf(input, resources);
  const { terminationGracePeriodSeconds: graceSeconds } = pod ?? {};
  return job(told, settings, {
    ...(graceSeconds !== undefined && { graceSeconds }),
    cluster,
    ...besideOthers(input.store, affinity),
    options: optionsBeside(cluster, pod),
    // The store's ServiceAccount takes precedence because it carries the workload identity.
    account: {
      serviceAccountName: input.store.place.serviceAccountName ?? pod?.serviceAccountName ?? accountOf(input),
    },
    container: {
      ...programContainer,
      env: [...programContainer.env, ...((pod?.env ?? []) as V1EnvVar[])],
      runsOn: "engine",
      volumes: [
        engineFolders({ name: data.name, path: dataPath, volume: data }),
        ...keyring.memory,
        ...engine.secrets,
        ...keyring.secrets,
        ...storeVolumes(input.store, input.name),
        CONFIG_VOLUME,
      ],
    },
  });
}

/** The init command needs import.sed, because user-supplied SQL may be a dump of another server. */
const filesOf = ({ command }: ProgramInput): string[] => [
  ...["node", "backup.js"],
  ...(command === "init" ? ["import.sed"] : []),
];

/** Returns the store's ServiceAccount, which carries the workload identity, or otherwise the Job's own. */
export const accountOf = ({ store, name }: Pick<JobInput, "store" | "name">): string =>
  store.place.serviceAccountName ?? name;

/** The pod reads its configuration from one of these annotations. */
export function podMeta({
  labels,
  store,
  config,
}: ProgramInput): Pick<KubeObject["metadata"], "labels" | "annotations"> {
  return {
    labels: { ...labels, ...identityLabel(store), ...claimLabel(store) },
    annotations: { [ANNOTATION.job]: JSON.stringify(config) },
  };
}

function job(
  input: JobInput,
  settings: Settings,
  recipe: Omit<PodRecipe, "graceSeconds"> & Partial<Pick<PodRecipe, "graceSeconds">>,
): Job {
  const { name, namespace, labels, annotations, owner } = input;
  const own = podMeta(input);
  return {
    apiVersion: "batch/v1",
    kind: "Job",
    metadata: { name, namespace, labels, ...(annotations && { annotations }), ownerReferences: [owner] },
    spec: {
      // A retry by Kubernetes would use the same source, so the controller handles retries.
      backoffLimit: 0,
      activeDeadlineSeconds: input.deadlineSeconds,
      ttlSecondsAfterFinished: LEFT_SECONDS,
      template: buildPod({
        settings,
        metadata: {
          labels: own.labels,
          annotations: {
            ...own.annotations,
            // An eviction by an autoscaler could waste hours of copying.
            "cluster-autoscaler.kubernetes.io/safe-to-evict": "false",
            "karpenter.sh/do-not-disrupt": "true",
          },
        },
        recipe: { runsOnce: true, graceSeconds: 10, ...recipe },
      }),
    },
  };
}

/** Azure workload identity applies only to pods with this label. */
const identityLabel = ({ place }: FoundPlace): Record<string, string> =>
  place.azure && place.secretName === undefined ? { "azure.workload.identity/use": "true" } : {};

const containerOf = (
  input: ProgramInput,
  resources: V1ResourceRequirements,
): Omit<ContainerRecipe, "runsOn" | "volumes"> => ({
  name: "backup",
  program: {
    bundle: "backup.js",
    // As in the agent, a small young generation frees the garbage from streaming sooner.
    nodeOptions: ["--max-semi-space-size=1"],
    words: [input.command, `${CONFIG.directory}/${CONFIG.file}`],
    files: filesOf(input),
  },
  env: environment(resources),
  resources,
});

const environment = ({ limits }: V1ResourceRequirements): V1EnvVar[] => [
  podField(POD_ENV.namespace, "metadata.namespace"),
  podField(POD_ENV.pod, "metadata.name"),
  { name: POD_ENV.memory, value: String(parseQuantity(limits?.["memory"] ?? "0")) },
];

const CONFIG_ITEM = annotationFile(CONFIG.file, ANNOTATION.job);
const CONFIG_VOLUME = readOnly({ name: "job", downwardAPI: { items: [CONFIG_ITEM] } }, CONFIG.directory);

/** Mounts the replication account and the CA certificate that the Job needs to connect to its source. */
export function sourceSecrets(cluster: string): readonly PodVolumes[] {
  const account = SECRET_KEYS.system.filter((key) => key.startsWith("repl-"));
  return [
    readOnly(secretVolume("account", names.systemSecret(cluster), account), BACKUP_PATHS.account),
    readOnly(secretVolume("agent-tls", names.agentSecret(cluster), ["ca.crt"]), BACKUP_PATHS.tls),
  ];
}

/** Mounts the backup encryption key as the only file in its directory. */
export function keySecret({ spec }: Cluster): readonly PodVolumes[] {
  const { encryption } = spec.backup ?? {};
  if (encryption === undefined) return [];
  const { secretName, key = "key" } = encryption;
  const items = [{ key, path: "key" }];
  return [
    readOnly({ name: "key", secret: { secretName, defaultMode: SECRET_MODE, items } }, BACKUP_PATHS.key),
  ];
}
