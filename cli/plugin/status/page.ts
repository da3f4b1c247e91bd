/**
 * Formats the status of one cluster. Fields that an older controller does not report appear as "unknown", and
 * additional fields from a newer controller are printed unchanged.
 */
import type { MySQLCluster, MySQLClusterStatus } from "../../../api/kinds/mysqlcluster";
import { describeBackupSize } from "../../../api/kinds/mysqlbackup";
import { computeMaxPasswordAgeMs } from "../../../api/kinds/passwordAge";
import { listCurrentBackups } from "../../../api/plan/recoverableBackups";
import { formatTextTable, UNKNOWN_PLACEHOLDER, type TextColouriser } from "../framework/output";
import {
  formatAge,
  formatUtcTimestamp,
  formatTimestampWithAge,
  formatShortDuration,
} from "../framework/times";
import type { ClusterWithRelatedResources } from "./clusterResources";
import { buildReplicationSourceRows } from "./replicationSource";
import { buildRestoreTestRows } from "./restoreTests";
import { formatRecentEvents, formatRunningActions } from "./activity";
import {
  describeHiddenResources,
  formatWriteOutage,
  getVisibleItems,
  getClusterPhaseTone,
} from "./accessors";
import { describeTakeOverStep, UNLOCK_STEP } from "../../../api/plan/copiedAccounts";
import { formatMemberTable } from "./members";
import { isUnknownConditionType, listClusterProblems, listClusterProgress } from "./problems";

/** The status fields that this version knows. The type ensures that none is missing. */
const KNOWN_FIELDS: Readonly<Record<keyof MySQLClusterStatus, true>> = {
  phase: true,
  durability: true,
  nextStep: true,
  remedies: true,
  keyRotation: true,
  heldEvents: true,
  lockedAccounts: true,
  needsRecovery: true,
  observedGeneration: true,
  conditions: true,
  instances: true,
  ready: true,
  selector: true,
  primary: true,
  term: true,
  lag: true,
  version: true,
  image: true,
  clusterId: true,
  backupFolder: true,
  quorum: true,
  formerClusterIds: true,
  members: true,
  rollout: true,
  pending: true,
  replacements: true, // Shown as pending changes.
  slowDisks: true, // Shown in the DiskResponsive condition.
  endpoints: true,
  secrets: true,
  access: true,
  linkAccount: true,
  remoteReplicaClusters: true, // Shown in the condition of an upgrade that waits for them.
  bootstrapError: true,
  volumes: true,
  proxy: true,
  binlogService: true,
  binlogAccounts: true,
  commits: true,
  unavailableSince: true,
  lastFailover: true,
  lastSwitchover: true,
  backup: true,
  restored: true,
  tls: true,
  replicaOf: true,
  effective: true,
};

export function formatClusterStatus(facts: ClusterWithRelatedResources, colourise: TextColouriser): string[] {
  const { cluster } = facts;
  const formatSection = (title: string, lines: readonly string[]): string[] =>
    lines.length === 0 ? [] : ["", colourise("strong", title), ...lines.map((line) => `  ${line}`)];
  return [
    ...formatTextTable(buildSummaryRows(facts, colourise), ""),
    "",
    ...formatMemberTable(cluster, facts.nowMs, colourise),
    ...formatSection("Problems", formatProblems(facts, colourise)),
    ...formatSection("Locked accounts", formatLockedAccounts(cluster)),
    ...formatSection("Pending changes", cluster.status?.pending ?? []),
    ...formatSection("In progress", [...listClusterProgress(cluster), ...formatRunningActions(facts)]),
    ...formatSection("Additional status from a newer controller", formatUnknownStatus(cluster)),
    ...formatSection("Events", formatRecentEvents(facts)),
    ...formatSection("Not shown", formatHiddenResources(facts)),
  ];
}

type Row = readonly [label: string, value: string];

