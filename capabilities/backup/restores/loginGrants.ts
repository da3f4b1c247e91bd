/** Returns the grants that a restore Job needs to recreate any database object, whatever its definer. */
import type { MySQLUserSpec } from "../../../api/kinds/mysqluser";
import { getSeriesFeatures } from "../../../api/mysql/series";

export const buildRestoreUserGrants = (version: string | number): NonNullable<MySQLUserSpec["grants"]> => [
  { scope: "*.*", preset: "admin", grantOption: true },
  // Views and stored programs keep their definers, even definers that no longer exist.
  { scope: "*.*", privileges: [...getSeriesFeatures(version).definerPrivileges] },
];
