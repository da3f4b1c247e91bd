/** The names, ports and paths that the controller uses in its pods. containers.test.ts keeps them in step. */
import { MYSQL_ADMIN_PORT, AGENT_PORT, AGENT_HEALTH_PORT, MYSQL_PORT } from "../../api/wire/agent";
import { rejectField, type FieldPath, type ValidationProblem } from "../../api/kinds/problem";
import { BUNDLE_CHUNKS_FOLDER, UNPACKED_BUNDLES_FOLDER } from "../../api/wire/packages";
import { POD_PATHS } from "../../api/wire/paths";

/** `exporter` and `logs` are reserved for future use. */
export const RESERVED_CONTAINER_NAMES: readonly string[] = ["mysql", "porpoise", "exporter", "logs"];
export const RESERVED_VOLUME_NAMES: readonly string[] = [
  ...["data", "bin", "run", "tmp", "config", "tls", "agent-tls", "secrets", "packages"],
  ...["keyring", "keyring-secret", "mysql-temporary"],
];
export const RESERVED_CONTAINER_PORTS: readonly number[] = [
  MYSQL_PORT,
  33060,
  MYSQL_ADMIN_PORT,
  AGENT_PORT,
  AGENT_HEALTH_PORT,
];

/** Reserved container and volume names, and the directories that must not be mounted over. */
export interface ReservedPodNames {
  readonly containers: readonly string[];
  readonly volumes: readonly string[];
  readonly folders: readonly string[];
}

const OPERATOR_DIRECTORIES: readonly string[] = [
  POD_PATHS.bin,
  UNPACKED_BUNDLES_FOLDER,
  BUNDLE_CHUNKS_FOLDER,
  "/etc/porpoise",
];
const MYSQL_DIRECTORIES: readonly string[] = [POD_PATHS.run, POD_PATHS.tmp, POD_PATHS.keyring];

export const RESERVED_IN_MEMBER_PODS: ReservedPodNames = {
  containers: RESERVED_CONTAINER_NAMES,
  volumes: RESERVED_VOLUME_NAMES,
  folders: [...OPERATOR_DIRECTORIES, ...MYSQL_DIRECTORIES, POD_PATHS.data, POD_PATHS.temporary],
};
/** Applies to backup and restore Jobs. */
export const RESERVED_IN_JOB_PODS: ReservedPodNames = {
  containers: ["backup", "porpoise"],
  volumes: [
    ...["bin", "run", "tmp", "packages", "keyring", "keyring-secret", "agent-tls"],
    ...["account", "job", "key", "login", "scratch", "store", "store-credentials", "store-ca"],
    "store-proxy",
    "store-proxy-ca",
  ],
  folders: [...OPERATOR_DIRECTORIES, ...MYSQL_DIRECTORIES, "/scratch", "/store"],
};
/** Applies to `spec.keyProvider`, which is added to members, Jobs, the archiver and the replication link. */
export const RESERVED_IN_KEY_READING_PODS: ReservedPodNames = {
  containers: [...RESERVED_IN_MEMBER_PODS.containers, ...RESERVED_IN_JOB_PODS.containers, "link"],
  volumes: [
    ...RESERVED_IN_MEMBER_PODS.volumes,
    ...RESERVED_IN_JOB_PODS.volumes,
    "snapshot",
    "other",
    "upload-request",
  ],
  folders: [...RESERVED_IN_MEMBER_PODS.folders, ...RESERVED_IN_JOB_PODS.folders, "/snapshot"],
};

export const rejectReservedValue = (path: FieldPath, got: unknown): ValidationProblem =>
  rejectField(path, "is reserved", { got, remedy: "Choose a different value." });

/** Kubernetes would reject the StatefulSet if a container or volume name is not a DNS label. */
export const validateDnsLabel = (path: FieldPath, name: string): ValidationProblem[] =>
  /^[a-z0-9]([-a-z0-9]*[a-z0-9])?$/.test(name)
    ? []
    : [
        rejectField(path, "must consist of lower-case letters, digits and dashes", {
          got: name,
          remedy: "Choose a different value.",
        }),
      ];
