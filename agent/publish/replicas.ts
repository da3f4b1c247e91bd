/** Selects the members behind each Service, from the health that they report to the leader. */
import type { Intent, WantedMember } from "../../api/wire/intent";
import type { PublishedEndpoint } from "../../api/wire/publish";
import { names } from "../../api/kinds/names";
import type { Reader } from "../topology/member";

export interface ReplicasInput {
  /** The members that have responded recently. */
  readonly readers: readonly Reader[];
  /** The leader's own endpoint. */
  readonly self: PublishedEndpoint;
  readonly maxLagMs: number;
  readonly usePrimary: Intent["usePrimary"];
  /** The desired instances, by default all. Others leave the Service before they are stopped. */
  readonly wanted?: readonly string[];
}

/** Returns the endpoints of `<cluster>-replicas`, sorted by instance. */
export function replicasEndpoints(input: ReplicasInput): readonly PublishedEndpoint[] {
  const { readers, self, usePrimary, wanted, maxLagMs } = input;
  const serving = readers
    .filter(({ instance }) => wanted === undefined || wanted.includes(instance))
    .filter((reader) => reader.serving && reader.ip !== "" && reader.lagMs <= maxLagMs)
    .map(endpointOf);
  const withPrimary = usePrimary === "always" || (usePrimary === "fallback" && serving.length === 0);
  const all = withPrimary ? [...serving, self] : serving;
  return [...all].sort((a, b) => (a.instance < b.instance ? -1 : 1));
}

/**
 * Returns the endpoints of `<cluster>-primary`: the leader and, with `group.writers: all`, the other writers.
 */
export function primaryEndpoints(
  self: PublishedEndpoint,
  intent: Intent | undefined,
  readers: () => readonly Reader[],
): readonly PublishedEndpoint[] {
  if (intent?.writers !== "all") return [self];
  const { members, maxLagMs } = intent;
  const wanted = members.map(({ name }) => name);
  const writing = readers().filter(({ writes }) => writes === true);
  return replicasEndpoints({ readers: writing, self, usePrimary: "always", wanted, maxLagMs });
}

export interface PoolsInput extends Pick<ReplicasInput, "readers" | "maxLagMs"> {
  readonly members: readonly WantedMember[];
}

/**
 * Returns the endpoints of each read replica pool by pool name, with an empty list if no member is serving. A
 * delayed replica lags on purpose, so it only has to replicate from this leader.
 */
export function poolsEndpoints({
  readers,
  maxLagMs,
  members,
}: PoolsInput): ReadonlyMap<string, readonly PublishedEndpoint[]> {
  const pools = new Map<string, PublishedEndpoint[]>();
  for (const { name, pool, delayMs = 0 } of members) {
    if (pool === undefined) continue;
    const serving = readers.filter(
      (reader) =>
        reader.instance === name &&
        reader.ip !== "" &&
        (delayMs > 0 ? reader.follows : reader.serving && reader.lagMs <= maxLagMs),
    );
    pools.set(pool, [...(pools.get(pool) ?? []), ...serving.map(endpointOf)]);
  }
  return pools;
}

function endpointOf({ instance, ip }: Reader): PublishedEndpoint {
  return { instance, pod: names.pod(instance), ip };
}
