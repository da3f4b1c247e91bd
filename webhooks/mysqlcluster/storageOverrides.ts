/** Validates per-instance storage settings (`spec.overrides[].storage`). */
import { listInstanceOrdinals, applyClusterDefaults } from "../../api/kinds/mysqlcluster";
import { INSTANCES_GROUP, listDeclaredVoters } from "../../api/kinds/members";
import { resourceNames } from "../../api/kinds/names";
import { rejectField, type FieldPath, type ValidationProblem } from "../../api/kinds/problem";
import { parseQuantity } from "../../api/kinds/quantity";
import { resolveGroupSpec } from "../../api/plan/groups";
import { listDataVolumeStatuses } from "../../api/plan/volumeChanges";
import { countToleratedFailures } from "../../api/plan/quorum";
import type { ClusterAdmissionChange } from "./rule";
import { warnStorageClassRemoved, hasNoVolume, needsNoMove } from "./storage";
import { validateVolumeShrink } from "./storageShrink";

export function validateStorageOverrides(change: ClusterAdmissionChange): ValidationProblem[] {
  const spec = applyClusterDefaults(change.next.spec);
  const clusterSize = String(spec.storage.size);
  const small = (spec.overrides ?? []).flatMap(({ storage }, i): ValidationProblem[] => {
    if (storage?.size === undefined || parseQuantity(storage.size) >= parseQuantity(clusterSize)) return [];
    const path: FieldPath = ["spec", "overrides", i, "storage", "size"];
    const remedy = `Set ${clusterSize} or more.`;
    return [
      rejectField(path, "must not be below spec.storage.size, because every instance holds all the data", {
        got: String(storage.size),
        remedy,
      }),
    ];
  });
  return small.length > 0 ? small : validateOverrideChanges(change);
}

/** Checks each remaining instance that has, or had, a storage override. */
function validateOverrideChanges(change: ClusterAdmissionChange): ValidationProblem[] {
  const { next, previous } = change;
  if (previous === undefined) return [];
  const [before, after] = [applyClusterDefaults(previous.spec), applyClusterDefaults(next.spec)];
  const own = new Set(
    [before, after].flatMap(({ overrides = [] }) =>
      overrides.flatMap(({ ordinals, storage }) => (storage === undefined ? [] : ordinals)),
    ),
  );
  const remaining = listInstanceOrdinals(after).filter(
    (one) => own.has(one) && listInstanceOrdinals(before).includes(one),
  );
  const found = remaining.flatMap((ordinal) => validateInstanceChange(change, ordinal));
  const error = found.find(({ severity }) => severity === "error");
  return error ? [error] : found.slice(0, 1);
}

function validateInstanceChange(change: ClusterAdmissionChange, ordinal: number): ValidationProblem[] {
  const { next, previous } = change;
  const path: FieldPath = ["spec", "overrides"];
  const [oldValue, newValue] = [previous ?? next, next].map(
    ({ spec }) => resolveGroupSpec(applyClusterDefaults(spec), INSTANCES_GROUP, ordinal).storage,
  ) as [Storage, Storage];
  const name = resourceNames.instance(next.metadata.name, ordinal);
  if (hasNoVolume(change, name)) return [];
  const capacity = listDataVolumeStatuses(previous?.status).find(({ instance }) => instance === name)?.has;
  const requestedBytes = parseQuantity(newValue.size);
  const changeText = `${name} ${oldValue.size} -> ${newValue.size}`;
  if (
    requestedBytes < parseQuantity(oldValue.size) &&
    requestedBytes < parseQuantity(capacity ?? oldValue.size)
  )
    return validateVolumeShrink(change, { path, changeText, group: INSTANCES_GROUP, requestedBytes });
  if (oldValue.storageClass === newValue.storageClass) return [];
  const moves = `${name} ${oldValue.storageClass ?? "default"} -> ${newValue.storageClass ?? "default"}`;
  if (newValue.storageClass === undefined) return [warnStorageClassRemoved(path)];
  if (needsNoMove(change, name, newValue.storageClass)) return [];
  if (countToleratedFailures(listDeclaredVoters(next).length) > 0) return [];
  const remedy = "Set spec.instances: 3 first, or create a new cluster.";
  return [
    rejectField(
      path,
      "requires rebuilding instances, but the cluster cannot tolerate an instance being down",
      { got: moves, remedy },
    ),
  ];
}

type Storage = ReturnType<typeof applyClusterDefaults>["storage"];
