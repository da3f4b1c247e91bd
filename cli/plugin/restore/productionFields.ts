import type { MySQLClusterSpec } from "../../../api/kinds/mysqlcluster";
import { PRODUCTION_REPLACE_AFTER } from "../create/production";

/**
 * Returns the further fields that a restored cluster needs to pass the production policy, if its source is set up
 * for production. Other restored clusters are often temporary, so they stay unmonitored and easy to delete.
 */
export function selectProductionFields(source: MySQLClusterSpec): MySQLClusterSpec {
  const { deletion, monitoring, maintenance, failover, imageCatalog, imageCatalogScope } = source;
  if (deletion?.protect !== true || !monitoring || maintenance?.restarts !== "window") return {};
  return {
    ...(imageCatalog !== undefined && { imageCatalog }),
    ...(imageCatalogScope !== undefined && { imageCatalogScope }),
    failover: { replaceAfter: failover?.replaceAfter ?? PRODUCTION_REPLACE_AFTER },
    monitoring,
    maintenance: { windows: maintenance.windows, restarts: "window" },
    deletion: { protect: true },
  };
}
