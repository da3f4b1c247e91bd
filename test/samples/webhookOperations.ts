/** Test helpers that run admission for an operation on cluster shop in various states. */
import type { MySQLClusterSpec, MySQLClusterStatus } from "../../api/kinds/mysqlcluster";
import type { MySQLOperationSpec } from "../../api/kinds/mysqloperation";
import {
  getAdmissionMessages,
  buildSampleResource,
  buildRetailCluster,
  createFakeReader,
} from "./webhookResources";
import { operationAdmission } from "../../webhooks/mysqloperation/admission";

type Member = NonNullable<MySQLClusterStatus["members"]>[number];

export const buildMemberStatus = (
  name: string,
  role: Member["role"],
  more: Partial<Member> = {},
): Member => ({ name, role, ready: role !== "unknown", ...more });
export const HEALTHY_MEMBERS = [
  buildMemberStatus("shop-0", "replica"),
  buildMemberStatus("shop-1", "primary"),
  buildMemberStatus("shop-2", "replica"),
];
export const HEALTHY_QUORUM = { voters: 3, needed: 2, alive: 3 };

export interface ClusterScenario {
  readonly spec?: MySQLClusterSpec;
  readonly status?: MySQLClusterStatus;
}

/** By default, the cluster has three healthy instances and shop-1 is the primary. */
export function getOperationMessages(
  spec: Omit<MySQLOperationSpec, "cluster">,
  { spec: own, status }: ClusterScenario = {},
): Promise<string[]> {
  const known = { primary: "shop-1", members: HEALTHY_MEMBERS, quorum: HEALTHY_QUORUM, ...status };
  const reader = createFakeReader(buildRetailCluster(own ?? {}, known));
  const next = buildSampleResource({
    kind: "MySQLOperation",
    metadata: { name: "act" },
    spec: { cluster: "shop", ...spec },
  });
  return getAdmissionMessages(operationAdmission, next, { reader });
}

export const FOURTH_INSTANCE_DOWN: ClusterScenario = {
  spec: { instances: 4 },
  status: { members: [...HEALTHY_MEMBERS, buildMemberStatus("shop-3", "unknown")] },
};
export const ONE_REPLICA_DOWN: ClusterScenario = {
  status: {
    members: [
      buildMemberStatus("shop-0", "unknown"),
      buildMemberStatus("shop-1", "primary"),
      buildMemberStatus("shop-2", "replica"),
    ],
    quorum: { voters: 3, needed: 2, alive: 2 },
  },
};
export const CLUSTER_WITHOUT_QUORUM: ClusterScenario = {
  status: {
    primary: undefined,
    members: [
      buildMemberStatus("shop-0", "unknown"),
      buildMemberStatus("shop-1", "unknown"),
      buildMemberStatus("shop-2", "replica", { ready: false }),
    ],
    quorum: { voters: 3, needed: 2, alive: 1 },
  },
};
export const CLUSTER_WITH_WITNESS_AND_POOL: ClusterScenario = {
  spec: { instances: 2, witness: {}, readReplicas: [{ name: "bi" }] },
  status: {
    members: [
      ...HEALTHY_MEMBERS.slice(0, 2),
      buildMemberStatus("shop-witness", "witness"),
      buildMemberStatus("shop-bi-0", "learner"),
    ],
  },
};
export const CLUSTER_WITH_DISK_USAGE: ClusterScenario = {
  status: {
    members: [
      ...HEALTHY_MEMBERS.slice(0, 1),
      buildMemberStatus("shop-1", "primary", { disk: { free: "4096Mi", total: "10240Mi" } }),
      ...HEALTHY_MEMBERS.slice(2),
    ],
  },
};
