/** Finds a cluster by the names of its instances, for example shop from shop-2. */
import type { MySQLCluster } from "../../../api/kinds/mysqlcluster";
import { listClustersInScope } from "../framework/clusters";
import { CLI_EXIT_CODES, CliError } from "../framework/errors";
import type { FlagDefinitions } from "../framework/flags";
import type { CommandInvocation } from "../framework/command";
import { listKnownMemberNames } from "../logs/read";

/** @throws CliError if no single cluster contains all the instances */
export async function findClusterByInstances<S extends FlagDefinitions>(
  call: CommandInvocation<S>,
  instances: readonly string[],
): Promise<MySQLCluster> {
  const all = await listClustersInScope(call);
  const found = all.find((one) => instances.every((name) => listKnownMemberNames(one).includes(name)));
  if (found) return found;
  const known = all.map((one) => listKnownMemberNames(one).join(", ")).join("; ");
  const hint = known === "" ? "No MySQLClusters were found" : `Available instances: ${known}`;
  const noun = instances.length === 1 ? "instance" : "instances";
  throw new CliError(
    `no cluster contains ${noun} ${instances.join(" and ")}. ${hint}`,
    CLI_EXIT_CODES.absent,
  );
}
