/**
 * Formats the status of one cluster. Fields that an older controller does not report appear as "unknown", and
 * additional fields from a newer controller are printed unchanged.
 */
import type { MySQLCluster, MySQLClusterStatus } from "../../../api/kinds/mysqlcluster";
import { isOfAll } from "../../../api/kinds/mysqlbackup";
import { passwordAgeMs } from "../../../api/kinds/passwordAge";
import { table, UNKNOWN, type Paint } from "../frame/output";
import { age, clock, moment, span } from "../frame/times";
import type { Facts, Seen } from "./facts";
import { followsRows } from "./follows";
import { eventLines, underWay } from "./lately";
import { listed, toneOfPhase } from "./accessors";
import { memberTable } from "./members";
import { isUnknown, waitsOf } from "./waits";

/** The status fields that this version knows. The type ensures that none is missing. */
const SHOWN: Readonly<Record<keyof MySQLClusterStatus, true>> = {
  phase: true,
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
  quorum: true,
  formerClusterIds: true,
  members: true,
  rollout: true,
  pending: true,
  endpoints: true,
  secrets: true,
  access: true,
  linkAccount: true,
  bootstrapError: true,
  volumes: true,
  proxy: true,
  commits: true,
  lastFailover: true,
  backup: true,
  restored: true,
  tls: true,
  replicaOf: true,
  effective: true,
};

export function pageOf(facts: Facts, paint: Paint): string[] {
  const { cluster } = facts;
  return [
    ...table(glance(facts, paint), ""),
    "",
    ...memberTable(cluster, facts.nowMs, paint),
    ...section("Problems", waitLines(facts, paint), paint),
    ...section("Pending changes", cluster.status?.pending ?? [], paint),
    ...section("In progress", underWay(facts), paint),
    ...section("Additional status from a newer controller", newer(cluster), paint),
    ...section("Events", eventLines(facts), paint),
    ...section("Not shown", hidden(facts), paint),
  ];
}

function section(title: string, lines: readonly string[], paint: Paint): string[] {
  return lines.length === 0 ? [] : ["", paint("strong", title), ...lines.map((line) => `  ${line}`)];
}

type Row = readonly [label: string, value: string];

function glance(facts: Facts, paint: Paint): Row[] {
  const { cluster, nowMs } = facts;
  const { metadata, status = {} } = cluster;
  const told = (line: string): string | undefined => (cluster.status ? line : undefined);
  const rows: readonly (readonly [string, string | undefined])[] = [
    ["Cluster", `${metadata.namespace}/${metadata.name}`],
    ["Status", phaseLine(cluster, paint)],
    ["MySQL", mysqlLine(status)],
    ["Primary", told(primaryLine(status))],
    ...(status.commits === undefined ? [] : [["Commits", status.commits] as const]),
    ...followsRows(status),
    ...proxyRow(status),
    ["Last failover", told(failoverLine(status, nowMs))],
    ["Recovery window", told(restorableLine(status))],
    ["Last backup", told(backupLine(facts))],
    ["Certificate", certificateLine(status, nowMs)],
    ["Passwords", passwordLine(facts)],
    ["Created", moment(metadata.creationTimestamp, nowMs)],
  ];
  return rows.map(([label, value]) => [paint("dim", label), value ?? UNKNOWN]);
}

function phaseLine({ metadata, status, spec }: MySQLCluster, paint: Paint): string {
  if (!status?.phase)
    return `${UNKNOWN}: not reconciled yet. Check that the controller is running and watches this namespace.`;
  const { phase, ready, quorum, observedGeneration: seen } = status;
  const votes = quorum && `${quorum.alive ?? "?"} of ${quorum.voters ?? "?"} voters reachable`;
  const parts = [
    paint(toneOfPhase(phase), phase),
    ...(ready === undefined ? [] : [`${ready} instances ready`]),
    ...(votes === undefined ? [] : [votes]),
    ...(spec.paused ? ["reconciliation paused"] : []),
    ...(seen !== undefined && seen < (metadata.generation ?? 0)
      ? ["latest spec change not reconciled yet"]
      : []),
  ];
  return parts.join(", ");
}

const mysqlLine = ({ version, image }: MySQLClusterStatus): string | undefined =>
  version === undefined ? image : `${version}${image === undefined ? "" : ` (${image})`}`;

const proxyRow = ({ proxy }: MySQLClusterStatus): readonly Row[] =>
  proxy === undefined ? [] : [["Proxies", `${proxy.ready ?? 0} of ${proxy.instances ?? "?"} ready`]];

function primaryLine({ primary, term, endpoints }: MySQLClusterStatus): string {
  if (primary === undefined) return "none";
  const where = endpoints?.primary === undefined ? "" : `, at ${endpoints.primary}`;
  return `${primary}${where}${term === undefined ? "" : ` (term ${term})`}`;
}