function buildSummaryRows(facts: ClusterWithRelatedResources, colourise: TextColouriser): Row[] {
  const { cluster, nowMs } = facts;
  const { metadata, status = {} } = cluster;
  const ifReported = (line: string): string | undefined => (status.phase ? line : undefined);
  const rows: readonly (readonly [string, string | undefined])[] = [
    ["Cluster", `${metadata.namespace}/${metadata.name}`],
    ["Status", formatPhase(cluster, colourise)],
    ["MySQL", formatMysqlVersion(status)],
    ["Primary", ifReported(formatPrimary(status, nowMs))],
    ...(status.commits === undefined ? [] : [["Commits", status.commits] as const]),
    ...buildReplicationSourceRows(status),
    ...buildProxyRow(status),
    ...buildBinlogServiceRow(status),
    ...buildDirectBinlogRow(status),
    ["Last failover", ifReported(formatLastFailover(status, nowMs))],
    ["Recovery window", ifReported(formatRecoveryWindow(status))],
    ["Last backup", ifReported(formatLastBackup(facts))],
    ...buildRestoreTestRows(facts),
    ["Certificate", formatCertificate(status, nowMs)],
    ["Passwords", formatPasswordRotation(facts)],
    ["Created", formatTimestampWithAge(metadata.creationTimestamp, nowMs)],
  ];
  return rows.map(([label, value]) => [colourise("dim", label), value ?? UNKNOWN_PLACEHOLDER]);
}

function formatPhase({ metadata, status, spec }: MySQLCluster, colourise: TextColouriser): string {
  if (!status?.phase)
    return `${UNKNOWN_PLACEHOLDER}: not reconciled yet. Check that the controller is running and watches this namespace.`;
  const { phase, ready, quorum, observedGeneration } = status;
  const votes = quorum && `${quorum.alive ?? "?"} of ${quorum.voters ?? "?"} voters reachable`;
  const parts = [
    colourise(getClusterPhaseTone(phase), phase),
    ...(ready === undefined ? [] : [`${ready} instances ready`]),
    ...(votes === undefined ? [] : [votes]),
    ...(spec.paused ? ["reconciliation paused"] : []),
    ...(observedGeneration !== undefined && observedGeneration < (metadata.generation ?? 0)
      ? ["latest spec change not reconciled yet"]
      : []),
  ];
  return parts.join(", ");
}

const formatMysqlVersion = ({ version, image }: MySQLClusterStatus): string | undefined =>
  version === undefined ? image : `${version}${image === undefined ? "" : ` (${image})`}`;

function buildProxyRow({ proxy }: MySQLClusterStatus): readonly Row[] {
  if (proxy === undefined) return [];
  const routing = proxy.routing === undefined ? "" : `, routing ${proxy.routing}`;
  return [["Proxies", `${proxy.ready ?? 0} of ${proxy.instances ?? "?"} ready${routing}`]];
}

function buildDirectBinlogRow({ binlogAccounts }: MySQLClusterStatus): readonly Row[] {
  const accounts = (binlogAccounts?.direct ?? []).map(
    ({ user, host, reason }) => `${user}@${host} (${reason})`,
  );
  return accounts.length === 0 ? [] : [["Direct binlog access", accounts.join(", ")]];
}

function formatLockedAccounts({ metadata, status }: MySQLCluster): string[] {
  const accounts = status?.lockedAccounts ?? [];
  const describe = (isDeclared: boolean, step: string): string[] => {
    const names = accounts
      .filter(({ formerOwner }) => (formerOwner !== undefined) === isDeclared)
      .map(({ user, host }) => `${user}@${host}`);
    return names.length === 0 ? [] : [`${names.join(", ")}. ${step}.`];
  };
  return [...describe(true, describeTakeOverStep(metadata.name)), ...describe(false, UNLOCK_STEP)];
}

function buildBinlogServiceRow({ binlogService }: MySQLClusterStatus): readonly Row[] {
  if (binlogService === undefined) return [];
  const { ready = 0, instances = "?", message } = binlogService;
  return [["Binlog Service", `${ready} of ${instances} ready${message === undefined ? "" : `. ${message}`}`]];
}

function formatPrimary(
  { primary, term, endpoints, unavailableSince }: MySQLClusterStatus,
  nowMs: number,
): string {
  const age = formatAge(unavailableSince, nowMs);
  if (primary === undefined) return age === undefined ? "none" : `none for ${age}`;
  const where = endpoints?.primary === undefined ? "" : `, at ${endpoints.primary}`;
  return `${primary}${where}${term === undefined ? "" : ` (term ${term})`}`;
}

function formatLastFailover({ lastFailover }: MySQLClusterStatus, nowMs: number): string {
  if (lastFailover === undefined) return "none";
  const { at, from, to, reason, discarded } = lastFailover;
  return [
    formatTimestampWithAge(at, nowMs) ?? UNKNOWN_PLACEHOLDER,
    ...(from === undefined && to === undefined ? [] : [`${from ?? "?"} to ${to ?? "?"}`]),
    ...(reason === undefined ? [] : [reason]),
    `write downtime ${formatWriteOutage(lastFailover) ?? UNKNOWN_PLACEHOLDER}`,
    ...(discarded ? [`discarded transactions: ${discarded}`] : []),
  ].join(", ");
}

