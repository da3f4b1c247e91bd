/** Validates volume changes. Volumes can grow in place, but shrinking or changing class replaces them. */
import { resolveGroupSpec, findReadPool } from "../../api/plan/groups";
import { listDataVolumeStatuses, listGroupVolumeSizes } from "../../api/plan/volumeChanges";
import {
  listDeletedVoterVolumes,
  INSTANCES_GROUP,
  listDeclaredVoters,
  type DeclaredMember,
  type PodTemplateGroup,
} from "../../api/kinds/members";
import { applyClusterDefaults } from "../../api/kinds/mysqlcluster";
import { createAdvice, rejectField, type FieldPath, type ValidationProblem } from "../../api/kinds/problem";
import { parseQuantity } from "../../api/kinds/quantity";
import { countToleratedFailures } from "../../api/plan/quorum";
import type { ClusterAdmissionChange } from "./rule";
import { validateVolumeShrink } from "./storageShrink";

const PATH = ["spec", "storage", "size"];
/** Validates the size of the instances' volumes. The StorageClass matters only if a volume has to grow. */
export const validateStorageSize = (change: ClusterAdmissionChange): ValidationProblem[] =>
  validateGroupSize(change, INSTANCES_GROUP, PATH);

/**
 * Compares the new size with the actual volumes instead of the previous spec. A failed expansion can
 * therefore be reverted, and a manually expanded volume does not have to grow.
 */
function validateGroupSize(
  change: ClusterAdmissionChange,
  group: PodTemplateGroup,
  path: FieldPath,
): ValidationProblem[] {
  const { next, previous } = change;
  if (previous === undefined) return [];
  const getSize = ({ spec }: typeof next) => resolveGroupSpec(applyClusterDefaults(spec), group).storage.size;
  const [before, after] = [getSize(previous), getSize(next)];
  const [oldValue, newValue] = [parseQuantity(before), parseQuantity(after)];
  const known = listGroupVolumeSizes(previous, group);
  // Claims that are not bound yet are recreated with the new size.
  if (known.length === 0 && previous.status?.volumes !== undefined) return [];
  const minActualBytes = known.length === 0 ? oldValue : Math.min(...known);
  if (newValue > oldValue)
    return newValue > minActualBytes && group === INSTANCES_GROUP ? requireExpandableClass(change, path) : [];
  const changeText = `${before} -> ${after}`;
  if (newValue === oldValue || newValue >= minActualBytes) return [];
  return validateVolumeShrink(change, {
    path,
    changeText,
    group,
    requestedBytes: newValue,
    ...(minActualBytes !== oldValue && { minActualBytes }),
  });
}

function requireExpandableClass(
  { next, previous, facts: { storageClass } }: ClusterAdmissionChange,
  path: FieldPath,
): ValidationProblem[] {
  // Volumes of a new class are created with the right size.
  const isSameClass = previous?.spec.storage?.storageClass === next.spec.storage?.storageClass;
  if (storageClass?.expandable !== false || !isSameClass) return [];
  const got = String(applyClusterDefaults(next.spec).storage.size);
  return [
    rejectField(path, `StorageClass ${storageClass.name} does not allow volume expansion`, {
      got,
      remedy: "Switch to a StorageClass that does.",
    }),
  ];
}

export function validateVolumeAutoGrow({ next, facts }: ClusterAdmissionChange): ValidationProblem[] {
  const { size, autoGrow } = applyClusterDefaults(next.spec).storage;
  if (autoGrow === undefined || autoGrow.enabled === false) return [];
  const path = ["spec", "storage", "autoGrow"];
  if (parseQuantity(autoGrow.max) < parseQuantity(size))
    return [
      rejectField([...path, "max"], `is below the volume size of ${size}`, {
        got: autoGrow.max,
        remedy: `Set ${size} or more.`,
      }),
    ];
  if (facts.storageClass?.expandable !== false) return [];
  return [
    createAdvice(
      path,
      `StorageClass ${facts.storageClass.name} does not allow volume expansion, so autoGrow has no effect.`,
    ),
  ];
}

/**
 * A PVC that was deleted while in use disappears with its pod. Stopping would lose all such volumes, and
 * scaling in could leave them as the only copies. The controller replaces them automatically
 * (capabilities/scaling/instances/deletedVolumes.ts).
 */
export function validateDeletedVolumes({ next, previous }: ClusterAdmissionChange): ValidationProblem[] {
  const deleted = previous === undefined ? [] : listDeletedVoterVolumes(previous);
  if (previous === undefined || deleted.length === 0) return [];
  const rejectChange = (path: FieldPath, got: unknown): ValidationProblem =>
    rejectField(
      path,
      `PVCs that were deleted while in use would be lost with their pods: ${deleted.join(", ")}`,
      { got, remedy: "Wait until StorageHealthy is True." },
    );
  const [before, after] = [listDeclaredVoters(previous).length, listDeclaredVoters(next).length];
  const isStop = next.spec.stopped === true && previous.spec.stopped !== true;
  return [
    ...(isStop ? [rejectChange(["spec", "stopped"], true)] : []),
    ...(after < before ? [rejectChange(["spec", "instances"], `${before} -> ${after}`)] : []),
  ];
}

