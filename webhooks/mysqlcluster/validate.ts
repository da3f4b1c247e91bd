/** Lists every MySQLCluster rule, in the order in which their messages are shown. */
import { hasSpecValueChanged } from "../../api/plan/diff";
import { applyClusterDefaults, type MySQLCluster } from "../../api/kinds/mysqlcluster";
import type { ValidationProblem } from "../../api/kinds/problem";
import { findNewProblems } from "../common/newProblems";
import { validateAddresses } from "./addresses";
import { reviewArchiveChange, validateArchiveRetention } from "./archive";
import { validateBinlogService } from "./binlogService";
import { validateImageCatalog, validateMaintenanceWindows } from "./catalog";
import { validateServiceNameCollisions } from "./collisions";
import { validateMysqlConfig } from "./config";
import { validateContainersAndVolumes } from "./containers";
import { validateFinalBackup } from "./deletion";
import { warnEphemeralStorage, validateEmptyDir } from "./emptyDir";
import {
  rejectEncryptedSource,
  rejectPlainBinlogs,
  rejectPlainFileOptions,
  rejectPlainStore,
  warnEncryptionKeyLoss,
  validateEncryptionOptions,
} from "./encryption";
import { validateGroupReplication } from "./groupReplication";
import { warnStatementLogging, validateLogOptionConflicts, validateAuditUsers } from "./logs";
import { describeMaintenance } from "./maintenance";
import { validateMemoryLimits } from "./memoryLimit";
import { validateMonitoring } from "./monitoring";
import { validateCollationAgainstFiles } from "./optionFiles";
import { describeClusterChange } from "./plan";
import { rejectNewMissingVaultTemplates } from "./vaultInjector";
import { warnShortGracePeriod, validatePodSettings } from "./pod";
import { validateScaleInQuorum } from "./quorum";
import {
  warnMissingReferences,
  warnUndefinedStores,
  validateSourceClusterAccess,
  rejectSelfAsSource,
  validateBackupStoreAccess,
} from "./references";
import { validateCpuAndMemory } from "./resources";
import { validateInitialDatabase } from "./initialDatabase";
import { describeSnapshotBootstrap, validateSnapshotSource } from "./dataSource";
import { describeInitialCopy, validateCloneSource, validateReplicationSource } from "./replicationSource";
import {
  describeBootstrapRestore,
  rejectIgnoredRestore,
  validateBootstrapRestoreChange,
  validateRestoreTarget,
  validateBootstrapSource,
} from "./restoreTarget";
import { reviewRetainedVolumes, unlessVolumesAreRetained } from "./retainedVolumes";
import type { ClusterAdmissionFacts, ClusterAdmissionRule } from "./rule";
import { validateServices } from "./services";
import {
  validateVolumeAutoGrow,
  validateDeletedVolumes,
  validatePoolStorage,
  validateStorageClass,
  validateStorageSize,
} from "./storage";
import { validateExtraStorage } from "./storageExtra";
import { validateStorageOverrides } from "./storageOverrides";
import { warnMissingCertificateHost, validateCertificateRenewal } from "./tls";
import { warnAsyncDataLoss, warnEvenVoterCount } from "./topology";
import { explainSplitPort } from "./splitPort";
import { validateProxy } from "./proxy";
import { dropErrorsForRevertedFields } from "./revertedChanges";
import { warnUnintendedEffects } from "./unintendedEffects";
import { validateMysqlVersion, warnUnpinnedPatchVersion } from "./version";
import { validateUntypedScalarFields } from "./scalarFields";
import { removeOptionModifier, resolveOptionSpellings } from "../../api/mysql/optionSpellings";

