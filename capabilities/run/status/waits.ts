/**
 * Describes waits of more than a minute for the Stalled condition, where users look for blockers. Shorter
 * waits are normal during elections, starts and rollouts.
 */
import { isBad, type ConditionType } from "../../../api/kinds/conditions";
import type { MemberStatus } from "../../../api/wire/memberStatus";
import { isStopped } from "../../cluster/cluster";
import { conditionIn, type Facts, type Finding } from "./facts";

const LONG_MS = 60_000;

/**
 * When unhealthy, these conditions mean that the cluster is waiting. The others describe risks or backups,
 * and their state may be intentional.
 */
const WAITS: readonly ConditionType[] = [
  "Available",
  "Replicating",
  "ConfigApplied",
  "TLSValid",
  "Reconciling",
];

export function longWaits(found: readonly Finding[], facts: Facts): string | undefined {
  const texts = WAITS.flatMap((type) => lasting(type, found, facts));
  const all = [...ofMembers(facts).filter((text) => !texts.some((one) => one.includes(text))), ...texts];
  return all.length === 0 ? undefined : all.join(" ").slice(0, 4_000);
}

function lasting(type: ConditionType, found: readonly Finding[], { cluster, now }: Facts): string[] {
  const finding = found.find((one) => one.type === type && isBad(one));
  const before = conditionIn(cluster.status, type);
  if (finding === undefined || before?.status !== finding.status) return [];
  // The cluster was stopped on purpose.
  if (type === "Available" && isStopped(cluster)) return [];
  const ms = now.getTime() - Date.parse(before.lastTransitionTime);
  return ms < LONG_MS ? [] : [`Since ${before.lastTransitionTime}: ${finding.message}`];
}

/**
 * Describes waits that leave every condition healthy: lag within the limit, and blocked writes on an
 * available primary.
 */
function ofMembers({ members: { answers, writers }, now }: Facts): string[] {
  const late = answers.filter(({ lagMs = 0, lagsFor }) => lagMs >= LONG_MS && lagsFor !== undefined);
  return [
    ...late.map(({ name, lagsFor }) => `${name} ${lagsFor}.`),
    ...writers.flatMap((writer) => ofWriter(writer, now)),
  ];
}

function ofWriter({ name, writesBlocked: writes, crowd }: MemberStatus, now: Date): string[] {
  const isLong = writes !== undefined && now.getTime() - Date.parse(writes.since) >= LONG_MS;
  return [
    ...(isLong ? [`Since ${writes.since}, writes have been waiting for ${writes.by}.`] : []),
    ...(crowd === undefined ? [] : [`${name}: ${crowd}.`]),
  ];
}
