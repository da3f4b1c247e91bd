/**
 * Selects the StorageClass of a backup's scratch volume. The volume is deleted with its pod, but with reclaim
 * policy Retain every backup would leave behind a disk with all the data.
 */

/** The fields of a Kubernetes StorageClass that the selection reads. */
export interface StorageClass {
  readonly metadata: { readonly name: string; readonly annotations?: Readonly<Record<string, string>> };
  readonly provisioner?: string;
  readonly parameters?: Readonly<Record<string, string>>;
  readonly mountOptions?: readonly string[];
  readonly allowedTopologies?: readonly object[];
  readonly reclaimPolicy?: string;
}

export interface ScratchClassPreferences {
  /** The value of spec.backup.scratch.storageClass, which is used regardless of its reclaim policy. */
  readonly named?: string;
  /** The class of the data volumes. Absent for the default StorageClass. */
  readonly data?: string;
}

export interface ScratchClassSelection {
  /** Absent for the default StorageClass. */
  readonly name?: string;
  /** The name of the selected class, if it retains volumes. */
  readonly retains?: string;
}

const DEFAULT_CLASS_ANNOTATION = "storageclass.kubernetes.io/is-default-class";

export function selectScratchStorageClass(
  { named, data }: ScratchClassPreferences,
  classes: readonly StorageClass[],
): ScratchClassSelection {
  const wanted = named ?? data;
  const selection = wanted === undefined ? {} : { name: wanted };
  const found = classes.find(({ metadata: { name, annotations } }) =>
    wanted === undefined ? annotations?.[DEFAULT_CLASS_ANNOTATION] === "true" : name === wanted,
  );
  if (found?.reclaimPolicy !== "Retain") return selection;
  const other = classes.find(
    (one) => one.reclaimPolicy !== "Retain" && buildProvisioningKey(one) === buildProvisioningKey(found),
  );
  if (named === undefined && other) return { name: other.metadata.name };
  return { ...selection, retains: found.metadata.name };
}

/** Classes with the same key provision identical disks. */
function buildProvisioningKey({
  provisioner,
  parameters = {},
  mountOptions = [],
  allowedTopologies = [],
}: StorageClass): string {
  const sorted = Object.entries(parameters).sort(([a], [b]) => (a < b ? -1 : 1));
  return JSON.stringify([provisioner, sorted, mountOptions, allowedTopologies]);
}
