/** Rows of docs/admission.md for `spec.storage`. */
export const STORAGE_REJECTION_ROWS = [
  {
    description: "a smaller volume",
    expectedMessage:
      "spec.storage.size: volumes cannot shrink; got 200Gi -> 100Gi. Revert the change, or set annotation porpoise.dev/allow: shrink to rebuild the instances.",
    waiver: "shrink",
  },
  {
    description: "a larger volume, if its StorageClass cannot expand",
    expectedMessage:
      "spec.storage.size: StorageClass fast does not allow volume expansion; got 300Gi. Switch to a StorageClass that does.",
  },
  {
    description: "an automatic expansion limit below the volume size",
    expectedMessage:
      "spec.storage.autoGrow.max: is below the volume size of 10Gi; got 5Gi. Set 10Gi or more.",
  },
  {
    description:
      "a setting that needs persistent volumes, with [ephemeral storage](storage.md#ephemeral-storage-emptydir)",
    expectedMessage:
      "spec.storage.storageClass: requires persistent volumes and cannot be combined with storage.emptyDir; got fast. Remove one of the two.",
  },
  {
    description: "stopping a cluster with ephemeral storage",
    expectedMessage:
      "spec.stopped: stopping a cluster that uses storage.emptyDir would lose all data; got true. Remove it, or delete the cluster.",
  },
  {
    description: "a size limit for ephemeral storage on the node's disk",
    expectedMessage:
      "spec.storage.emptyDir.sizeLimit: Kubernetes would evict all instances at about the same time when they reach this limit; got 10Gi. Remove it, or set emptyDir.medium: Memory.",
  },
] as const;