function failoverLine({ lastFailover }: MySQLClusterStatus, nowMs: number): string {
  if (lastFailover === undefined) return "none";
  const { at, from, to, reason, outage, discarded } = lastFailover;
  return [
    moment(at, nowMs) ?? UNKNOWN,
    ...(from === undefined && to === undefined ? [] : [`${from ?? "?"} to ${to ?? "?"}`]),
    ...(reason === undefined ? [] : [reason]),
    `write downtime ${outage ?? UNKNOWN}`,
    ...(discarded ? [`discarded transactions: ${discarded}`] : []),
  ].join(", ");
}

function restorableLine({ backup }: MySQLClusterStatus): string {
  const { restorableFrom: from, restorableTo: to, archiveLag } = backup ?? {};
  if (from === undefined && to === undefined) return "none";
  const known = (text: string | undefined): string =>
    text === undefined ? UNKNOWN : clock(Date.parse(text));
  return `from ${known(from)} to ${known(to)}${archiveLag === undefined ? "" : `, archive lag ${archiveLag}`}`;
}

function backupLine({ cluster, backups, schedules, nowMs }: Facts): string {
  const { last } = cluster.status?.backup ?? {};
  const good = listed(backups)
    .filter((one) => one.status?.phase === "Succeeded" && isOfAll(one))
    .sort((a, b) => (b.status?.endTime ?? "").localeCompare(a.status?.endTime ?? ""));
  const [newest] = good;
  const size = newest?.status?.size;
  const next = listed(schedules)
    .flatMap(({ status }) => status?.nextRun ?? [])
    .sort()[0];
  return [
    moment(last ?? newest?.status?.endTime, nowMs) ?? ("hidden" in backups ? UNKNOWN : "none"),
    ...(newest === undefined ? [] : [`${newest.metadata.name}${size === undefined ? "" : `, ${size}`}`]),
    ...(next === undefined ? [] : [`next ${moment(next, nowMs)}`]),
  ].join(", ");
}

function certificateLine({ tls }: MySQLClusterStatus, nowMs: number): string | undefined {
  if (tls?.notAfter === undefined) return undefined;
  return `${Date.parse(tls.notAfter) < nowMs ? "expired" : "expires"} ${moment(tls.notAfter, nowMs)}${tls.issuer === undefined ? "" : `, issued by ${tls.issuer}`}`;
}

/**
 * Shows the MySQLUser that is due next. The built-in accounts' dates are in Secrets, which `status` does not
 * read.
 */
function passwordLine({ cluster, users, nowMs }: Facts): string {
  const { passwords } = cluster.spec;
  const dues = listed(users)
    .filter(({ spec }) => spec.password === undefined)
    .flatMap(({ metadata, spec, status }) => {
      const changedMs = Date.parse(status?.passwordChangedAt ?? "");
      const ageMs = passwordAgeMs(spec.rotate, passwords);
      return ageMs === undefined || Number.isNaN(changedMs)
        ? []
        : [{ name: metadata.name, ms: changedMs + ageMs }];
    })
    .sort((a, b) => a.ms - b.ms);
  const every = passwords?.rotate;
  const [first] = dues;
  const own = every === undefined ? "automatic rotation off" : `rotated every ${every}`;
  if (first === undefined) return own;
  const due = first.ms > nowMs ? `in ${span(first.ms - nowMs)}` : `(overdue by ${span(nowMs - first.ms)})`;
  return `${own}, next due: ${first.name} ${due}`;
}

function waitLines({ cluster, nowMs }: Facts, paint: Paint): string[] {
  return waitsOf(cluster).flatMap(({ conditionType, reason, message, since, action }) => [
    `${paint("bad", conditionType)} ${reason}, for ${age(since, nowMs) ?? UNKNOWN}: ${message}`,
    `  Action: ${action}`,
  ]);
}

const LENGTH_MAX = 300;

function newer({ status = {} }: MySQLCluster): string[] {
  const fields = Object.entries(status).filter(([name]) => !(name in SHOWN));
  const conditions = (status.conditions ?? []).filter(isUnknown);
  return [
    ...conditions.map(({ type, status: is, reason, message }) => `${type} is ${is} (${reason}): ${message}`),
    ...fields.map(([name, value]) => `${name}: ${JSON.stringify(value).slice(0, LENGTH_MAX)}`),
  ];
}

function hidden({ operations, restores, backups, schedules, users, events }: Facts): string[] {
  const each: readonly (readonly [string, Seen<unknown>])[] = [
    ["operations", operations],
    ["restores", restores],
    ["backups", backups],
    ["schedules", schedules],
    ["accounts", users],
    ["events", events],
  ];
  return each.flatMap(([name, seen]) => ("hidden" in seen ? [`${name}: ${seen.hidden}`] : []));
}
