/** The checks of the production policy that need observed state. What cannot be verified is a finding. Pure. */
import type { ConditionType } from "../kinds/conditions";
import { usesEphemeralStorage } from "../kinds/ephemeralStorage";
import { LABEL, MANAGER_NAME } from "../kinds/labels";
import { listDeclaredVoters } from "../kinds/members";
import { MYSQLBACKUPSCHEDULE_KIND, type MySQLBackupSchedule } from "../kinds/mysqlbackupschedule";
import type { MySQLCluster } from "../kinds/mysqlcluster";
import { MYSQLUSER_KIND, type MySQLUser } from "../kinds/mysqluser";
import { getRestoreTestTimes } from "../kinds/restoreTest";
import { findingUnless, type PolicyFinding } from "./finding";

export interface ObservedPolicyState {
  readonly cluster: MySQLCluster;
  /** The schedules and users that refer to the cluster. */
  readonly schedules: readonly MySQLBackupSchedule[];
  readonly users: readonly MySQLUser[];
  /** The zone label of each node. Undefined if the nodes could not be read. */
  readonly nodeZones: ReadonlyMap<string, string | undefined> | undefined;
  /** Undefined if the classes could not be read. */
  readonly storageClasses: readonly ObservedStorageClass[] | undefined;
  readonly nowMs: number;
}

export interface ObservedStorageClass {
  readonly name: string;
  readonly isDefault: boolean;
  readonly isExpandable: boolean;
}

/** A weekly backup and a monthly restore test pass, with time to run. */
const MAX_BACKUP_AGE_DAYS = 8;
const MAX_RESTORE_TEST_AGE_DAYS = 35;

const isWithinDays = (time: string | undefined, days: number, nowMs: number): boolean =>
  nowMs - Date.parse(time ?? "") <= days * 86_400_000;

interface ResourceWithConditions {
  readonly status?: {
    readonly conditions?: readonly {
      readonly type: string;
      readonly status: string;
      readonly message?: string;
    }[];
  };
}

const findCondition = ({ status }: ResourceWithConditions, type: ConditionType) =>
  status?.conditions?.find((condition) => condition.type === type);

const isReady = (resource: ResourceWithConditions): boolean =>
  findCondition(resource, "Ready")?.status === "True";

/** Requires a condition of the cluster to be True. An optional one is absent where it does not apply. */
export const checkCondition =
  (type: ConditionType, { isOptional = false } = {}) =>
  ({ cluster }: ObservedPolicyState): PolicyFinding[] => {
    const condition = findCondition(cluster, type);
    return findingUnless(condition ? condition.status === "True" : isOptional, {
      field: `status.conditions[${type}]`,
      problem: `the condition is ${condition?.status ?? "not reported"}`,
      remedy:
        `${condition?.message ?? ""} See kubectl porpoise status ${cluster.metadata.name} -n ${cluster.metadata.namespace}.`.trim(),
    });
  };

/** The quorum must survive the loss of any zone. With two zones, `failover.zones` at least keeps every commit. */
export function checkZones({ cluster, nodeZones }: ObservedPolicyState): PolicyFinding[] {
  const field = "status.members";
  const voters = listDeclaredVoters(cluster).map(({ name }) => {
    const member = cluster.status?.members?.find((one) => one.name === name);
    return { name, zone: member?.zone ?? nodeZones?.get(member?.node ?? "") };
  });
  const joinNames = (some: typeof voters): string => some.map(({ name }) => name).join(", ");
  const unknown = voters.filter(({ zone }) => zone === undefined);
  if (unknown.length > 0) {
    const remedy = nodeZones
      ? "Check that the pods are running, and that their nodes have the label topology.kubernetes.io/zone."
      : "Run the audit with permission to list nodes.";
    return [{ field, problem: `the zone of ${joinNames(unknown)} is unknown`, remedy }];
  }
  const zones = [...new Set(voters.map(({ zone }) => zone))];
  if (zones.length === 2 && cluster.spec.failover?.zones !== undefined) return [];
  return zones.flatMap((zone) => {
    const inZone = voters.filter((voter) => voter.zone === zone);
    return findingUnless(inZone.length * 2 < voters.length, {
      field,
      problem: `the cluster loses quorum with zone ${zone}, which holds ${joinNames(inZone)}`,
      remedy: "Spread the voters over three zones, or over two with spec.failover.zones.",
    });
  });
}

export function checkVolumeExpansion({
  cluster: { spec },
  storageClasses,
}: ObservedPolicyState): PolicyFinding[] {
  if (usesEphemeralStorage(spec)) return [];
  const field = "spec.storage.storageClass";
  if (!storageClasses) {
    const remedy = "Run the audit with permission to list StorageClasses.";
    return [{ field, problem: "the StorageClass could not be read", remedy }];
  }
  const own = spec.storage?.storageClass ?? storageClasses.find(({ isDefault }) => isDefault)?.name;
  const names = new Set([
    own,
    ...(spec.overrides ?? []).flatMap(({ storage }) => storage?.storageClass ?? []),
  ]);
  return [...names].flatMap((name) =>
    findingUnless(storageClasses.find((one) => one.name === name)?.isExpandable === true, {
      field,
      problem: `volumes ${name === undefined ? "without a StorageClass" : `of StorageClass ${name}`} cannot be expanded`,
      remedy: "Use a class with allowVolumeExpansion: true.",
    }),
  );
}

