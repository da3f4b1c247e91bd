/**
 * Tracks the primary and the readable members from the agents' reports. The highest term wins and the term
 * never decreases. An unreachable agent changes nothing. Pure.
 */
import type { Group } from "../api/wire/proxy";
import type { Place, Route } from "../api/wire/route";

export interface Known {
  readonly clusterId: string;
  /** The term of the most recent leader. */
  readonly term: number;
  readonly leader?: Place;
  /** Whether the primary accepts writes. Clients wait while it does not. */
  readonly isOpen: boolean;
  readonly readers: readonly Place[];
  /**
   * Members that report that they are not serving. They get no reads, even if the leader still lists them.
   */
  readonly closed: readonly string[];
}

export const nothingOf = (clusterId: string): Known => ({
  clusterId,
  term: 0,
  isOpen: false,
  readers: [],
  closed: [],
});

export function hear(before: Known, route: Route): Known {
  const known = ofCluster(before, route);
  if (known === undefined) return before;
  const closed = [
    ...known.closed.filter((name) => name !== route.instance),
    ...(route.serves || route.leads ? [] : [route.instance]),
  ];
  return { ...led(known, route), closed };
}

/**
 * Terms are not comparable across cluster IDs. A quorum recovery assigns a new ID, which supersedes all
 * reports under the former one. Returns undefined for a route from an unrelated or superseded cluster.
 */
function ofCluster(known: Known, { clusterId, formerClusterIds }: Route): Known | undefined {
  if (clusterId === known.clusterId) return known;
  const isLater = formerClusterIds.includes(known.clusterId);
  return isLater ? { ...known, clusterId, term: 0, isOpen: false } : undefined;
}

function led(known: Known, { instance, ip, term, leads, readers = known.readers }: Route): Known {
  const isSame = known.leader?.instance === instance;
  if (term < known.term) return known;
  if (!leads) return isSame ? { ...known, isOpen: false } : known;
  // A term cannot have two leaders, so the first report wins.
  if (term === known.term && !isSame) return known;
  return { ...known, term, leader: { instance, ip }, isOpen: true, readers };
}

export type Wanted = Readonly<Record<Group, readonly Place[]>>;

export const wantedOf = ({ leader, isOpen, readers, closed }: Known): Wanted => ({
  write: leader && isOpen ? [leader] : [],
  read: readers.filter(({ instance }) => !closed.includes(instance)),
});