/** Removing a class stops a move in progress. It starts no move, because the default class can change. */
export const warnStorageClassRemoved = (path: FieldPath): ValidationProblem =>
  createAdvice(path, "Existing volumes keep their StorageClass. To move them to another class, name it.");

/** Whether the status, which lists only bound claims, shows that the instance has no data volume yet. */
export const hasNoVolume = ({ previous }: ClusterAdmissionChange, instance: string): boolean =>
  previous?.status?.volumes !== undefined &&
  !listDataVolumeStatuses(previous.status).some((one) => one.instance === instance);

/** Whether naming this class leaves the instance's data where it is. */
export const needsNoMove = (
  change: ClusterAdmissionChange,
  instance: string,
  storageClass: string,
): boolean =>
  hasNoVolume(change, instance) ||
  listDataVolumeStatuses(change.previous?.status).some(
    (one) => one.instance === instance && one.storageClass === storageClass,
  );

/** Returns the override that gives a voter its own StorageClass, if there is one. */
function findClassOverride(
  { spec: { overrides = [] } }: ClusterAdmissionChange["next"],
  { group, ordinal }: DeclaredMember,
) {
  const index = overrides.findIndex(
    ({ ordinals }) => group === INSTANCES_GROUP && ordinals.includes(ordinal),
  );
  const wanted = overrides[index]?.storage?.storageClass;
  return wanted === undefined ? undefined : { field: `spec.overrides[${index}].storage`, wanted };
}

/** An unfinished move could never finish without a dispensable instance. */
function rejectScaleInDuringMove({ next, previous = next }: ClusterAdmissionChange): ValidationProblem[] {
  const [before, after] = [listDeclaredVoters(previous), listDeclaredVoters(next)];
  if (countToleratedFailures(before.length) === 0 || countToleratedFailures(after.length) > 0) return [];
  const inherited = { field: "spec.storage", wanted: next.spec.storage?.storageClass };
  const [unmoved] = after.flatMap((voter) => {
    const { field, wanted } = findClassOverride(next, voter) ?? inherited;
    return listDataVolumeStatuses(previous.status)
      .filter(
        ({ instance, storageClass = wanted }) =>
          instance === voter.name && wanted !== undefined && storageClass !== wanted,
      )
      .map((volume) => ({ ...volume, field, wanted }));
  });
  if (!unmoved) return [];
  return [
    rejectField(
      ["spec", "instances"],
      `${unmoved.instance} has not moved to StorageClass ${unmoved.wanted} yet`,
      {
        got: `${before.length} -> ${after.length} voters`,
        remedy: `Wait for the move, or set ${unmoved.field}.storageClass: ${unmoved.storageClass}.`,
      },
    ),
  ];
}

/** A move to another class rebuilds each instance from the others, so one instance must be dispensable. */
export function validateStorageClass(change: ClusterAdmissionChange): ValidationProblem[] {
  const { next, previous } = change;
  const [before, after] = [previous?.spec.storage?.storageClass, next.spec.storage?.storageClass];
  if (previous === undefined) return [];
  if (before === after) return rejectScaleInDuringMove(change);
  const path = ["spec", "storage", "storageClass"];
  const got = `${before ?? "default"} -> ${after ?? "default"}`;
  if (after === undefined) return [warnStorageClassRemoved(path)];
  const instances = [...listDeclaredVoters(previous), ...listDeclaredVoters(next)];
  const inheriting = instances.filter((voter) => !findClassOverride(next, voter));
  if (inheriting.every(({ name }) => needsNoMove(change, name, after)))
    return rejectScaleInDuringMove(change);
  if (countToleratedFailures(listDeclaredVoters(next).length) > 0) return [];
  const remedy = "Set spec.instances: 3 first, or create a new cluster.";
  return [
    rejectField(
      path,
      "requires rebuilding instances, but the cluster cannot tolerate an instance being down",
      { got, remedy },
    ),
  ];
}

export function validatePoolStorage(change: ClusterAdmissionChange): ValidationProblem[] {
  const { next, previous } = change;
  if (previous === undefined) return [];
  const [before, after] = [applyClusterDefaults(previous.spec), applyClusterDefaults(next.spec)];
  return (after.readReplicas ?? []).flatMap(({ name, storage }, i): ValidationProblem[] => {
    if (findReadPool(before, name) === undefined) return [];
    const at: FieldPath = ["spec", "readReplicas", i, "storage"];
    const [oldValue, newValue] = [before, after].map(
      (spec) => resolveGroupSpec(spec, name).storage.storageClass,
    );
    // An inherited size is validated at spec.storage.size.
    const isOwn = storage?.size !== undefined || findReadPool(before, name)?.storage?.size !== undefined;
    return [
      ...(isOwn ? validateGroupSize(change, name, [...at, "size"]) : []),
      ...(oldValue === newValue || newValue !== undefined
        ? []
        : [warnStorageClassRemoved([...at, "storageClass"])]),
    ];
  });
}
