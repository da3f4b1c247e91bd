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
 * Checks whether any one voter, including the leader, can be unresponsive while its agent restarts. This is
 * weaker than `canServeWithout`, because mysqld keeps running: clusters with one or two voters qualify when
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
