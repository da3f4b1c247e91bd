/** Decides which namespaces inherit accounts and databases in data from another namespace (ADR 0054). Pure. */
import { findAccessDenial, NAMESPACE_WILDCARD } from "../../../api/kinds/access";
import { listAllowedNamespaces } from "../../../api/kinds/allowedNamespaces";
import type { MySQLCluster } from "../../../api/kinds/mysqlcluster";
import type { AccountHandover } from "../../../api/wire/users";
import type { AccountResource } from "./resources";

/** Only a namespace that could set `adopt` inherits, and never from a current tenant. */
export function planAccountHandover(
  cluster: MySQLCluster,
  objects: readonly AccountResource[],
): AccountHandover | undefined {
  const { bootstrap, storage } = cluster.spec;
  const allowed = listAllowedNamespaces(cluster);
  const isCopy = (bootstrap?.restore ?? bootstrap?.clone ?? storage?.dataSource) !== undefined;
  // With a wildcard, any recorded owner may be a tenant that has retained its account.
  if (allowed.includes(NAMESPACE_WILDCARD) && !isCopy) return undefined;
  const declaring = new Set([cluster, ...objects].map(({ metadata }) => metadata.namespace));
  return {
    to: [...declaring]
      .filter((namespace) => !findAccessDenial({ metadata: { namespace } }, "adopt", cluster))
      .sort(),
    notFrom: [...new Set([...declaring, ...allowed])].filter((one) => one !== NAMESPACE_WILDCARD).sort(),
  };
}
