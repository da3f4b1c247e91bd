/** Rows of docs/admission.md for `spec.storage`. */
import { clusterFixture, NON_EXPANDABLE_STORAGE_CLASS, type AdmissionDocRow } from "./fixtures";

export const STORAGE_REJECTION_ROWS: readonly AdmissionDocRow[] = [
  {
    description: "a smaller volume",
    existing: [clusterFixture({ storage: { size: "200Gi" } })],
    patch: { spec: { storage: { size: "100Gi" } } },
    expectedMessage:
      "spec.storage.size: volumes cannot shrink; got 200Gi -> 100Gi. Revert the change, or set annotation porpoise.dev/allow: shrink to rebuild the instances.",
    waiver: "shrink",
  },
  {
    description: "a larger volume, if its StorageClass cannot expand",
    existing: [
      clusterFixture({ storage: { size: "200Gi", storageClass: "fast" } }),
      NON_EXPANDABLE_STORAGE_CLASS,
    ],
    patch: { spec: { storage: { size: "300Gi" } } },
    expectedMessage:
      "spec.storage.size: StorageClass fast does not allow volume expansion; got 300Gi. Switch to a StorageClass that does.",
  },
  {
    description: "an automatic expansion limit below the volume size",
    create: clusterFixture({ storage: { autoGrow: { max: "5Gi" } } }),
    expectedMessage:
      "spec.storage.autoGrow.max: is below the volume size of 10Gi; got 5Gi. Set 10Gi or more.",
  },
  {
    description:
      "a setting that needs persistent volumes, with [ephemeral storage](storage.md#ephemeral-storage-emptydir)",
    create: clusterFixture({ storage: { emptyDir: {}, storageClass: "fast" } }),
    expectedMessage:
      "spec.storage.storageClass: requires persistent volumes and cannot be combined with storage.emptyDir; got fast. Remove one of the two.",
  },
  {
    description: "stopping a cluster with ephemeral storage",
    existing: [clusterFixture({ storage: { emptyDir: {} } })],
    patch: { spec: { stopped: true } },
    expectedMessage:
      "spec.stopped: stopping a cluster that uses storage.emptyDir would lose all data; got true. Remove it, or delete the cluster.",
  },
  {
    description: "a size limit for ephemeral storage on the node's disk",
    create: clusterFixture({ storage: { emptyDir: { sizeLimit: "10Gi" } } }),
    expectedMessage:
      "spec.storage.emptyDir.sizeLimit: Kubernetes would evict all instances at about the same time when they reach this limit; got 10Gi. Remove it, or set emptyDir.medium: Memory.",
  },
];
