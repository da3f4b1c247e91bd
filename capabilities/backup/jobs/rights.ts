/** The RBAC permissions that a reconciler declares if it runs backup or restore pods. */
import type { Right } from "../../../api/kinds/rights";

const APPLY = ["get", "create", "patch"] as const;

/** Permissions for the dependencies of a Job's pod or the archiver. */
export const PROGRAMS: readonly Right[] = [
  {
    apiVersion: "v1",
    kinds: ["ServiceAccount"],
    verbs: APPLY,
    why: "gives each program of backups an account of its own",
  },
  {
    apiVersion: "rbac.authorization.k8s.io/v1",
    kinds: ["Role", "RoleBinding"],
    verbs: APPLY,
    why: "lets each program of backups tell its progress on its own pod",
  },
  {
    apiVersion: "v1",
    kinds: ["Secret"],
    verbs: APPLY,
    why: "lends a program of backups the credentials of a store in another namespace",
  },
];

export const JOBS: readonly Right[] = [
  {
    apiVersion: "batch/v1",
    kinds: ["Job"],
    verbs: ["get", "create", "delete"],
    why: "copies, restores, deletes and counts backups",
  },
  {
    apiVersion: "storage.k8s.io/v1",
    kinds: ["StorageClass"],
    verbs: ["list"],
    why: "finds out whether a backup's own volume goes with its pod",
  },
  ...PROGRAMS,
];

/** For a Job that fills the volume of an instance (fillVolume.ts). */
export const FILLED_VOLUMES: Right = {
  apiVersion: "v1",
  kinds: ["PersistentVolumeClaim"],
  verbs: ["get", "create", "patch", "delete"],
  why: "creates the one that a backup is restored to, and notes there that it is",
};
