/** A MySQLCluster fixture for webhook tests. */
import { API_VERSION } from "../../api/kinds/names";
import type {
  MySQLCluster,
  MySQLClusterSpec,
  MySQLClusterStatus,
  NamespacedMetadata,
} from "../../api/kinds/mysqlcluster";

interface Sample {
  readonly metadata?: Partial<NamespacedMetadata>;
  readonly status?: MySQLClusterStatus;
}

/** Builds cluster shop in namespace retail. */
export function buildShopCluster(
  spec: MySQLClusterSpec = {},
  { metadata, status }: Sample = {},
): MySQLCluster {
  return {
    apiVersion: API_VERSION,
    kind: "MySQLCluster",
    metadata: { name: "shop", namespace: "retail", ...metadata },
    spec,
    ...(status && { status }),
  };
}
