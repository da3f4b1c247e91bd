/** Admission rules for MySQLReadPool. The schema checks everything that depends on the object alone. */
import type { MySQLReadPool } from "../../api/kinds/mysqlreadpool";
import { createPlanEntry, type ValidationProblem } from "../../api/kinds/problem";
import { formatCount } from "../../utils/formatCount";
import { createAdmissionHandlers, type AdmissionChange } from "../common/admission";
import {
  warnMissingCluster,
  readReferencedCluster,
  warnMissingObject,
  type ReferencedClusterFacts,
  type ReferencedCluster,
} from "../common/cluster";

interface ClusterWithPools extends ReferencedCluster {
  readonly spec?: ReferencedCluster["spec"] & {
    readonly readReplicas?: readonly { readonly name: string; readonly instances?: number }[];
  };
}

const findPool = ({ cluster }: ReferencedClusterFacts, name: string) =>
  (cluster as ClusterWithPools | undefined)?.spec?.readReplicas?.find((pool) => pool.name === name);

/** A missing pool is not an error, because objects may be created in any order. */
function warnMissingPool({
  next,
  facts,
}: AdmissionChange<MySQLReadPool, ReferencedClusterFacts>): ValidationProblem[] {
  const { cluster, pool } = next.spec;
  if (!facts.cluster || findPool(facts, pool)) return [];
  return [warnMissingObject(["spec", "pool"], `pool ${pool} of cluster ${cluster}`)];
}

function describeScaling({
  next,
  facts,
}: AdmissionChange<MySQLReadPool, ReferencedClusterFacts>): ValidationProblem[] {
  const { cluster, pool, instances = 1 } = next.spec;
  const { instances: now = 1 } = findPool(facts, pool) ?? { instances };
  if (now === instances) return [];
  return [
    createPlanEntry(
      ["spec", "instances"],
      `pool ${pool} of ${cluster}: ${now} -> ${formatCount(instances, "instance")}`,
    ),
  ];
}

export const readPoolAdmission = createAdmissionHandlers<MySQLReadPool, ReferencedClusterFacts>({
  hasFinalizer: false,
  isOneOff: false,
  rules: [warnMissingCluster, warnMissingPool, describeScaling],
  readFacts: async ({ next }, reader) => ({ cluster: await readReferencedCluster(next, reader) }),
  reviewDeletion: async ({ metadata, spec }) => [
    createPlanEntry([], `delete: ${metadata.name}; pool ${spec.pool} of ${spec.cluster} keeps its instances`),
  ],
});
