import { createAdvice, rejectField, type FieldPath, type ValidationProblem } from "../../api/kinds/problem";
import { POD_PATHS } from "../../api/wire/paths";
import {
  validateDnsLabel,
  RESERVED_IN_MEMBER_PODS,
  rejectReservedValue,
  type ReservedPodNames,
} from "./reservedPodNames";
import type { ClusterAdmissionChange } from "./rule";
import {
  listPodSettingsBlocks,
  type UserContainer,
  type UserVolumeMount,
  type UserVolume,
  type PodSettingsBlock,
} from "./podSettings";

export function validatePodVolumes(pod: PodSettingsBlock): ValidationProblem[] {
  const { fieldPath, settings, effectiveSettings, group, reservedNames } = pod;
  const volumes: readonly UserVolume[] = settings.volumes ?? [];
  const volumeNames = new Set([
    ...(effectiveSettings.volumes ?? []).map(({ name }) => name),
    ...pod.extraVolumes,
  ]);
  // Inherited mounts are validated where they are declared, unless this pod replaces the volumes that they
  // need.
  const lists = settings.volumes ? effectiveSettings : settings;
  const mountsPath = [...fieldPath, "volumeMounts"];
  const context = { volumeNames, reservedNames };
  return [
    ...volumes.flatMap(({ name }, i) =>
      reservedNames.volumes.includes(name)
        ? [rejectReservedValue([...fieldPath, "volumes", i, "name"], name)]
        : validateDnsLabel([...fieldPath, "volumes", i, "name"], name),
    ),
    ...rejectHostPaths(volumes, [...fieldPath, "volumes"]),
    ...rejectReservedMountPaths(settings.volumeMounts ?? [], mountsPath, reservedNames.folders),
    ...validateMountedVolumes(lists.volumeMounts ?? [], mountsPath, context),
    ...(["initContainers", "sidecars"] as const).flatMap((field) => {
      const containers: readonly UserContainer[] = lists[field] ?? [];
      return containers.flatMap(({ volumeMounts }, i) => {
        const here = [...fieldPath, field, i, "volumeMounts"];
        return validateMountedVolumes(volumeMounts ?? [], here, {
          ...context,
          mayReadData: group !== undefined,
        });
      });
    }),
  ];
}

/** A mount over one of these directories would hide the image's binaries. */
const SYSTEM_DIRECTORIES: readonly string[] = [
  ...["/bin", "/sbin", "/lib", "/lib64", "/usr", "/usr/bin", "/usr/sbin", "/usr/lib", "/usr/lib64"],
  ...["/dev", "/proc", "/sys"],
];

const UNUSED_DATA_DIRECTORY = `MySQL stores no data in /var/lib/mysql. It uses ${POD_PATHS.data}, which spec.storage configures.`;

/**
 * A mount over a reserved directory would hide files from the agent or mysqld. One over the image's usual data
 * directory is harmless, but is probably meant to hold the data.
 */
export function rejectReservedMountPaths(
  mounts: readonly UserVolumeMount[],
  at: FieldPath,
  folders: readonly string[] = RESERVED_IN_MEMBER_PODS.folders,
): ValidationProblem[] {
  return mounts.flatMap(({ mountPath = "" }, i) => {
    const path = normalizeDirectory(mountPath);
    if (path === "/var/lib/mysql/") return [createAdvice([...at, i, "mountPath"], UNUSED_DATA_DIRECTORY)];
    const isReserved =
      SYSTEM_DIRECTORIES.includes(path.slice(0, -1)) ||
      folders.some((reserved) => path.startsWith(`${reserved}/`) || `${reserved}/`.startsWith(path));
    return isReserved ? [rejectReservedValue([...at, i, "mountPath"], mountPath)] : [];
  });
}

/** For example, turns "//data/x/../" into "/data/". */
function normalizeDirectory(path: string): string {
  const parts: string[] = [];
  for (const part of path.split("/")) {
    if (part === "..") parts.pop();
    else if (part !== "" && part !== ".") parts.push(part);
  }
  return parts.length === 0 ? "/" : `/${parts.join("/")}/`;
}

interface MountContext {
  readonly volumeNames: ReadonlySet<string>;
  readonly reservedNames: ReservedPodNames;
  /** Whether the data volume may be mounted read-only, for example to read MySQL's logs. */
  readonly mayReadData?: boolean;
}

/** Otherwise Kubernetes would reject the StatefulSet, long after the change was accepted. */
function validateMountedVolumes(
  mounts: readonly UserVolumeMount[],
  at: FieldPath,
  { volumeNames, reservedNames, mayReadData = false }: MountContext,
): ValidationProblem[] {
  return mounts.flatMap(({ name = "", readOnly }, i) => {
    const path = [...at, i, "name"];
    if (volumeNames.has(name)) return [];
    if (mayReadData && name === "data") {
      const remedy = "Set readOnly: true.";
      return readOnly === true
        ? []
        : [rejectField(path, "only MySQL may write to the data volume", { got: name, remedy })];
    }
    if (reservedNames.volumes.includes(name)) {
      return [rejectField(path, "is reserved", { got: name, remedy: "Add a volume of your own." })];
    }
    return [rejectField(path, "no volume has this name", { got: name, remedy: "Add it to volumes." })];
  });
}

/** A hostPath volume violates the restricted Pod Security level, and ties its data to one node. */
function rejectHostPaths(volumes: readonly UserVolume[], at: FieldPath): ValidationProblem[] {
  return volumes.flatMap(({ hostPath }, i) =>
    hostPath === undefined || hostPath === null
      ? []
      : [
          rejectField([...at, i, "hostPath"], "not allowed", {
            got: hostPath.path,
            remedy: "Use a StorageClass that provides local volumes.",
          }),
        ],
  );
}

/** Most volumes attach to one node only, so other pods that share the PVC would never start. */
export function warnSharedVolumeClaims({ next }: ClusterAdmissionChange): ValidationProblem[] {
  return listPodSettingsBlocks(next.spec).flatMap(({ fieldPath, settings, isJob }) =>
    ((settings.volumes ?? []) as readonly UserVolume[]).flatMap(({ name, persistentVolumeClaim: claim }, i) =>
      isJob || !claim
        ? []
        : [
            createAdvice(
              [...fieldPath, "volumes", i],
              `volume ${name}: all pods share PVC ${claim.claimName ?? ""}. Unless it is ReadWriteMany, pods on other nodes cannot start. Use an ephemeral volume to give each pod its own.`,
            ),
          ],
    ),
  );
}
