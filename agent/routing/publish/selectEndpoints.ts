/** Selects the members behind each Service, from the health that they report to the leader. */
import type { ClusterIntent, DesiredMember } from "../../../api/wire/intent";
import type { PublishedEndpoint } from "../../../api/wire/publish";
import { resourceNames } from "../../../api/kinds/names";
import type { ReadEndpointCandidate } from "../../topology/member";
import { mayServeReads } from "../freshness";

export interface ReplicaEndpointsInput {
  /** The members that have responded recently. */
  readonly readers: readonly ReadEndpointCandidate[];
  readonly self: PublishedEndpoint;
  readonly maxLagMs: number;
  readonly usePrimary: ClusterIntent["usePrimary"];
  /** The desired instances, by default all. Others leave the Service before they are stopped. */
  readonly desiredInstances?: readonly string[];
}

/** Returns the endpoints of `<cluster>-replicas`, sorted by instance. */
export function selectReplicaEndpoints(input: ReplicaEndpointsInput): readonly PublishedEndpoint[] {
  const { readers, self, usePrimary, desiredInstances, maxLagMs } = input;
  const fresh = readers
    .filter(({ instance }) => desiredInstances === undefined || desiredInstances.includes(instance))
    .filter((reader) => isFreshReader(reader, maxLagMs));
  const withPrimary = usePrimary === "always" || (usePrimary === "fallback" && fresh.length === 0);
  const all = [...fresh.map(toEndpoint), ...(withPrimary ? [self] : [])];
  return all.sort((a, b) => (a.instance < b.instance ? -1 : 1));
}

const isFreshReader = ({ serving, ip, lagMs }: ReadEndpointCandidate, maxLagMs: number): boolean =>
  serving && ip !== "" && mayServeReads(lagMs, maxLagMs);

/** Returns the endpoints of `replicas` and of each pool. */
export function selectReadServices(
  self: PublishedEndpoint,
  { maxLagMs, usePrimary, members }: ClusterIntent,
  readers: readonly ReadEndpointCandidate[],
): ReadonlyMap<string, readonly PublishedEndpoint[]> {
  const desiredInstances = members.map(({ name }) => name);
  const fallback = selectReplicaEndpoints({ readers, maxLagMs, self, usePrimary, desiredInstances });
  return new Map([["replicas", fallback], ...selectPoolEndpoints({ readers, maxLagMs, members, fallback })]);
}

/** Returns the leader and, with `group.writers: all`, the other writers. */
export function selectPrimaryEndpoints(
  self: PublishedEndpoint,
  intent: ClusterIntent | undefined,
  readers: () => readonly ReadEndpointCandidate[],
): readonly PublishedEndpoint[] {
  if (intent?.writers !== "all") return [self];
  const { members, maxLagMs } = intent;
  const desiredInstances = members.map(({ name }) => name);
  const writing = readers().filter(({ acceptsWrites }) => acceptsWrites === true);
  return selectReplicaEndpoints({ readers: writing, self, usePrimary: "always", desiredInstances, maxLagMs });
}

export interface PoolEndpointsInput extends Pick<ReplicaEndpointsInput, "readers" | "maxLagMs"> {
  readonly members: readonly DesiredMember[];
  /** The endpoints of `<cluster>-replicas`. */
  readonly fallback: readonly PublishedEndpoint[];
}

/**
 * Returns the endpoints of each read replica pool by pool name. A delayed replica lags on purpose, so it only has
 * to replicate from this leader. Its pool has no fallback, because its clients expect old data.
 */
export function selectPoolEndpoints({
  readers,
  maxLagMs,
  members,
  fallback,
}: PoolEndpointsInput): ReadonlyMap<string, readonly PublishedEndpoint[]> {
  const pools = new Map<string, readonly PublishedEndpoint[]>();
  for (const { name, pool, delayMs = 0 } of members) {
    if (pool === undefined) continue;
    const serving = readers
      .filter(({ instance }) => instance === name)
      .map((reader) => (delayMs > 0 ? { ...reader, serving: reader.isReplicating, lagMs: 0 } : reader))
      .filter((reader) => isFreshReader(reader, maxLagMs));
    pools.set(pool, [...(pools.get(pool) ?? []), ...serving.map(toEndpoint)]);
  }
  for (const pool of listFreshPools(members)) if (pools.get(pool)?.length === 0) pools.set(pool, fallback);
  return pools;
}

/** Returns the pools without a delay, to whose Services any fresh member can belong. */
export const listFreshPools = (members: readonly DesiredMember[]): string[] => [
  ...new Set(members.flatMap(({ pool, delayMs = 0 }) => (pool === undefined || delayMs > 0 ? [] : [pool]))),
];

/**
 * Returns the `previous` endpoints of a read Service that are no longer `ready`, but whose members still respond
 * from the same address. Cilium resets the connections of an endpoint that leaves its slice.
 */
export function selectDrainingEndpoints(
  previous: readonly PublishedEndpoint[],
  ready: readonly PublishedEndpoint[],
  responding: readonly Pick<PublishedEndpoint, "instance" | "ip">[],
): readonly PublishedEndpoint[] {
  return previous.filter(
    ({ instance, ip }) =>
      !ready.some((endpoint) => endpoint.ip === ip) &&
      responding.some((member) => member.instance === instance && member.ip === ip),
  );
}

/** A Service with a `Local` traffic policy ignores endpoints without a node. */
function toEndpoint({ instance, ip, node, podUid }: ReadEndpointCandidate): PublishedEndpoint {
  return { instance, pod: resourceNames.pod(instance), ip, node, podUid };
}
