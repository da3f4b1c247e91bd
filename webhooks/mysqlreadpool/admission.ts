/** Admission rules for MySQLReadPool. The schema checks everything that depends on the object alone. */
import type { MySQLReadPool } from "../../api/kinds/mysqlreadpool";
import { plan, type Problem } from "../../api/kinds/problem";
import { formatCount } from "../../lib/formatCount";
import { admissionOf, type Change } from "../common/admission";
import { adviseCluster, readCluster, waitsFor, type ClusterFacts, type ClusterView } from "../common/cluster";

interface Pooled extends ClusterView {
  readonly spec?: ClusterView["spec"] & {
    readonly readReplicas?: readonly { readonly name: string; readonly instances?: number }[];
  };
}

const poolIn = ({ cluster }: ClusterFacts, name: string) =>
  (cluster as Pooled | undefined)?.spec?.readReplicas?.find((pool) => pool.name === name);

/** A missing pool is not an error, because objects may be created in any order. */
function advisePool({ next, facts }: Change<MySQLReadPool, ClusterFacts>): Problem[] {
  const { cluster, pool } = next.spec;
  if (!facts.cluster || poolIn(facts, pool)) return [];
  return [waitsFor(["spec", "pool"], `pool ${pool} of cluster ${cluster}`)];
}

function planSize({ next, facts }: Change<MySQLReadPool, ClusterFacts>): Problem[] {
  const { cluster, pool, instances = 1 } = next.spec;
  const { instances: now = 1 } = poolIn(facts, pool) ?? { instances };
  if (now === instances) return [];
  return [
    plan(
      ["spec", "instances"],
      `pool ${pool} of ${cluster}: ${now} -> ${formatCount(instances, "instance")}`,
    ),
  ];
}

export const admission = admissionOf<MySQLReadPool, ClusterFacts>({
  hasFinalizer: false,
  isAct: false,
  rules: [adviseCluster, advisePool, planSize],
  readFacts: async ({ next }, reader) => ({ cluster: await readCluster(next, reader) }),
  deletion: async ({ metadata, spec }) => [
    plan([], `delete: ${metadata.name}; pool ${spec.pool} of ${spec.cluster} keeps its instances`),
  ],
});
