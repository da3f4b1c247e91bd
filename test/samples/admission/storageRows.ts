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
    what: "volumes that are to grow by themselves, to less than their size",
    says: "spec.storage.autoGrow.max: below the size 10Gi; got 5Gi. Set 10Gi or more.",
  },
  {
    what: "what needs volumes, where the [data are in the pods](storage.md#ephemeral-storage-emptydir)",
    says: "spec.storage.storageClass: needs volumes, and storage.emptyDir has none; got fast. Remove one of the two.",
  },
  {
    what: "to stop such a cluster",
    says: "spec.stopped: all data are in the pods (storage.emptyDir) and would be lost; got true. Remove it, or delete the cluster.",
  },
  {
    what: "a limit for such data on the nodes' disks",
    says: "spec.storage.emptyDir.sizeLimit: Kubernetes would end all instances at about the same time, as each reaches it; got 10Gi. Remove it, or set emptyDir.medium: Memory.",
  },
];
