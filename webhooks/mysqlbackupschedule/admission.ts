/** Admission rules for MySQLBackupSchedule. */
import type { MySQLBackupSchedule } from "../../api/kinds/mysqlbackupschedule";
import { plan, type Problem } from "../../api/kinds/problem";
import { admissionOf, type Change, type Rule } from "../common/admission";
import { adviseScratch, readBackupFacts, type BackupFacts } from "../common/backupFields";
import {
  admittedOnly,
  adviseCluster,
  adviseStore,
  validateAdmitted,
  type ClusterFacts,
} from "../common/cluster";
import { validateTimes } from "./times";

/** Messages are shown in this order. */
export const RULES: readonly Rule<MySQLBackupSchedule, BackupFacts>[] = [
  validateAdmitted,
  validateTimes,
  adviseCluster,
  adviseScheduleStore,
  adviseScratch,
];

function adviseScheduleStore({ next, facts }: Change<MySQLBackupSchedule, ClusterFacts>): Problem[] {
  const store = { path: ["spec", "template", "store"], name: next.spec.template?.store };
  return adviseStore(next, store, facts.cluster);
}

export function planDeletion({ metadata }: MySQLBackupSchedule): Problem[] {
  return [plan([], `delete: ${metadata.name}; the backups that it created are kept`)];
}

export const admission = admissionOf(
  admittedOnly<MySQLBackupSchedule, BackupFacts>({
    hasFinalizer: false,
    isAct: false,
    rules: RULES,
    readFacts: readBackupFacts,
    deletion: async (schedule) => planDeletion(schedule),
  }),
);
