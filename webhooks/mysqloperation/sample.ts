/** Test helpers that run admission for an operation on cluster shop in various states. */
import type { MySQLClusterSpec, MySQLClusterStatus } from "../../api/kinds/mysqlcluster";
import type { MySQLOperationSpec } from "../../api/kinds/mysqloperation";
import { said, sample, shopCluster, world } from "../common/sample";
import { admission } from "./admission";

type Member = NonNullable<MySQLClusterStatus["members"]>[number];

export const member = (name: string, role: Member["role"], more: Partial<Member> = {}): Member => ({
  name,
  role,
  ready: role !== "unknown",
  ...more,
});
export const MEMBERS = [
  member("shop-0", "replica"),
  member("shop-1", "primary"),
  member("shop-2", "replica"),
];
export const QUORUM = { voters: 3, needed: 2, alive: 3 };

export interface World {
  readonly spec?: MySQLClusterSpec;
  readonly status?: MySQLClusterStatus;
}

/** By default, the cluster has three healthy instances and shop-1 is the primary. */
export function asked(
  spec: Omit<MySQLOperationSpec, "cluster">,
  { spec: own, status }: World = {},
): Promise<string[]> {
  const known = { primary: "shop-1", members: MEMBERS, quorum: QUORUM, ...status };
  const reader = world(shopCluster(own ?? {}, known));
  const next = sample({
    kind: "MySQLOperation",
    metadata: { name: "act" },
    spec: { cluster: "shop", ...spec },
  });
  return said(admission, next, { reader });
}

export const OF_FOUR: World = {
  spec: { instances: 4 },
  status: { members: [...MEMBERS, member("shop-3", "unknown")] },
};
export const ILL: World = {
  status: {
    members: [member("shop-0", "unknown"), member("shop-1", "primary"), member("shop-2", "replica")],
    quorum: { voters: 3, needed: 2, alive: 2 },
  },
};
export const HEADLESS: World = {
  status: {
    primary: undefined,
    members: [
      member("shop-0", "unknown"),
      member("shop-1", "unknown"),
      member("shop-2", "replica", { ready: false }),
    ],
    quorum: { voters: 3, needed: 2, alive: 1 },
  },
};
export const POOLED: World = {
  spec: { instances: 2, witness: {}, readReplicas: [{ name: "bi" }] },
  status: {
    members: [...MEMBERS.slice(0, 2), member("shop-witness", "witness"), member("shop-bi-0", "learner")],
  },
};
export const SIZED: World = {
  status: {
    members: [
      ...MEMBERS.slice(0, 1),
      member("shop-1", "primary", { disk: { free: "4096Mi", total: "10240Mi" } }),
      ...MEMBERS.slice(2),
    ],
  },
};
