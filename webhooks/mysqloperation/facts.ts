/** Reads the facts that the MySQLOperation rules need, and provides queries on them. */
import { clusterNamespaceOf } from "../../api/kinds/object";
import { membersOf, type SpecMember } from "../../api/kinds/members";
import type { MySQLCluster, MySQLClusterStatus } from "../../api/kinds/mysqlcluster";
import type { MySQLOperation } from "../../api/kinds/mysqloperation";
import { refuse, type Problem } from "../../api/kinds/problem";
import type { Change, Rule } from "../common/admission";
import { readCluster } from "../common/cluster";
import type { Fact, Reader } from "../common/reader";

export interface OperationFacts {
  readonly cluster?: Fact<MySQLCluster>;
  /** Names of the unfinished operations on the same cluster, oldest first. */
  readonly open?: readonly string[];
}

export type OperationChange = Change<MySQLOperation, OperationFacts>;
export type OperationRule = Rule<MySQLOperation, OperationFacts>;

const ENDED = ["Succeeded", "Failed", "Cancelled"];

/** Reads the cluster and the operations that are ahead in the queue. */
export async function readFacts(
  { next }: Pick<OperationChange, "next">,
  reader: Reader,
): Promise<OperationFacts> {
  const [cluster, all] = await Promise.all([
    readCluster(next, reader) as Promise<Fact<MySQLCluster>>,
    reader.list<MySQLOperation>("MySQLOperation", next.metadata.namespace, next.spec.cluster),
  ]);
  const open = (all ?? [])
    .filter((one) => one.spec.cluster === next.spec.cluster && one.metadata.name !== next.metadata.name)
    .filter((one) => clusterNamespaceOf(one) === clusterNamespaceOf(next))
    .filter(({ status }) => !ENDED.includes(status?.phase ?? ""))
    // An operation that is waiting for a maintenance window does not block others.
    .filter(({ spec, status }) => spec.at !== "window" || status?.phase === "Running")
    .sort(
      (a, b) =>
        Date.parse(a.metadata.creationTimestamp ?? "") - Date.parse(b.metadata.creationTimestamp ?? ""),
    );
  return { cluster, open: open.map(({ metadata }) => metadata.name) };
}

export type StatusMember = NonNullable<MySQLClusterStatus["members"]>[number];

/** A cluster with its observed members (`members`) and its desired members (`wanted`). */
export interface KnownCluster {
  readonly cluster: MySQLCluster;
  readonly status: MySQLClusterStatus;
  readonly members: readonly StatusMember[];
  readonly wanted: readonly SpecMember[];
}

/** Returns undefined if the status lists no members. Rules then reject nothing. */
export function knownOf({ cluster }: OperationFacts): KnownCluster | undefined {
  const members = cluster?.status?.members ?? [];
  if (!cluster?.status || members.length === 0) return undefined;
  return { cluster, status: cluster.status, members, wanted: membersOf(cluster) };
}

/** Most rules apply only on creation. An update can change only cancel and ttl, which is always allowed. */
export const isNew = ({ previous }: OperationChange): boolean => previous === undefined;

/** Returns the ready voting replicas. */
export function successors({ wanted, members, status }: KnownCluster): readonly string[] {
  const voters = wanted.filter(({ kind }) => kind === "voter").map(({ name }) => name);
  return members
    .filter(
      ({ name, role, ready }) =>
        voters.includes(name) && role === "replica" && ready && name !== status.primary,
    )
    .map(({ name }) => name);
}

/** Returns "shop-0", "shop-0 or shop-2", or "shop-0, shop-1 or shop-2". */
export function anyOf(names: readonly string[]): string {
  const [last = ""] = names.slice(-1);
  return names.length < 2 ? last : `${names.slice(0, -1).join(", ")} or ${last}`;
}

export function refuseStrangers(
  { next, facts }: OperationChange,
  names: readonly string[] = [],
): readonly Problem[] {
  const known = knownOf(facts);
  if (!known) return [];
  const all = known.wanted.map(({ name }) => name);
  const strangers = names.filter((name) => !all.includes(name));
  const what = `not an instance of ${known.cluster.metadata.name}`;
  const remedy = `Choose ${anyOf(all)}.`;
  return strangers.map((got) => refuse(["spec", next.spec.type, "instances"], what, { got, remedy }));
}
