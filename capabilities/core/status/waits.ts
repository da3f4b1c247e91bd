/**
 * Describes waits of more than a minute for the Stalled condition, where users look for blockers. Shorter
 * waits are normal during elections, starts and rollouts.
 */
import { isConditionAbnormal, type ConditionType } from "../../../api/kinds/conditions";
import type { MemberStatus } from "../../../api/wire/memberStatus";
import { isStopRequested } from "../cluster/cluster";
import {
  findClusterCondition,
  type ClusterStatusContext,
  type ConditionFinding,
} from "../reconciler/statusFacts";

const LONG_WAIT_MS = 60_000;

/**
 * When unhealthy, these conditions mean that the cluster is waiting. The others describe risks or backups,
 * and their state may be intentional.
 */
const WAITING_CONDITIONS: readonly ConditionType[] = [
  "Available",
  "Replicating",
  "ConfigApplied",
  "TLSValid",
  "Reconciling",
];

export function describeLongWaits(
  found: readonly ConditionFinding[],
  facts: ClusterStatusContext,
): string | undefined {
  const texts = WAITING_CONDITIONS.flatMap((type) => describeLastingCondition(type, found, facts));
  const all = [
    ...describeMemberWaits(facts).filter((text) => !texts.some((one) => one.includes(text))),
    ...texts,
  ];
  return all.length === 0 ? undefined : all.join(" ").slice(0, 4_000);
}

function describeLastingCondition(
  type: ConditionType,
  found: readonly ConditionFinding[],
  { cluster, now }: ClusterStatusContext,
): string[] {
  const finding = found.find((one) => one.type === type && isConditionAbnormal(one));
  const before = findClusterCondition(cluster.status, type);
  if (finding === undefined || before?.status !== finding.status) return [];
  // The cluster was stopped on purpose.
  if (type === "Available" && isStopRequested(cluster)) return [];
  const ms = now.getTime() - Date.parse(before.lastTransitionTime);
  return ms < LONG_WAIT_MS ? [] : [`Since ${before.lastTransitionTime}: ${finding.message}`];
}

/**
 * Describes waits that leave every condition healthy: lag within the limit, and blocked writes on an
 * available primary.
 */
function describeMemberWaits({ members: { statuses, writers }, now }: ClusterStatusContext): string[] {
  const late = statuses.filter(({ lagMs = 0, lagsFor }) => lagMs >= LONG_WAIT_MS && lagsFor !== undefined);
  return [
    ...late.map(({ name, lagsFor }) => `${name} ${lagsFor}.`),
    ...writers.flatMap((writer) => describeWriterWaits(writer, now)),
  ];
}

function describeWriterWaits({ name, writesBlocked: writes, crowd }: MemberStatus, now: Date): string[] {
  const isLong = writes !== undefined && now.getTime() - Date.parse(writes.since) >= LONG_WAIT_MS;
  return [
    ...(isLong ? [`Since ${writes.since}, writes have been waiting for ${writes.by}.`] : []),
    ...(crowd === undefined ? [] : [`${name}: ${crowd}.`]),
  ];
}
