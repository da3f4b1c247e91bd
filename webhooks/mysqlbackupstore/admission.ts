/** Admission rules for MySQLBackupStore. The schema checks everything that depends on the object alone. */
import type { MySQLBackupStore } from "../../api/kinds/mysqlbackupstore";
import { advise, plan, type Problem } from "../../api/kinds/problem";
import { locationOf } from "../../api/kinds/storePlace";
import { isJudged, type Admission } from "../common/admission";
import { adviseManagers } from "../common/managers";

/** The object only names a location, so deleting it deletes no data. */
export function planDeletion({ metadata, spec }: MySQLBackupStore): Problem[] {
  const message = `delete: ${metadata.name}; the data at ${locationOf(spec)} is kept, but clusters can no longer back up to this store`;
  return [plan([], message)];
}

/**
 * The restricted Pod Security level forbids NFS volumes, and the namespaces that will use the store are
 * unknown.
 */
function adviseNfs({ spec }: MySQLBackupStore): Problem[] {
  if (!spec.nfs) return [];
  return [
    advise(
      ["spec", "nfs"],
      "pods cannot mount NFS volumes in namespaces that enforce restricted Pod Security (docs/backup.md).",
    ),
  ];
}

export const admission: Admission = {
  guardsMetadata: false,
  defaults: () => ({}),
  review: async (next, previous) =>
    isJudged(next, previous)
      ? [...adviseManagers(next, previous), ...adviseNfs(next as MySQLBackupStore)]
      : [],
  reviewDeletion: async (object) => planDeletion(object as MySQLBackupStore),
};
