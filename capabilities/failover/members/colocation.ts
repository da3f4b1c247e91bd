/**
 * Detects voters that would fail together because they share a node, or a zone if the spec spreads them by
 * zone.
 */
import type { ObservedInstance } from "../../core/cluster/instance";
import {
  falseCondition,
  joinInstanceNames,
  type ClusterStatusContext,
  type ConditionFinding,
} from "../../core/reconciler/statusFacts";

const ZONE = "topology.kubernetes.io/zone";

/** Reports the first node or zone whose failure is known to cause quorum loss. */
export function buildColocationCondition({
  members,
  cluster,
}: ClusterStatusContext): ConditionFinding | undefined {
  const { all, quorum } = members;
  const voting = all.filter(
    ({ kind, name, member }) => kind !== "learner" && member !== undefined && members.hasVote(name),
  );
  const findCriticalDomain = (
    getDomain: (one: ObservedInstance) => string | undefined,
  ): readonly [string, readonly ObservedInstance[]] | undefined =>
    [...new Set(voting.flatMap((one) => getDomain(one) ?? []))]
      .map((domain) => [domain, voting.filter((one) => getDomain(one) === domain)] as const)
      .find(([, colocated]) => colocated.length > 1 && quorum.alive - colocated.length < quorum.needed);
  const onNode = findCriticalDomain(({ pod }) => pod?.node);
  const inZone =
    cluster.spec.pod.topologyKey === ZONE ? findCriticalDomain(({ pod }) => pod?.zone) : undefined;
  const describe = (domain: string, colocated: readonly ObservedInstance[]): string =>
    `${joinInstanceNames(colocated)} share ${domain}. If it fails, the cluster loses quorum and writes stop.`;
  if (onNode) return falseCondition("FaultTolerant", "SharedNode", describe(`node ${onNode[0]}`, onNode[1]));
  return inZone && falseCondition("FaultTolerant", "SharedZone", describe(`zone ${inZone[0]}`, inZone[1]));
}
