/** Validates user-supplied volumes and their mounts. */
import { advise, refuse, type Path, type Problem } from "../../api/kinds/problem";
import { misnamed, OF_JOBS, OF_MEMBERS, reserved, type OurParts } from "./ourParts";
import type { Change } from "./rule";
import { writtenPods, type Container, type Mount, type Volume, type WrittenPod } from "./writtenPods";

export function volumeProblems(pod: WrittenPod): Problem[] {
  const { at, own, whole, isJob } = pod;
  const ours = isJob ? OF_JOBS : OF_MEMBERS;
  const volumes: readonly Volume[] = own.volumes ?? [];
  const known = new Set([...(whole.volumes ?? []).map(({ name }) => name), ...pod.extra]);
  // Inherited mounts are validated where they are declared, unless this pod replaces the volumes that they
  // need.
  const lists = own.volumes ? whole : own;
  return [
    ...volumes.flatMap(({ name }, i) =>
      ours.volumes.includes(name)
        ? [reserved([...at, "volumes", i, "name"], name)]
        : misnamed([...at, "volumes", i, "name"], name),
    ),
    ...hostPaths(volumes, [...at, "volumes"]),
    ...reservedPaths(own.volumeMounts ?? [], [...at, "volumeMounts"], ours.folders),
    ...unknownVolumes(lists.volumeMounts ?? [], [...at, "volumeMounts"], { known, ours }),
    ...(["initContainers", "sidecars"] as const).flatMap((field) => {
      const containers: readonly Container[] = lists[field] ?? [];
      return containers.flatMap(({ volumeMounts }, i) => {
        const here = [...at, field, i, "volumeMounts"];
        return unknownVolumes(volumeMounts ?? [], here, { known, ours, mayRead: !isJob });
      });
    }),
  ];
}

/** A mount over one of these directories would hide the image's binaries. */
const OF_IMAGE: readonly string[] = [
  ...["/bin", "/sbin", "/lib", "/lib64", "/usr", "/usr/bin", "/usr/sbin", "/usr/lib", "/usr/lib64"],
  ...["/dev", "/proc", "/sys"],
];

/** A mount over a reserved directory would hide files from the agent or mysqld. */
export function reservedPaths(
  mounts: readonly Mount[],
  at: Path,
  folders: readonly string[] = OF_MEMBERS.folders,
): Problem[] {
  return mounts.flatMap(({ mountPath = "" }, i) => {
    const path = folderOf(mountPath);
    const isOurs =
      OF_IMAGE.includes(path.slice(0, -1)) ||
      folders.some((ours) => path.startsWith(`${ours}/`) || `${ours}/`.startsWith(path));
    return isOurs ? [reserved([...at, i, "mountPath"], mountPath)] : [];
  });
}

/** For example, turns "//data/x/../" into "/data/". */
function folderOf(path: string): string {
  const parts: string[] = [];
  for (const part of path.split("/")) {
    if (part === "..") parts.pop();
    else if (part !== "" && part !== ".") parts.push(part);
  }
  return parts.length === 0 ? "/" : `/${parts.join("/")}/`;
}

interface Mountable {
  readonly known: ReadonlySet<string>;
  readonly ours: OurParts;
  /** Whether the data volume may be mounted read-only, for example to read MySQL's logs. */
  readonly mayRead?: boolean;
}

/** Otherwise Kubernetes would reject the StatefulSet, long after the change was accepted. */
function unknownVolumes(
  mounts: readonly Mount[],
  at: Path,
  { known, ours, mayRead = false }: Mountable,
): Problem[] {
  return mounts.flatMap(({ name = "", readOnly }, i) => {
    const path = [...at, i, "name"];
    if (known.has(name)) return [];
    if (mayRead && name === "data") {
      const remedy = "Set readOnly: true.";
      return readOnly === true
        ? []
        : [refuse(path, "only MySQL may write to the data volume", { got: name, remedy })];
    }
    if (ours.volumes.includes(name)) {
      return [refuse(path, "is reserved", { got: name, remedy: "Add a volume of your own." })];
    }
    return [refuse(path, "no volume has this name", { got: name, remedy: "Add it to volumes." })];
  });
}

/** A hostPath volume violates the restricted Pod Security level, and ties its data to one node. */
function hostPaths(volumes: readonly Volume[], at: Path): Problem[] {
  return volumes.flatMap(({ hostPath }, i) =>
    hostPath === undefined || hostPath === null
      ? []
      : [
          refuse([...at, i, "hostPath"], "not allowed", {
            got: hostPath.path,
            remedy: "Use a StorageClass that provides local volumes.",
          }),
        ],
  );
}

/** Most volumes attach to one node only, so other pods that share the PVC would never start. */
export function adviseSharedVolumes({ next }: Change): Problem[] {
  return writtenPods(next.spec).flatMap(({ at, own, isJob }) =>
    ((own.volumes ?? []) as readonly Volume[]).flatMap(({ name, persistentVolumeClaim: claim }, i) =>
      isJob || !claim
        ? []
        : [
            advise(
              [...at, "volumes", i],
              `volume ${name}: all pods share PVC ${claim.claimName ?? ""}. Unless it is ReadWriteMany, pods on other nodes cannot start. Use an ephemeral volume to give each pod its own.`,
            ),
          ],
    ),
  );
}
