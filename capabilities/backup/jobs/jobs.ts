/** The Jobs that copy, restore, delete and count backups. Pure. */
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
/** Where the program of a backup finds what it needs of the cluster. */
export const BACKUP_PATHS = {
  scratch: "/scratch",
  account: "/etc/porpoise/account",
  tls: POD_PATHS.agentTls,
  key: "/etc/porpoise/key",
  login: "/etc/porpoise/login",
} as const;

/** Should the controller have no time to tidy up: the Job goes by itself, and what it owns with it. */
const LEFT_SECONDS = 3_600;
/** After so long a restore has failed: one that hangs must not keep all others waiting. */
export const DEADLINE_SECONDS = 86_400;
/** For a Job that deletes: a store that does not answer for so long is asked again later. */
export const CLEANING_SECONDS = 600;
/** Lists and deletes: Node.js alone. */
const SMALL: V1ResourceRequirements = {
  requests: { cpu: "50m", memory: "128Mi" },
  limits: { cpu: "500m", memory: "512Mi" },
};
/** Asks a server for renames: Node.js alone. */
export const EXCHANGING = SMALL;
/**
 * A mysqld that serves nobody, and a stream of the data: 150 MB besides, whatever their size (measured with 3
 * GB).
 */
export const COPYING: V1ResourceRequirements = {
  requests: { cpu: "250m", memory: "1Gi" },
  limits: { cpu: "2", memory: "2Gi" },
};
/** On a node whose CPUs are all in use, MySQL's clients go first. */
export const BACKING_UP: V1ResourceRequirements = {
  ...COPYING,
  requests: { ...COPYING.requests, cpu: "100m" },
};

/** A pod of ours that reads or writes a store. */
export interface ProgramInput {
  /** Of the Job, or so: its account and its copies of Secrets bear it. */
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
  /** The Job goes with it. */
  readonly owner: OwnerReference;
  readonly deadlineSeconds: number;
}

/**
 * `nightly-4b0c1a5e`: by the UID, so that a controller that starts anew finds its own Job, and no other's.
 */
export function jobName({ name, uid = "" }: { readonly name: string; readonly uid?: string }): string {
  const readable = name.replaceAll(".", "-").slice(0, 40).replace(/-+$/, "");
  return `${readable}-${uid.slice(0, 8)}`;
}

/** One that only deals with the store. */
export function storeJob(input: JobInput, settings: Settings): Job {
  const { serviceAccountName } = input.store.place;
  return job(input, settings, {
    ...besideOthers(input.store),
    // Of a cloud's identity the token is another.
    account: { serviceAccountName, automountServiceAccountToken: false },
    container: storeContainer(input),
  });
}

/** One that needs Node.js alone. `folders`: empty ones besides /tmp, by their paths. */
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
  /** Where it may run, besides what holds for every pod of the cluster. */
  readonly affinity?: V1Affinity;
  /** Kubernetes' settings of its pod; what is absent is as in spec.pod. */
  readonly pod?: JobPod;
  /** Where the data go. */
  readonly data: V1Volume;
  readonly dataPath: string;
  /** What else it reads. */
  readonly secrets: readonly PodVolumes[];
}

export type JobPod = NonNullable<NonNullable<NonNullable<MySQLClusterSpec["backup"]>["job"]>["pod"]>;

/** One with a mysqld of its own, from the cluster's image and on the cluster's kind of nodes. */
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
    // The store's, which the cloud knows, comes first.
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

/** SQL of people may be a dump of another server. */
const filesOf = ({ command }: ProgramInput): string[] => [
  ...["node", "backup.js"],
  ...(command === "init" ? ["import.sed"] : []),
];

/** The account that its pod has: the store's, which the cloud knows, else one of its own. */
export const accountOf = ({ store, name }: Pick<JobInput, "store" | "name">): string =>
  store.place.serviceAccountName ?? name;

/** Labels and annotations of the pod; it reads its configuration there. */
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
      // A second try would take the same source: the controller decides who is read next.
      backoffLimit: 0,
      activeDeadlineSeconds: input.deadlineSeconds,
      ttlSecondsAfterFinished: LEFT_SECONDS,
      template: buildPod({
        settings,
        metadata: {
          labels: own.labels,
          annotations: {
            ...own.annotations,
            // A node that is emptied to save money would begin hours of copying anew.
            "cluster-autoscaler.kubernetes.io/safe-to-evict": "false",
            "karpenter.sh/do-not-disrupt": "true",
          },
        },
        recipe: { runsOnce: true, graceSeconds: 10, ...recipe },
      }),
    },
  };
}

/** Azure gives a pod its account's identity only where it bears this. */
const identityLabel = ({ place }: FoundPlace): Record<string, string> =>
  place.azure && place.secretName === undefined ? { "azure.workload.identity/use": "true" } : {};

const containerOf = (
  input: ProgramInput,
  resources: V1ResourceRequirements,
): Omit<ContainerRecipe, "runsOn" | "volumes"> => ({
  name: "backup",
  program: {
    bundle: "backup.js",
    // As for the agents: a stream leaves much behind that nobody needs.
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

/** What the copying mysqld shows its source: the account that replicates, and whom it trusts. */
export function sourceSecrets(cluster: string): readonly PodVolumes[] {
  const account = SECRET_KEYS.system.filter((key) => key.startsWith("repl-"));
  return [
    readOnly(secretVolume("account", names.systemSecret(cluster), account), BACKUP_PATHS.account),
    readOnly(secretVolume("agent-tls", names.agentSecret(cluster), ["ca.crt"]), BACKUP_PATHS.tls),
  ];
}

/** The key that backups are encrypted with, as the only file in its folder. */
export function keySecret({ spec }: Cluster): readonly PodVolumes[] {
  const { encryption } = spec.backup ?? {};
  if (encryption === undefined) return [];
  const { secretName, key = "key" } = encryption;
  const items = [{ key, path: "key" }];
  return [
    readOnly({ name: "key", secret: { secretName, defaultMode: SECRET_MODE, items } }, BACKUP_PATHS.key),
  ];
}
