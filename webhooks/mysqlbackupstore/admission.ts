/** Admission rules for MySQLBackupStore. The schema checks everything that depends on the object alone. */
import type { MySQLBackupStore } from "../../api/kinds/mysqlbackupstore";
import { createAdvice, createPlanEntry, type ValidationProblem } from "../../api/kinds/problem";
import { formatStoreUrl } from "../../api/kinds/storeLocation";
import { needsSpecValidation, type AdmissionHandlers } from "../common/admission";
import { warnGitOpsConflicts } from "../common/fieldManagers";
import { validateNamespaceNames, validateStoreNames } from "../common/names";
import { findNewProblems } from "../common/newProblems";

/** The object only names a location, so deleting it deletes no data. */
export function describeStoreDeletion({ metadata, spec }: MySQLBackupStore): ValidationProblem[] {
  const message = `delete: ${metadata.name}; the data at ${formatStoreUrl(spec)} is kept, but clusters can no longer back up to this store`;
  return [createPlanEntry([], message)];
}

/**
 * The restricted Pod Security level forbids NFS volumes, and the namespaces that will use the store are
 * unknown.
 */
function warnNfsPodSecurity({ spec }: MySQLBackupStore): ValidationProblem[] {
  if (!spec.nfs) return [];
  return [
    createAdvice(
      ["spec", "nfs"],
      "pods cannot mount NFS volumes in namespaces that enforce restricted Pod Security (docs/backup.md).",
    ),
  ];
}

const validateNames = ({ spec }: MySQLBackupStore): ValidationProblem[] => [
  ...validateStoreNames(["spec"], spec),
  ...validateNamespaceNames(["spec", "allowedNamespaces"], spec.allowedNamespaces),
];

export const backupStoreAdmission: AdmissionHandlers = {
  guardsMetadata: false,
  buildDefaults: () => ({}),
  review: async (next, previous) =>
    needsSpecValidation(next, previous)
      ? [
          ...warnGitOpsConflicts(next, previous),
          ...findNewProblems(validateNames, {
            next: next as MySQLBackupStore,
            previous: previous as MySQLBackupStore | undefined,
          }),
          ...warnNfsPodSecurity(next as MySQLBackupStore),
        ]
      : [],
  reviewDeletion: async (object) => describeStoreDeletion(object as MySQLBackupStore),
};
