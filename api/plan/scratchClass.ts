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

export interface Asked {
  /** The value of spec.backup.scratch.storageClass, which is used regardless of its reclaim policy. */
  readonly named?: string;
  /** The class of the data volumes. Absent for the default StorageClass. */
  readonly data?: string;
}

export interface ScratchClass {
  /** Absent for the default StorageClass. */
  readonly name?: string;
  /** The name of the selected class, if it retains volumes. */
  readonly retains?: string;
}

const IS_DEFAULT = "storageclass.kubernetes.io/is-default-class";

export function scratchClass({ named, data }: Asked, classes: readonly StorageClass[]): ScratchClass {
  const wanted = named ?? data;
  const as = wanted === undefined ? {} : { name: wanted };
  const found = classes.find(({ metadata: { name, annotations } }) =>
    wanted === undefined ? annotations?.[IS_DEFAULT] === "true" : name === wanted,
  );
  if (found?.reclaimPolicy !== "Retain") return as;
  const other = classes.find((one) => one.reclaimPolicy !== "Retain" && disksOf(one) === disksOf(found));
  if (named === undefined && other) return { name: other.metadata.name };
  return { ...as, retains: found.metadata.name };
}

/** Classes with the same key provision identical disks. */
function disksOf({
  provisioner,
  parameters = {},
  mountOptions = [],
  allowedTopologies = [],
}: StorageClass): string {
  const sorted = Object.entries(parameters).sort(([a], [b]) => (a < b ? -1 : 1));
  return JSON.stringify([provisioner, sorted, mountOptions, allowedTopologies]);
}
