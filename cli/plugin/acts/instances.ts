/** Finds a cluster by the names of its instances, for example shop from shop-2. */
import type { MySQLCluster } from "../../../api/kinds/mysqlcluster";
import { clustersOf } from "../frame/clusters";
import { EXIT, Failure } from "../frame/failure";
import type { Switches } from "../frame/switches";
import type { Call } from "../frame/verb";
import { instancesOf } from "../logs/read";

/** @throws CliError if no single cluster contains all the instances */
export async function clusterWith<S extends Switches>(
  call: Call<S>,
  instances: readonly string[],
): Promise<MySQLCluster> {
  const all = await clustersOf(call);
  const found = all.find((one) => instances.every((name) => instancesOf(one).includes(name)));
  if (found) return found;
  const known = all.map((one) => instancesOf(one).join(", ")).join("; ");
  const hint = known === "" ? "No MySQLClusters were found" : `Available instances: ${known}`;
  const noun = instances.length === 1 ? "instance" : "instances";
  throw new Failure(`no cluster contains ${noun} ${instances.join(" and ")}. ${hint}`, EXIT.absent);
}
