/** Passes the results of the backups' page verification to the agents (ADR 0101). Pure. */
import type { MySQLCluster } from "../../../../api/kinds/mysqlcluster";
import type { ClusterIntent } from "../../../../api/wire/intent";

export function buildCorruptionIntent({
  status: { replacements = [], backup: { pageChecks = [] } = {} } = {},
}: Pick<MySQLCluster, "status">): Pick<ClusterIntent, "donors" | "suspectPages"> {
  const donors = replacements.flatMap(({ name, donor }) => (donor ? [[name, donor] as const] : []));
  const pages = pageChecks.flatMap(({ serverUuid, suspectPage }) =>
    suspectPage ? [[serverUuid, suspectPage] as const] : [],
  );
  return {
    ...(donors.length > 0 && { donors: Object.fromEntries(donors) }),
    ...(pages.length > 0 && { suspectPages: Object.fromEntries(pages) }),
  };
}
