/** Lists every MySQLCluster rule, in the order in which their messages are shown. */
import { hasChanged } from "../../api/plan/diff";
import { withDefaults, type MySQLCluster } from "../../api/kinds/mysqlcluster";
import type { Problem } from "../../api/kinds/problem";
import { adviseArchive } from "./archive";
import { validateCatalog, validateMaintenance } from "./catalog";
import { validateCollisions } from "./collisions";
import { validateConfig } from "./config";
import { validateContainers } from "./containers";
import { validateFinalBackup } from "./deletion";
import { adviseEmptyDir, validateEmptyDir } from "./emptyDir";
import { adviseClearBackups, adviseEncryption, validateEncryption } from "./encryption";
import { validateGroup } from "./group";
import { adviseLogs, validateLogs } from "./logs";
import { validateMonitoring } from "./monitoring";
import { planChange } from "./plan";
import { adviseGracePeriod, validatePod } from "./pod";
import { validateQuorum } from "./quorum";
import {
  adviseMissing,
  adviseStores,
  validateAdmitted,
  validateSources,
  validateStoresAdmitted,
} from "./references";
import { validateResources } from "./resources";
import { validateFirstDatabase } from "./firstDatabase";
import { planDataSource, validateDataSource } from "./dataSource";
import { planOutside, validateClone, validateOutside } from "./outside";
import { planFirstData, validateFixedRestore, validateRestoreTarget } from "./restoreTarget";
import type { Facts, Rule } from "./rule";
import { validateServices } from "./services";
import {
  validateAutoGrow,
  validateDeletedVolumes,
  validatePoolStorage,
  validateStorageClass,
  validateStorageSize,
} from "./storage";
import { validateExtraStorage } from "./storageExtra";
import { validateOverriddenStorage } from "./storageOverrides";
import { adviseNames, validateTls } from "./tls";
import { adviseAsync, adviseVoters } from "./topology";
import { validateProxy } from "./proxy";
import { withoutTakenBack } from "./takenBack";
import { rejectUnsupportedFields } from "./unsupported";
import { validateVersion } from "./version";
import { validateWritten } from "./written";

const RULES: readonly Rule[] = [
  adviseAsync,
  validateGroup,
  adviseVoters,
  adviseGracePeriod,
  validateCollisions,
  validateQuorum,
  validateDeletedVolumes,
  validateWritten,
  validateVersion,
  validateCatalog,
  validateMaintenance,
  validateResources,
  validateStorageSize,
  validateStorageClass,
  validatePoolStorage,
  validateOverriddenStorage,
  validateAutoGrow,
  validateExtraStorage,
  validateEmptyDir,
  adviseEmptyDir,
  validateConfig,
  validateLogs,
  adviseLogs,
  validateMonitoring,
  adviseEncryption,
  adviseClearBackups,
  validateEncryption,
  validateServices,
  validateProxy,
  validatePod,
  validateContainers,
  validateTls,
  adviseNames,
  validateSources,
  validateAdmitted,
  validateStoresAdmitted,
  adviseMissing,
  adviseStores,
  validateFinalBackup,
  adviseArchive,
  validateRestoreTarget,
  validateFixedRestore,
  planFirstData,
  validateDataSource,
  planDataSource,
  validateOutside,
  validateClone,
  planOutside,
  validateFirstDatabase,
  rejectUnsupportedFields,
];

/**
 * Returns all errors and advice. On creation there is no `previous`, and the rules about changes do not
 * apply. The controller also calls this, in case the webhook was down, with the actual cluster as `previous`.
 */
export function validateCluster(next: MySQLCluster, previous?: MySQLCluster, facts: Facts = {}): Problem[] {
  return RULES.flatMap((rule) => rule({ next, previous, facts }));
}

/**
 * Reviews a creation or update, and adds the plan if there are no errors. An object that is being deleted is
 * never rejected, and neither is an edit that leaves the spec unchanged (a label or the finalizer). Otherwise
 * a rule from a later release could lock an existing object.
 */
export function reviewChange(next: MySQLCluster, previous?: MySQLCluster, facts: Facts = {}): Problem[] {
  if (next.metadata.deletionTimestamp !== undefined) return [];
  const specChanged =
    previous === undefined || hasChanged(withDefaults(previous.spec), withDefaults(next.spec));
  const found = specChanged ? validateCluster(next, previous, facts) : [];
  const always = () => validateCluster(next, undefined, facts);
  const problems = withoutTakenBack(found, { always, ...(previous && { previous }) });
  if (problems.some(({ severity }) => severity === "error")) return problems;
  return [...problems, ...planChange({ next, previous, facts })];
}
