/**
 * Builds the accounts that collect MySQL metrics. They are ordinary MySQLUsers, so their passwords, rotation
 * and grants are managed like those of any other account.
 */
import { chosenCollectors } from "../../api/kinds/collectors";
import { clusterLabels } from "../../api/kinds/labels";
import { MYSQLUSER_KIND, type MySQLUser } from "../../api/kinds/mysqluser";
import { API_VERSION, names } from "../../api/kinds/names";
import { ownerOf, type KubeObject } from "../../kube/objects";
import type { Cluster } from "../cluster/cluster";
import type { Monitoring } from "./exporter";

type Grants = NonNullable<MySQLUser["spec"]["grants"]>;

/**
 * The old password works for a day after a rotation, and the metrics server reads the new one within a
 * minute.
 */
const ROTATE = "30d";

/** Allows connections to the admin port, which is used when the main port serves an external certificate. */
const ENTRANCE: Grants[number] = { scope: "*.*", privileges: ["SERVICE_CONNECTION_ADMIN"] };
/** Allows reading server status but no data. */
export const MONITOR_GRANTS: Grants = [{ scope: "*.*", preset: "monitor" }];
/** MySQL shows table sizes only to accounts with some privilege on the table. SHOW VIEW exposes no rows. */
const TABLES: Grants[number] = { scope: "*.*", privileges: ["SHOW VIEW"] };
/** Custom queries may read any data but cannot write. */
const QUERY_GRANTS: Grants = [{ scope: "*.*", preset: "readOnly" }];

export const secretOf = (user: string): string => `${user}-mysql`;

export interface AccountsInput {
  readonly cluster: Cluster;
  readonly wanted: Monitoring;
  readonly isCertified: boolean;
}

export function accountsOf({ cluster, wanted, isCertified }: AccountsInput): KubeObject[] {
  const { name: c } = cluster.metadata;
  const { exporter = {}, queriesFrom = [] } = wanted;
  const entrance = isCertified ? [ENTRANCE] : [];
  const { once } = chosenCollectors(exporter.collectors, exporter.args);
  const tables = once.length > 0 ? [TABLES] : [];
  const grants = [...MONITOR_GRANTS, ...tables, ...entrance];
  return [
    ...(exporter.enabled === false ? [] : [account(cluster, names.exporter(c), "mysqld_exporter", grants)]),
    ...(queriesFrom.length === 0
      ? []
      : [account(cluster, names.queries(c), "mysqld_exporter_queries", [...QUERY_GRANTS, ...entrance])]),
  ];
}

function account(cluster: Cluster, name: string, user: string, grants: Grants): MySQLUser & KubeObject {
  const { name: c, namespace = "" } = cluster.metadata;
  return {
    apiVersion: API_VERSION,
    kind: MYSQLUSER_KIND,
    metadata: {
      name,
      namespace,
      labels: clusterLabels(c, "exporter"),
      ownerReferences: [ownerOf(cluster)],
    },
    spec: { cluster: c, name: user, require: "ssl", rotate: ROTATE, grants },
  };
}
