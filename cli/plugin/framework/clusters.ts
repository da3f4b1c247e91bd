import { API_VERSION } from "../../../api/kinds/names";
import { MYSQLCLUSTER_KIND, type MySQLCluster } from "../../../api/kinds/mysqlcluster";
import { CLI_EXIT_CODES, CliError, createUsageError } from "./errors";
import type { FlagDefinitions } from "./flags";
import type { CommandInvocation } from "./command";

const KIND = { apiVersion: API_VERSION, kind: MYSQLCLUSTER_KIND } as const;

/** Lists the clusters in the current namespace, or in all namespaces with -A. */
export async function listClustersInScope<S extends FlagDefinitions>(
  call: CommandInvocation<S>,
): Promise<MySQLCluster[]> {
  const { api, namespace } = await call.connect();
  return api.list<MySQLCluster>({ ...KIND, ...(!call.globalFlags["all-namespaces"] && { namespace }) });
}

/**
 * Returns the named cluster or, without a name, the only cluster. With -A, it searches all namespaces.
 * @throws CliError unless exactly one cluster matches
 */
export async function resolveClusterArgument<S extends FlagDefinitions>(
  call: CommandInvocation<S>,
  name: string | undefined,
): Promise<MySQLCluster> {
  const { api, namespace } = await call.connect();
  const allNamespaces = call.globalFlags["all-namespaces"];
  if (name !== undefined && !allNamespaces) {
    const found = await api.get<MySQLCluster>({ ...KIND, namespace, name });
    if (found) return found;
    throw new CliError(
      `MySQLCluster ${name} not found in namespace ${namespace}; use -n to choose another namespace, or -A to search all`,
      CLI_EXIT_CODES.absent,
    );
  }
  const all = (await listClustersInScope(call)).filter(
    ({ metadata }) => name === undefined || metadata.name === name,
  );
  const [only, ...others] = all;
  const where = allNamespaces ? "any namespace" : `namespace ${namespace}`;
  if (!only)
    throw new CliError(
      `no MySQLCluster${name === undefined ? "" : ` named ${name}`} found in ${where}`,
      CLI_EXIT_CODES.absent,
    );
  if (others.length === 0) return only;
  const names = all.map(({ metadata }) =>
    allNamespaces ? `${metadata.namespace}/${metadata.name}` : metadata.name,
  );
  throw createUsageError(
    `found more than one MySQLCluster: ${names.join(", ")}; specify one by name${allNamespaces ? " and its namespace with -n" : ""}`,
  );
}
