/** The RBAC permissions that a reconciler declares if it runs backup or restore pods. */
import type { RbacPermission } from "../../../api/kinds/permissions";

const APPLY = ["get", "create", "patch"] as const;

/** Permissions for the dependencies of a Job's pod or the archiver. */
export const BACKUP_POD_PERMISSIONS: readonly RbacPermission[] = [
  {
    apiVersion: "v1",
    kinds: ["ServiceAccount"],
    verbs: APPLY,
    reason: "gives each backup, restore and archiver pod its own ServiceAccount",
  },
  {
    apiVersion: "rbac.authorization.k8s.io/v1",
    kinds: ["Role", "RoleBinding"],
    verbs: APPLY,
    reason: "allows each backup, restore and archiver pod to report progress in its own annotations",
  },
  {
    apiVersion: "v1",
    kinds: ["Secret"],
    verbs: APPLY,
    reason: "copies the credentials of a backup store in another namespace for the pods that use it",
  },
];

export const BACKUP_JOB_PERMISSIONS: readonly RbacPermission[] = [
  {
    apiVersion: "batch/v1",
    kinds: ["Job"],
    verbs: ["get", "create", "delete"],
    reason: "takes, restores, deletes and counts backups",
  },
  {
    apiVersion: "batch/v1",
    kinds: ["Job"],
    verbs: ["patch"],
    reason: "extends the deadline of a backup or restore that is making progress",
  },
  {
    apiVersion: "storage.k8s.io/v1",
    kinds: ["StorageClass"],
    verbs: ["list"],
    reason: "checks whether a backup's scratch volume is deleted with its pod",
  },
  ...BACKUP_POD_PERMISSIONS,
];

/** For a Job that fills the volume of an instance (fillVolume.ts). */
export const VOLUME_FILL_PERMISSION: RbacPermission = {
  apiVersion: "v1",
  kinds: ["PersistentVolumeClaim"],
  verbs: ["get", "create", "patch", "delete"],
  reason: "creates the volume that a backup is restored to and marks it as restored",
};
