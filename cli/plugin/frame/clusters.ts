/** Resolves the cluster that a command applies to. */
import { API_VERSION } from "../../../api/kinds/names";
import { MYSQLCLUSTER_KIND, type MySQLCluster } from "../../../api/kinds/mysqlcluster";
import { EXIT, Failure, misused } from "./failure";
import type { Switches } from "./switches";
import type { Call } from "./verb";

const KIND = { apiVersion: API_VERSION, kind: MYSQLCLUSTER_KIND } as const;

/** Lists the clusters in the current namespace, or in all namespaces with -A. */
export async function clustersOf<S extends Switches>(call: Call<S>): Promise<MySQLCluster[]> {
  const { api, namespace } = await call.connect();
  return api.list<MySQLCluster>({ ...KIND, ...(!call.common["all-namespaces"] && { namespace }) });
}

/**
 * Returns the named cluster or, without a name, the only cluster. With -A, it searches all namespaces.
 * @throws CliError unless exactly one cluster matches
 */
export async function clusterNamed<S extends Switches>(
  call: Call<S>,
  name: string | undefined,
): Promise<MySQLCluster> {
  const { api, namespace } = await call.connect();
  const everywhere = call.common["all-namespaces"];
  if (name !== undefined && !everywhere) {
    const found = await api.get<MySQLCluster>({ ...KIND, namespace, name });
    if (found) return found;
    throw new Failure(
      `MySQLCluster ${name} not found in namespace ${namespace}; use -n to choose another namespace, or -A to search all`,
      EXIT.absent,
    );
  }
  const all = (await clustersOf(call)).filter(({ metadata }) => name === undefined || metadata.name === name);
  const [only, ...others] = all;
  const where = everywhere ? "any namespace" : `namespace ${namespace}`;
  if (!only)
    throw new Failure(
      `no MySQLCluster${name === undefined ? "" : ` named ${name}`} found in ${where}`,
      EXIT.absent,
    );
  if (others.length === 0) return only;
  const names = all.map(({ metadata }) =>
    everywhere ? `${metadata.namespace}/${metadata.name}` : metadata.name,
  );
  throw misused(
    `found more than one MySQLCluster: ${names.join(", ")}; specify one by name${everywhere ? " and its namespace with -n" : ""}`,
  );
}