/** Passes if any of the resources has no finding. Otherwise, it reports on each of them. */
function requireOneOf<T>(
  resources: readonly T[],
  check: (resource: T) => PolicyFinding | undefined,
  ifNone: PolicyFinding,
): PolicyFinding[] {
  if (resources.length === 0) return [ifNone];
  const findings = resources.flatMap((resource) => check(resource) ?? []);
  return findings.length < resources.length ? [] : findings;
}

function reportNotReady(resource: MySQLBackupSchedule | MySQLUser): PolicyFinding | undefined {
  if (isReady(resource)) return undefined;
  const remedy = findCondition(resource, "Ready")?.message ?? "Wait until the controller has reconciled it.";
  return { field: resource.kind, problem: `${resource.metadata.name} is not Ready`, remedy };
}

/** A snapshot is lost with the storage system, and a dump of some databases omits the others. */
export function checkBackupSchedule({ schedules }: ObservedPolicyState): PolicyFinding[] {
  const field = MYSQLBACKUPSCHEDULE_KIND;
  const check = (schedule: MySQLBackupSchedule): PolicyFinding | undefined => {
    const { name } = schedule.metadata;
    const { suspend, keep, template: { method, databases = [], expires = "never" } = {} } = schedule.spec;
    if (suspend === true) return { field, problem: `${name} is suspended`, remedy: "Remove spec.suspend." };
    if (method === "snapshot" || databases.length > 0)
      return {
        field,
        problem: `${name} does not copy all data to a store`,
        remedy: "Add a schedule with the default spec.template.",
      };
    if (keep === undefined && expires === "never")
      return { field, problem: `${name} has no retention policy`, remedy: "Set spec.keep." };
    return reportNotReady(schedule);
  };
  return requireOneOf(schedules, check, {
    field,
    problem: "no schedule backs up this cluster",
    remedy: "Create one with spec.keep and spec.restoreTest.",
  });
}

/** Recoverable compares the last backup with the schedule, and so accepts any age if there is no schedule. */
export function checkRecentBackup(state: ObservedPolicyState): PolicyFinding[] {
  const unrecoverable = checkCondition("Recoverable")(state);
  if (unrecoverable.length > 0) return unrecoverable;
  const { metadata, status } = state.cluster;
  return findingUnless(isWithinDays(status?.backup?.last, MAX_BACKUP_AGE_DAYS, state.nowMs), {
    field: "status.backup.last",
    problem: `no backup has succeeded in the last ${MAX_BACKUP_AGE_DAYS} days`,
    remedy: `Run kubectl porpoise backup ${metadata.name} -n ${metadata.namespace}, and schedule backups at least weekly.`,
  });
}

export function checkRestoreTest({ schedules, nowMs }: ObservedPolicyState): PolicyFinding[] {
  const field = MYSQLBACKUPSCHEDULE_KIND;
  const check = ({ metadata: { name }, status }: MySQLBackupSchedule): PolicyFinding | undefined => {
    const { lastResult, message } = status?.restoreTest ?? {};
    if (lastResult && lastResult.reason !== "Succeeded")
      return { field, problem: `the last restore test of ${name} failed`, remedy: lastResult.message };
    if (isWithinDays(lastResult?.endTime, MAX_RESTORE_TEST_AGE_DAYS, nowMs)) return undefined;
    return {
      field,
      problem: `no restore test of ${name} has passed in the last ${MAX_RESTORE_TEST_AGE_DAYS} days`,
      remedy: message ?? "Request one with the annotation porpoise.dev/test-restore.",
    };
  };
  const testing = schedules.filter((one) => getRestoreTestTimes(one) && one.spec.suspend !== true);
  return requireOneOf(testing, check, {
    field,
    problem: "no schedule tests restores of this cluster",
    remedy: "Set spec.restoreTest in an active schedule.",
  });
}

/** A replica cluster receives its accounts from its source. The controller's user for monitoring does not count. */
export function checkApplicationAccount({ cluster, users }: ObservedPolicyState): PolicyFinding[] {
  if (cluster.spec.replicaOf !== undefined) return [];
  const present = users.filter(
    ({ metadata, spec }) => spec.ensure !== "absent" && metadata.labels?.[LABEL.managedBy] !== MANAGER_NAME,
  );
  return requireOneOf(present, reportNotReady, {
    field: MYSQLUSER_KIND,
    problem: "no application has its own account",
    remedy: "Create a MySQLUser for each application.",
  });
}
