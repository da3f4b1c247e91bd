/** Validates volume changes. Volumes can grow in place, but shrinking or changing class replaces them. */
import { groupSpec, poolOf } from "../../api/plan/groups";
import { dataVolumesIn, volumesOf } from "../../api/plan/growth";
import { deletedVolumesOf, VOTERS, votersOf, type GroupName } from "../../api/kinds/members";
import { withDefaults } from "../../api/kinds/mysqlcluster";
import { advise, refuse, type Path, type Problem } from "../../api/kinds/problem";
import { parseQuantity } from "../../api/kinds/quantity";
import { toleratedLosses } from "../../api/plan/quorum";
import type { Change } from "./rule";
import { shrinkProblems } from "./storageShrink";

const PATH = ["spec", "storage", "size"];
/** Validates the size of the instances' volumes. The StorageClass matters only if a volume has to grow. */
export const validateStorageSize = (change: Change): Problem[] => sizeProblems(change, VOTERS, PATH);

/**
 * Compares the new size with the actual volumes instead of the previous spec. A failed expansion can
 * therefore be reverted, and a manually expanded volume does not have to grow.
 */
function sizeProblems(change: Change, group: GroupName, path: Path): Problem[] {
  const { next, previous } = change;
  if (previous === undefined) return [];
  const sizeOf = ({ spec }: typeof next) => groupSpec(withDefaults(spec), group).storage.size;
  const [before, after] = [sizeOf(previous), sizeOf(next)];
  const [was, is] = [parseQuantity(before), parseQuantity(after)];
  const known = volumesOf(previous, group);
  const least = known.length === 0 ? was : Math.min(...known);
  if (is > was) return is > least && group === VOTERS ? growthProblems(change, path) : [];
  const got = `${before} -> ${after}`;
  if (is === was || is >= least) return [];
  return shrinkProblems(change, { path, got, group, bytes: is, ...(least !== was && { least }) });
}

function growthProblems({ next, previous, facts: { storageClass } }: Change, path: Path): Problem[] {
  // Volumes of a new class are created with the right size.
  const isSameClass = previous?.spec.storage?.storageClass === next.spec.storage?.storageClass;
  if (storageClass?.expandable !== false || !isSameClass) return [];
  const got = String(withDefaults(next.spec).storage.size);
  return [
    refuse(path, `StorageClass ${storageClass.name} does not allow volume expansion`, {
      got,
      remedy: "Switch to a StorageClass that does.",
    }),
  ];
}

export function validateAutoGrow({ next, facts }: Change): Problem[] {
  const { size, autoGrow } = withDefaults(next.spec).storage;
  if (autoGrow === undefined || autoGrow.enabled === false) return [];
  const path = ["spec", "storage", "autoGrow"];
  if (parseQuantity(autoGrow.max) < parseQuantity(size))
    return [
      refuse([...path, "max"], `is below the volume size of ${size}`, {
        got: autoGrow.max,
        remedy: `Set ${size} or more.`,
      }),
    ];
  if (facts.storageClass?.expandable !== false) return [];
  return [
    advise(
      path,
      `StorageClass ${facts.storageClass.name} does not allow volume expansion, so autoGrow has no effect.`,
    ),
  ];
}

/**
 * A PVC that was deleted while in use disappears with its pod. Stopping would lose all such volumes, and
 * scaling in could leave them as the only copies. The controller replaces them automatically
 * (capabilities/instances/deletedVolumes.ts).
 */
export function validateDeletedVolumes({ next, previous }: Change): Problem[] {
  const deleted = previous === undefined ? [] : deletedVolumesOf(previous);
  if (previous === undefined || deleted.length === 0) return [];
  const of = (path: Path, got: unknown): Problem =>
    refuse(path, `PVCs that were deleted while in use would be lost with their pods: ${deleted.join(", ")}`, {
      got,
      remedy: "Wait until StorageHealthy is True.",
    });
  const [before, after] = [votersOf(previous).length, votersOf(next).length];
  const isStop = next.spec.stopped === true && previous.spec.stopped !== true;
  return [
    ...(isStop ? [of(["spec", "stopped"], true)] : []),
    ...(after < before ? [of(["spec", "instances"], `${before} -> ${after}`)] : []),
  ];
}

/** Removing a class stops a move in progress. It starts no move, because the default class can change. */
export const adviseClassRemoved = (path: Path): Problem =>
  advise(path, "Existing volumes keep their StorageClass. To move them to another class, name it.");

/** Whether the status shows the instance's data volume on this class, so that naming it moves nothing. */
export const hasVolumeOfClass = ({ previous }: Change, instance: string, storageClass: string): boolean =>
  dataVolumesIn(previous?.status).some(
    (one) => one.instance === instance && one.storageClass === storageClass,
  );

/** A move to another class rebuilds each instance from the others, so one instance must be dispensable. */
export function validateStorageClass(change: Change): Problem[] {
  const { next, previous } = change;
  const [before, after] = [previous?.spec.storage?.storageClass, next.spec.storage?.storageClass];
  if (previous === undefined || before === after) return [];
  const path = ["spec", "storage", "storageClass"];
  const got = `${before ?? "default"} -> ${after ?? "default"}`;
  if (after === undefined) return [adviseClassRemoved(path)];
  if (votersOf(next).every(({ name }) => hasVolumeOfClass(change, name, after))) return [];
  if (toleratedLosses(votersOf(next).length) > 0) return [];
  const remedy = "Set spec.instances: 3 first, or create a new cluster.";
  return [
    refuse(path, "requires rebuilding instances, but the cluster cannot tolerate an instance being down", {
      got,
      remedy,
    }),
  ];
}

/** Validates the size and class of each existing pool's volumes. */
export function validatePoolStorage(change: Change): Problem[] {
  const { next, previous } = change;
  if (previous === undefined) return [];
  const [before, after] = [withDefaults(previous.spec), withDefaults(next.spec)];
  return (after.readReplicas ?? []).flatMap(({ name, storage }, i): Problem[] => {
    if (poolOf(before, name) === undefined) return [];
    const at: Path = ["spec", "readReplicas", i, "storage"];
    const [was, is] = [before, after].map((spec) => groupSpec(spec, name).storage.storageClass);
    // An inherited size is validated at spec.storage.size.
    const isOwn = storage?.size !== undefined || poolOf(before, name)?.storage?.size !== undefined;
    return [
      ...(isOwn ? sizeProblems(change, name, [...at, "size"]) : []),
      ...(was === is || is !== undefined ? [] : [adviseClassRemoved([...at, "storageClass"])]),
    ];
  });
}
