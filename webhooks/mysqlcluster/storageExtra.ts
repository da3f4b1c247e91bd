/** Rules and plan for extra volumes (`spec.storage.extra`). */
import { listExtraVolumes, type ExtraVolume } from "../../api/plan/extraVolumes";
import { applyClusterDefaults } from "../../api/kinds/mysqlcluster";
import {
  createAdvice,
  createPlanEntry,
  rejectField,
  type FieldPath,
  type ValidationProblem,
} from "../../api/kinds/problem";
import { resourceNames } from "../../api/kinds/names";
import { parseQuantity } from "../../api/kinds/quantity";
import type { SpecChange } from "../../api/plan/state";
import { rejectReservedMountPaths } from "./mounts";
import { RESERVED_IN_MEMBER_PODS, rejectReservedValue } from "./reservedPodNames";
import type { ClusterAdmissionChange } from "./rule";
import { listPodSettingsBlocks } from "./podSettings";

const PATH: FieldPath = ["spec", "storage", "extra"];

export function validateExtraStorage({ next, previous }: ClusterAdmissionChange): ValidationProblem[] {
  const extra = next.spec.storage?.extra ?? [];
  return [
    ...extra.flatMap((one, i) => [
      ...(RESERVED_IN_MEMBER_PODS.volumes.includes(one.name)
        ? [rejectReservedValue([...PATH, i, "name"], one.name)]
        : []),
      ...validateVolumeChange(one, previous, [...PATH, i]),
    ]),
    ...rejectReservedMountPaths(extra, PATH),
    ...rejectDuplicates(next, extra),
  ];
}

/** A bound extra volume cannot shrink or change class, because its contents are never copied. */
function validateVolumeChange(
  one: ExtraVolume,
  previous: ClusterAdmissionChange["previous"],
  at: FieldPath,
): ValidationProblem[] {
  const { spec, status } = previous ?? {};
  const before = spec?.storage?.extra?.find(({ name }) => name === one.name);
  const bound = status?.volumes?.filter(
    ({ name, instance }) => name === resourceNames.extraVolume(instance, one.name),
  );
  if (before === undefined || bound?.length === 0) return [];
  const remedy = "Revert the change, or add a volume with a different name.";
  // An expansion that has not succeeded everywhere can be reverted.
  const isSmaller = [before.size, ...(bound ?? []).map(({ has }) => has)].every(
    (size) => parseQuantity(one.size) < parseQuantity(size),
  );
  const [oldValue, newValue] = [before, one].map(({ storageClass = "default" }) => storageClass);
  return [
    ...(isSmaller
      ? [rejectField([...at, "size"], "cannot shrink", { got: `${before.size} -> ${one.size}`, remedy })]
      : []),
    ...(oldValue === newValue
      ? []
      : [
          rejectField([...at, "storageClass"], "cannot be changed", {
            got: `${oldValue} -> ${newValue}`,
            remedy,
          }),
        ]),
  ];
}

/** Kubernetes rejects a pod with duplicate volume names or mount paths. */
function rejectDuplicates(
  { spec }: ClusterAdmissionChange["next"],
  extra: readonly ExtraVolume[],
): ValidationProblem[] {
  const pods = listPodSettingsBlocks(spec).filter(({ isJob }) => !isJob);
  const names = new Set(
    pods.flatMap(({ effectiveSettings }) => (effectiveSettings.volumes ?? []).map(({ name }) => name)),
  );
  const mounts = pods.flatMap(({ effectiveSettings }) =>
    (effectiveSettings.volumeMounts ?? []).map(({ mountPath }) => mountPath),
  );
  const remedy = "Choose a different value.";
  return extra.flatMap(({ name, mountPath }, i) => {
    const others = [...mounts, ...extra.slice(0, i).map((one) => one.mountPath)];
    return [
      ...(names.has(name)
        ? [rejectField([...PATH, i, "name"], "is already used in pod.volumes", { got: name, remedy })]
        : []),
      ...(others.includes(mountPath)
        ? [rejectField([...PATH, i, "mountPath"], "is used by another mount", { got: mountPath, remedy })]
        : []),
    ];
  });
}

/** Describes added and removed volumes. Other lines of the plan cover mounts and expansion. */
export function describeExtraVolumeChanges(
  { before, after }: SpecChange,
  namespace: string,
): ValidationProblem[] {
  const [oldValue, newValue] = [before, after].map((spec) =>
    listExtraVolumes(applyClusterDefaults(spec).storage),
  );
  const reconfigured = (newValue ?? []).filter(({ name, storageClass }) =>
    oldValue?.some((one) => one.name === name && one.storageClass !== storageClass),
  );
  const subtractVolumes = (some: typeof oldValue = [], others: typeof oldValue = []) =>
    some.filter(({ name }) => !others.some((one) => one.name === name));
  return [
    ...subtractVolumes(newValue, oldValue).map(({ name, size }) =>
      createPlanEntry(PATH, `add: volume ${name} of ${size} for each instance`),
    ),
    ...reconfigured.map(({ name }) =>
      createPlanEntry(PATH, `irreversible: volume ${name} keeps its StorageClass once it is bound`),
    ),
    ...subtractVolumes(oldValue, newValue).map(({ name }) =>
      createAdvice(
        PATH,
        `volume ${name} is unmounted, but its PVCs are kept. To remove them: kubectl delete pvc -n ${namespace} ${name}-<instance>-0`,
      ),
    ),
  ];
}
