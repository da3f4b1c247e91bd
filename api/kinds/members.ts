/**
 * Lists the members that a MySQLCluster's spec declares: the instances, the witness and the read replicas.
 * Admission, the controller and the intent all use this list.
 */
import {
  listInstanceOrdinals,
  applyClusterDefaults,
  type MySQLCluster,
  type MySQLClusterSpec,
} from "./mysqlcluster";
import { resourceNames } from "./names";

export type MemberKind = "voter" | "witness" | "learner";

/** "" for spec.instances, "witness", or the name of a pool. Members of a group share a pod template. */
export type PodTemplateGroup = string;
export const INSTANCES_GROUP: PodTemplateGroup = "";
export const WITNESS_GROUP: PodTemplateGroup = "witness";

export interface DeclaredMember {
  /** Instance name: "shop-0", "shop-witness", "shop-reports-0". */
  readonly name: string;
  readonly kind: MemberKind;
  readonly group: PodTemplateGroup;
  /** The member's ordinal within its group. */
  readonly ordinal: number;
  /** The replication delay of a read replica, or "0s" for none. */
  readonly delay: string;
}

export type ReadReplicaPoolSpec = NonNullable<MySQLClusterSpec["readReplicas"]>[number];

/** Returns the instances by ordinal, then the witness, then the pools. */
export function listDeclaredMembers(
  cluster: Pick<MySQLCluster, "metadata" | "spec">,
): readonly DeclaredMember[] {
  const c = cluster.metadata.name;
  const spec = applyClusterDefaults(cluster.spec);
  const { witness, readReplicas = [] } = spec;
  const plain = { delay: "0s" } as const;
  return [
    ...listInstanceOrdinals(spec).map((ordinal): DeclaredMember => ({
      name: resourceNames.instance(c, ordinal),
      kind: "voter",
      group: INSTANCES_GROUP,
      ordinal,
      ...plain,
    })),
    ...(witness
      ? [
          {
            name: resourceNames.witness(c),
            kind: "witness",
            group: WITNESS_GROUP,
            ordinal: 0,
            ...plain,
          } as const,
        ]
      : []),
    ...readReplicas.flatMap(({ name: pool, instances: size = 1, delay = "0s" }) =>
      range(size).map((ordinal): DeclaredMember => ({
        name: resourceNames.poolInstance(c, pool, ordinal),
        kind: "learner",
        group: pool,
        ordinal,
        delay: String(delay),
      })),
    ),
  ];
}

/** Members with a vote: the instances and the witness. */
export function listDeclaredVoters(
  cluster: Pick<MySQLCluster, "metadata" | "spec">,
): readonly DeclaredMember[] {
  return listDeclaredMembers(cluster).filter(({ kind }) => kind !== "learner");
}

/**
 * Returns the voters' data volumes that the status reports as deleted, and that will disappear with their
 * pods. Until they are replaced, the cluster can tolerate only the pod deletions that the controller performs
 * itself.
 */
export function listDeletedVoterVolumes(
  cluster: Pick<MySQLCluster, "metadata" | "spec" | "status">,
): readonly string[] {
  const voters = listDeclaredVoters(cluster).map(({ name }) => name);
  return (cluster.status?.members ?? [])
    .filter(({ name, volumeDeleted }) => volumeDeleted === true && voters.includes(name))
    .map(({ name }) => resourceNames.dataVolume(name));
}

const range = (length: number): number[] => Array.from({ length }, (_, i) => i);
