/**
 * Detects voters that would fail together because they share a node, or a zone if the spec spreads them by
 * zone.
 */
import type { ObservedInstance } from "../cluster/instance";
import { bad, namesOf, type Facts, type Finding } from "../run/status/facts";

const ZONE = "topology.kubernetes.io/zone";

/** Reports the first node or zone whose failure is known to cause quorum loss. */
export function sharedPlace({ members, cluster }: Facts): Finding | undefined {
  const { all, quorum } = members;
  const voting = all.filter(
    ({ kind, name, member }) => kind !== "learner" && member !== undefined && members.hasVote(name),
  );
  const together = (
    placeOf: (one: ObservedInstance) => string | undefined,
  ): readonly [string, readonly ObservedInstance[]] | undefined =>
    [...new Set(voting.flatMap((one) => placeOf(one) ?? []))]
      .map((place) => [place, voting.filter((one) => placeOf(one) === place)] as const)
      .find(([, there]) => there.length > 1 && quorum.alive - there.length < quorum.needed);
  const onNode = together(({ pod }) => pod?.node);
  const inZone = cluster.spec.pod.topologyKey === ZONE ? together(({ pod }) => pod?.zone) : undefined;
  const say = (place: string, there: readonly ObservedInstance[]): string =>
    `${namesOf(there)} share ${place}. If it fails, the cluster loses quorum and writes stop.`;
  if (onNode) return bad("FaultTolerant", "SharedNode", say(`node ${onNode[0]}`, onNode[1]));
  return inZone && bad("FaultTolerant", "SharedZone", say(`zone ${inZone[0]}`, inZone[1]));
}
