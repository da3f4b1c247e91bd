/** Finds a cluster by the names of its instances, for example shop from shop-2. */
import type { MySQLCluster } from "../../../api/kinds/mysqlcluster";
import { clustersOf } from "../frame/clusters";
import { EXIT, Failure } from "../frame/failure";
import type { Switches } from "../frame/switches";
import type { Call } from "../frame/verb";
import { instancesOf } from "../logs/read";

/** @throws Failure if no single cluster contains all the instances */
export async function clusterWith<S extends Switches>(
  call: Call<S>,
  instances: readonly string[],
): Promise<MySQLCluster> {
  const all = await clustersOf(call);
  const found = all.find((one) => instances.every((name) => instancesOf(one).includes(name)));
  if (found) return found;
  const known = all.map((one) => instancesOf(one).join(", ")).join("; ");
  const there = known === "" ? "there is no MySQLCluster" : `there are ${known}`;
  throw new Failure(`no cluster has ${instances.join(" and ")}: ${there}`, EXIT.absent);
}
