/** The names, ports and paths that the controller uses in its pods. containers.test.ts keeps them in step. */
import { ADMIN_PORT, AGENT_PORT, HEALTH_PORT, MYSQL_PORT } from "../../api/wire/agent";
import { refuse, type Path, type Problem } from "../../api/kinds/problem";
import { PACKAGES_FOLDER, UNPACKED_FOLDER } from "../../api/wire/packages";
import { POD_PATHS } from "../../api/wire/paths";

/** `exporter` and `logs` are reserved for future use. */
export const OUR_CONTAINERS: readonly string[] = ["mysql", "porpoise", "exporter", "logs"];
export const OUR_VOLUMES: readonly string[] = [
  ...["data", "bin", "run", "tmp", "config", "tls", "agent-tls", "secrets", "packages"],
  ...["keyring", "keyring-secret"],
];
export const OUR_PORTS: readonly number[] = [MYSQL_PORT, 33060, ADMIN_PORT, AGENT_PORT, HEALTH_PORT];

/** Reserved container and volume names, and the directories that must not be mounted over. */
export interface OurParts {
  readonly containers: readonly string[];
  readonly volumes: readonly string[];
  readonly folders: readonly string[];
}

const PROGRAMS: readonly string[] = [POD_PATHS.bin, UNPACKED_FOLDER, PACKAGES_FOLDER, "/etc/porpoise"];
const ENGINE: readonly string[] = [POD_PATHS.run, POD_PATHS.tmp, POD_PATHS.keyring];

export const OF_MEMBERS: OurParts = {
  containers: OUR_CONTAINERS,
  volumes: OUR_VOLUMES,
  folders: [...PROGRAMS, ...ENGINE, POD_PATHS.data],
};
/** Applies to backup and restore Jobs. */
export const OF_JOBS: OurParts = {
  containers: ["backup", "porpoise"],
  volumes: [
    ...["bin", "run", "tmp", "packages", "keyring", "keyring-secret", "agent-tls"],
    ...["account", "job", "key", "login", "scratch", "store", "store-credentials", "store-ca"],
  ],
  folders: [...PROGRAMS, ...ENGINE, "/scratch", "/store"],
};

export const reserved = (path: Path, got: unknown): Problem =>
  refuse(path, "is reserved", { got, remedy: "Choose a different value." });

/** Kubernetes would reject the StatefulSet if a container or volume name is not a DNS label. */
export const misnamed = (path: Path, name: string): Problem[] =>
  /^[a-z0-9]([-a-z0-9]*[a-z0-9])?$/.test(name)
    ? []
    : [
        refuse(path, "must consist of lower-case letters, digits and dashes", {
          got: name,
          remedy: "Choose a different value.",
        }),
      ];