const RULES: readonly ClusterAdmissionRule[] = [
  warnAsyncDataLoss,
  validateGroupReplication,
  warnEvenVoterCount,
  warnShortGracePeriod,
  validateServiceNameCollisions,
  validateScaleInQuorum,
  validateDeletedVolumes,
  validateUntypedScalarFields,
  validateMysqlVersion,
  warnUnpinnedPatchVersion,
  validateImageCatalog,
  validateMaintenanceWindows,
  validateCpuAndMemory,
  validateStorageSize,
  validateStorageClass,
  validatePoolStorage,
  validateStorageOverrides,
  validateVolumeAutoGrow,
  validateExtraStorage,
  validateEmptyDir,
  warnEphemeralStorage,
  validateMysqlConfig,
  validateLogOptionConflicts,
  validateAuditUsers,
  warnStatementLogging,
  validateMonitoring,
  warnEncryptionKeyLoss,
  validateEncryptionOptions,
  validateServices,
  validateBinlogService,
  validateProxy,
  explainSplitPort,
  validatePodSettings,
  validateContainersAndVolumes,
  validateCertificateRenewal,
  warnMissingCertificateHost,
  rejectSelfAsSource,
  validateSourceClusterAccess,
  validateBackupStoreAccess,
  warnMissingReferences,
  warnUndefinedStores,
  validateFinalBackup,
  reviewArchiveChange,
  reviewRetainedVolumes,
  validateRestoreTarget,
  unlessVolumesAreRetained(validateBootstrapSource),
  validateBootstrapRestoreChange,
  unlessVolumesAreRetained(describeBootstrapRestore),
  validateSnapshotSource,
  unlessVolumesAreRetained(describeSnapshotBootstrap),
  validateReplicationSource,
  validateCloneSource,
  unlessVolumesAreRetained(describeInitialCopy),
  validateInitialDatabase,
];

/** These rules judge only new values. The controller does not know the previous spec, so it cannot repeat them. */
const WEBHOOK_ONLY_RULES: readonly ClusterAdmissionRule[] = [
  validateMemoryLimits,
  validateCollationAgainstFiles,
  rejectNewMissingVaultTemplates,
  rejectIgnoredRestore,
  rejectEncryptedSource,
  rejectPlainBinlogs,
  (change) => findNewProblems(rejectPlainFileOptions, change),
  (change) => findNewProblems(rejectPlainStore, change),
  (change) => findNewProblems(validateAddresses, change),
  (change) => findNewProblems(validateArchiveRetention, change),
];

/**
 * Returns all errors and advice. On creation there is no `previous`, and the rules about changes do not
 * apply. The controller also calls this, in case the webhook was down, with the actual cluster as `previous`.
 */
export function validateCluster(
  next: MySQLCluster,
  previous?: MySQLCluster,
  facts: ClusterAdmissionFacts = {},
): ValidationProblem[] {
  const change = {
    next: withPlainOptionNames(next),
    previous: previous && withPlainOptionNames(previous),
    facts,
  };
  const written = next.spec.config ?? {};
  return RULES.flatMap((rule) => rule(change)).map((problem) => {
    const [, field, name] = problem.path;
    if (field !== "config" || name === undefined || name in written) return problem;
    const key = Object.keys(written).find((one) => removeOptionModifier(one) === name);
    return { ...problem, path: ["spec", "config", key ?? name] };
  });
}

/** A prefix such as `skip-` must not hide an option from any rule. */
const withPlainOptionNames = (cluster: MySQLCluster): MySQLCluster =>
  cluster.spec.config === undefined
    ? cluster
    : { ...cluster, spec: { ...cluster.spec, config: resolveOptionSpellings(cluster.spec.config) } };

/**
 * Reviews a creation or update, and adds the plan if there are no errors. An object that is being deleted is
 * never rejected, and neither is an edit that leaves the spec unchanged (a label or the finalizer). Otherwise
 * a rule from a later release could lock an existing object.
 */
export function reviewClusterChange(
  next: MySQLCluster,
  previous?: MySQLCluster,
  facts: ClusterAdmissionFacts = {},
): ValidationProblem[] {
  if (next.metadata.deletionTimestamp !== undefined) return [];
  const specChanged =
    previous === undefined ||
    hasSpecValueChanged(applyClusterDefaults(previous.spec), applyClusterDefaults(next.spec));
  const found = specChanged ? validateCluster(next, previous, facts) : [];
  const validateAsNew = () => validateCluster(next, undefined, facts);
  const problems = dropErrorsForRevertedFields(found, { validateAsNew, ...(previous && { previous }) });
  const change = { next, previous, facts };
  if (specChanged) problems.push(...WEBHOOK_ONLY_RULES.flatMap((rule) => rule(change)));
  if (problems.some(({ severity }) => severity === "error")) return problems;
  const effects = specChanged ? [...describeMaintenance(change), ...warnUnintendedEffects(change)] : [];
  return [...problems, ...effects, ...describeClusterChange(change)];
}
