/**
 * Tracks the primary and the readable members from the agents' reports. The highest term wins and the term
 * never decreases. An unreachable agent changes nothing. Pure.
 */
import type { ProxyBackendName } from "../../api/wire/proxy";
import type { BackendAddress, AgentRoute } from "../../api/wire/route";

export interface ProxyRoutingState {
  readonly clusterId: string;
  readonly term: number;
  readonly leader?: BackendAddress;
  /** Whether the primary accepts writes. Clients wait while it does not. */
  readonly acceptsWrites: boolean;
  readonly readers: readonly BackendAddress[];
  /**
   * Members that report that they are not serving. They get no reads, even if the leader still lists them.
   */
  readonly nonServingMembers: readonly string[];
  /** Former readers that still respond. */
  readonly draining?: readonly BackendAddress[];
  readonly plansSwitchover?: boolean;
  /** The number of connections that a pooling proxy may use, for each instance that has reported one. */
  readonly poolSizes: ReadonlyMap<string, number>;
}

/** What a driver needs to know in addition to the backends. */
export type BackendContext = Pick<
  ProxyRoutingState,
  "clusterId" | "term" | "poolSizes" | "draining" | "plansSwitchover"
>;

export const createRoutingState = (clusterId: string): ProxyRoutingState => ({
  clusterId,
  term: 0,
  acceptsWrites: false,
  readers: [],
  nonServingMembers: [],
  poolSizes: new Map(),
});

export function applyAgentRoute(before: ProxyRoutingState, route: AgentRoute): ProxyRoutingState {
  const state = resolveClusterId(before, route);
  if (state === undefined) return before;
  const nonServingMembers = [
    ...state.nonServingMembers.filter((name) => name !== route.instance),
    ...(route.serves || route.leads ? [] : [route.instance]),
  ];
  const poolSizes = new Map(state.poolSizes);
  if (route.poolSize !== undefined) poolSizes.set(route.instance, route.poolSize);
  return { ...updateLeader(state, route), nonServingMembers, poolSizes };
}

/**
 * Terms are not comparable across cluster IDs. A quorum recovery assigns a new ID, which supersedes all
 * reports under the former one. Returns undefined for a route from an unrelated or superseded cluster.
 */
function resolveClusterId(
  state: ProxyRoutingState,
  { clusterId, formerClusterIds }: AgentRoute,
): ProxyRoutingState | undefined {
  if (clusterId === state.clusterId) return state;
  const isLater = formerClusterIds.includes(state.clusterId);
  return isLater ? { ...state, clusterId, term: 0, acceptsWrites: false } : undefined;
}

function updateLeader(
  state: ProxyRoutingState,
  { instance, ip, term, leads, readers, draining, plansSwitchover }: AgentRoute,
): ProxyRoutingState {
  const isSame = state.leader?.instance === instance;
  if (term < state.term) return state;
  if (!leads) return isSame ? { ...state, acceptsWrites: false } : state;
  // A term cannot have two leaders, so the first report wins.
  if (term === state.term && !isSame) return state;
  return {
    ...state,
    term,
    leader: { instance, ip },
    acceptsWrites: true,
    plansSwitchover,
    ...(readers && { readers, draining }),
  };
}

export type DesiredBackends = Readonly<Record<ProxyBackendName, readonly BackendAddress[]>>;

export const selectProxyBackends = ({
  leader,
  acceptsWrites,
  readers,
  nonServingMembers,
}: ProxyRoutingState): DesiredBackends => ({
  write: leader && acceptsWrites ? [leader] : [],
  read: readers.filter(({ instance }) => !nonServingMembers.includes(instance)),
});

/** A reader's own report that it no longer serves arrives before the leader's. */
export const selectBackendContext = (state: ProxyRoutingState): BackendContext => ({
  ...state,
  draining: [
    ...(state.draining ?? []),
    ...state.readers.filter(({ instance }) => state.nonServingMembers.includes(instance)),
  ],
});
