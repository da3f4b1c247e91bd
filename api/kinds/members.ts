/**
 * Lists the members that a MySQLCluster's spec declares: the instances, the witness and the read replicas.
 * Admission, the controller and the intent all use this list.
 */
import { instanceOrdinals, withDefaults, type MySQLCluster, type MySQLClusterSpec } from "./mysqlcluster";
import { names } from "./names";

export type MemberKind = "voter" | "witness" | "learner";

/** "" for spec.instances, "witness", or the name of a pool. Members of a group share a pod template. */
export type GroupName = string;
export const VOTERS: GroupName = "";
export const WITNESS: GroupName = "witness";

export interface SpecMember {
  /** Instance name: "shop-0", "shop-witness", "shop-reports-0". */
  readonly name: string;
  readonly kind: MemberKind;
  readonly group: GroupName;
  /** The member's ordinal within its group. */
  readonly ordinal: number;
  /** The replication delay of a read replica, or "0s" for none. */
  readonly delay: string;
}

export type ReadReplicas = NonNullable<MySQLClusterSpec["readReplicas"]>[number];

/** Returns the instances by ordinal, then the witness, then the pools. */
export function membersOf(cluster: Pick<MySQLCluster, "metadata" | "spec">): readonly SpecMember[] {
  const c = cluster.metadata.name;
  const spec = withDefaults(cluster.spec);
  const { witness, readReplicas = [] } = spec;
  const plain = { delay: "0s" } as const;
  return [
    ...instanceOrdinals(spec).map((ordinal): SpecMember => ({
      name: names.instance(c, ordinal),
      kind: "voter",
      group: VOTERS,
      ordinal,
      ...plain,
    })),
    ...(witness
      ? [{ name: names.witness(c), kind: "witness", group: WITNESS, ordinal: 0, ...plain } as const]
      : []),
    ...readReplicas.flatMap(({ name: pool, instances: size = 1, delay = "0s" }) =>
      range(size).map((ordinal): SpecMember => ({
        name: names.poolInstance(c, pool, ordinal),
        kind: "learner",
        group: pool,
        ordinal,
        delay: String(delay),
      })),
    ),
  ];
}

/** Members with a vote: the instances and the witness. */
export function votersOf(cluster: Pick<MySQLCluster, "metadata" | "spec">): readonly SpecMember[] {
  return membersOf(cluster).filter(({ kind }) => kind !== "learner");
}

/**
 * Returns the voters' data volumes that the status reports as deleted, and that will disappear with their
 * pods. Until they are replaced, the cluster can tolerate only the pod deletions that the controller performs
 * itself.
 */
export function deletedVolumesOf(
  cluster: Pick<MySQLCluster, "metadata" | "spec" | "status">,
): readonly string[] {
  const voters = votersOf(cluster).map(({ name }) => name);
  return (cluster.status?.members ?? [])
    .filter(({ name, volumeDeleted }) => volumeDeleted === true && voters.includes(name))
    .map(({ name }) => names.dataVolume(name));
}

const range = (length: number): number[] => Array.from({ length }, (_, i) => i);