function formatRecoveryWindow({ backup }: MySQLClusterStatus): string {
  const { restorableFrom: from, restorableTo: to, archiveLag } = backup ?? {};
  if (from === undefined && to === undefined) return "none";
  const formatTime = (text: string | undefined): string =>
    text === undefined ? UNKNOWN_PLACEHOLDER : formatUtcTimestamp(Date.parse(text));
  return `from ${formatTime(from)} to ${formatTime(to)}${archiveLag === undefined ? "" : `, archive lag ${archiveLag}`}`;
}

function formatLastBackup({ cluster, backups, schedules, nowMs }: ClusterWithRelatedResources): string {
  const { last } = cluster.status?.backup ?? {};
  const [newest] = listCurrentBackups(getVisibleItems(backups), cluster, new Date(nowMs));
  const size = describeBackupSize(newest?.status);
  const next = getVisibleItems(schedules)
    .flatMap(({ status }) => status?.nextRun ?? [])
    .sort()[0];
  return [
    formatTimestampWithAge(last ?? newest?.status?.endTime, nowMs) ??
      ("hidden" in backups ? UNKNOWN_PLACEHOLDER : "none"),
    ...(newest === undefined ? [] : [`${newest.metadata.name}${size === undefined ? "" : `, ${size}`}`]),
    ...(next === undefined ? [] : [`next ${formatTimestampWithAge(next, nowMs)}`]),
  ].join(", ");
}

function formatCertificate({ tls }: MySQLClusterStatus, nowMs: number): string | undefined {
  if (tls?.notAfter === undefined) return undefined;
  return `${Date.parse(tls.notAfter) < nowMs ? "expired" : "expires"} ${formatTimestampWithAge(tls.notAfter, nowMs)}${tls.issuer === undefined ? "" : `, issued by ${tls.issuer}`}`;
}

/**
 * Shows the MySQLUser that is due next. The built-in accounts' dates are in Secrets, which `status` does not
 * read.
 */
function formatPasswordRotation({ cluster, users, nowMs }: ClusterWithRelatedResources): string {
  const { passwords } = cluster.spec;
  const dues = getVisibleItems(users)
    .filter(({ spec }) => spec.password === undefined)
    .flatMap(({ metadata, spec, status }) => {
      const changedMs = Date.parse(status?.passwordChangedAt ?? "");
      const ageMs = computeMaxPasswordAgeMs(spec.rotate, passwords);
      return ageMs === undefined || Number.isNaN(changedMs)
        ? []
        : [{ name: metadata.name, ms: changedMs + ageMs }];
    })
    .sort((a, b) => a.ms - b.ms);
  const every = passwords?.rotate;
  const [first] = dues;
  const own = every === undefined ? "automatic rotation off" : `rotated every ${every}`;
  if (first === undefined) return own;
  const due =
    first.ms > nowMs
      ? `in ${formatShortDuration(first.ms - nowMs)}`
      : `(overdue by ${formatShortDuration(nowMs - first.ms)})`;
  return `${own}, next due: ${first.name} ${due}`;
}

function formatProblems(
  { cluster, nowMs }: ClusterWithRelatedResources,
  colourise: TextColouriser,
): string[] {
  return listClusterProblems(cluster).flatMap(({ conditionType, reason, message, since, action }) => [
    `${colourise("bad", conditionType)} ${reason}, for ${formatAge(since, nowMs) ?? UNKNOWN_PLACEHOLDER}: ${message}`,
    `  Action: ${action}`,
  ]);
}

const MAX_UNKNOWN_FIELD_LENGTH = 300;

function formatUnknownStatus({ status = {} }: MySQLCluster): string[] {
  const fields = Object.entries(status).filter(([name]) => !(name in KNOWN_FIELDS));
  const conditions = (status.conditions ?? []).filter(isUnknownConditionType);
  return [
    ...conditions.map(({ type, status: is, reason, message }) => `${type} is ${is} (${reason}): ${message}`),
    ...fields.map(([name, value]) => `${name}: ${JSON.stringify(value).slice(0, MAX_UNKNOWN_FIELD_LENGTH)}`),
  ];
}

function formatHiddenResources(facts: ClusterWithRelatedResources): string[] {
  const { operations, restores, backups, schedules, users: accounts, events } = facts;
  return describeHiddenResources({ operations, restores, backups, schedules, accounts, events });
}
