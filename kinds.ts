/**
 * Registers Porpoise's kinds with Pepr. Pepr has one global registry keyed by class name and throws on a
 * duplicate, so registration happens only here. The classes are only keys for `When(...)`; the object types
 * are in api/.
 */
import { RegisterKind, a } from "pepr";

export class MySQLClusterKind extends a.GenericKind {}
export class MySQLUserKind extends a.GenericKind {}
export class MySQLDatabaseKind extends a.GenericKind {}
export class MySQLBackupKind extends a.GenericKind {}
export class MySQLBackupScheduleKind extends a.GenericKind {}
export class MySQLBackupStoreKind extends a.GenericKind {}
export class MySQLReadPoolKind extends a.GenericKind {}
export class MySQLRestoreKind extends a.GenericKind {}
export class MySQLOperationKind extends a.GenericKind {}

export const PEPR_KIND_CLASSES = {
  MySQLCluster: MySQLClusterKind,
  MySQLUser: MySQLUserKind,
  MySQLDatabase: MySQLDatabaseKind,
  MySQLBackup: MySQLBackupKind,
  MySQLBackupSchedule: MySQLBackupScheduleKind,
  MySQLBackupStore: MySQLBackupStoreKind,
  MySQLReadPool: MySQLReadPoolKind,
  MySQLRestore: MySQLRestoreKind,
  MySQLOperation: MySQLOperationKind,
} as const;

export type PorpoiseKindName = keyof typeof PEPR_KIND_CLASSES;

for (const [kind, model] of Object.entries(PEPR_KIND_CLASSES)) {
  RegisterKind(model, { group: "porpoise.dev", version: "v1", kind, plural: `${kind.toLowerCase()}s` });
}
