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
  readonly requestedClass?: string;
  /** The class of the data volumes. Absent for the default StorageClass. */
  readonly dataClass?: string;
}

export interface ScratchClassSelection {
  /** Absent for the default StorageClass. */
  readonly name?: string;
  /** The name of the selected class, if it retains volumes. */
  readonly retainingClass?: string;
}

const DEFAULT_CLASS_ANNOTATION = "storageclass.kubernetes.io/is-default-class";

export function selectScratchStorageClass(
  { requestedClass, dataClass }: ScratchClassPreferences,
  classes: readonly StorageClass[],
): ScratchClassSelection {
  const preferred = requestedClass ?? dataClass;
  const selection = preferred === undefined ? {} : { name: preferred };
  const found = classes.find(({ metadata: { name, annotations } }) =>
    preferred === undefined ? annotations?.[DEFAULT_CLASS_ANNOTATION] === "true" : name === preferred,
  );
  if (found?.reclaimPolicy !== "Retain") return selection;
  const other = classes.find(
    (one) => one.reclaimPolicy !== "Retain" && buildProvisioningKey(one) === buildProvisioningKey(found),
  );
  if (requestedClass === undefined && other) return { name: other.metadata.name };
  return { ...selection, retainingClass: found.metadata.name };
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
