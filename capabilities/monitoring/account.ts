/**
 * Builds the accounts that collect MySQL metrics. They are ordinary MySQLUsers, so their passwords, rotation
 * and grants are managed like those of any other account.
 */
import { buildClusterLabels } from "../../api/kinds/labels";
import { MYSQLUSER_KIND, type MySQLUser } from "../../api/kinds/mysqluser";
import { API_VERSION, resourceNames } from "../../api/kinds/names";
import { EXPORTER_USERNAME } from "../../api/wire/metrics";
import { buildClusterOwnerReference, type KubeObject } from "../../lib/kube/objects";
import type { DefaultedCluster } from "../core/cluster/cluster";
import type { MonitoringSpec } from "./exporter";

type Grants = NonNullable<MySQLUser["spec"]["grants"]>;

/**
 * The old password works for a day after a rotation, and the metrics server reads the new one within a
 * minute.
 */
const ROTATION_INTERVAL = "30d";

/** Allows connections to the admin port, which is used when the main port is full or serves an external certificate. */
const ADMIN_PORT_GRANT: Grants[number] = { scope: "*.*", privileges: ["SERVICE_CONNECTION_ADMIN"] };
/**
 * Allows reading server status and table definitions, but no rows. information_schema lists a column only to
 * an account with a privilege on it, and REFERENCES is the only one that allows neither reads nor writes.
 */
export const MONITOR_GRANTS: Grants = [
  { scope: "*.*", preset: "monitor" },
  { scope: "*.*", privileges: ["REFERENCES"] },
];
/** Custom queries may read any data but cannot write. */
const QUERY_GRANTS: Grants = [{ scope: "*.*", preset: "readOnly" }];

export const getMonitoringSecretName = (user: string): string => `${user}-mysql`;

export interface MonitoringAccountsInput {
  readonly cluster: DefaultedCluster;
  readonly monitoring: MonitoringSpec;
}

export function buildMonitoringAccounts({ cluster, monitoring }: MonitoringAccountsInput): KubeObject[] {
  const { name: clusterName } = cluster.metadata;
  const { exporter = {}, queriesFrom = [] } = monitoring;
  const grants = [...MONITOR_GRANTS, ADMIN_PORT_GRANT];
  return [
    ...(exporter.enabled === false
      ? []
      : [buildAccount(cluster, resourceNames.exporter(clusterName), EXPORTER_USERNAME, grants)]),
    ...(queriesFrom.length === 0
      ? []
      : [
          buildAccount(cluster, resourceNames.queries(clusterName), "mysqld_exporter_queries", [
            ...QUERY_GRANTS,
            ADMIN_PORT_GRANT,
          ]),
        ]),
  ];
}

/** In copied data, the account belongs to a MySQLUser that is named after the original cluster. */
const isIndependentCopy = ({ spec: { bootstrap, storage, replicaOf } }: DefaultedCluster): boolean =>
  replicaOf === undefined &&
  (bootstrap?.restore ?? bootstrap?.clone?.cluster ?? storage.dataSource) !== undefined;

function buildAccount(
  cluster: DefaultedCluster,
  name: string,
  user: string,
  grants: Grants,
): MySQLUser & KubeObject {
  const { name: clusterName, namespace = "" } = cluster.metadata;
  return {
    apiVersion: API_VERSION,
    kind: MYSQLUSER_KIND,
    metadata: {
      name,
      namespace,
      labels: buildClusterLabels(clusterName, "exporter"),
      ownerReferences: [buildClusterOwnerReference(cluster)],
    },
    spec: {
      cluster: clusterName,
      name: user,
      require: "ssl",
      rotate: ROTATION_INTERVAL,
      grants,
      limits: { exempt: true },
      ...(isIndependentCopy(cluster) && { adopt: true }),
    },
  };
}
