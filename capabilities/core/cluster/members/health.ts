/** Decides whether a member is healthy, and whether the cluster can do without it. */
import type { MemberStatus } from "../../../../api/wire/memberStatus";
import { describeInstanceState, type ObservedInstance } from "../instance";
import { formatTermPhrase } from "./leadership";
import { isVoterInConfiguration } from "./votes";

/** Returns why the member is not ready, voting and caught up, as a phrase to print after "<name>: ". */
export function findMemberHealthProblem(
  instance: ObservedInstance,
  leader: MemberStatus | undefined,
  maxLagMs: number,
): string | undefined {
  const { name, kind, pod, member } = instance;
  if (!pod || pod.terminating || !member?.ready) return describeInstanceState(instance);
  if (kind === "learner" || !leader) return undefined;
  if (!isVoterInConfiguration(leader, name)) return "not a voter yet";
  if (member.term !== leader.term)
    return `${formatTermPhrase(member)}, but the primary is ${formatTermPhrase(leader)}`;
  if ((member.lagMs ?? 0) <= maxLagMs) return undefined;
  return `lagging behind the primary${member.lagsFor === undefined ? "" : ` (${name} ${member.lagsFor})`}`;
}

/**
 * Uses the leader's count of live voters. That count is slightly stale, so voters whose pods are terminating
 * or missing are excluded too.
 */
export function hasQuorumWithout(
  { name, kind, member }: Pick<ObservedInstance, "name" | "kind" | "member">,
  leader: MemberStatus | undefined,
  instances: readonly ObservedInstance[],
): boolean {
  if (kind === "learner") return true; // Learners do not count towards quorum.
  if (leader?.quorum === undefined || leader.name === name) return false;
  const { alive, needed } = leader.quorum;
  const counted = alive - (member !== undefined && isVoterInConfiguration(leader, name) ? 1 : 0);
  const others = instances.filter((one) => one.name !== name && one.kind !== "learner");
  const available = others.filter(
    ({ name: other, pod, member: own }) =>
      pod?.terminating === false && own?.fenced === undefined && isVoterInConfiguration(leader, other),
  );
  return Math.min(counted, available.length) >= needed;
}

/**
 * Checks whether any one voter, including the leader, can be unresponsive while its agent restarts. This is
 * weaker than `hasQuorumWithout`, because mysqld keeps running: clusters with one or two voters qualify when
 * all are ready. The leader's count is slightly stale, so members observed as not ready are excluded too.
 */
export function canRestartVoterAgent(
  { quorum }: MemberStatus,
  instances: readonly ObservedInstance[],
): boolean {
  const voting = instances.filter(({ kind }) => kind !== "learner");
  const serving = voting.filter(
    ({ pod, member }) => pod?.terminating === false && member?.ready === true,
  ).length;
  const { needed, alive, voters } = quorum ?? { needed: 1, alive: 1, voters: 1 };
  return voters < 3 ? serving === voting.length : Math.min(alive, serving) - 1 >= needed;
}
