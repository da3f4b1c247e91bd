/** Warns when replication lag would make a failover slow. */
import type { MemberStatus } from "../../../api/wire/memberStatus";
import type { ClusterStatusContext } from "../../core/reconciler/statusFacts";
import { assessVoterCapacity } from "./voterCapacity";

/** More lag would at least double a failover. The limit does not depend on how stale reads may be. */
const MAX_HARMLESS_LAG_MS = 2_000;

const ACTION =
  "Let large transactions finish, end sessions that lock tables on replicas, or add missing primary keys.";

const isLagging = ({ lagMs = 0 }: MemberStatus): boolean => lagMs > MAX_HARMLESS_LAG_MS;

/** Returns sentences that name the lagging voters, and sentences with the consequence and the action. */
export function describeSlowFailover(
  facts: ClusterStatusContext,
): { readonly lag: string; readonly advice: string } | undefined {
  const successors = listSuccessors(facts);
  const lagging = successors.filter(isLagging);
  if (lagging.length === 0) return undefined;
  const each = lagging.map(({ name, lagMs = 0 }) => `${name} is ${Math.round(lagMs / 1_000)} s behind`);
  const current = successors.filter((one) => !isLagging(one)).map(({ name }) => name);
  const consequence =
    facts.cluster.spec.topology === "group" ? describeGroupDelay(current) : describeRaftDelay(current);
  return { lag: `${each.join(", ")}.`, advice: `${consequence} ${ACTION}` };
}

/** Lists the voting replicas that could take over from the primary. */
function listSuccessors(facts: ClusterStatusContext): readonly MemberStatus[] {
  const { leader, statuses } = facts.members;
  if (leader === undefined) return [];
  const impaired = assessVoterCapacity(facts).impaired.map(({ name }) => name);
  return statuses.filter(
    ({ name, role, lagMs, fenced }) =>
      role === "replica" && lagMs !== undefined && fenced === undefined && !impaired.includes(name),
  );
}

const describeRaftDelay = (current: readonly string[]): string =>
  current.length === 0
    ? "A failover would be slow, because no voting replica is up to date: writes would wait for the primary to restart after a crash of mysqld, or for a replica to apply its backlog after the loss of the primary's node."
    : `A failover to ${current.join(" or ")} would normally still be fast, but is slow if only a lagging replica has received the last commits.`;

const describeGroupDelay = (current: readonly string[]): string =>
  current.length === 0
    ? "A failover would be slow, because no voting replica is up to date: writes would wait for the new primary to apply its backlog."
    : "A failover would be slow if the group elected a lagging member, which must first apply its backlog.";
