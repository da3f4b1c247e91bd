/** A snapshot of a cluster, as collected by read.ts, and pure functions that evaluate its health. */
import type { MemberStatus } from "../../../api/wire/memberStatus";
import type { MySQLCluster } from "../../../api/kinds/mysqlcluster";

export interface InstancePodSnapshot {
  readonly name: string;
  readonly instance: string;
  readonly uid: string;
  readonly ip?: string;
  readonly node?: string;
  readonly ready: boolean;
  readonly deleting: boolean;
}

export interface PublishedEndpoints {
  /** The term of the primary that published the addresses. */
  readonly term?: number;
  readonly addresses: readonly string[];
}

export interface ClusterStateSnapshot {
  /** Undefined if the MySQLCluster does not exist. */
  readonly cluster?: MySQLCluster;
  readonly pods: readonly InstancePodSnapshot[];
  /** Agent statuses by instance name. Unresponsive agents are omitted. */
  readonly members: ReadonlyMap<string, MemberStatus>;
  readonly primary: PublishedEndpoints;
  readonly replicas: PublishedEndpoints;
}

/** Returns the member that accepts writes. If several claim to, the highest term wins. */
export function findWritablePrimary(view: Pick<ClusterStateSnapshot, "members">): MemberStatus | undefined {
  return [...view.members.values()]
    .filter(({ role, ready }) => role === "primary" && ready)
    .sort((a, b) => b.term - a.term)[0];
}

/**
 * Describes the first reason why the cluster is unhealthy. Returns undefined if every instance is ready, the
 * Services route correctly and the status agrees.
 */
export function findClusterHealthProblem(view: ClusterStateSnapshot, instances: number): string | undefined {
  return (
    findPodProblem(view, instances) ??
    findMemberProblem(view, instances) ??
    findServiceProblem(view) ??
    findStatusProblem(view)
  );
}

function findPodProblem({ pods }: ClusterStateSnapshot, instances: number): string | undefined {
  if (pods.length !== instances) return `${pods.length} of ${instances} pods exist`;
  const unready = pods.find(({ ready, deleting }) => !ready || deleting);
  return unready && `pod ${unready.name} is ${unready.deleting ? "being deleted" : "not Ready"}`;
}

function findMemberProblem(view: ClusterStateSnapshot, instances: number): string | undefined {
  const members = [...view.members.values()];
  const unresponsive = view.pods.find(({ instance }) => !view.members.has(instance));
  if (unresponsive) return `the agent of ${unresponsive.instance} is not responding`;
  const primaries = members.filter(({ role }) => role === "primary");
  const [primary] = primaries;
  if (primaries.length !== 1 || !primary) return `${primaries.length} members report the primary role`;
  const behind = members.find(({ term }) => term !== primary.term);
  if (behind) return `${behind.name} is in term ${behind.term}, the primary in ${primary.term}`;
  const voters = primary.configuration?.voters.length ?? 0;
  if (voters !== instances) return `${voters} of ${instances} instances vote`;
  const unready = members.find(({ ready }) => !ready);
  if (unready) return `${unready.name}: ${unready.phase}`;
  const errant = members.find((member) => member.errant !== "");
  return errant && `${errant.name} has errant transactions ${errant.errant}`;
}

function findServiceProblem(view: ClusterStateSnapshot): string | undefined {
  const primary = findWritablePrimary(view);
  const findPodIp = (instance?: string): string =>
    view.pods.find((pod) => pod.instance === instance)?.ip ?? "?";
  const primaryIp = findPodIp(primary?.name);
  const isAll = view.cluster?.spec?.group?.writers === "all";
  const writers = (isAll ? [...view.members.keys()].map(findPodIp) : [primaryIp]).sort().join();
  if ([...view.primary.addresses].sort().join() !== writers) {
    return `the primary Service routes to [${view.primary.addresses.join()}], expected [${writers}]`;
  }
  const readers = [...view.members.keys()].filter((name) => name !== primary?.name).map(findPodIp);
  const replicaAddresses = [...view.replicas.addresses].sort().join();
  // In a single-instance cluster, the primary also serves reads, starting shortly after it becomes writable.
  const isAlone = readers.length === 0 && replicaAddresses === primaryIp;
  if (!isAlone && replicaAddresses !== readers.sort().join()) {
    return `the replicas Service routes to [${view.replicas.addresses.join()}], expected [${readers.join()}]`;
  }
  return undefined;
}

function findStatusProblem(view: ClusterStateSnapshot): string | undefined {
  const { cluster } = view;
  const status = cluster?.status;
  if (!status) return "the MySQLCluster has no status yet";
  const primary = findWritablePrimary(view);
  if (status.observedGeneration !== cluster?.metadata.generation)
    return "the status describes an older generation";
  const expected = status.replicaOf?.state === "Following" ? "ReadOnly" : "Ready";
  if (status.phase !== expected) return `the phase is ${status.phase}`;
  if (status.primary !== primary?.name)
    return `the status names ${status.primary} as primary, not ${primary?.name}`;
  if (status.term !== primary?.term) return `the status names term ${status.term}, not ${primary?.term}`;
  return undefined;
}

/**
 * `kept` means that the member rejoined with all its data. `rewind` and `clone` name the method that removed
 * its unacknowledged transactions.
 */
export interface MemberRejoinOutcome {
  readonly method: "kept" | "rewind" | "clone";
  readonly discardedGtids?: string;
}

export interface ClusterEventSummary {
  /** Epoch milliseconds. Kubernetes stores only whole seconds. */
  readonly atMs: number;
  readonly reason: string;
  readonly message: string;
}

/**
 * Determines from a member's events and status how it rejoined after a fault at `since` (epoch milliseconds).
 */
export function determineRejoinOutcome(
  member: Pick<MemberStatus, "name" | "discarded"> | undefined,
  events: readonly ClusterEventSummary[],
  since: number,
): MemberRejoinOutcome {
  const own = events.filter(
    ({ atMs, message }) => atMs >= since - 1000 && message.startsWith(`${member?.name} `),
  );
  const message = (reason: string): string | undefined =>
    own.filter((one) => one.reason === reason).at(-1)?.message;
  const discarded =
    member?.discarded && Date.parse(member.discarded.at) >= since ? member.discarded : undefined;
  const discardedGtids =
    discarded?.gtids ?? extractGtidSet(message("TransactionsDiscarded") ?? message("Rewound") ?? "");
  if (discarded?.how === "clone" || message("Cloned") !== undefined)
    return { method: "clone", discardedGtids };
  if (discarded?.how === "rewind" || message("Rewound") !== undefined)
    return { method: "rewind", discardedGtids };
  return { method: "kept" };
}

const extractGtidSet = (text: string): string | undefined =>
  /[0-9a-f]{8}-[0-9a-f-]{27}:[0-9a-f:,\s-]+/.exec(text)?.[0].trim();
