/** Rows of docs/admission.md for `spec.storage`. */
export const OF_STORAGE = [
  {
    what: "a smaller volume",
    says: "spec.storage.size: volumes cannot shrink; got 200Gi -> 100Gi. Put it back, or set annotation porpoise.dev/allow: shrink to rebuild the instances.",
  },
  {
    what: "a larger volume, if its StorageClass cannot expand",
    says: "spec.storage.size: StorageClass fast cannot expand; got 300Gi. Name one that can.",
  },
  {
    what: "an automatic expansion limit below the volume size",
    says: "spec.storage.autoGrow.max: below the size 10Gi; got 5Gi. Set 10Gi or more.",
  },
  {
    what: "a setting that needs persistent volumes, with [ephemeral storage](storage.md#ephemeral-storage-emptydir)",
    says: "spec.storage.storageClass: needs volumes, and storage.emptyDir has none; got fast. Remove one of the two.",
  },
  {
    what: "stopping a cluster with ephemeral storage",
    says: "spec.stopped: all data are in the pods (storage.emptyDir) and would be lost; got true. Remove it, or delete the cluster.",
  },
  {
    what: "a size limit for ephemeral storage on the node's disk",
    says: "spec.storage.emptyDir.sizeLimit: Kubernetes would end all instances at about the same time, as each reaches it; got 10Gi. Remove it, or set emptyDir.medium: Memory.",
  },
];
